using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Topology;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Recovery;

/// <summary>What a step needs besides its run.</summary>
/// <param name="Calls">How nodes are called.</param>
/// <param name="State">The cluster, read after the session was created.</param>
/// <param name="CommittedAtStart">What the log had committed before the replica was connected, if that is known.</param>
internal sealed record StepContext(RecoveryCalls Calls, ClusterState State, long? CommittedAtStart = null);

/// <summary>
/// Does what a session's run asks for, on its replica's node, with the channel's leader, and in the manifest of the channel's log. Each action may be done twice. Records never come through here: the
/// replica fetches them from the blobs.
/// </summary>
internal sealed class ReplicaActions(ClusterStateStore states, WalStore logs, RecoveryOptions options, ILogger<ReplicaActions> logger)
{
    // The response must come within a slice (RunRecoveries).
    private static readonly TimeSpan LongestStepWait = TimeSpan.FromSeconds(4);

    private TimeSpan StepWait => options.StepWait < LongestStepWait ? options.StepWait : LongestStepWait;

    /// <summary>Does the run's next action.</summary>
    /// <param name="run">The run.</param>
    /// <param name="renewPin">Whether it is time to say again that the log is to be kept.</param>
    /// <param name="context">What the step needs besides.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<StepOutcome> DoAsync(RecoveryRun run, bool renewPin, StepContext context, CancellationToken ct)
    {
        try
        {
            if (renewPin && await RenewPinAsync(run, ct) is { } released)
            {
                return released;
            }

            return run.Next.Kind switch
            {
                RecoveryActionKind.Pin => await PinAsync(run, ct),
                RecoveryActionKind.Unpin => await UnpinAsync(run, ct),
                _ => await WithLeaderAsync(run, context, ct),
            };
        }
        catch (NodeCallException e)
        {
            // What is not there yet may come: the node follows the channel, or leads it, from its next heartbeat on.
            var mayCome = e.Failure != NodeCallFailure.Refused || e.Is(ApiErrorCode.Unavailable) || e.Is(ApiErrorCode.NotFound) || e.Is(ApiErrorCode.NotLeader) || e.Is(ApiErrorCode.Overloaded);
            return new StepOutcome(mayCome ? RecoveryResult.NoAnswer : RecoveryResult.Refused, e.Message);
        }
        catch (WalFaultedException e)
        {
            return new StepOutcome(RecoveryResult.NoAnswer, e.Message);
        }
    }

    /// <summary>Lets the replica follow by itself again. One that cannot be told does so by itself, when it has heard nothing for a while.</summary>
    public async Task ReleaseAsync(RecoveryRun run, RecoveryCalls calls, CancellationToken ct)
    {
        try
        {
            await Orders(run, calls).ReleaseAsync(ct);
        }
        catch (NodeCallException e)
        {
            logger.LogInformation(
                "Failed to release replica {Replica} from its recovery session; it resumes following after a timeout: {Reason}",
                run.Sender.Replica,
                e.Message);
        }
    }

    /// <summary>Keeps the log no longer for a replica.</summary>
    public Task UnpinAsync(ReplicaKey replica, CancellationToken ct) => logs.ReleasePinAsync(replica.Channel, PinId(replica), ct);

    private static string PinId(ReplicaKey replica) => $"recovery-{replica.ReplicaId}";

    private static RecordMark? Mark(ReplicaPositionResponse? record) => record is null ? null : new RecordMark(record.Term, record.Crc);

    private static ReplicaClient Orders(RecoveryRun run, RecoveryCalls calls) =>
        new(calls, run.Sender.Endpoint.ControlAddress, run.Sender.Replica.Channel, run.SessionId);

