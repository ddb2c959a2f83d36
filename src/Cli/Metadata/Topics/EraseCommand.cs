using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Metadata.Topics;

/// <summary>
/// <c>topics erase</c>: erases a topic's removed records and its <see cref="TopicRemnants"/> on each cluster that mirrors it, and says what
/// remains.
/// </summary>
internal static class EraseCommand
{
    private static readonly string[] NotChecked =
    [
        "the journal, which keeps a copy for about 20 minutes after the append",
        "replicas' disks, which follow within seconds, or when their node is back",
        "the storage account's soft delete",
        "old values that compaction has not removed yet",
        "topics that a finished restore has made under another name, and detached clusters",
    ];

    private static readonly Argument<string> Topic =
        new("topic") { Description = "The topic, which may be deleted. Its readable records stay." };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what is kept, why and until when." };

    public static Command Create() => ClusterCommand.Create(
        "erase",
        "Erase now what retention, DeleteRecords or compaction has removed from a topic, and the deleted and replaced topics of its name, "
        + "on each cluster that mirrors it. It cannot be restored afterwards. Exits with 1 if something remains.",
        RunAsync, Topic, DryRun, Confirmation.Yes, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var isDryRun = asked.Parsed.GetValue(DryRun);
        var given = asked.Parsed.GetRequiredValue(Topic);
        var view = await ViewAsync(asked.Cluster, ct);
        var topic = (await TopicListing.FindAsync(asked.Cluster, given, ct))?.Topics[0];
        var name = topic is null ? given : KafkaNames.Of(topic);
        var remnants = await RemnantErasure.ListAsync(asked.Cluster, name, onlyMirrored: false, ct);
        if (topic is null && (!KafkaNames.IsValid(name) || remnants.Result is { Left: [], LeftLogs: 0, WasDeleted: false }))
        {
            // A typing error must not read as "nothing is left".
            topic = (await TopicListing.ReadAsync(asked.Cluster, given, ct)).Topics[0];
        }

        var others = (view.Configuration?.Clusters ?? []).Append(view.FormerPrimary).Append(view.ReplacedBy).OfType<ReplicateCluster>()
            .Where(c => c.ClusterId != view.ClusterId).DistinctBy(c => c.ClusterId, StringComparer.Ordinal).ToList();
        var where = string.Join(" and ", others.Select(c => c.ClusterId).Prepend(view.ClusterId));
        var whole = remnants.Result?.Left.Where(r => r.KeptFor is null).Select(r => r.Describe()).ToList() is [_, ..] listed
            ? $" So will all records of {string.Join(", ", listed)}."
            : "";
        if (!isDryRun && !await Confirmation.AskAsync(
            asked, name, $"The removed records of {name} will be erased on {where}.{whole} No restore can bring them back.", ct))
        {
            return ExitCode.Wrong;
        }

        var own = asked.Cluster.Cluster.Name is { Length: > 0 } profile ? profile : view.ClusterId;
        remnants = isDryRun ? remnants : await remnants.EraseAsync(asked.Cluster, name, onlyMirrored: false, ct);
        var here = topic is null ? new(own, []) : await ClusterErasure.RunAsync(asked.Cluster, own, topic, isDryRun, ct);
        List<ClusterErasure> clusters = [here with { Remnants = remnants }];
        Show(asked, name, clusters[0]);
        foreach (var other in others)
        {
            var origin = topic is null ? null : OriginOf(topic, view.ClusterId);
            clusters.Add((await OnOtherAsync(asked, other, name, origin, ct)).ComparedWith(clusters[0]));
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
        cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);

    private static TopicOrigin OriginOf(TopicView topic, string clusterId) =>
        topic.Origin ?? new(clusterId, topic.TopicId, topic.CreatedAt);

    private static async Task<ClusterErasure> OnOtherAsync(
        Asked asked, ReplicateCluster other, string name, TopicOrigin? origin, CancellationToken ct)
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

            // Before the remnants, so that a topic whose deletion arrives in between is seen as one or the other.
            var isDryRun = asked.Parsed.GetValue(DryRun);
            var there = (await TopicListing.FindStoredAsync(cluster, KafkaNames.TopicOf(name), ct))?.Topics switch
            {
                not [_] => new ClusterErasure(profile, []),
                [var copy] when OriginOf(copy, id) == origin => await ClusterErasure.RunAsync(cluster, profile, copy, isDryRun, ct),
                _ when origin is null => new ClusterErasure(profile, [], "It still has a topic of that name."),
                _ => new ClusterErasure(profile, [], "Its topic of that name is not known to be a copy of this one."),
            };
            var remnants = await RemnantErasure.ListAsync(cluster, name, onlyMirrored: true, ct);
            return there with { Remnants = isDryRun ? remnants : await remnants.EraseAsync(cluster, name, onlyMirrored: true, ct) };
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
            { Partitions: [] } => $"{cluster}: has no live topic {name}.",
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

        if (erasure.Remnants is { } remnants)
        {
            ShowRemnants(asked, remnants);
        }

        if (erasure.IsComplete())
        {
            asked.Say(results.Count > 0 ? "  No blob of its partitions has a removed record." : "  No deleted topic of that name is left.");
        }
        else if (!isDryRun)
        {
            asked.Say($"  When that has changed, run `baton topics erase {name} --cluster {cluster}`.");
        }

        string Named(IEnumerable<ErasedPartition> partitions) => InWords.Few([.. partitions.Select(p => $"{name}-{p.Partition}")]);
    }

    private static void ShowRemnants(Asked asked, RemnantErasure remnants)
    {
        if (remnants.Result is not { } report)
        {
            asked.Say($"  Deleted topics and unfinished copies: failed. {remnants.Error}");
            return;
        }

        var isDryRun = asked.Parsed.GetValue(DryRun);
        foreach (var remnant in report.Erased)
        {
            asked.Say($"  {remnant.Describe()}: erased.");
        }

        foreach (var remnant in report.Left)
        {
            var fate = remnant.KeptFor is { } use ? $"kept for {use}"
                : isDryRun ? "would be erased"
                : remnant.DeletedAt is null ? "kept until the primary has deleted it"
                : "kept, because it is newer than the question, or its partitions are still open";
            asked.Say($"  {remnant.Describe()}: {fate}.");
        }

        if (report.LeftLogs > 0)
        {
            var fate = isDryRun ? "would be erased" : "kept while a replica copies them, or their partitions are open";
            asked.Say($"  {Lines.Count(report.LeftLogs, "log")} of deleted topics that cannot be restored: {fate}.");
        }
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
