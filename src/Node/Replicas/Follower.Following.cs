using Baton.Core.Api;
using Baton.Node.Replicas.Feed;
using Baton.Node.Replicas.Sources;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas;

/// <content>Following by itself: compare, catch up, subscribe, append what is durable; and again from the beginning whenever something breaks.</content>
internal sealed partial class Follower
{
    /// <summary>Follows until it is stopped, or until only an order or another assignment can help.</summary>
    private Task<bool> FollowAsync(Assignment assignment, CancellationToken ct) => RetryAsync(
        async log =>
        {
            if (_state == FollowState.Following)
            {
                SetState(FollowState.Disconnected);
            }

            // Without a leader the log is open, so that heartbeats report it, and another assignment will come.
            return assignment.LeaderEndpoint is null
                ? false
                : await FromSourceAsync((source, token) => FollowAsync(log, source, token), ct);
        },
        ct);

    private async Task<bool?> FollowAsync(ReplicaLog log, ILogSource source, CancellationToken ct)
    {
        var state = await CompareAsync(log, source, ct);
        SetState(state);
        if (state != FollowState.CatchingUp)
        {
            LogParked(around.Log, Channel, state, log.LastLsn);
            return false;
        }

        await FetchAsync(log, source, long.MaxValue, order: null, ct);
        if (source.Assignment.Term < KnownTerm)
        {
            // The log is of a later term than the assignment: another assignment will come.
            SetState(FollowState.Disconnected);
            return false;
        }

        await StreamAsync(log, source, ct);
        return null;
    }

