using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Recovery;

/// <summary>What a step needs besides its run.</summary>
/// <param name="Calls">Batches the calls to nodes.</param>
/// <param name="State">The cluster state, read after the session was created.</param>
/// <param name="CommittedAtStart">What the log had committed before the replica was connected, if that is known.</param>
internal sealed record StepContext(RecoveryCalls Calls, ClusterState State, long? CommittedAtStart = null);

/// <summary>
/// The steps of a recovery session, in order. <see cref="RecoveryRun"/> picks the next one and makes the events;
/// <see cref="SessionRunner"/> retries and stores them. Every step is idempotent. The replica fetches the records itself.
/// <code>
/// step          who acts                                        events
/// connect       the replica stops following                     connected or rebuild_connected
/// handshake     replica and leader report what they have        handshake or rebuild_source_selected; completed (zero_gap), escalated
/// find common   both compare records, if the replica diverged   the handshake's
/// pin           the log's manifest holds retention back         history_pinned, catchup_started
/// truncate      the replica drops its diverged records          truncation_recorded
/// catch up      the replica fetches what it lacks, or           budget_escalated, if over budget
/// rebuild       the replica starts again from nothing           the same
/// verify        replica and leader compare the last record      completed or rebuild_completed; completion_rejected
/// unpin         the log's manifest, however the session ended   pins_released
/// release       the replica follows again                       none
/// </code>
/// A rejected step ends the session with an event such as <c>connect_failed</c>.
/// </summary>
internal sealed class SessionSteps(ClusterStateStore states, WalStore logs, RecoveryOptions options, ILogger<SessionSteps> logger)
{
    // The response must come within a slice (RunRecoveries).
    private const int MaxStepWaitMs = 4_000;
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    private int StepWaitMs => Math.Min((int)options.StepWait.TotalMilliseconds, MaxStepWaitMs);

    /// <summary>Runs the next step, after renewing the pin if that is due.</summary>
    public async Task<StepOutcome> RunAsync(RecoveryRun run, bool renewPin, StepContext context, CancellationToken ct)
    {
        try
        {
            var renewal = renewPin ? await RenewPinAsync(run, ct) : StepOutcome.Done;
            return renewal.Result == RecoveryResult.Done ? await NextAsync(run, context, ct) : renewal;
        }
        catch (NodeCallException e)
        {
            return new StepOutcome(IsRetriable(e) ? RecoveryResult.NoAnswer : RecoveryResult.Refused, e.Message);
        }
        catch (WalFaultedException e)
        {
            return new StepOutcome(RecoveryResult.NoAnswer, e.Message);
        }
    }

    private Task<StepOutcome> NextAsync(RecoveryRun run, StepContext context, CancellationToken ct)
    {
        return run.Next.Kind switch
        {
            RecoveryActionKind.Connect => ConnectAsync(SessionClient.For(run, context), ct),
            RecoveryActionKind.Handshake => ConnectedAsync(client => HandshakeAsync(run, client, context.CommittedAtStart, ct)),
            RecoveryActionKind.FindCommon => ConnectedAsync(client => FindCommonAsync(run, client, ct)),
            RecoveryActionKind.Pin => PinAsync(run, ct),
            RecoveryActionKind.Truncate => ConnectedAsync(client => TruncateAsync(run, client, ct)),
            RecoveryActionKind.CatchUp => ConnectedAsync(client => CatchUpAsync(run, client, ct)),
            RecoveryActionKind.Rebuild => ConnectedAsync(client => RebuildAsync(run, client, context.State, ct)),
            RecoveryActionKind.Verify => ConnectedAsync(client => VerifyAsync(run, client, ct)),
            RecoveryActionKind.Unpin => UnpinAsync(run.Sender.Replica, ct),
            var other => throw new InvalidOperationException($"{other} is not a step of a recovery session."),
        };

        Task<StepOutcome> ConnectedAsync(Func<SessionClient, Task<StepOutcome>> step) =>
            SessionClient.For(run, context).WithReconnectAsync(step, ct);
    }

    // A node that does not follow or lead the channel yet may do so after its next heartbeat.
    private static bool IsRetriable(NodeCallException e) =>
        e.Failure != NodeCallFailure.Refused
        || e.Is(ApiErrorCode.Unavailable)
        || e.Is(ApiErrorCode.NotFound)
        || e.Is(ApiErrorCode.NotLeader)
        || e.Is(ApiErrorCode.Overloaded);

