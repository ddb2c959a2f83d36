using System.Text.Json.Serialization;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Cdc;

/// <summary>Life of a CDC task.</summary>
public enum CdcTaskState
{
    /// <summary>The leader of the source channel ships its records.</summary>
    Running,

    /// <summary>The target was promoted in this cluster's place and takes nothing more. Never goes back: replication is set up anew, by a new configuration.</summary>
    Superseded,

    /// <summary>The target has confirmed a configuration without this direction, or an operator gave the task up.</summary>
    Ended,
}

/// <summary>The replication of one channel to one other cluster.</summary>
/// <param name="Channel">The source channel, of this cluster.</param>
/// <param name="TargetCluster">The target cluster.</param>
/// <param name="TargetChannel">The corresponding channel in the target.</param>
/// <param name="Uri">Address of the target: an absolute URI, or host:port for https.</param>
/// <param name="Token">Bearer token for the target; absent if the caller may not see it.</param>
/// <param name="BroadcastId">
/// The configuration that created the task. If a later configuration creates it again, that is a new task, and reports about this one are
/// stale.
/// </param>
/// <param name="StartLsn">The first record to send if the target cannot report what it has.</param>
/// <param name="ConfigLsn">LSN of the configuration that created the task. Earlier configuration changes are not sent.</param>
/// <param name="State">The task's lifecycle state.</param>
/// <param name="CreatedAt">When the task was created (UTC).</param>
/// <param name="Departure">With superseded: how far the target had replicated this channel.</param>
/// <param name="Salvage">With superseded: the records that only this cluster has.</param>
/// <param name="Progress">The progress in the last heartbeat of the channel's leader.</param>
public sealed record CdcTaskView(
    string Channel,
    string TargetCluster,
    string TargetChannel,
    string Uri,
    string? Token,
    long BroadcastId,
    long StartLsn,
    long ConfigLsn,
    CdcTaskState State,
    DateTimeOffset CreatedAt,
    ReplicateDeparture? Departure = null,
    SalvageList? Salvage = null,
    CdcProgress? Progress = null);

/// <summary><c>GET /api/cdc-tasks</c>. Tokens are shown only to a caller that has the cluster's secret as its bearer token.</summary>
/// <param name="Version">Version of the configuration that they belong to.</param>
/// <param name="Tasks">Ordered by channel and target cluster.</param>
public sealed record CdcTasksView(long Version, IReadOnlyList<CdcTaskView> Tasks);

/// <summary>What a task is doing, by its leader's own account.</summary>
public enum CdcPhase
{
    /// <summary>It looks for the leader of the target channel and asks how far that is.</summary>
    Connecting,

    /// <summary>It ships.</summary>
    Shipping,

    /// <summary>The target answers, but takes nothing from here: it is not configured as secondary of this cluster yet, or not any more.</summary>
    Refused,

    /// <summary>The next records were deleted before they were sent. Only stored heartbeats of early releases have it.</summary>
    HistoryGone,

    /// <summary>The target was promoted in this cluster's place.</summary>
    Superseded,
}

/// <summary>The progress of a CDC task.</summary>
/// <param name="TargetCluster">Its target.</param>
/// <param name="Phase">What it does.</param>
/// <param name="AckedLsn">Everything to be sent up to this LSN of the source is durable in the target.</param>
/// <param name="LagMs">
/// Age of the oldest record that is not durable in the target, in milliseconds. 0 if there is none, but never 0 while the target lacks a
/// record that was deleted here.
/// </param>
/// <param name="Reason">Why the task is not shipping.</param>
/// <param name="Missing">
/// Ranges of the source's log that were deleted before they could be sent to the target; absent if there are none.
/// </param>
/// <param name="BroadcastId">The task's broadcast id.</param>
public sealed record CdcProgress(
    string TargetCluster,
    CdcPhase Phase,
    long AckedLsn,
    long LagMs,
    string? Reason = null,
    IReadOnlyList<LsnRange>? Missing = null,
    long? BroadcastId = null);

/// <summary>Records of a channel that another cluster will never receive, because they were deleted before they could be sent.</summary>
/// <param name="Source">The cluster whose log had them.</param>
/// <param name="Target">The cluster that lacks them.</param>
/// <param name="Ranges">Where they were in the source's log.</param>
public sealed record MissingRecords(string Source, string Target, IReadOnlyList<LsnRange> Ranges);

