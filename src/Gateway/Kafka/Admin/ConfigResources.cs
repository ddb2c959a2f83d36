using System.Globalization;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Pairs;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>The topics, brokers and groups that a request about configs names.</summary>
internal static class ConfigResources
{
    public const sbyte Topic = 2;
    public const sbyte Broker = 4;
    public const sbyte BrokerLogger = 8;
    public const sbyte ClientMetrics = 16;
    public const sbyte Group = 32;

    /// <summary>Each takes a connection to the metadata leader.</summary>
    private const int MaxRunning = 64;

    /// <summary>Why there can be no such resource; null where there can. The empty broker name stands for all brokers.</summary>
    public static async Task<AdminResult?> CheckAsync(sbyte type, string name, Brokers brokers, CancellationToken ct) => type switch
    {
        Topic => AdminResult.InvalidName(name),
        Broker when name.Length == 0
            || (await brokers.ReadAsync(ct)).All.Any(b => b.NodeId.ToString(CultureInfo.InvariantCulture) == name) => null,
        Broker => new(KafkaError.InvalidRequest, $"There is no broker '{Names.Shown(name)}': give an id that Metadata lists, or none."),
        Group => name.Length > 0 ? null : new(KafkaError.InvalidRequest, "The group name is empty: name a group."),
        _ => new(KafkaError.InvalidRequest, $"Resource type {type} has no configs: give a topic, a broker or a group."),
    };

    /// <summary>The result for each resource, in the request's order. They are handled concurrently.</summary>
    public static async Task<TResult[]> HandleAsync<T, TResult>(
        IReadOnlyList<T> resources, Func<T, CancellationToken, Task<TResult>> handle, CancellationToken ct)
    {
        var results = new TResult[resources.Count];
        await Parallel.ForAsync(
            0,
            results.Length,
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (i, end) => results[i] = await handle(resources[i], end));
        return results;
    }
}
