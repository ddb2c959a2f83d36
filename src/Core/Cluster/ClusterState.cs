using System.Text.Json.Serialization;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Core.Cluster;

/// <summary>Nodes, channels, leaders and terms of one cluster: one entity, changed by one conditional write. The written state is the verdict.</summary>
/// <param name="ClusterId">Whose state.</param>
/// <param name="Version">Raised by one at every write; gateways wait for a version above theirs.</param>
/// <param name="Nodes">Nodes by id, failed ones included: their last known state is evidence.</param>
/// <param name="Channels">Channels by name, that of the metadata included: leaders, terms and copies are a matter of all.</param>
/// <param name="Trace">The last failover that was traced; null where none was.</param>
public sealed record ClusterState(
    string ClusterId,
    long Version,
    IReadOnlyDictionary<string, NodeState> Nodes,
    IReadOnlyDictionary<string, ChannelState> Channels,
    FailoverMark? Trace = null)
{
    /// <summary>Holds failovers back; null where none does. One whose time is over may stand here for a moment.</summary>
    public FailoverPause? Pause { get; init; }

    /// <summary>Kafka names that channels do not tell: a <see cref="TopicNameIndex"/>.</summary>
    public IReadOnlyDictionary<string, string>? TopicNames { get; init; }

    /// <summary>The channels in whose logs the last scan has found damage; null if there is none.</summary>
    public IReadOnlyList<string>? Damaged { get; init; }

    /// <summary>No node below this level may join, since it could not read what is stored.</summary>
    public int? RequiredLevel { get; init; }

    /// <summary>The channels of the clients: what clusters replicate, what broadcasts go to, and what a configuration names.</summary>
    [JsonIgnore]
    public IEnumerable<KeyValuePair<string, ChannelState>> PChannels => Channels.Where(c => !MetadataChannel.Is(c.Key));

    /// <summary>The nodes that lead a channel of the clients, and so share the budget of journal writes.</summary>
    public IEnumerable<string> FindLeaders() => PChannels.Select(c => c.Value.Leader).OfType<string>().Distinct(StringComparer.Ordinal);

    /// <summary>Whether clients have a channel <paramref name="name"/>.</summary>
    public bool HasPChannel(string name) => !MetadataChannel.Is(name) && Channels.ContainsKey(name);

    /// <summary>The partition on a channel; null if it has no topic, or the topic's name is not known.</summary>
    public PartitionName? FindPartition(string channel) =>
        Channels.GetValueOrDefault(channel)?.TopicId is null ? null : TopicNameIndex.Find(TopicNames, channel);

    /// <summary>What people call a channel: <c>Orders-0</c>, or its own name if it has no topic.</summary>
    public string NameOf(string channel) => FindPartition(channel)?.ToString() ?? channel;

    /// <summary>Whether failovers are held back at <paramref name="now"/>.</summary>
    public bool IsPausedAt(DateTimeOffset now) => Pause?.IsInForceAt(now) == true;

    /// <summary>A cluster with nothing in it.</summary>
    public static ClusterState Empty(string clusterId) => new(clusterId, 0, new Dictionary<string, NodeState>(StringComparer.Ordinal), new Dictionary<string, ChannelState>(StringComparer.Ordinal));

    /// <summary>The latest failovers, for webhooks to tell of; null where there are none to be told.</summary>
    public IReadOnlyList<Failover.FailoverNote>? Failovers { get; init; }
}

