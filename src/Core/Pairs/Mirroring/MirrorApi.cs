using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// <c>POST /mirror/fetch</c>: one node of a secondary asks one node of the primary for all partitions between the two. The request says
/// where each log ends, so neither side stores a position. The response is a stream of frames, for up to a minute. A frame is the length of
/// a JSON <see cref="MirrorFetchHead"/>, that JSON, and the batches of all its parts.
/// </summary>
/// <param name="ClusterId">The secondary.</param>
/// <param name="Epoch">The epoch that its metadata has. It gets no records before that is the primary's.</param>
/// <param name="Topics">The partitions.</param>
public sealed record MirrorFetchRequest(string ClusterId, long Epoch, IReadOnlyList<TopicPositions> Topics) : IRequestBody
{
    /// <summary>The version of the sending node.</summary>
    public string? ProgramVersion { get; init; }

    /// <summary>The secondary has a cut, or waits for its first. No partition's start may overtake either.</summary>
    public bool HasCut { get; init; }

    /// <summary>Set if the request only reports positions to an open stream. Its own response has no parts.</summary>
    public StreamAck? Ack { get; init; }
}

/// <summary>The request only reports positions to an open stream.</summary>
/// <param name="StreamId">See <see cref="MirrorFetchHead.StreamId"/>.</param>
/// <param name="Sequence">Counts from 1. Several are in flight, and may arrive in any order.</param>
/// <param name="EndsStream">The secondary wants other partitions, and asks for them when the stream has ended.</param>
public sealed record StreamAck(long StreamId, long Sequence, bool EndsStream);

/// <summary><c>POST /mirror/compare</c>: asks how far the logs of another cluster are the same as these. It changes nothing.</summary>
public sealed record MirrorCompareRequest(IReadOnlyList<TopicPositions> Topics) : IRequestBody
{
    /// <summary>With one partition: Kafka transactions that are open at the common LSN, whose outcomes are wanted.</summary>
    public IReadOnlyList<long>? TxnIds { get; init; }
}

/// <summary>The response to it.</summary>
/// <param name="CommonLsns">For each partition in order: 0 where that cluster lacks it, null where the node does not lead it.</param>
public sealed record MirrorCompareResponse(IReadOnlyList<long?> CommonLsns)
{
    /// <summary>For each transaction in order, whether it committed; null while it is open.</summary>
    public IReadOnlyList<bool?>? Committed { get; init; }
}

/// <summary>Partitions of one topic.</summary>
public sealed record TopicPositions(string Name, TopicOrigin Origin, IReadOnlyList<PartitionPosition> Partitions);

/// <summary>Where a partition is at the cluster that asks.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="End">The end of its log, including what is being written.</param>
/// <param name="DurableLsn">How far the log is durable.</param>
/// <param name="StartLsn">Where it begins for readers.</param>
/// <param name="CompactedLsn">Records through it may have replaced earlier ones, so they cannot be voided.</param>
/// <param name="RemovedTombstoneLsn">The last tombstone that the log lacks. It has no value that such a tombstone deleted.</param>
public sealed record PartitionPosition(
    int Partition, LogEnd End, long DurableLsn, long StartLsn, long CompactedLsn = 0, long RemovedTombstoneLsn = 0)
{
    /// <summary>The cluster was attached without the records below its start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>Null if a promotion would void nothing.</summary>
    public CutBounds? Cut { get; init; }

    /// <summary>Whether the start stays where it is, because the later of the two starts is no deletion.</summary>
    public bool KeepsStart(Log.Retention.LogStart ofPrimary)
    {
        ArgumentNullException.ThrowIfNull(ofPrimary);
        return StartLsn > ofPrimary.Lsn ? IsPartial : ofPrimary.IsPartial;
    }

    /// <summary>Whether compaction, here or at the primary, rules out that appends make this log equal to the primary's.</summary>
    /// <param name="keptLsn">The last LSN through which both logs had the same history.</param>
    /// <param name="startLsn">Where the primary's partition starts.</param>
    /// <param name="removedTombstoneLsn">The last tombstone that the primary lacks.</param>
    public bool IsLostToCompaction(long keptLsn, long startLsn, long removedTombstoneLsn) =>
        keptLsn < CompactedLsn || (keptLsn >= startLsn && Math.Max(keptLsn, RemovedTombstoneLsn) < removedTombstoneLsn);
}

/// <summary>The partitions for which a frame has something.</summary>
public sealed record MirrorFetchHead(IReadOnlyList<MirrorPart> Parts)
{
    /// <summary>Null in the response to an acknowledgement.</summary>
    public long? StreamId { get; init; }

