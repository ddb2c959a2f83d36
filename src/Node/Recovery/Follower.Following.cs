using Baton.Core.Http.Messages;
using Baton.Node.Recovery.Feed;
using Baton.Node.Runtime;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery;

/// <content>Following by itself: compare, catch up, subscribe, append what is durable; and again from the beginning whenever something breaks.</content>
internal sealed partial class Follower
{
    /// <summary>Follows until it is stopped, or until only an order or another assignment can help.</summary>
    private Task<bool?> FollowAsync(Assignment assignment, CancellationToken ct) => RetryAsync(
        async log =>
        {
            if (_state == FollowState.Following)
            {
                SetState(FollowState.Disconnected);
            }

            // Without a leader the log is open, so that heartbeats report it, and another assignment will come.
            return assignment.LeaderEndpoint is null
                ? false
                : await FromLeaderAsync((leader, token) => FollowAsync(log, leader, token), ct);
        },
        ct);

    private async Task<bool?> FollowAsync(ReplicaLog log, Leader leader, CancellationToken ct)
    {
        if (!await leader.Loop.ConnectedAsync(ct))
        {
            return null;
        }

        var state = await CompareAsync(log, leader, ct);
        SetState(state);
        if (state != FollowState.CatchingUp)
        {
            LogParked(loops.Log, Channel, state, log.LastLsn);
            return false;
        }

        await FetchAsync(log, leader, long.MaxValue, order: null, ct);
        if (leader.Assignment.Term < KnownTerm)
        {
            // The log is of a later term than the assignment: another assignment will come.
            SetState(FollowState.Disconnected);
            return false;
        }

        await leader.Loop.FollowAsync(leader.Assignment, log, entry => OnApplied(log, entry), ct);
        return null;
    }

    /// <summary>Runs <paramref name="use"/> with the leader for the newest assignment.</summary>
    /// <exception cref="FeedException">Nobody leads, or the assignment changed, which ends a wait for a dead leader.</exception>
    private async Task<T> FromLeaderAsync<T>(Func<Leader, CancellationToken, Task<T>> use, CancellationToken ct)
    {
        Assignment? wanted;
        CancellationToken reassigned;
        lock (_gate)
        {
            (wanted, reassigned) = (_wanted, _reassigned.Token);
        }

        if (wanted?.LeaderEndpoint is null)
        {
            throw new FeedException("the channel has no leader");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, reassigned);
        try
        {
            return await loops.UseAsync(wanted.LeaderEndpoint, loop => use(new Leader(loop, wanted), either.Token));
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            ct.ThrowIfCancellationRequested();
            throw new FeedException("the assignment has changed");
        }
    }

    /// <summary>Whether the log here is a beginning of the channel's: its last record is the same there. An empty one is made to begin where the history does.</summary>
    /// <returns>CatchingUp: it is. Diverged: it is not. NeedsRebuild: what could tell, or what comes next, is gone.</returns>
    private async Task<FollowState> CompareAsync(ReplicaLog log, Leader leader, CancellationToken ct)
    {
        _outcomes = new();

        // Read once: an eviction can empty the log at any moment.
        var last = log.Last;
        if (last.Lsn == 0)
        {
            var (first, end, _) = await leader.BoundsAsync(ct);
            if (log.FirstLsn < first || log.FirstLsn > end + 1)
            {
                log.Reset(first);
            }

            (_compared, VerifiedTerm) = (true, leader.Assignment.Term);
            return FollowState.CatchingUp;
        }

        bool same;
        try
        {
            same = (await leader.QueryAsync(FeedCall.Position, ct, last.Lsn)).Position == last;
        }
        catch (WalTrimmedException)
        {
            return FollowState.NeedsRebuild;
        }

        // What was found to be the channel's stays readable while the storage or the leader is away, and until this says otherwise.
        (_compared, VerifiedTerm) = (same, same ? leader.Assignment.Term : null);
        if (same)
        {
            // Its term was led: nothing of a lower one is listened to, also after a restart.
            RaiseKnownTerm(last.Term);
            Watermark.Raise(ref _durableLsn, last.Lsn);
        }

        return same ? FollowState.CatchingUp : FollowState.Diverged;
    }

    private void OnApplied(ReplicaLog log, FeedEntry entry)
    {
        if (entry.Event == FeedEvent.Erased)
        {
            log.EraseBelow(entry.Lsn);
            return;
        }

        Appended(entry.Lsn);
        if (entry.Event == FeedEvent.Started)
        {
            _retries = 0;
            SetState(FollowState.Following);
        }
    }

    private void Appended(long lastLsn)
    {
        Watermark.Raise(ref _durableLsn, lastLsn);
        _progress.Pulse();
    }

    private void SetState(FollowState state)
    {
        if (_state != state)
        {
            LogState(loops.Log, Channel, _state, state);
            if (_state == FollowState.Following)
            {
                Volatile.Write(ref _inStepAt, loops.Time.GetTimestamp());
            }

            _state = state;
        }
    }

    private void RaiseKnownTerm(long term)
    {
        lock (_gate)
        {
            _knownTerm = Math.Max(_knownTerm, term);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The replica of channel {Channel} was {Before} and is {Now}")]
    private static partial void LogState(ILogger log, string channel, FollowState before, FollowState now);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The replica of channel {Channel} is {State} at LSN {LastLsn}; waiting for the control plane to recover it")]
    private static partial void LogParked(ILogger log, string channel, FollowState state, long lastLsn);

    /// <summary>The leader that an assignment names.</summary>
    private sealed record Leader(FollowerLoop Loop, Assignment Assignment)
    {
        public Task<LogResult> QueryAsync(FeedCall call, CancellationToken ct, long lsn = 1, long throughLsn = 0) =>
            Loop.QueryAsync(new LogQuery(call, Assignment.Channel, Assignment.Term, lsn, throughLsn), ct);

        public Task<LogResult> BoundsAsync(CancellationToken ct, long nextLsn = 1, long roomBytes = long.MaxValue) =>
            QueryAsync(FeedCall.Bounds, ct, nextLsn, roomBytes);
    }
}