    /// <summary>Runs <paramref name="use"/> with the source for the newest assignment.</summary>
    /// <exception cref="FeedException">Nobody leads, or the assignment changed, which ends a wait for a dead leader.</exception>
    private async Task<T> FromSourceAsync<T>(Func<ILogSource, CancellationToken, Task<T>> use, CancellationToken ct)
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
            return await use(await around.Sources.ChooseAsync(wanted, either.Token), either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            ct.ThrowIfCancellationRequested();
            throw new FeedException("the assignment has changed");
        }
    }

    /// <summary>Whether the log here is a beginning of the channel's: its last record is the same there. An empty one is made to begin where the history does.</summary>
    /// <returns>CatchingUp: it is. Diverged: it is not. NeedsRebuild: what could tell, or what comes next, is gone.</returns>
    private async Task<FollowState> CompareAsync(ReplicaLog log, ILogSource source, CancellationToken ct)
    {
        _outcomes = new();

        // Read once: an eviction can empty the log at any moment.
        var last = log.Last;
        if (last.Lsn == 0)
        {
            await BeginAsync(log, source, ct);
            _compared = true;
            return FollowState.CatchingUp;
        }

        bool same;
        try
        {
            same = await source.PositionAsync(last.Lsn, ct) == last;
        }
        catch (WalTrimmedException)
        {
            return FollowState.NeedsRebuild;
        }

        // What was found to be the channel's stays readable while the storage or the leader is away, and until this says otherwise.
        _compared = same;
        if (same)
        {
            // Its term was led: nothing of a lower one is listened to, also after a restart.
            RaiseKnownTerm(last.Term);
            Raise(ref _durableLsn, last.Lsn);
        }

        return same ? FollowState.CatchingUp : FollowState.Diverged;
    }

    private static async Task BeginAsync(ReplicaLog log, ILogSource source, CancellationToken ct)
    {
        var (first, end) = await source.BoundsAsync(ct);
        if (log.FirstLsn < first || log.FirstLsn > end + 1)
        {
            await log.ResetAsync(first, ct);
        }
    }

    /// <summary>Fetches durable batches through <paramref name="throughLsn"/> or to the end.</summary>
    private async Task FetchAsync(ReplicaLog log, ILogSource source, long throughLsn, PullOrder? order, CancellationToken ct)
    {
        if (throughLsn <= log.LastLsn)
        {
            return;
        }

        await foreach (var batch in source.ReadAsync(log.LastLsn + 1, throughLsn, ct))
        {
            await log.AppendAsync(batch.Term, batch.Bytes, ct);
            order?.Took(batch.Bytes.Length);
            RaiseKnownTerm(batch.Term);
            Appended(log.LastLsn);
        }
    }

    /// <summary>Takes over what the leader pushes, until the stream is over.</summary>
    private async Task StreamAsync(ReplicaLog log, ILogSource source, CancellationToken ct)
    {
        await using var feed = await source.SubscribeAsync(ct);
        LogSubscribed(around.Log, Channel, source.Assignment.Term, source.Assignment.LeaderEndpoint!, feed.Buffer.DurableLsn, log.LastLsn);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var reporting = ReportAsync(log, feed, stop.Token);
        var taking = FeedReader.RunAsync(feed.Buffer, new Sink(this, log, source, feed.Buffer), stop.Token);
        var watching = around.Checks.WatchAsync(log, stop.Token);
        try
        {
            // Both end by failing alone.
            await await Task.WhenAny(taking, watching);
        }
        finally
        {
            // What the buffer still holds is not durable, and is forgotten. Of what fails now, the first failure is the reason.
            await stop.CancelAsync();
            await Task.WhenAll(reporting, taking, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Tells the leader how far this replica is, whenever that has changed, but not more often than it is told to. Never fails.</summary>
    private async Task ReportAsync(ReplicaLog log, IFeed feed, CancellationToken ct)
    {
        var interval = TimeSpan.FromMilliseconds(around.Settings.ProgressIntervalMs);
        var retries = 0;
        var reported = -1L;
        try
        {
            while (true)
            {
                var moved = _progress.Moved;
                var flushed = EndOf(log);
                if (flushed != reported)
                {
                    try
                    {
                        await feed.ReportAsync(flushed, ct);
                        (reported, retries) = (flushed, 0);
                    }
                    catch (FeedException e)
                    {
                        LogFeed(around.Log, Channel, e.Message);
                        await Task.Delay(around.Backoff.Delay(retries++, Random.Shared), around.Time, ct);
                    }
                }
                else if (flushed == log.LastLsn)
                {
                    await moved.WaitAsync(ct);
                }

                await Task.Delay(interval, around.Time, ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The stream is over, and with it the leader's interest.
        }
        catch (Exception e)
        {
            LogDisk(around.Log, e, Channel);
        }
    }

    private void Appended(long lastLsn)
    {
        Raise(ref _durableLsn, lastLsn);
        _progress.Pulse();
    }

    private void SetState(FollowState state)
    {
        if (_state != state)
        {
            LogState(around.Log, Channel, _state, state);
            if (_state == FollowState.Following)
            {
                InStep();
            }

            _state = state;
        }
    }

    private void InStep() => Volatile.Write(ref _inStepAt, around.Time.GetTimestamp());

    private void RaiseKnownTerm(long term)
    {
        lock (_gate)
        {
            _knownTerm = Math.Max(_knownTerm, term);
        }
    }

    // Only the activity writes it.
    private static void Raise(ref long value, long to) => Volatile.Write(ref value, Math.Max(Volatile.Read(ref value), to));

    [LoggerMessage(Level = LogLevel.Debug, Message = "The replica of channel {Channel} was {Before} and is {Now}")]
    private static partial void LogState(ILogger log, string channel, FollowState before, FollowState now);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The replica of channel {Channel} is {State} at LSN {LastLsn}; waiting for the control plane to recover it")]
    private static partial void LogParked(ILogger log, string channel, FollowState state, long lastLsn);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} (term {Term}): subscribed to {Leader} at LSN {DurableLsn}; the replica ends at LSN {LastLsn}")]
    private static partial void LogSubscribed(ILogger log, string channel, long term, Uri leader, long durableLsn, long lastLsn);

    private sealed class Sink(Follower follower, ReplicaLog log, ILogSource source, FeedBuffer buffer) : IFeedSink
    {
        private long _erasedBelowLsn;

        public long LastLsn => log.LastLsn;

        public async ValueTask<bool> PrepareAsync(CancellationToken ct)
        {
            Raise(ref follower._durableLsn, buffer.DurableLsn);
            if (buffer.FirstLsn is var firstLsn && firstLsn > _erasedBelowLsn && firstLsn <= log.LastLsn + 1)
            {
                await log.EraseAsync(_erasedBelowLsn = firstLsn, ct);
            }

            return true;
        }

        public async Task AppendAsync(ReadOnlyMemory<byte> batch, CancellationToken ct)
        {
            await log.AppendAsync(source.Assignment.Term, batch, ct);
            follower.Appended(log.LastLsn);
            follower.InStep();
        }

        public Task FetchAsync(long throughLsn, CancellationToken ct)
        {
            follower.SetState(FollowState.CatchingUp);
            return follower.FetchAsync(log, source, throughLsn, order: null, ct);
        }

        public Task WaitAsync(Task moved, CancellationToken ct)
        {
            follower.SetState(FollowState.Following);
            follower._retries = 0;
            return moved.WaitAsync(ct);
        }
    }
}
