using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>Names the primary as the coordinator of all groups and transactions. Any of its gateways passes their requests on.</summary>
internal sealed class FindCoordinatorHandler(ShownBrokers brokers, TimeProvider time)
{
    private const sbyte Group = 0, Transaction = 1;

    /// <summary>Above the second that librdkafka waits before it looks for a group's coordinator again.</summary>
    public static TimeSpan LookupInterval { get; } = TimeSpan.FromSeconds(1.5);

    public async Task<FindCoordinatorResponse> HandleAsync(FindCoordinatorRequest request, KafkaCall call)
    {
        var client = call.Client;
        var primary = (await brokers.ReadAsync(call)).Primary;
        if (request.KeyType == Group && client.Has(Quirks.KeepsDroppedCoordinator))
        {
            client.GroupCoordinator = (primary.NodeId, time.GetTimestamp());
        }
        else if (request.KeyType == Transaction && client.GroupCoordinator is var (named, at) && named != primary.NodeId
            && LookupInterval - time.GetElapsedTime(at) is { Ticks: > 0 } left)
        {
            // This producer waits to send offsets to the former primary. librdkafka looks again only when a connection changes state,
            // and not twice in a second (its issue 5511). Connecting to the transaction coordinator may be the last such change.
            await Task.Delay(left, time, call.Aborted);
        }

        var (error, message) = request.KeyType is Group or Transaction
            ? (KafkaError.None, null)
            : (KafkaError.InvalidRequest, $"coordinator type {request.KeyType} is not supported");
        var (id, host, port) = (primary.NodeId, primary.Host, primary.Port);
        return new FindCoordinatorResponse(
            0, error, message, id, host, port, [.. request.Keys.Select(k => new FoundCoordinator(k, id, host, port, error, message))]);
    }
}