/// <summary>The status of a cluster that this one replicates to, over all channels.</summary>
/// <param name="ClusterId">The other cluster.</param>
/// <param name="Phase">The phase of the least advanced task; absent until every channel's leader has reported its task.</param>
/// <param name="LagMs">The highest lag of any channel (milliseconds); absent if the phase is.</param>
/// <param name="Reason">Why the target receives nothing, if so.</param>
/// <param name="Missing">Records that the target will never receive, by channel of this cluster; absent if there are none.</param>
public sealed record TargetStanding(
    string ClusterId,
    CdcPhase? Phase,
    long? LagMs,
    string? Reason = null,
    IReadOnlyDictionary<string, IReadOnlyList<LsnRange>>? Missing = null);

/// <summary><c>POST /api/cdc-tasks/{channel}/{targetCluster}/report</c>: nodes only. What the leader of the source channel learnt. Repeating it changes nothing.</summary>
/// <param name="BroadcastId">The task's broadcast id. A report about an earlier task is rejected with Conflict.</param>
/// <param name="Ended">The target has confirmed a configuration without this direction.</param>
/// <param name="Departure">The target was promoted in this cluster's place.</param>
/// <param name="Salvage">With departure: the records that only this cluster has, as far as the log has been scanned.</param>
public sealed record CdcReport(
    long BroadcastId, bool Ended = false, ReplicateDeparture? Departure = null, SalvageList? Salvage = null) : IRequestBody;

/// <summary>The records of a channel that a promoted cluster lacks.</summary>
/// <param name="ThroughLsn">The log has been scanned up to this LSN.</param>
/// <param name="Count">The number of records: messages, including those of committed transactions, and broadcast records.</param>
/// <param name="Ranges">Their ranges, in log order. Records that are not messages lie between them.</param>
/// <schema name="ranges">maxItems: 1000</schema>
public sealed record SalvageList(long ThroughLsn, long Count, IReadOnlyList<SalvageRange> Ranges)
{
    /// <summary>Ranges listed at most; beyond them the last one is drawn out to the end, and its count stays exact.</summary>
    public const int MaxRanges = 1_000;
}

/// <summary>A range of the log in which the promoted cluster lacks every visible record.</summary>
/// <param name="FirstLsn">Its first such record.</param>
/// <param name="LastLsn">Its last.</param>
/// <param name="Count">How many.</param>
public sealed record SalvageRange(long FirstLsn, long LastLsn, long Count)
{
    /// <summary>If present, only the records of this transaction count. It is set if they are too scattered to list each run.</summary>
    public long? TxnId { get; init; }

    /// <summary>There has been another promotion since the one that lost these records.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsEarlier { get; init; }
}

/// <summary><c>GET /api/salvage</c>: what only this cluster has since another was promoted in its place.</summary>
/// <param name="Superseded">
/// The promotion that superseded this cluster; absent if there was none, or if the cluster was since reattached or kept. The records found
/// stay listed until the same channels replicate to that cluster again.
/// </param>
/// <param name="Channels">The channels, in order.</param>
public sealed record SalvageView(Supersession? Superseded, IReadOnlyList<ChannelSalvage> Channels);

/// <summary>The records of a channel that only this cluster has.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="TargetCluster">The cluster that lacks them.</param>
/// <param name="TakenLsn">LSN of the last record that the target received; absent until the target responds.</param>
/// <param name="Salvage">The records; absent until the log has been scanned.</param>
public sealed record ChannelSalvage(string Channel, string TargetCluster, long? TakenLsn, SalvageList? Salvage)
{
    /// <summary>
    /// The topic, where the channel is a mirrored partition. Read its records with <c>salvage=true</c>; an HTTP transaction's messages
    /// belong to a range by their commit.
    /// </summary>
    public string? Topic { get; init; }

    /// <summary>Of a counted partition: whether its records may include those of Kafka transactions.</summary>
    public bool? HasKafkaTransactions { get; init; }
}

/// <summary>200 of <c>DELETE /api/cdc-tasks/{targetCluster}</c>.</summary>
/// <param name="Ended">How many tasks the request ended.</param>
public sealed record CdcTasksGivenUp(int Ended);
