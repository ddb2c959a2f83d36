using Baton.Core.Runtime;
using Baton.Core.Runtime.Time;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>
/// Activity: one slice. It runs all sessions of a pair concurrently, each at its own pace, and batches their node calls and row writes. It
/// ends when no session has a step to do now, or after <see cref="Length"/>.
/// </summary>
internal sealed class RunRecoveries(
    RecoverySlots slots,
    OperationStore operations,
    RecoveryStore recoveries,
    RecoveryLogStore log,
    ClusterStateStore states,
    SessionSteps steps,
    NodeClient nodes,
    RecoveryOptions options,
    TimeProvider time,
    IdSource ids,
    ILogger<RunRecoveries> logger)
{
    // With the grace for the last releases, well below the time after which an attempt counts as lost (OperationSweep.FirstStallTimeout).
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // A new session waits no longer for the backoff of the others.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    [Function(nameof(RunRecoveries))]
    public async Task<RecoverySliceEnd> RunAsync([ActivityTrigger] RecoverySlice slice, CancellationToken cancellationToken)
    {
        if (!slots.TryTake())
        {
            return new RecoverySliceEnd(0, PollInterval, slice.Input.LoggedUntil);
        }

        using var stop = new Deadline(Length, time, cancellationToken);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sessions = new Sessions();
        try
        {
            var calls = new RecoveryCalls(nodes, () => sessions.Linger(maxMs: 100), time, abort.Token);
            var rows = new Batcher<RowChange, bool>(
                () => sessions.Linger(maxMs: 250), batch => ChangeAsync(batch, cancellationToken), oneAtATime: true, time);
            var shared = new SliceContext(slice, steps, calls, rows, time, ids, logger, stop.Token);
            return await RunSessionsAsync(shared, sessions, cancellationToken);
        }
        finally
        {
            // No session or request outlives its activity.
            await stop.CancelAsync();
            await abort.CancelAsync();
            await sessions.AllAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            slots.Release();
        }
    }

    private async Task<RecoverySliceEnd> RunSessionsAsync(SliceContext shared, Sessions sessions, CancellationToken ct)
    {
        long? requests = null;
        do
        {
            // Before the sessions: this read does not serve a later request.
            var head = await operations.ReadHeadAsync(shared.Slice.Input.Pair.OperationId, ct);
            if (head is not { Running: true } || head.InstanceId != shared.Slice.InstanceId)
            {
                return new RecoverySliceEnd(null);
            }

            if (head.Requests != requests || sessions.NextDue <= time.GetUtcNow())
            {
                await StartDueAsync(shared, sessions, requests is null ? shared.Slice.Input.LoggedUntil ?? head.StartedAt : null, ct);
                requests = head.Requests;
            }

            await sessions.AllAsync().WaitAsync(PollInterval, time, shared.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (sessions.Running > 0 && !shared.Stop.IsCancellationRequested);

        await sessions.AllAsync();
        var now = time.GetUtcNow();

        // A session that has ended may have made way for its replica's next one: only a slice that finds nothing is the last.
        TimeSpan? wait = sessions.NextDue is { } due ? TimeSpan.FromTicks(Math.Clamp((due - now).Ticks, 0, LongestWait.Ticks))
            : sessions.HasRun ? TimeSpan.Zero
            : null;
        return new RecoverySliceEnd(requests, wait, now);
    }

    private async Task StartDueAsync(SliceContext shared, Sessions sessions, DateTimeOffset? loggedUntil, CancellationToken ct)
    {
        // Before the read, which may be stale for a session that ends meanwhile.
        var running = sessions.Forget();
        var pair = shared.Slice.Input.Pair;
        var rows = await recoveries.ListRowsAsync(ct);
        var state = (await states.ReadAsync(ct)).State;

        // An execution that failed between a row and the log has left these.
        var unwritten = rows.Values.SelectMany(r => r.Unwritten).Where(e => e.Replica == pair.ReplicaId && e.At >= loggedUntil);
        await log.WriteAsync([.. unwritten], ct);

        var channels = rows.Where(r => !running.Contains(r.Key) && RecoveryPair.WithWork(state, r.Key, r.Value).Contains(pair)).ToList();
        if (channels.Count == 0)
        {
            return;
        }

        var now = time.GetUtcNow();
        var due = new List<(string, SessionRunner)>();

        foreach (var (channel, row) in channels)
        {
            var stored = row.Runs?.GetValueOrDefault(pair.ReplicaId);
            if (stored?.RetryAt > now)
            {
                sessions.WakeAt(stored.RetryAt);
            }
            else if (stored is not null)
            {
                due.Add((channel, SessionRunner.Resume(shared, state, stored)));
            }
            else
            {
                var sender = row.Senders().Single(s => s.Replica.ReplicaId == pair.ReplicaId);
                due.Add((channel, SessionRunner.Start(shared, state, sender, options.Pin)));
            }
        }

        sessions.Start(due, ct);
    }

    private async Task ChangeAsync(IReadOnlyList<Pending<RowChange, bool>> batch, CancellationToken ct)
    {
        await recoveries.ChangeAsync([.. batch.Select(p => p.Request)], ct);
        foreach (var pending in batch)
        {
            pending.Response.SetResult(true);
        }
    }

    /// <summary>The sessions of a slice, by channel. Only the slice's own loop calls it, except for the running count.</summary>
    private sealed class Sessions
    {
        private readonly Dictionary<string, Task<DateTimeOffset?>> _tasks = new(StringComparer.Ordinal);
        private DateTimeOffset? _wakeAt;
        private int _running;

        public int Running => Volatile.Read(ref _running);

        public bool HasRun { get; private set; }

        /// <summary>When the first backoff ends.</summary>
        public DateTimeOffset? NextDue =>
            _tasks.Values.Where(t => t.IsCompletedSuccessfully).Select(t => t.Result).Append(_wakeAt).Min();

        /// <summary>A millisecond for each other session, so that a lone session waits for nothing.</summary>
        public TimeSpan Linger(int maxMs) => TimeSpan.FromMilliseconds(Math.Clamp(Running - 1, 0, maxMs));

        public async Task AllAsync() => await Task.WhenAll(_tasks.Values);

        public void WakeAt(DateTimeOffset at) => _wakeAt = _wakeAt < at ? _wakeAt : at;

        /// <summary>Forgets the sessions that have stored their progress and stopped. Returns the channels of the others.</summary>
        public HashSet<string> Forget()
        {
            _wakeAt = null;
            foreach (var (channel, _) in _tasks.Where(t => t.Value.IsCompletedSuccessfully).ToList())
            {
                _tasks.Remove(channel);
            }

            return [with(StringComparer.Ordinal), .. _tasks.Keys];
        }

        public void Start(List<(string Channel, SessionRunner Runner)> due, CancellationToken ct)
        {
            HasRun |= due.Count > 0;
            Interlocked.Add(ref _running, due.Count);
            due.ForEach(d => _tasks.Add(d.Channel, RunAsync(d.Runner, ct)));
        }

        private async Task<DateTimeOffset?> RunAsync(SessionRunner runner, CancellationToken ct)
        {
            try
            {
                return await runner.RunAsync(ct);
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }
    }
}