    /// <summary>The frame says nothing of other partitions. Otherwise all their records were sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsIncremental { get; init; }

    /// <summary>The time from the request's arrival until the primary read its logs' ends for this frame.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ElapsedMs { get; init; }
}

/// <summary>What a fetch has for one partition.</summary>
/// <param name="Index">Its place among all partitions of the request.</param>
/// <param name="Outcome">What came of it.</param>
/// <param name="StartLsn">Where the partition begins for readers at the primary.</param>
/// <param name="Bytes">The size of its batches.</param>
/// <param name="Behind">How many LSNs the primary has behind those.</param>
/// <param name="RemovedTombstoneLsn">The last tombstone that the secondary will never get; 0 where it gets all.</param>
public sealed record MirrorPart(
    int Index, MirrorOutcome Outcome, long StartLsn = 0, int Bytes = 0, long Behind = 0, long RemovedTombstoneLsn = 0)
{
    /// <summary>The start with its last deleted messages, where the secondary's differs.</summary>
    public Log.Retention.LogStart? Start { get; init; }

    /// <summary>With a start: the last DeleteRecords that the leader knows of.</summary>
    public Log.Retention.DeletionNote? Deletion { get; init; }

    /// <summary>See <see cref="LogEnd.BaseLsnFor"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long BaseLsn { get; init; }
}

/// <summary>What came of fetching one partition.</summary>
public enum MirrorOutcome
{
    /// <summary>The batches continue the log.</summary>
    Shipped,

    /// <summary>The node does not lead it, does not know it yet, or cannot read it now.</summary>
    Retry,

    /// <summary>See <see cref="ShipmentStep.Diverged"/>.</summary>
    Diverged,
}

/// <summary>
/// <c>POST /mirror/metadata</c>: the metadata leader of a secondary asks that of the primary for <see cref="PortableMetadata"/>.
/// </summary>
/// <param name="ClusterId">The secondary.</param>
/// <param name="Topics">Its filter, which must be the primary's.</param>
/// <param name="SinceLsn">The <see cref="PortableMetadata.Lsn"/> that it has made durable; 0 asks for everything.</param>
/// <param name="WaitMs">How long to wait while there is nothing new.</param>
public sealed record MirrorMetadataRequest(string ClusterId, TopicFilter Topics, long SinceLsn, int WaitMs = 0) : IRequestBody
{
    /// <summary>The version of the sending node.</summary>
    public string? ProgramVersion { get; init; }

    /// <summary>As <see cref="SinceLsn"/>, for <see cref="PortableMetadata.Cut"/>.</summary>
    public long CutLsn { get; init; }

    /// <summary>No gateway with a Kafka listener has polled the secondary lately.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasNoGateway { get; init; }

    /// <summary>The witness in the secondary's configuration.</summary>
    public string? WitnessUri { get; init; }

    /// <summary>The epoch from which the secondary's promotion would count.</summary>
    public long HighestEpoch { get; init; }

    /// <summary>The cut that it has.</summary>
    public MirrorCut? Cut { get; init; }

    /// <summary>The age of that cut, as in <see cref="CutStatus.AgeMs"/>.</summary>
    public long? CutAgeMs { get; init; }

    /// <summary>Topics that the secondary's cut does not cover yet.</summary>
    public IReadOnlyList<string>? IncompleteTopics { get; init; }

    /// <summary>With incomplete topics, the first transaction that its cut may lack.</summary>
    public long? SinceTxnId { get; init; }

    /// <summary>The topics of its cut.</summary>
    [JsonIgnore]
    public CutCoverage Coverage => Cut switch
    {
        null => CutCoverage.None,
        { Scope: null } => CutCoverage.AllTopics,
        _ => CutCoverage.SomeTopics,
    };
}

/// <summary>Has the primary create a topic that a Kafka client has asked a secondary for.</summary>
/// <param name="Name">What Kafka clients call it.</param>
/// <param name="Partitions">Null for the primary's default.</param>
/// <param name="ReplicationFactor">Null for the primary's default.</param>
/// <param name="Config">Its settings.</param>
public sealed record WantedTopicRequest(
    string Name, int? Partitions = null, int? ReplicationFactor = null, IReadOnlyDictionary<string, string>? Config = null) : IRequestBody
{
    /// <summary>The client that asked. The secondary's node sets it.</summary>
    public string? Principal { get; init; }

    /// <summary>The client has only used the name, and has not asked for a creation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAutoCreation { get; init; }
}

