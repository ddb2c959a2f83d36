using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;

namespace Baton.Cli.Metadata.Topics;

/// <summary>The erasure of one partition: its result, or why there is none.</summary>
internal sealed record ErasedPartition(int Partition, ErasureResult? Result, string? Error = null)
{
    /// <summary>It has not removed all that the cluster of the command has.</summary>
    public bool IsBehind { get; init; }
}

/// <summary>The erasure of a topic on one cluster. <paramref name="Error"/> says why it did not begin.</summary>
internal sealed record ClusterErasure(string Cluster, IReadOnlyList<ErasedPartition> Partitions, string? Error = null)
{
    private const int MaxRunning = 8;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>An erasure waits for its partition's compaction.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromHours(1);

    /// <summary>The topic's deleted predecessors and unfinished copies; null if the cluster was not reached.</summary>
    public RemnantErasure? Remnants { get; init; }

    /// <summary>Asks each partition's leader. One that fails does not stop the others.</summary>
    public static async Task<ClusterErasure> RunAsync(ClusterApi cluster, string id, TopicView topic, bool isDryRun, CancellationToken ct)
    {
        var request = new EraseRequest(topic.TopicId, isDryRun, Machine.Random.Next());
        var (retries, partitions) = (new CallRetries(TimeSpan.FromSeconds(30)), new ErasedPartition[topic.Partitions.Count]);
        await Parallel.ForEachAsync(
            topic.Partitions.Index(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (each, end) => partitions[each.Index] = await PollAsync(cluster, each.Item, request, retries, end));
        return new ClusterErasure(id, partitions);
    }

    /// <summary>Everything has reported.</summary>
    public bool IsKnown() => Error is null && Remnants?.Result is not null && Partitions.All(p => p.Result is not null);

    /// <summary>No blob of any partition has a removed record, and no remnant is left.</summary>
    public bool IsComplete() =>
        Error is null && Remnants?.IsComplete() == true && Partitions.All(p => p is { Result.Kept.Count: 0, IsBehind: false });

    /// <summary>Marks the partitions that have removed less than those of <paramref name="first"/>.</summary>
    public ClusterErasure ComparedWith(ClusterErasure first) => this with
    {
        Partitions =
        [
            .. Partitions.Select((p, index) =>
                p with { IsBehind = first.Partitions.ElementAtOrDefault(index)?.Result is { } other && p.Result?.IsBehind(other) == true }),
        ],
    };

    private static async Task<ErasedPartition> PollAsync(
        ClusterApi cluster, PartitionView partition, EraseRequest request, CallRetries retries, CancellationToken ct)
    {
        var route = MessageRoutes.EraseRemovedRecords.At(partition.Channel);
        try
        {
            for (var began = Machine.Time.GetTimestamp(); Machine.Time.GetElapsedTime(began) < Timeout;)
            {
                var response = await retries.RunAsync(end => cluster.GatewayAsync(route.Sending(request), end), ct);
                if (response.Result is { } result)
                {
                    return new ErasedPartition(partition.Partition, result);
                }

                await Task.Delay(PollInterval, Machine.Time, ct);
            }

            return new ErasedPartition(partition.Partition, null, "It did not finish within an hour.");
        }
        catch (Exception e) when (e is RefusedException or CannotLookException)
        {
            var advice = (e as CannotLookException)?.Advice;
            return new ErasedPartition(partition.Partition, null, $"{e.Message.TrimEnd('.')}. {advice}".TrimEnd());
        }
    }
}