    private static async Task<StepOutcome> ConnectAsync(SessionClient client, CancellationToken ct)
    {
        // The leader first: once connected, the replica stands still while the log grows.
        var log = await client.LeaderHistoryAsync(null, verifySnapshot: false, ct);
        await client.ConnectAsync(ct);
        return new StepOutcome(RecoveryResult.Done, Lsn: log.CommittedLsn);
    }

    private static async Task<StepOutcome> HandshakeAsync(
        RecoveryRun run, SessionClient client, long? committedAtStart, CancellationToken ct)
    {
        var onDisk = await client.HandshakeAsync(ct);
        var isEmpty = onDisk.FlushedLsn < onDisk.FirstLsn;
        var isRebuild = run.Sender.Session?.Kind == SessionKind.Rebuild;
        var log = await client.LeaderHistoryAsync(isEmpty ? null : onDisk.FlushedLsn, verifySnapshot: isRebuild, ct);
        var inLog = SessionClient.MarkOf(log.Record);
        var replica = new ReplicaPosition(
            onDisk.FlushedLsn, isEmpty ? null : new RecordMark(onDisk.LastTerm, onDisk.LastCrc), onDisk.FirstLsn);
        var history = new RetainedHistory(log.HeadLsn, log.FirstLsn - 1, log.CommittedLsn, log.SnapshotLsn, log.SnapshotVerified);
        if (!isRebuild && committedAtStart is { } committed)
        {
            history = history.AsOfSessionStart(committed, replica, inLog);
        }

        return new StepOutcome(RecoveryResult.Done, Replica: replica, History: history, InLog: inLog);
    }

    // A binary search. Two logs that match at an LSN also match before it, because only one leader writes at a term.
    private static async Task<StepOutcome> FindCommonAsync(RecoveryRun run, SessionClient client, CancellationToken ct)
    {
        // The leader may also know the last trimmed record.
        var first = Math.Max(Math.Max(1, run.History!.TailLsn), run.Position!.FirstLsn);
        var (common, differs) = (first - 1, Math.Min(run.Position.FlushedLsn, run.History.CommittedLsn) + 1);
        while (common + 1 < differs)
        {
            var middle = common + ((differs - common) / 2);
            var matches = await client.LeaderRecordAsync(middle, ct) is { } inLog && await client.ReplicaRecordAsync(middle, ct) == inLog;
            (common, differs) = matches ? (middle, differs) : (common, middle);
        }

        // Earlier records cannot be compared, so they do not count as common.
        return new StepOutcome(RecoveryResult.Done, Lsn: common >= first ? common : 0);
    }

    private async Task<StepOutcome> PinAsync(RecoveryRun run, CancellationToken ct)
    {
        try
        {
            await logs.PinAsync(run.Sender.Replica.Channel, PinId(run.Sender.Replica), Math.Max(1, run.Next.FromLsn), options.Pin, ct);
            return StepOutcome.Done;
        }
        catch (Exception e) when (e is WalTrimmedException or InvalidOperationException)
        {
            return new StepOutcome(RecoveryResult.Refused, e.Message);
        }
    }

    private async Task<StepOutcome> RenewPinAsync(RecoveryRun run, CancellationToken ct)
    {
        var (channel, from) = (run.Sender.Replica.Channel, run.Next.FromLsn);

        // Exceeding this limit leads to a rebuild. So only its budget limits a rebuild, or it would restart for ever.
        if (options.MaxRetainedBytes > 0 && run.Next.Kind == RecoveryActionKind.CatchUp
            && await logs.ReadManifestAsync(channel, ct) is { } manifest)
        {
            var held = (await logs.Pages.UnfoldAtAsync(manifest, [from], ct)).Segments.Where(s => s.LastLsn >= from);
            var hold = new RetentionHold(run.Sender, from, held.Sum(s => s.LengthBytes ?? 0));
            if (RetentionBound.Release([hold], options.MaxRetainedBytes) is [{ Event: { } escalated }])
            {
                return new StepOutcome(RecoveryResult.HoldsTooMuch, escalated.Detail);
            }
        }

        return await PinAsync(run, ct);
    }

    private async Task<StepOutcome> TruncateAsync(RecoveryRun run, SessionClient client, CancellationToken ct)
    {
        await RevokeReadinessAsync(run.Sender.Replica, ct);
        var request = new ReplicaTruncateRequest(run.SessionId, run.Next.TargetLsn);
        var response = await client.CallReplicaAsync(ReplicaRoutes.TruncateReplica, request, waitMs: 0, ct);
        return new StepOutcome(RecoveryResult.Done, Lsn: response.FlushedLsn);
    }