/// <summary><c>GET /mirror/salvage</c>: what only this cluster has of the partitions that one node leads.</summary>
/// <param name="Checked">The channels that the node has looked at.</param>
/// <param name="Channels">Those of them that have such records, or may have.</param>
public sealed record NodeSalvage(IReadOnlyList<string> Checked, IReadOnlyList<ChannelSalvage> Channels);

/// <summary><c>POST /mirror/voids</c>: a replica asks the leader of a partition which of its records promotions have voided.</summary>
/// <param name="Channel">The partition.</param>
/// <param name="Epoch">The cluster's epoch in the replica's metadata. The response holds until that changes.</param>
public sealed record VoidsRequest(string Channel, long Epoch) : IRequestBody;

/// <summary>The response to it: the void ranges, in order.</summary>
public sealed record VoidsResponse(IReadOnlyList<Pairs.Cdc.LsnRange> Voids);

/// <summary><c>GET /mirror/route</c>: who leads what, by topic, since channel names may differ between clusters.</summary>
/// <param name="Nodes">The live nodes.</param>
/// <param name="MetadataLeader">An index into <paramref name="Nodes"/>, or −1.</param>
/// <param name="Topics">For each topic and partition the index of its leader, or −1.</param>
public sealed record MirrorRoute(IReadOnlyList<Uri> Nodes, int MetadataLeader, IReadOnlyDictionary<string, IReadOnlyList<int>> Topics)
{
    /// <summary>The version of the sending node; null until it has joined its cluster.</summary>
    public string? ProgramVersion { get; init; }

    /// <summary>The node at <paramref name="index"/>, or null.</summary>
    public Uri? NodeAt(int index) => Nodes.ElementAtOrDefault(index);

    /// <summary>The leader of a partition, or null.</summary>
    public Uri? LeaderOf(string topic, int partition) =>
        Topics.TryGetValue(topic, out var leaders) && partition < leaders.Count ? NodeAt(leaders[partition]) : null;
}