    /// <summary>An action that replica and leader take part in. A replica that has forgotten the session that it was bound to, as after a silence, is bound again.</summary>
    private async Task<StepOutcome> WithLeaderAsync(RecoveryRun run, StepContext context, CancellationToken ct)
    {
        var (replica, epoch) = (run.Sender.Replica, run.Sender.Epoch);
        var state = context.State;
        if (state.Channels.GetValueOrDefault(replica.Channel) is not { Leader: { } id } channel || channel.Term != epoch || state.Nodes.GetValueOrDefault(id)?.Endpoint is not { } leader)
        {
            return new StepOutcome(RecoveryResult.NoAnswer, $"channel {replica.Channel} has no leader at term {epoch}");
        }

        var orders = Orders(run, context.Calls);
        if (run.Next.Kind == RecoveryActionKind.Connect)
        {
            // The leader first: from connect on the replica holds still, and the log does not.
            var log = await AskLeaderAsync(run, orders, leader, null, verifySnapshot: false, ct);
            await orders.ConnectAsync(epoch, leader, ct);
            return new StepOutcome(RecoveryResult.Done, Lsn: log.CommittedLsn);
        }

        // The context's state may be some seconds old: before records are dropped, the stored one decides.
        if (run.Next.Kind == RecoveryActionKind.Truncate || (run.Next.Kind == RecoveryActionKind.Rebuild
            && (run.Sender.Session!.Rebuild!.ReachedLsn is null || !ReferenceEquals(ReplicaReadiness.Revoke(state, replica), state))))
        {
            // Somebody has ordered this for a copy that was in sync. A failover must not count on it any more once it is cut.
            await states.UpdateAsync(s => ReplicaReadiness.Revoke(s, replica), ct);
        }

        try
        {
            return await ActAsync(run, orders, leader, context.CommittedAtStart, ct);
        }
        catch (NodeCallException e) when (e.Is(ApiErrorCode.Conflict) && e.Problem?.Detail?.Contains(Refusals.NoActiveSession, StringComparison.Ordinal) == true)
        {
            await orders.ConnectAsync(epoch, leader, ct);
            return await ActAsync(run, orders, leader, context.CommittedAtStart, ct);
        }
    }

    private Task<StepOutcome> ActAsync(
        RecoveryRun run, ReplicaClient orders, Uri leader, long? committedAtStart, CancellationToken ct) => run.Next.Kind switch
        {
            RecoveryActionKind.Handshake => HandshakeAsync(run, orders, leader, committedAtStart, ct),
            RecoveryActionKind.FindCommon => FindCommonAsync(run, orders, leader, ct),
            RecoveryActionKind.Truncate => TruncateAsync(run, orders, ct),
            RecoveryActionKind.CatchUp => CatchUpAsync(run, orders, ct),
            RecoveryActionKind.Rebuild => RebuildAsync(run, orders, ct),
            RecoveryActionKind.Verify => VerifyAsync(run, orders, leader, ct),
            var other => throw new InvalidOperationException($"{other} is not an action for a replica."),
        };

    private static async Task<StepOutcome> HandshakeAsync(
        RecoveryRun run, ReplicaClient orders, Uri leader, long? committedAtStart, CancellationToken ct)
    {
        var said = await orders.HandshakeAsync(ct);
        var isEmpty = said.FlushedLsn < said.FirstLsn;
        var isRebuild = run.Sender.Session?.Kind == SessionKind.Rebuild;
        var log = await AskLeaderAsync(run, orders, leader, isEmpty ? null : said.FlushedLsn, verifySnapshot: isRebuild, ct);
        var replica = new ReplicaPosition(said.FlushedLsn, isEmpty ? null : new RecordMark(said.LastTerm, said.LastCrc), said.FirstLsn);
        var history = new RetainedHistory(log.HeadLsn, log.FirstLsn - 1, log.CommittedLsn, log.SnapshotLsn, log.SnapshotVerified);
        if (!isRebuild && committedAtStart is { } committed)
        {
            history = history.AsOfSessionStart(committed, replica, Mark(log.Record));
        }

        return new StepOutcome(RecoveryResult.Done, Replica: replica, History: history, InLog: Mark(log.Record));
    }

    /// <summary>
    /// Halves the range in which the last common record must be. Two logs that have the same record at a place have the same ones before it: term and place say which leader wrote it, and
    /// what was before was the same for everybody when that leader began.
    /// </summary>
    private static async Task<StepOutcome> FindCommonAsync(RecoveryRun run, ReplicaClient orders, Uri leader, CancellationToken ct)
    {
        // The leader may know the last record that is gone, too.
        var first = Math.Max(Math.Max(1, run.History!.TailLsn), run.Position!.FirstLsn);
        var (common, differs) = (first - 1, Math.Min(run.Position.FlushedLsn, run.History.CommittedLsn) + 1);
        while (common + 1 < differs)
        {
            var middle = common + ((differs - common) / 2);
            var inLog = Mark((await AskLeaderAsync(run, orders, leader, middle, verifySnapshot: false, ct)).Record);
            (common, differs) = inLog is not null && Mark(await orders.PositionAsync(middle, ct)) == inLog ? (middle, differs) : (common, middle);
        }

        // Nothing in common among what both still have: the records before that cannot be compared, so they do not count.
        return new StepOutcome(RecoveryResult.Done, Lsn: common >= first ? common : 0);
    }

