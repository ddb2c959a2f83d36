using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>
/// What the writer and the tests of the pair with restore records share. It has the ports and settings of <see cref="RestoringPair"/>, and
/// the application of <see cref="JournalledPair"/>.
/// </summary>
public static class UndoablePair
{
    /// <summary>The fact with the id of the application's restore, which can be undone.</summary>
    public const string DoneFact = "finished restore";

    /// <summary>The fact with the id of the undo that has brought <see cref="Customers"/> back.</summary>
    public const string UndoFact = "finished undo";

    /// <summary>The fact with the id of the restore that was copying <see cref="Events"/>.</summary>
    public const string RunningFact = "running restore";

    /// <summary>The offset of the application's group when its restore began.</summary>
    public const long LaterOffset = 2;

    /// <summary>It was restored, and that was undone.</summary>
    public static readonly TopicPartition Customers = new("customers", 0);

    /// <summary>All its messages are deleted, and it ends in transaction markers.</summary>
    public static readonly TopicPartition Emptied = new("emptied", 0);

    /// <summary>The partitions of one topic. Its copy takes three rounds.</summary>
    public static readonly IReadOnlyList<TopicPartition> Events = [.. Enumerable.Range(0, 33).Select(p => new TopicPartition("events", p))];

    /// <summary>The name of the fact that lists the records of a partition that a restore has replaced.</summary>
    public static string ReplacedRecordsFact(TopicPartition partition) => $"replaced records of {PromotedPair.ChannelOf(partition)}";

    /// <summary>Undoes a restore, and returns the id of the undo.</summary>
    public static async Task<string> UndoAsync(LocalCluster cluster, string id)
    {
        var route = RestoreRoutes.UndoRestore.At(id).As<OperationAccepted>();
        var undo = (await CallAsync(cluster, route)).OperationId;
        await RestoringPair.UntilSucceededAsync(cluster, undo);
        return undo;
    }

    /// <summary>The cluster's restores, oldest first.</summary>
    public static async Task<IReadOnlyList<RestoreView>> RestoresAsync(LocalCluster cluster) =>
        (await CallAsync(cluster, RestoreRoutes.ListRestores)).Restores;

    private static async Task<T> CallAsync<T>(LocalCluster cluster, HttpRoute<T> route)
        where T : class
    {
        ApiAnswer<T>? response = null;
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} serves its restores",
            async () => (response = await cluster.Client.CallAsync(route, default)).Status != 503,
            KafkaPair.Timeout,
            CancellationToken.None);
        return response!.Value;
    }
}