/// <summary>A node as the control plane sees it.</summary>
/// <param name="Endpoint">Base address of its HTTP API.</param>
/// <param name="Incarnation">Raised by one at every join; evidence about an older incarnation is void.</param>
/// <param name="Failed">Marked failed: it is no candidate until it joins again.</param>
/// <param name="Zone">Failure domain, if given.</param>
/// <param name="Capacity">Relative capacity, default 1.</param>
/// <param name="LastSuspectedAt">When it was last moved away from on suspicion (<see cref="Suspicions"/>).</param>
/// <param name="Instance">The id that its process drew at its start, if it said one: the same at the next join means that the process never ended.</param>
/// <param name="Draining">
/// An operator is removing it, or wants it to lead nothing for now: it is no candidate, and goes on serving what it leads until others do.
/// </param>
/// <param name="RemovedAt">When an operator removed it. The row stays for a while, so that its process, should it still run, is told; it is no member any more.</param>
/// <param name="Left">
/// It is marked failed because it said itself that it is about to stop: another process may take its place although it still serves.
/// </param>
public sealed record NodeState(
    Uri Endpoint,
    long Incarnation,
    bool Failed = false,
    string? Zone = null,
    int Capacity = 1,
    DateTimeOffset? LastSuspectedAt = null,
    string? Instance = null,
    bool Draining = false,
    DateTimeOffset? RemovedAt = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Left = false)
{
    /// <summary>The <see cref="JoinNodeRequest.Level"/> of its last join, or what <see cref="Releases.FailOldMembers"/> has set.</summary>
    public int? Level { get; init; }

    /// <summary>Its failover, while a pause holds that back (<see cref="HeldFailovers"/>).</summary>
    public HeldFailover? HeldBack { get; init; }

    /// <summary>If it joins before this time (UTC), it takes its share of the leaders (<see cref="ClusterRestart"/>).</summary>
    public DateTimeOffset? AwaitedUntil { get; init; }

    /// <summary>It is a member whose heartbeats have stopped in a pause.</summary>
    [JsonIgnore]
    public bool IsSilent => HeldBack is { IsSilent: true };

    /// <summary>It may be given channels.</summary>
    [JsonIgnore]
    public bool IsCandidate => IsLive && !Draining;

    /// <summary>It is a member and not marked failed: what it leads, it serves.</summary>
    [JsonIgnore]
    public bool IsLive => !Failed && RemovedAt is null;
}

/// <summary>A channel's leadership.</summary>
/// <param name="Leader">Node id of the leader, or null while the channel is offline.</param>
/// <param name="Term">Fencing term of that leadership; never goes back.</param>
/// <param name="ReplicationFactor">Copies asked for, the leader's included.</param>
/// <param name="Replicas">The replicas, the leader not included.</param>
/// <param name="Index">Position in creation order, that of the metadata's channel -1: index i corresponds to index i of the other cluster; 0 is the first channel, which carries the control vchannel.</param>
/// <param name="Declined">The nodes that have said, one after the other since the channel was last given out for another reason, that they cannot lead it; null while there is none. They come last, so that it does not go to and fro between two of them while a third could.</param>
/// <param name="TopicId">The topic whose partition it carries; null where it is no topic's.</param>
public sealed record ChannelState(
    string? Leader, long Term, int ReplicationFactor, IReadOnlyList<ReplicaState> Replicas, int Index, IReadOnlyList<string>? Declined = null, long? TopicId = null)
{
    /// <summary>No live leader.</summary>
    [JsonIgnore]
    public bool Offline => Leader is null;
}

/// <summary>A replica of a channel.</summary>
/// <param name="NodeId">The node that keeps it.</param>
/// <param name="Mode">When it gets a batch.</param>
/// <param name="State">How far its recovery is.</param>
/// <param name="FlushedLsn">What it had on its disk when its state was noted.</param>
/// <param name="Leaving">It is to go once as many others are in sync as were asked for, and does not count as one of them; until then it is a copy like any other, also for a failover (<see cref="LeavingCopies"/>).</param>
public sealed record ReplicaState(
    string NodeId,
    ReplicaMode Mode,
    ReplicaProgress State,
    long FlushedLsn,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Leaving = false);

/// <summary>How soon a replica gets a durable batch. No write waits for a replica in either mode.</summary>
public enum ReplicaMode
{
    /// <summary>It polls its leader every 10 ms, and is preferred in an election.</summary>
    Sync,

    /// <summary>It polls every <c>Follow:ProgressIntervalMs</c>, unless it shares its polls with a sync replica.</summary>
    Async,
}

/// <summary>How far a replica's recovery is. READY for leadership means <see cref="InSync"/>.</summary>
public enum ReplicaProgress
{
    /// <summary>No session.</summary>
    Disconnected,

    /// <summary>A session has begun to ask it.</summary>
    Connecting,

    /// <summary>Catching up.</summary>
    CatchingUp,

    /// <summary>Completed a session and has kept up since.</summary>
    InSync,

    /// <summary>Was in sync and is not known to keep up. Nothing says so yet; whoever reads a state must be able to before anything writes it.</summary>
    Degraded,

    /// <summary>Must be rebuilt.</summary>
    NeedsRebuild,
}