    private static async Task<StepOutcome> TruncateAsync(RecoveryRun run, ReplicaClient orders, CancellationToken ct) =>
        new(RecoveryResult.Done, Lsn: (await orders.TruncateAsync(run.Next.TargetLsn, ct)).FlushedLsn);

    private async Task<StepOutcome> CatchUpAsync(RecoveryRun run, ReplicaClient orders, CancellationToken ct)
    {
        var said = await orders.CatchUpAsync(run.Next.TargetLsn, StepWait, ct);
        return !said.Done && said.State is FollowState.Diverged or FollowState.NeedsRebuild
            ? new StepOutcome(RecoveryResult.Refused, $"the replica reports that it is {RecoveryEvents.Text(said.State)}")
            : new StepOutcome(RecoveryResult.Done, Lsn: said.FlushedLsn, Bytes: said.Bytes);
    }

    private async Task<StepOutcome> RebuildAsync(RecoveryRun run, ReplicaClient orders, CancellationToken ct)
    {
        var source = run.Next.Source == RebuildSource.SnapshotTail ? ReplicaRebuildRequest.SnapshotTail : ReplicaRebuildRequest.FullBase;
        var said = await orders.RebuildAsync(source, run.Next.TargetLsn, StepWait, ct);
        return said switch
        {
            { Done: false, Phase: "aborted" } => new StepOutcome(RecoveryResult.Refused, "the replica aborted the rebuild"),
            { Phase: "source_select" } => new StepOutcome(RecoveryResult.NoAnswer, "the replica has not deleted its old data yet"),
            _ => new StepOutcome(RecoveryResult.Done, Lsn: said.TransferredLsn, Bytes: said.Bytes),
        };
    }

    private static async Task<StepOutcome> VerifyAsync(RecoveryRun run, ReplicaClient orders, Uri leader, CancellationToken ct)
    {
        var target = run.Next.TargetLsn;
        if (target == 0)
        {
            return StepOutcome.Done;
        }

        var inLog = Mark((await AskLeaderAsync(run, orders, leader, target, verifySnapshot: false, ct)).Record);
        try
        {
            return new StepOutcome(RecoveryResult.Done, OfReplica: Mark(await orders.PositionAsync(target, ct)), InLog: inLog);
        }
        catch (NodeCallException e) when (e.Is(ApiErrorCode.NotFound))
        {
            // A copy that begins behind it need not have it; any other lacks it, whatever it said before.
            var firstLsn = (await orders.HandshakeAsync(ct)).FirstLsn;
            return firstLsn > target
                ? new StepOutcome(RecoveryResult.Done, InLog: inLog, Lsn: firstLsn - 1)
                : new StepOutcome(RecoveryResult.Refused, e.Message);
        }
    }

    // An answer at another term is of another leadership: what it says of the log may not be what this session's epoch has.
    private static async Task<ChannelHistoryResponse> AskLeaderAsync(
        RecoveryRun run, ReplicaClient orders, Uri leader, long? lsn, bool verifySnapshot, CancellationToken ct)
    {
        var request = new ChannelHistoryRequest(lsn, verifySnapshot);
        var log = await orders.Calls.CallAsync<ChannelHistoryResponse>(
            leader, new RecoveryCall(orders.Channel, ReplicaStep.History, request, NodeClient.ControlTimeout), ct);
        return log.Term == run.Sender.Epoch
            ? log
            : throw new NodeCallException(NodeCallFailure.TimedOut, $"{leader} leads channel {run.Sender.Replica.Channel} at term {log.Term}, not {run.Sender.Epoch}");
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

    private async Task<StepOutcome?> RenewPinAsync(RecoveryRun run, CancellationToken ct)
    {
        var (channel, from) = (run.Sender.Replica.Channel, run.Next.FromLsn);

        // A rebuild is what a release leads to: it is bounded by its budget alone, or it would be released and begun again for ever.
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

        return await PinAsync(run, ct) is { Result: not RecoveryResult.Done } failed ? failed : null;
    }

    private async Task<StepOutcome> UnpinAsync(RecoveryRun run, CancellationToken ct)
    {
        await UnpinAsync(run.Sender.Replica, ct);
        return StepOutcome.Done;
    }
}