    private async Task<StepOutcome> CatchUpAsync(RecoveryRun run, SessionClient client, CancellationToken ct)
    {
        var request = new ReplicaCatchUpRequest(run.SessionId, run.Next.TargetLsn, StepWaitMs);
        var response = await client.CallReplicaAsync(ReplicaRoutes.CatchUp, request, StepWaitMs, ct);
        return response is { Done: false, State: FollowState.Diverged or FollowState.NeedsRebuild }
            ? new StepOutcome(RecoveryResult.Refused, $"the replica reports that it is {RecoveryEvents.Text(response.State)}")
            : new StepOutcome(RecoveryResult.Done, Lsn: response.FlushedLsn, Bytes: response.Bytes);
    }

    private async Task<StepOutcome> RebuildAsync(RecoveryRun run, SessionClient client, ClusterState state, CancellationToken ct)
    {
        // This state may be some seconds old, so the first request, which drops the records, does not rely on it.
        if (run.Sender.Session!.Rebuild!.ReachedLsn is null || !ReferenceEquals(ReplicaReadiness.Revoke(state, run.Sender.Replica), state))
        {
            await RevokeReadinessAsync(run.Sender.Replica, ct);
        }

        var source = run.Next.Source == RebuildSource.SnapshotTail ? ReplicaRebuildRequest.SnapshotTail : ReplicaRebuildRequest.FullBase;
        var request = new ReplicaRebuildRequest(run.SessionId, source, run.Next.TargetLsn, StepWaitMs);
        return await client.CallReplicaAsync(ReplicaRoutes.RebuildReplica, request, StepWaitMs, ct) switch
        {
            { Done: false, Phase: "aborted" } => new StepOutcome(RecoveryResult.Refused, "the replica aborted the rebuild"),
            { Phase: "source_select" } => new StepOutcome(RecoveryResult.NoAnswer, "the replica has not deleted its old data yet"),
            var response => new StepOutcome(RecoveryResult.Done, Lsn: response.TransferredLsn, Bytes: response.Bytes),
        };
    }

    private static async Task<StepOutcome> VerifyAsync(RecoveryRun run, SessionClient client, CancellationToken ct)
    {
        var target = run.Next.TargetLsn;
        if (target == 0)
        {
            return StepOutcome.Done;
        }

        var inLog = await client.LeaderRecordAsync(target, ct);
        try
        {
            return new StepOutcome(RecoveryResult.Done, OfReplica: await client.ReplicaRecordAsync(target, ct), InLog: inLog);
        }
        catch (NodeCallException e) when (e.Is(ApiErrorCode.NotFound))
        {
            // Only a replica that starts after the target may lack that record.
            var firstLsn = (await client.HandshakeAsync(ct)).FirstLsn;
            return firstLsn > target
                ? new StepOutcome(RecoveryResult.Done, InLog: inLog, Lsn: firstLsn - 1)
                : new StepOutcome(RecoveryResult.Refused, e.Message);
        }
    }

    private async Task<StepOutcome> UnpinAsync(ReplicaKey replica, CancellationToken ct)
    {
        await logs.ReleasePinAsync(replica.Channel, PinId(replica), ct);
        return StepOutcome.Done;
    }

    /// <summary>Called once the run's end is stored. It has no outcome and is not retried.</summary>
    public async Task ReleaseAsync(RecoveryRun run, RecoveryCalls calls, CancellationToken ct)
    {
        try
        {
            var request = new ReplicaSessionRequest(run.SessionId);
            var call = new RecoveryCall(run.Sender.Replica.Channel, ReplicaRoutes.ReleaseReplica.Sending(request), request, ReleaseTimeout);
            await calls.CallAsync<ChannelStatus>(run.Sender.Endpoint.ControlAddress, call, ct);
        }
        catch (NodeCallException e)
        {
            logger.LogInformation(
                "Failed to release replica {Replica} from its recovery session; it resumes following after a timeout: {Reason}",
                run.Sender.Replica,
                e.Message);
        }
    }

    private static string PinId(ReplicaKey replica) => $"recovery-{replica.ReplicaId}";

    // An operator may request a session for an in-sync replica. A failover must not choose it once it drops records.
    private async Task RevokeReadinessAsync(ReplicaKey replica, CancellationToken ct) =>
        await states.UpdateAsync(s => ReplicaReadiness.Revoke(s, replica), ct);
}