/// <summary>
/// <c>GET /metadata/role</c> and <c>GET /mirror/role</c>: where Kafka clients belong, as one node knows it. A promoted
/// cluster sends its own with <c>POST /mirror/role</c> to a former primary that has not heard of the promotion.
/// </summary>
/// <param name="ClusterId">The node's cluster.</param>
/// <param name="KafkaClusterId">The cluster id for Kafka clients.</param>
/// <param name="BrokerId">The cluster's broker id.</param>
/// <param name="Primary">The cluster that takes writes.</param>
/// <param name="Brokers">The other clusters that have a Kafka address.</param>
public sealed record MirrorRoleView(
    string ClusterId, string KafkaClusterId, int BrokerId, string Primary, IReadOnlyList<MirrorBroker> Brokers) : IRequestBody
{
    /// <summary>The mirrored topics; null where none are.</summary>
    public TopicFilter? Topics { get; init; }

    /// <summary>The primary was promoted in this cluster's place, so reads here would show a tail that the primary lacks.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>The primary has detached this cluster as read-only, so its copies no longer change.</summary>
    public bool IsReadOnlyCopy { get; init; }

    /// <summary>
    /// The clusters that <see cref="Brokers"/> leaves out because they are probably down: the primary that this one has replaced, or a
    /// secondary that the witness lets it do without.
    /// </summary>
    public IReadOnlyList<MirrorBroker>? LostBrokers { get; init; }

    /// <summary>The secondaries that serve no Kafka clients. Only the metadata leader knows.</summary>
    public IReadOnlyList<string>? UnreachableSecondaries { get; init; }

    /// <summary>The cluster belongs to a pair and is not attached, which is why it is attaching.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsAttach { get; init; }

    /// <summary>The cluster was replaced, or detached from its primary.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLeftPair { get; init; }

    /// <summary>
    /// The node cannot yet tell the broker ids or the primary. A new secondary has no metadata from its primary yet. A node that has
    /// started or resumed has not loaded the metadata, or cannot yet tell whether its cluster was replaced.
    /// </summary>
    public bool IsAttaching { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.From"/>.</summary>
    public string? PromotedFrom { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.BroadcastId"/>.</summary>
    public long? PromotionBroadcastId { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.Author"/>.</summary>
    public string? PromotionAuthor { get; init; }

    /// <summary>See <see cref="MirrorState.Epoch"/>.</summary>
    public long Epoch { get; init; }

    /// <summary>The highest epoch of any cluster that it has recorded.</summary>
    public long? KnownEpoch { get; init; }

    /// <summary>The clusters that its configuration makes its secondaries.</summary>
    public IReadOnlyList<string>? Secondaries { get; init; }

    /// <summary>See <see cref="MirrorState.Lineage"/>.</summary>
    public Guid? Lineage { get; init; }

    /// <summary>The topics that wait for the secondaries, while others do not.</summary>
    public IReadOnlyList<string>? SyncPatterns { get; init; }

    /// <summary>The node paces its writes.</summary>
    public bool IsPaced { get; init; }

    /// <summary>From a secondary: if it is promoted, it accepts no write for so long.</summary>
    public int? LeaseMs { get; init; }

    /// <summary>
    /// Whether a promotion stands between this cluster and <paramref name="other"/>, so that the one in the lower epoch must stop. Either
    /// this one has replaced it, or it has replaced this one, which still takes it for its secondary.
    /// </summary>
    /// <param name="other">The other cluster.</param>
    /// <param name="promotedFrom">The primary that it has replaced, if any.</param>
    public bool Opposes(string other, string? promotedFrom) => PromotedFrom == other
        || (promotedFrom == ClusterId && Primary == ClusterId && Secondaries?.Contains(other, StringComparer.Ordinal) == true);

    /// <summary>
    /// Whether this cluster must tell <paramref name="other"/> its role. One that it has replaced may be unable to ask. One that has
    /// detached it no longer asks, and must still report a split brain.
    /// </summary>
    public bool MustTell(MirrorRoleView other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (Opposes(other.ClusterId, other.PromotedFrom) && Epoch > other.KnownEpoch)
            || (Primary == ClusterId && other.Secondaries is [] && other.Splits(KafkaClusterId, Epoch));
    }

    /// <summary>
    /// Whether Kafka clients take this cluster for the same one as a primary with that id and epoch, and can write to both. In a switchover
    /// both clusters name themselves for a moment, but in one epoch.
    /// </summary>
    public bool Splits(string kafkaClusterId, long epoch) => IsOwnPrimary() && KafkaClusterId == kafkaClusterId && Epoch != epoch;

    /// <summary>Whether this cluster names itself as the primary. One that awaits its attach, as a rebuilt one does, names none.</summary>
    public bool IsOwnPrimary() => Primary == ClusterId && !AwaitsAttach;

    /// <summary>Whether this cluster writes without <paramref name="secondary"/>, which has copied <paramref name="epoch"/>.</summary>
    public bool Disowns(string secondary, long epoch) =>
        Primary == ClusterId && !IsAttaching && (Epoch > epoch || Secondaries?.Contains(secondary, StringComparer.Ordinal) == false);

    /// <summary>
    /// Whether this cluster has replaced <paramref name="primary"/>. False while that has yet to begin its epoch. A promotion that a
    /// failback has overtaken does not count, although a node may name it until its next heartbeat.
    /// </summary>
    public bool HasReplaced(string primary, PairRole role, MirrorState? state)
    {
        ArgumentNullException.ThrowIfNull(role);
        if ((state?.Version ?? 0) < role.Basis.PrimarySince)
        {
            return false;
        }

        // A secondary that was promoted before its first metadata counts its epochs on its own.
        var isUnrelated = Lineage is { } lineage && state is not null && lineage != state.Lineage && role.Peer(ClusterId) is not null;
        if (isUnrelated)
        {
            return PromotedFrom == primary;
        }

        // Two lineages share no epochs, so there only the promotion counts.
        var promotedFrom = Lineage == state?.Lineage ? role.Promotion?.From : null;
        return Opposes(primary, promotedFrom) && Epoch > (state?.Epoch ?? 0);
    }
}

/// <summary><c>POST /api/supersession</c>: a node has seen that another cluster was promoted in place of its own.</summary>
/// <param name="Version">The configuration version under which it saw that.</param>
/// <param name="By">The promoted cluster.</param>
/// <param name="BroadcastId">The broadcast that forced it.</param>
/// <param name="Epoch">The epoch of the promoted cluster.</param>
public sealed record SupersessionReport(long Version, string By, long BroadcastId, long Epoch = 0) : IRequestBody
{
    private const int MaxAuthorBytes = 800;

    /// <summary>Who requested the promotion, as the promoted cluster says.</summary>
    public string? Author { get; init; }

    /// <summary>As much of an author as surely fits into this body, which every release limits to 1 KiB.</summary>
    public static string? Shorten(string? author)
    {
        // JSON escapes a character to at most 12 bytes, and a printable ASCII one to 2.
        var bytes = 0;
        return author is null
            ? null
            : string.Concat(author.EnumerateRunes().TakeWhile(c => (bytes += c.Value is >= ' ' and <= '~' ? 2 : 12) <= MaxAuthorBytes));
    }
}

/// <summary>Another cluster as a Kafka broker.</summary>
public sealed record MirrorBroker(string ClusterId, int BrokerId, KafkaAddress Address);
