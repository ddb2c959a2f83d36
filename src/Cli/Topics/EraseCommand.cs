using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Replication;
using Baton.Core.Topics;

namespace Baton.Cli.Topics;

/// <summary><c>topics erase</c>: erases a topic's removed records on each cluster that mirrors it, and says what remains.</summary>
internal static class EraseCommand
{
    private static readonly string[] NotChecked =
    [
        "the journal, which keeps a copy for about 20 minutes after the append",
        "replicas' disks, which follow within seconds, or when their node is back",
        "the storage account's soft delete",
        "old values that compaction has not removed yet",
        "deleted, retired and restored copies of the topic, and detached clusters",
    ];

    private static readonly Argument<string> Topic = new("topic") { Description = "The topic. Its readable records stay." };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what is kept, why and until when." };

    public static Command Create() => ClusterCommand.Create(
        "erase",
        "Erase now what retention, DeleteRecords or compaction has removed from a topic, on each cluster that mirrors it. "
        + "It cannot be restored afterwards. Exits with 1 if something remains.",
        RunAsync, Topic, DryRun, Confirmation.Yes, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var isDryRun = asked.Parsed.GetValue(DryRun);
        var topic = (await TopicListing.ReadAsync(asked.Cluster, asked.Parsed.GetRequiredValue(Topic), ct)).Topics[0];
        var name = KafkaNames.Of(topic);
        var view = await ViewAsync(asked.Cluster, ct);
        var others = (view.Configuration?.Clusters ?? []).Append(view.FormerPrimary).Append(view.ReplacedBy).OfType<ReplicateCluster>()
            .Where(c => c.ClusterId != view.ClusterId).DistinctBy(c => c.ClusterId, StringComparer.Ordinal).ToList();
        var where = string.Join(" and ", others.Select(c => c.ClusterId).Prepend(view.ClusterId));
        if (!isDryRun && !await Confirmation.AskAsync(
            asked, name, $"The removed records of {name} will be erased on {where}. No restore can bring them back.", ct))
        {
            return ExitCode.Wrong;
        }

        var own = asked.Cluster.Cluster.Name is { Length: > 0 } profile ? profile : view.ClusterId;
        List<ClusterErasure> clusters = [await ClusterErasure.RunAsync(asked.Cluster, own, topic, isDryRun, ct)];
        Show(asked, name, clusters[0]);
        foreach (var other in others)
        {
            clusters.Add((await OnOtherAsync(asked, other, topic, OriginOf(topic, view.ClusterId), ct)).ComparedWith(clusters[0]));
            Show(asked, name, clusters[^1]);
        }

        var isComplete = clusters.TrueForAll(c => c.IsComplete());
        asked.Print(new { Topic = name, DryRun = isDryRun, Complete = isComplete, Clusters = clusters, NotChecked }, () =>
        {
            asked.Say("Not checked:");
            Array.ForEach(NotChecked, place => asked.Say($"  {place}"));
        });
        return isComplete || (isDryRun && clusters.TrueForAll(c => c.IsKnown())) ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static Task<ReplicateConfigurationView> ViewAsync(ClusterApi cluster, CancellationToken ct) =>
        cluster.GetAsync<ReplicateConfigurationView>("api/replicate-configuration", ct);

    private static TopicOrigin OriginOf(TopicView topic, string clusterId) =>
        topic.Origin ?? new(clusterId, topic.TopicId, topic.CreatedAt);

    private static async Task<ClusterErasure> OnOtherAsync(
        Asked asked, ReplicateCluster other, TopicView topic, TopicOrigin origin, CancellationToken ct)
    {
        var id = other.ClusterId!;
        try
        {
            if (ClusterProfiles.Read().NameOf(other) is not { } profile)
            {
                return new ClusterErasure(id, [], "It is not connected here: see `baton connect --help`.");
            }

            using var cluster = new ClusterApi(NamedCluster.Of(profile)) { Reason = asked.Cluster.Reason };
            if ((await ViewAsync(cluster, ct)).ClusterId is var actual && actual != id)
            {
                return new ClusterErasure(id, [], $"The cluster that is connected as {profile} is {actual}.");
            }

            return (await TopicListing.FindStoredAsync(cluster, topic.Name, ct))?.Topics switch
            {
                not [_] => new ClusterErasure(profile, []),
                [var copy] when OriginOf(copy, id) == origin =>
                    await ClusterErasure.RunAsync(cluster, profile, copy, asked.Parsed.GetValue(DryRun), ct),
                _ => new ClusterErasure(profile, [], "Its topic of that name is not known to be a copy of this one."),
            };
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return new ClusterErasure(id, [], e.Message);
        }
    }

    private static void Show(Asked asked, string name, ClusterErasure erasure)
    {
        var (cluster, isDryRun) = (erasure.Cluster, asked.Parsed.GetValue(DryRun));
        var results = erasure.Partitions.Select(p => p.Result).OfType<ErasureResult>().ToList();
        asked.Say(erasure switch
        {
            { Error: { } error } => $"{cluster}: not checked. {error}",
            { Partitions: [] } => $"{cluster}: has no topic {name}.",
            _ when isDryRun => $"{cluster}: would erase {Lines.Bytes(results.Sum(r => r.ErasableBytes()))} of {name}.",
            _ => $"{cluster}: erased {Lines.Bytes(results.Sum(r => r.ErasedBytes))} of {name}.",
        });
        var kept = erasure.Partitions.SelectMany(p => p.Result?.Kept ?? [], (p, k) => (Of: p, k.Reason, k.Bytes, k.Until));
        foreach (var same in kept.GroupBy(k => k.Reason).OrderBy(g => g.Key))
        {
            var until = same.Max(k => k.Until) is { } at ? $" until {InWords.Time(at)}" : "";
            asked.Say($"  {Named(same.Select(k => k.Of))}: {Lines.Bytes(same.Sum(k => k.Bytes))} kept{until}, {Why(same.Key)}.");
        }

        foreach (var same in erasure.Partitions.Where(p => p.Error is not null).GroupBy(p => p.Error, StringComparer.Ordinal))
        {
            asked.Say($"  {Named(same)}: failed. {same.Key}");
        }

        if (erasure.Partitions.Where(p => p.IsBehind).ToList() is [_, ..] behind)
        {
            asked.Say($"  {Named(behind)}: some of these records are not removed here yet. Mirroring or compaction is behind.");
        }

        if (erasure.IsComplete() && results.Count > 0)
        {
            asked.Say("  No blob of its partitions has a removed record.");
        }
        else if (!erasure.IsComplete() && !isDryRun)
        {
            asked.Say($"  When that has changed, run `baton topics erase {name} --cluster {cluster}`.");
        }

        string Named(IEnumerable<ErasedPartition> partitions) => InWords.Few([.. partitions.Select(p => $"{name}-{p.Partition}")]);
    }

    private static string Why(KeepReason reason) => reason switch
    {
        KeepReason.Salvage => "for the messages that a promotion may have lost: see `baton salvage`",
        KeepReason.Cut => "because a promotion could still undo the transactions in them",
        KeepReason.Secondary => "for a secondary that may lack them: see `baton status`",
        KeepReason.Transaction => "for an open transaction: see `baton transactions`",
        KeepReason.Reader => "for a broadcast that is not acknowledged yet",
        KeepReason.Pin => "for a replica that is copying them",
        KeepReason.LiveRecords => "in blobs that also have live records. A blob goes when all its records are removed or compacted",
        KeepReason.RestoreWindow => "for the restore window",
        _ => "for the next cleanup",
    };
}
