using System.Text.Json.Serialization;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Recovery;

/// <summary><c>POST /replicas/{ch}/connect</c>: binds a recovery session to a replica.</summary>
/// <param name="SessionId">Above 0. A higher id supersedes the bound session.</param>
/// <param name="Epoch">The term at which the session was created.</param>
/// <param name="LeaderEndpoint">The address of that term's leader, in case the replica does not know it yet.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaConnectRequest(long SessionId, long Epoch, Uri? LeaderEndpoint = null) : IRequestBody;

/// <summary>A replica's current status.</summary>
/// <param name="State">What it is doing.</param>
/// <param name="Term">The highest term that it knows.</param>
/// <param name="FirstLsn">The first LSN that it holds, or would hold next when it is empty.</param>
/// <param name="FlushedLsn">The last LSN on its disk.</param>
public sealed record ReplicaConnectResponse(FollowState State, long Term, long FirstLsn, long FlushedLsn);

/// <summary><c>POST /replicas/{ch}/handshake</c> and <c>/release</c>.</summary>
/// <param name="SessionId">The bound session.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaSessionRequest(long SessionId) : IRequestBody;

/// <summary>Returns what a replica has on disk.</summary>
/// <param name="FlushedLsn">Its last LSN; firstLsn - 1 when it is empty.</param>
/// <param name="LastTerm">Term of that record; 0 when it is empty.</param>
/// <param name="LastCrc">Checksum of that record; 0 when it is empty.</param>
/// <param name="FirstLsn">The first LSN that it holds, or would hold next.</param>
public sealed record ReplicaHandshakeResponse(long FlushedLsn, long LastTerm, long LastCrc, long FirstLsn);

/// <summary><c>POST /replicas/{ch}/position</c>: asks for one record, to find the last one that the replica and the log have in common.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaPositionRequest(long SessionId, long Lsn) : IRequestBody;

/// <summary>A record that a replica holds.</summary>
/// <param name="Lsn">Its LSN.</param>
/// <param name="Term">The term under which it was written.</param>
/// <param name="Crc">Its checksum.</param>
public sealed record ReplicaPositionResponse(long Lsn, long Term, long Crc);

/// <summary><c>POST /replicas/{ch}/catch-up</c>.</summary>
/// <param name="SessionId">The bound session.</param>
/// <param name="TargetLsn">The LSN that the replica must reach.</param>
/// <param name="WaitMs">How long the request may wait for that LSN.</param>
/// <schema name="waitMs">minimum: 0, maximum: 60000, default: 0</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaCatchUpRequest(long SessionId, long TargetLsn, int WaitMs = 0) : IRequestBody;

/// <summary>The progress of a catch-up.</summary>
/// <param name="FlushedLsn">The last LSN on the replica's disk, or the target if that is lower.</param>
/// <param name="Done">The target LSN is on disk.</param>
/// <param name="State">Why the catch-up cannot continue: diverged, or needsRebuild.</param>
/// <param name="Bytes">Bytes fetched since this catch-up was requested or restarted.</param>
public sealed record ReplicaCatchUpResponse(long FlushedLsn, bool Done, FollowState State, long Bytes = 0);

/// <summary><c>POST /replicas/{ch}/truncate</c>: drops every record above <paramref name="Lsn"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaTruncateRequest(long SessionId, long Lsn) : IRequestBody;

/// <summary><c>POST /replicas/{ch}/rebuild</c>: drops the replica's copy and builds it anew.</summary>
/// <param name="SessionId">The bound session.</param>
/// <param name="Source"><see cref="SnapshotTail"/> or <see cref="FullBase"/>.</param>
/// <param name="TargetLsn">The LSN that the replica must reach.</param>
/// <param name="WaitMs">How long the request may wait for that LSN.</param>
/// <schema name="source">enum: [snapshot_tail, full_base]</schema>
/// <schema name="waitMs">minimum: 0, maximum: 60000, default: 0</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaRebuildRequest(long SessionId, string Source, long TargetLsn, int WaitMs = 0) : IRequestBody
{
    /// <summary>From the record behind the newest snapshot that verifies.</summary>
    public const string SnapshotTail = "snapshot_tail";

    /// <summary>From the first record that the log still has.</summary>
    public const string FullBase = "full_base";
}

/// <summary>The progress of a rebuild.</summary>
/// <param name="Phase">source_select, transfer, tail_replay, completed or aborted.</param>
/// <param name="TransferredLsn">The last LSN on the replica's disk, or the target if that is lower.</param>
/// <param name="Done">The target LSN is on disk.</param>
/// <param name="SnapshotLsn">With <c>snapshot_tail</c>: the snapshot after which the replica starts, once it is chosen.</param>
/// <param name="Bytes">Bytes fetched since this catch-up was requested or restarted.</param>
public sealed record ReplicaRebuildResponse(string Phase, long TransferredLsn, bool Done, long? SnapshotLsn = null, long Bytes = 0);

/// <summary><c>GET /channels/{ch}/history</c>: what of its log a leader knows to be retained.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="FirstLsn">The first record that can be read.</param>
/// <param name="HeadLsn">The last record that was given an LSN.</param>
/// <param name="CommittedLsn">The last record in storage.</param>
/// <param name="SnapshotLsn">
/// The last LSN covered by the newest snapshot, or by the newest valid one if verification was requested; 0 without one.
/// </param>
/// <param name="SnapshotVerified">That snapshot was read and is intact.</param>
/// <param name="Record">The requested record; absent if the log does not have it, or no longer has it.</param>
public sealed record ChannelHistoryResponse(long Term, long FirstLsn, long HeadLsn, long CommittedLsn, long SnapshotLsn, bool SnapshotVerified, ReplicaPositionResponse? Record);
