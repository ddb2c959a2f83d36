using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Status;

/// <summary>
/// Makes a <see cref="MirrorStatus"/> of what the nodes said. A channel counts only by the word of its leader at its term, given under the
/// present configuration. A switchover relies on that: where a link is equal while writes are paused, no node can add a record any more.
/// </summary>
/// <param name="standing">The configuration that the nodes were asked to have heard.</param>
/// <param name="cluster">The cluster's state, read after that configuration.</param>
/// <param name="metadata">The metadata.</param>
/// <param name="nodes">The response of each live node; null where it gave none.</param>
public sealed class MirrorSurvey(
    ReplicateStanding standing, ClusterState cluster, MetadataState metadata, IReadOnlyDictionary<string, NodeMirrorStatus?> nodes)
{
    private readonly Dictionary<string, ChannelMirrorStatus> _said = (
        from node in nodes
        where node.Value?.Version == standing.Version
        from channel in node.Value!.Channels
        where cluster.Channels.TryGetValue(channel.Channel, out var led) && (led.Leader, led.Term) == (node.Key, channel.Term)
        select channel).ToDictionary(c => c.Channel, StringComparer.Ordinal);

    /// <summary>On a primary: the last requests of the secondaries that have the metadata's mirror state.</summary>
    public IReadOnlyList<MirrorMetadataRequest> Requests { get; init; } = [];

    private RoleSnapshot Snapshot => new(cluster.ClusterId, HasJoined: true, standing, Check: null, metadata, cluster);

    private bool HasSecondaries => standing.Role?.Secondaries.Count > 0;

    private bool AwaitsPeer => nodes.Values.Any(n => n is { AwaitsPeer: true } && n.Version == standing.Version);

    /// <summary>The status.</summary>
    /// <param name="withPartitions">Whether it lists every partition.</param>
    /// <param name="now">The time, for the age of a secondary's cut.</param>
    public MirrorStatus Status(bool withPartitions, DateTimeOffset now = default)
    {
        if (standing.Role is not { Topics: { } filter } mirror)
        {
            return new MirrorStatus(null, 0, TakesWrites: true, 0, 0, metadata.Topics.Count, [], []);
        }

        var topics = metadata.Topics.Values.Where(filter.Matches).ToList();
        var partitions = topics.SelectMany(t => Enumerable.Range(0, t.PartitionCount).Select(p => (Topic: t, Partition: p))).ToList();
        List<string> channels = [MetadataChannel.Name, .. partitions.Select(p => p.Topic.ChannelOf(p.Partition))];
        var refusal = MirrorAccess.CheckWrite(mirror, metadata.Mirror);
        var peers = mirror is PairRole.Secondary secondary ? [secondary.Source] : mirror.Peers;
        List<string> silent = [.. nodes.Where(n => n.Value?.Version != standing.Version).Select(n => n.Key).Order(StringComparer.Ordinal)];
        List<string> problems = refusal?.Code == ApiErrorCode.Unavailable ? [refusal.Detail] : [];
        if (MirrorAccess.AwaitedSuccessor(mirror, metadata.Mirror) is { } successor)
        {
            problems.Add(
                $"This former primary has no metadata of cluster {successor} yet, so it rejects reads and named users. "
                + $"If this lasts, `baton attach` it to {successor}.");
        }

        if (silent.Count > 0 && peers.Count > 0)
        {
            problems.Add($"Mirroring could not be checked on {InWords.Few(silent)}: no response under the present configuration.");
        }

        List<MirrorLink> links = [.. peers.Select(p => LinkTo(p.ClusterId, channels, everyNodeSaid: silent.Count == 0, problems))];
        return new MirrorStatus(
            filter,
            metadata.Mirror?.Epoch ?? 0,
            refusal is null && !AwaitsPeer,
            topics.Count,
            partitions.Count,
            metadata.Topics.Count - topics.Count,
            links,
            problems)
        {
            Reasons = refusal is { Code: ApiErrorCode.Unavailable, Reason: { } reason } ? [new(refusal.Detail, reason)] : null,
            Excluded = topics.Count < metadata.Topics.Count ? NamesOutside(topics) : null,
            AwaitsPeer = AwaitsPeer,
            MaxLagMs = mirror.MaxLagMs,
            Sync = metadata.Mirror?.Sync?.Phase,
            SyncTopics = SyncTopicsOf(mirror),
            SchemasRisk = SyncTopicsStatus.SchemasRisk(mirror, metadata),
            SupersededBy = standing.Superseded?.By,
            Transactions = metadata.Mirror is not { IsCopy: false, Epoch: > 0 and var epoch } ? null
                : metadata.Transactions.Recovery.Epoch == epoch ? metadata.Transactions.Recovery
                : new(epoch, IsDone: false),
            Cut = mirror is PairRole.Secondary ? CutOfSecondary(now) : CutOfPromotion(),
            UnsentChannels = HasSecondaries && Unsent() is { Count: > 0 } unsent ? unsent : null,
            Importing = MirroredImports.Running(metadata) is { Count: > 0 } importing ? importing : null,
            Partitions = withPartitions ? [.. partitions.Select(p => Of(p.Topic, p.Partition))] : null,
        };
    }

    private List<string> NamesOutside(List<TopicState> mirrored) =>
        [.. metadata.Topics.Values.Select(t => t.KafkaName).Except(mirrored.Select(t => t.KafkaName), StringComparer.Ordinal)];

    private SyncTopicsStatus? SyncTopicsOf(PairRole role)
    {
        if (metadata.Mirror?.SyncTopics is not { } chosen)
        {
            return null;
        }

        var haveCuts = role is PairRole.Secondary ? metadata.Cut is not null : Requests.Count(r => r.Cut is not null) == role.Peers.Count;
        HashSet<string> incomplete =
            [with(StringComparer.Ordinal), .. metadata.IncompleteTopics() ?? Requests.SelectMany(r => r.IncompleteTopics ?? [])];
        var topics = from topic in metadata.Topics.Values
                     let name = topic.KafkaName
                     where chosen.Matches(name)
                     let protection = Snapshot.ProtectionOf(name, CopiesOf(topic, haveCuts && !incomplete.Contains(name)))
                     select new ProtectedTopic(name, IsAdded(topic) ? TopicProtection.Unconfirmed : protection);
        return new(chosen.Patterns, haveCuts && Snapshot.ConfirmedPatterns().Count == chosen.Patterns.Count, [.. topics]);
    }

    private bool IsAdded(TopicState topic) => metadata.Mirror?.Added?.Contains(topic) == true;

    private TopicCopies CopiesOf(TopicState topic, bool isInCuts)
    {
        var links = Enumerable.Range(0, topic.PartitionCount).Select(p => _said.GetValueOrDefault(topic.ChannelOf(p))?.Links).ToList();
        return links.SelectMany(l => l ?? []).Any(l => l.IsPartial) ? TopicCopies.Shortened
            : links.Contains(null) ? TopicCopies.Unknown
            : isInCuts ? TopicCopies.Complete
            : TopicCopies.Incomplete;
    }

    private CutStatus CutOfSecondary(DateTimeOffset now)
    {
        var at = metadata.Cut?.CurrentAt(_said.GetValueOrDefault(MetadataChannel.Name)?.CompleteAt);
        return new(metadata.BestMode(), at, at is null ? null : Math.Max(0, (long)(now - at.Value).TotalMilliseconds))
        {
            KeepsAcknowledged = metadata.KeepsAcknowledged(),
            IncompleteTopics = metadata.IncompleteTopics(),
            AddedTopics = metadata.Cut is null ? null : metadata.Mirror!.Added?.All,
        };
    }

    // The recovery may have found that the primary had stopped waiting.
    private CutStatus? CutOfPromotion() => metadata.Mirror switch
    {
        not { IsCopy: false, Epoch: > 0 } => null,
        { Promotion: { } last } => new(
            metadata.IsRecovered() && metadata.Transactions.Recovery.ProducersSince is null ? PromotionMode.Cut : last.Mode, last.CutAt)
        {
            KeepsAcknowledged = last.KeepsAcknowledged,
            IncompleteTopics = last.Added?.All,
            AddedTopics = last.Added?.All,
        },
        _ => new(PromotionMode.KeepAll),
    };

    private MirrorLink LinkTo(string peer, List<string> channels, bool everyNodeSaid, List<string> problems)
    {
        var role = standing.Role!;
        var direction = role is PairRole.Secondary ? $"from cluster {peer}" : $"to cluster {peer}";
        var mirrored = channels.Select(c => (Channel: c, Link: LinkOf(c, peer))).ToList();
        var others = _said.Keys.Except(channels, StringComparer.Ordinal).Select(c => (Channel: c, Link: LinkOf(c, peer)));
        var broken = mirrored.Where(c => c.Link is not { Problem: null }).Concat(others.Where(c => c.Link?.Problem is not null)).ToList();
        foreach (var same in broken.GroupBy(c => c.Link?.Problem ?? "no leader has reported on it", StringComparer.Ordinal).Take(5))
        {
            var reason = new KafkaText(cluster.FindPartition, _ => null).WithPartitions(same.Key.TrimEnd('.'));
            problems.Add($"Not being mirrored {direction}: {InWords.Few([.. same.Select(c => NameOf(c.Channel))])}. Reason: {reason}.");
        }

        // Nothing waits for a topic that is being copied, so its lag is not the pair's.
        var awaited = mirrored.FindAll(c => !Snapshot.IsCopying(c.Channel));
        var isInterrupted = broken.Exists(c => !Snapshot.IsCopying(c.Channel));
        var lagMs = awaited.Exists(c => c.Link is null) ? (long?)null : awaited.Max(c => c.Link!.LagMs);
        if (!isInterrupted && lagMs >= PlannedSwitchover.MostLagMs)
        {
            problems.Add($"Mirroring {direction} is {lagMs / 1_000} s behind.");
        }

        var acceptsWrites = role is not (PairRole.Secondary or PairRole.Replaced);
        var ifLost = $"{ReturningPrimary.IfLost(peer, role.Witness is not null)} Only if it was not promoted, run";
        if (AwaitsPeer && (broken.Count > 0 || role.Peers.Count == 1))
        {
            problems.Insert(0, ReturningPrimary.Problem(peer, role.Witness is not null));
        }
        else if (acceptsWrites && role.MaxLagMs is { } bound && (isInterrupted || (bound > 0 && lagMs > bound)))
        {
            var next = role.Witness is not null && bound == 0
                ? "They go on once this cluster has removed it in the witness."
                : $"{ifLost} `baton rpo off`.";
            problems.Add($"Writes wait for cluster {peer}, because maxLagMs is {bound}. {next}");
        }
        else if (acceptsWrites && isInterrupted && Snapshot.SyncPatterns is { } chosen)
        {
            problems.Add(
                $"Writes to {InWords.Few(chosen)} have RPO 0, and wait for cluster {peer}. "
                + $"{ifLost} `baton rpo off --topic '*'`.");
        }
        else if (!isInterrupted && Slowness(peer) is { } slowness)
        {
            problems.Add(slowness);
        }

        if (acceptsWrites && broken.Count > 0 && mirrored.FindAll(c => c.Link is { LacksRemoval: true }) is { Count: > 0 } removals)
        {
            var places = removals.ConvertAll(c => MetadataChannel.Is(c.Channel) ? "topics, groups or users" : NameOf(c.Channel));
            problems.Add($"Cluster {peer} has not heard of removals in {InWords.Few(places)}. If it is promoted now, repeat them there.");
        }

        var added = metadata.Mirror?.Added?.All;
        if (acceptsWrites && added is not null)
        {
            problems.Add($"Not protected yet: {InWords.Few(added)}. An added topic is protected once its copy {direction} has caught up.");
        }

        var isConnected = everyNodeSaid && broken.Count == 0;
        var behind = mirrored.Where(c => c.Link is not { IsEqual: true } || metadata.AwaitsSkip(c.Channel)).ToList();
        var isEqual = isConnected && behind.Count == 0 && added is null;
        var incomplete = Requests.FirstOrDefault(r => r.ClusterId == peer)?.IncompleteTopics ?? added;
        return new MirrorLink(peer, isConnected, isEqual, lagMs, behind.Count(c => !MetadataChannel.Is(c.Channel)))
        {
            CutAgeMs = CutAgeMsOf(peer),
            TimeoutAgeMs = _said.Keys.Min(c => LinkOf(c, peer)?.TimeoutAgeMs),
            IncompleteTopics = incomplete,
            AddedTopics = added,
            LacksOnlyAddedTopics = everyNodeSaid && !isConnected && !isInterrupted,
            PartialPartitions = mirrored.Count(c => c.Link is { IsPartial: true }),
        };
    }

    // A metadata leader counts the lag of older records from its own start, so the secondary may know that its cut is older.
    private long? CutAgeMsOf(string secondary) => LinkOf(MetadataChannel.Name, secondary) switch
    {
        not { HasCut: true } => null,
        { LagMs: 0 } => 0,
        var link => Math.Max(link.LagMs, Requests.FirstOrDefault(r => r.ClusterId == secondary)?.CutAgeMs ?? 0),
    };

    private string? Slowness(string secondary)
    {
        var slow = _said.Keys.Where(c => LinkOf(c, secondary)?.TimeoutAgeMs < TimeoutStreak.EndsAfter.TotalMilliseconds).ToList();
        var effect = standing.Role switch
        {
            PairRole.Secondary => null,
            { Witness.Phase: WitnessPhase.Alone } => "would time out if they waited for it",
            { MaxLagMs: 0, Witness.IsShared: true } => "time out waiting for it. If this lasts, this cluster goes on alone",
            { MaxLagMs: not null } => "time out waiting for it. `baton rpo off` lets them go on without it",
            _ when metadata.Mirror?.SyncTopics is not null => "wait for it. `baton rpo off --topic '*'` lets them go on without it",
            _ => null,
        };
        return slow.Count == 0 || effect is null
            ? null
            : $"Cluster {secondary} is slow: writes to {InWords.Few([.. slow.Select(NameOf).Order(StringComparer.Ordinal)])} {effect}. "
                + $"Check the storage and the nodes of {secondary}, and the link to it.";
    }

    // A partition may have no channel in the cluster state yet.
    private string NameOf(string channel) => metadata.FindPartition(channel) is var (topic, partition)
        ? new PartitionName(topic.KafkaName, partition).ToString()
        : channel;

    private List<string> Unsent() =>
        [.. cluster.PChannels.Where(c => c.Value.TopicId is null && !_said.ContainsKey(c.Key)).Select(c => c.Key)];

    private ChannelLink? LinkOf(string channel, string peer) =>
        _said.GetValueOrDefault(channel)?.Links.FirstOrDefault(l => l.ClusterId == peer);

    private PartitionMirror Of(TopicState topic, int partition)
    {
        var said = _said.GetValueOrDefault(topic.ChannelOf(partition));
        return new PartitionMirror(
            topic.KafkaName,
            partition,
            said?.MirroredLsn,
            said?.CompleteAt,
            said?.KnownMissing ?? 0,
            said?.OpenTransactions ?? 0)
        {
            SetAside = said?.SetAside ?? 0,
            Channel = HasSecondaries ? topic.ChannelOf(partition) : null,
            Secondaries = HasSecondaries ? said?.Links : null,
        };
    }
}
