using System.Diagnostics.CodeAnalysis;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Edge.Links;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Replicas;

namespace Baton.Node.Recovery;

/// <summary>
/// Follows one leader node for all replicas that have caught up with it: poll, write the response as one block, report with the next
/// poll. No task or timer of a channel takes part. All replicas share each attempt to connect, and the backoff.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no handle.")]
internal sealed partial class FollowerLoop(Uri leader, FollowerLoops loops)
{
    private const int MaxReads = 8;

    /// <summary>The small blocks of an unpaced journal share a poll: it costs more than their bytes do.</summary>
    private const int SyncIntervalMs = 10;
    private const int WorthAPollBytes = 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Replica> _replicas = [];
    private TaskCompletionSource<FeedClient> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _applying = Task.CompletedTask;
    private long _lastId;
    private int _syncReplicas;
    private int _retries;

    /// <summary>A replica that catches up holds it until a read's batches are stored, which bounds their memory.</summary>
    public SemaphoreSlim Reads { get; } = new(MaxReads);

    /// <summary>Replicas that need this loop. <see cref="FollowerLoops"/> counts them.</summary>
    public int Users { get; set; }

    /// <summary>Waits for a connection. False if <paramref name="ct"/> is cancelled.</summary>
    public async Task<bool> ConnectedAsync(CancellationToken ct)
    {
        await ((Task)Volatile.Read(ref _connected).Task).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !ct.IsCancellationRequested;
    }

    /// <summary>Waits for a connection, and asks the leader.</summary>
    public async Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct) =>
        await (await Volatile.Read(ref _connected).Task.WaitAsync(ct)).QueryAsync(query, ct);

    /// <summary>
    /// Appends a channel's new batches to its log, and leaves the log alone afterwards. It returns when the feed or the connection ends,
    /// or on cancellation. A failover does that to all replicas at once, and exceptions would take the CPU from the takeover.
    /// </summary>
    /// <param name="assignment">The channel, its term and mode.</param>
    /// <param name="log">A verified log that lacks little.</param>
    /// <param name="applied">Gets each entry, once its batch is stored.</param>
    /// <param name="ct">Unsubscribes.</param>
    public async Task FollowAsync(Assignment assignment, ReplicaLog log, Action<FeedEntry> applied, CancellationToken ct)
    {
        var (lost, mode) = (log.Lost, assignment.Mode ?? ReplicaMode.Sync);
        var request = new FeedRequest(Interlocked.Increment(ref _lastId), log.Channel, assignment.Term, mode, log.LastLsn);
        var replica = new Replica(log, applied, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Task<FeedClient> connected;
        lock (_gate)
        {
            (_replicas[request.Id], connected) = (replica, _connected.Task);
            _syncReplicas += mode == ReplicaMode.Sync ? 1 : 0;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            var ended = Task.WhenAny(replica.Ended.Task, lost);
            var subscribed = (await connected.WaitAsync(ct)).SubscribeAsync(request, stop.Token);
            await Task.WhenAny(subscribed, ended);
            if (subscribed.Exception?.InnerException is FeedException { InnerException: LinkException })
            {
                return;
            }

            if (subscribed.IsFaulted)
            {
                await subscribed;
            }

            await ((Task)ended).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (lost.IsCompleted)
            {
                throw new FeedException("the replica has lost records");
            }

            if (replica.Ended.Task.IsFaulted)
            {
                await replica.Ended.Task;
            }
        }
        finally
        {
            await stop.CancelAsync();
            lock (_gate)
            {
                _replicas.Remove(request.Id);
                _syncReplicas -= mode == ReplicaMode.Sync ? 1 : 0;
            }

            await Volatile.Read(ref _applying);
        }
    }

    /// <summary>Runs until <paramref name="isNeeded"/> says no, or the node stops. Never fails.</summary>
    public async Task RunAsync(FeedConnector connector, Func<bool> isNeeded, CancellationToken ct)
    {
        await Task.Yield();
        while (!ct.IsCancellationRequested && isNeeded())
        {
            using var session = CancellationTokenSource.CreateLinkedTokenSource(ct);
            try
            {
                var client = await connector.OpenAsync(leader, LinkApi.Replicate, session.Token);
                _connected.SetResult(client);
                LogConnected(loops.Log, leader);
                await PollAsync(client, isNeeded, ct);
                return;
            }
            catch (Exception e)
            {
                var isExpected = e is FeedException || ct.IsCancellationRequested;
                LogInterrupted(loops.Log, isExpected ? LogLevel.Information : LogLevel.Error, isExpected ? null : e, leader, e.Message);
                Disconnect();
            }
            finally
            {
                await session.CancelAsync();
            }

            await Task.Delay(loops.Backoff(_retries++), loops.Time, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PollAsync(FeedClient client, Func<bool> isNeeded, CancellationToken ct)
    {
        var settings = loops.Settings;
        for (List<(long, long)> progress = []; isNeeded(); _retries = 0)
        {
            var began = loops.Time.GetTimestamp();
            var entries = await client.PollAsync(progress, ct);
            progress = await ApplyAsync(entries);

            var intervalMs = Math.Min(settings.ProgressIntervalMs, _syncReplicas > 0 ? SyncIntervalMs : settings.FeedIdleMs);
            var pause = TimeSpan.FromMilliseconds(intervalMs) - loops.Time.GetElapsedTime(began);
            if (pause > TimeSpan.Zero && entries.Sum(e => e.Batch?.Bytes.Length) is > 0 and var bytes
                && bytes < Math.Min(WorthAPollBytes, settings.HeldBytes / 8))
            {
                await Task.Delay(pause, loops.Time, ct);
            }
        }
    }

    /// <returns>The progress to report.</returns>
    private async Task<List<(long, long)>> ApplyAsync(List<FeedEntry> entries)
    {
        var applied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        List<(FeedEntry Entry, Replica Replica)> wanted;
        lock (_gate)
        {
            // Entries of a cancelled subscription may still arrive.
            wanted = [.. entries.Where(e => _replicas.ContainsKey(e.Id)).Select(e => (e, _replicas[e.Id]))];
            _applying = applied.Task;
        }

        try
        {
            var batches = wanted.Where(w => w.Entry.Batch is not null).Select(w => (w.Replica.Log, w.Entry.Batch!)).ToList();
            loops.CountMessages(Math.Sign(batches.Count));
            var rejections = await loops.Store.AppendAsync(batches);
            foreach (var (entry, replica) in wanted)
            {
                if (rejections.TryGetValue(replica.Log, out var rejection))
                {
                    replica.Ended.TrySetException(rejection);
                }
                else if (entry.Event == FeedEvent.Ended)
                {
                    replica.Ended.TrySetResult();
                }
                else
                {
                    replica.Applied(entry);
                }
            }

            return [.. wanted.Select(w => (w.Entry.Id, w.Replica.Log.LastLsn)).Distinct()];
        }
        finally
        {
            applied.SetResult();
        }
    }

    private void Disconnect()
    {
        lock (_gate)
        {
            if (_connected.Task.IsCompleted)
            {
                _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _replicas.Values.ToList().ForEach(replica => replica.Ended.TrySetResult());
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Replicating from leader {Leader}")]
    private static partial void LogConnected(ILogger log, Uri leader);

    [LoggerMessage(Message = "Replication from leader {Leader} was interrupted; retrying while it is assigned: {Reason}")]
    private static partial void LogInterrupted(ILogger log, LogLevel level, Exception? exception, Uri leader, string reason);

    private sealed record Replica(ReplicaLog Log, Action<FeedEntry> Applied, TaskCompletionSource Ended);
}
