using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Status;

/// <summary>
/// <c>GET /api/mirror</c>: how far a cluster's topics are mirrored. The metadata leader makes it from one call to each node, so nothing in
/// it is older than the request.
/// </summary>
/// <param name="Topics">The mirrored topics; null where none are.</param>
/// <param name="Epoch">The cluster's epoch.</param>
/// <param name="TakesWrites">Whether clients can write to the mirrored topics here.</param>
/// <param name="TopicCount">How many topics are mirrored.</param>
/// <param name="PartitionCount">How many partitions they have.</param>
/// <param name="ExcludedCount">How many topics the filter leaves out.</param>
/// <param name="Links">On a primary one for each secondary, on a secondary one for the primary.</param>
/// <param name="Problems">Everything that is not being mirrored, or that could not be checked. Empty where all is.</param>
public sealed record MirrorStatus(
    TopicFilter? Topics,
    long Epoch,
    bool TakesWrites,
    int TopicCount,
    int PartitionCount,
    int ExcludedCount,
    IReadOnlyList<MirrorLink> Links,
    IReadOnlyList<string> Problems)
{
    /// <summary>The problems that have a reason for programs; null if none has.</summary>
    public IReadOnlyList<MirrorProblem>? Reasons { get; init; }

    /// <summary>This cluster's topics that the filter leaves out; null if there is none.</summary>
    public IReadOnlyList<string>? Excluded { get; init; }

    /// <summary>See <see cref="Pairs.Configuration.ReplicateConfiguration.MaxLagMs"/>.</summary>
    public long? MaxLagMs { get; init; }

    /// <summary>What the primary has promised about RPO 0.</summary>
    public SyncPhase? Sync { get; init; }

    /// <summary>The topics that have RPO 0 by themselves; null if none is chosen.</summary>
    public SyncTopicsStatus? SyncTopics { get; init; }

    /// <summary>Present if a <c>_schemas</c> topic is not mirrored, or has no RPO 0.</summary>
    public TopicProtection? SchemasRisk { get; init; }

    /// <summary>The pair's witness; null without one. Its problem is not among <see cref="Problems"/>, since mirroring goes on.</summary>
    public Promotion.Witness.WitnessStatus? Witness { get; init; }

    /// <summary>This primary was down, and waits for its secondaries, the witness or an operator.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsPeer { get; init; }

    /// <summary>The cluster that was promoted in this one's place.</summary>
    public string? SupersededBy { get; init; }

    /// <summary>On a primary: channels without a topic that no leader replicates. A secondary learns of them only here.</summary>
    public IReadOnlyList<string>? UnsentChannels { get; init; }

    /// <summary>On a primary: what the last forced promotion did with Kafka transactions.</summary>
    public Coordination.Transactions.TransactionReport? Transactions { get; init; }

    /// <summary>The cut of a secondary, or of a promoted cluster.</summary>
    public CutStatus? Cut { get; init; }

    /// <summary>The mirrored topics whose import a promotion would end.</summary>
    public IReadOnlyList<string>? Importing { get; init; }

    /// <summary>Every mirrored partition; only where asked for.</summary>
    public IReadOnlyList<PartitionMirror>? Partitions { get; init; }
}

/// <summary>A problem of a mirror status, with its reason.</summary>
/// <param name="Detail">The problem, as the status lists it.</param>
/// <param name="Reason">What programs decide by.</param>
public sealed record MirrorProblem(string Detail, ErrorReason Reason);

/// <summary>Mirroring between this cluster and one other, over all partitions and the metadata.</summary>
/// <param name="ClusterId">The other cluster.</param>
/// <param name="IsConnected">Every partition and the metadata have been compared with it in the last seconds, and continue there.</param>
/// <param name="IsEqual">Besides, the secondary has all of it durably, and no topic is still being added.</param>
/// <param name="LagMs">The age of the oldest record that the secondary lacks, except in added topics; null if that is not known.</param>
/// <param name="PartitionsBehind">How many partitions are not known to be equal.</param>
public sealed record MirrorLink(string ClusterId, bool IsConnected, bool IsEqual, long? LagMs, int PartitionsBehind)
{
    /// <summary>Partitions whose older records the secondary was attached without.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int PartialPartitions { get; init; }

    /// <summary>The age of the secondary's cut; null if it has none, or that is not known.</summary>
    public long? CutAgeMs { get; init; }

