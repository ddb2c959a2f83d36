using Baton.Core.Access;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// Names the primary as the coordinator of all groups and transactions. Any of its gateways passes their requests on.
/// <para>
/// A librdkafka producer that waits to send offsets to a lost primary looks for the group's coordinator only when one of its connections
/// changes state, and not twice in a second (its issue 5511). Connecting to the new transaction coordinator may be the last such change,
/// and the producer then hangs for ever. So until the failback, a promoted cluster names that coordinator only after 1.5 s.
/// </para>
/// </summary>
internal sealed class FindCoordinatorHandler(ShownBrokers brokers, TimeProvider time)
    : IKafkaHandler<FindCoordinatorRequest, FindCoordinatorResponse>
{
    private const sbyte Group = 0, Transaction = 1;

    /// <summary>Above the second that librdkafka waits before it looks for a group's coordinator again.</summary>
    public static TimeSpan LookupInterval { get; } = TimeSpan.FromSeconds(1.5);

    public VersionRange Versions => new(0, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(FindCoordinatorRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(FindCoordinatorRequest request) => AuditAuthor.None;

    public async Task<FindCoordinatorResponse> AuthorizeAsync(
        FindCoordinatorRequest request, Authorizer<FindCoordinatorRequest, FindCoordinatorResponse> user)
    {
        var isGroup = request.KeyType == Group;
        var resource = isGroup ? AclResource.Group : AclResource.TransactionalId;
        var error = isGroup ? GroupDenied : TransactionDenied;
        var why = user.Lacks(AclOperation.Describe, isGroup ? "this group" : "this transactional id");
        var response = await user.PassAsync(request);

        // A version has either the one key or the list.
        FoundCoordinator[] listed = [.. response.Coordinators.Select(c => MaySee(c.Key) ? c : new(c.Key, -1, "", -1, error, why))];
        var shown = MaySee(request.Key) ? response : ErrorResponse(request, error, why);
        return shown with { Coordinators = listed };

        bool MaySee(string key) => user.Rights.Allow(AclOperation.Describe, resource, key);
    }

    public FindCoordinatorResponse ErrorResponse(FindCoordinatorRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, -1, "", -1, [.. request.Keys.Select(key => new FoundCoordinator(key, -1, "", -1, error, message))]);

    public async Task<FindCoordinatorResponse> HandleAsync(FindCoordinatorRequest request, RequestContext context)
    {
        var call = context.Call;
        var view = await brokers.ReadAsync(call);
        if (request.KeyType == Transaction && view.HasLostPrimary && call.Client.Has(Quirks.KeepsDroppedCoordinator))
        {
            await Task.Delay(LookupInterval, time, call.Aborted);
        }

        var primary = view.Primary;
        var isSupported = request.KeyType is Group or Transaction;
        var error = isSupported ? KafkaError.None : KafkaError.InvalidRequest;
        var message = isSupported ? null : $"coordinator type {request.KeyType} is not supported";
        var listed = request.Keys.Select(key => new FoundCoordinator(key, primary.NodeId, primary.Host, primary.Port, error, message));
        return new FindCoordinatorResponse(0, error, message, primary.NodeId, primary.Host, primary.Port, [.. listed]);
    }
}