    /// <summary>Topics that the secondary's cut does not cover yet.</summary>
    public IReadOnlyList<string>? IncompleteTopics { get; init; }

    /// <summary>Those of them that new patterns have added. Any other holds the cut.</summary>
    public IReadOnlyList<string>? AddedTopics { get; init; }

    /// <summary>It is not connected, but would be without the topics in <see cref="Pairs.Protection.AddedTopics.Copying"/>.</summary>
    [JsonIgnore]
    public bool LacksOnlyAddedTopics { get; init; }

    /// <summary>The time since the secondary was last too slow for a write.</summary>
    public long? TimeoutAgeMs { get; init; }
}

/// <summary>One mirrored partition. After a forced promotion it tells what the partition may have lost.</summary>
/// <param name="Topic">The topic, as Kafka clients call it.</param>
/// <param name="Partition">The partition.</param>
/// <param name="NextOffset">
/// The first offset that did not arrive from the primary; null where the partition's leader did not respond.
/// </param>
/// <param name="CompleteAt">
/// When the partition last had everything that the primary had. Whatever the primary acknowledged later may be missing; how much that is
/// only the primary knows. Null where not even the time is known.
/// </param>
/// <param name="KnownMissing">Offsets that the primary is known to have had beyond these: a lower bound of the loss.</param>
/// <param name="OpenTransactions">Transactions of the HTTP API that a promotion rolls back, or has.</param>
public sealed record PartitionMirror(
    string Topic, int Partition, long? NextOffset, DateTimeOffset? CompleteAt, long KnownMissing, int OpenTransactions)
{
    /// <summary>The last offsets before <see cref="NextOffset"/> that the cut voids, or has voided.</summary>
    public long SetAside { get; init; }

    /// <summary>Only on a primary with secondaries.</summary>
    public string? Channel { get; init; }

    /// <summary>Only on a primary. It says how far each secondary has it, where the partition's leader responded.</summary>
    public IReadOnlyList<ChannelLink>? Secondaries { get; init; }
}

/// <summary><c>GET /mirror/node</c>: what one node knows of the channels that it leads.</summary>
/// <param name="Version">The configuration version that it had heard before it looked.</param>
/// <param name="Channels">Its mirrored partitions, the metadata, and channels without a topic that replicate.</param>
public sealed record NodeMirrorStatus(long Version, IReadOnlyList<ChannelMirrorStatus> Channels)
{
    /// <summary>See <see cref="RoleSnapshot.AwaitsPeer"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsPeer { get; init; }
}

/// <summary>One of them.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Term">The term at which the node leads it.</param>
/// <param name="MirroredLsn">The last LSN before the cluster's present epoch, or the log's end where that has no gap yet.</param>
/// <param name="OpenTransactions">As in <see cref="PartitionMirror"/>.</param>
/// <param name="Links">What it knows of each other cluster.</param>
public sealed record ChannelMirrorStatus(
    string Channel, long Term, long MirroredLsn, int OpenTransactions, IReadOnlyList<ChannelLink> Links)
{
    /// <summary>As in <see cref="PartitionMirror"/>.</summary>
    public DateTimeOffset? CompleteAt { get; init; }

    /// <summary>As in <see cref="PartitionMirror"/>.</summary>
    public long KnownMissing { get; init; }

    /// <summary>As in <see cref="PartitionMirror"/>.</summary>
    public long SetAside { get; init; }
}

/// <summary>One channel and one other cluster.</summary>
/// <param name="ClusterId">The other cluster.</param>
/// <param name="IsEqual">The secondary has all of it durably, and said so under the present configuration.</param>
/// <param name="LagMs">The age of the oldest record that the secondary lacks.</param>
/// <param name="Problem">Why it is not being mirrored; null where it is.</param>
public sealed record ChannelLink(string ClusterId, bool IsEqual, long LagMs, string? Problem)
{
    /// <summary>The secondary was attached without older records.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>The secondary has not confirmed a removal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksRemoval { get; init; }

    /// <summary>Only for the metadata on a primary: the secondary has a cut, and the lag is its age.</summary>
    public bool? HasCut { get; init; }

    /// <summary>
    /// How long ago a write last timed out waiting for the secondary, or would have on a primary that is alone. Null if none has under
    /// this leader.
    /// </summary>
    public long? TimeoutAgeMs { get; init; }
}
