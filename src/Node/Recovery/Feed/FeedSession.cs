using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery.Feed;

/// <summary>
/// What one follower node has yet to get of all channels that it follows here. Writers queue references to their batches and never wait.
/// A poll is woken once for each block.
/// </summary>
/// <remarks>
/// <code>
/// a subscription is  until                                                        new batches are
/// joining            what was written before it began is read and queued          held back
/// started            its leadership ends, the queue is full, or it is cancelled   queued
/// ended              -                                                            dropped: the follower reads them, and subscribes again
/// </code>
/// The session closes with its link, when the follower opens another, or when it has not polled for <c>Follow:SilenceMs</c>.
/// </remarks>
internal sealed class FeedSession : IDisposable
{
    private const int EntryBytes = 128;
    private const int MaxResponseBytes = 64 * 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Subscription> _subscriptions = [];
    private readonly Queue<FeedEntry> _queue = new();
    private readonly ILeaderLogs _logs;
    private readonly string _nodeId;
    private readonly FollowSettings _settings;
    private readonly ITimer _timer;
    private TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _bytes;
    private volatile bool _isClosed;

    // Counted in ticks, so that a pause of this process does not look like the follower's silence.
    private int _ticksSincePoll;

    public FeedSession(ILeaderLogs logs, string nodeId, FollowSettings settings, TimeProvider time)
    {
        (_logs, _nodeId, _settings) = (logs, CheckNodeId(nodeId), settings);
        var interval = TimeSpan.FromMilliseconds(settings.FeedIdleMs);
        _timer = time.CreateTimer(_ => Tick(), null, interval, interval);
    }

    public static ApiException Closed() => new(ApiErrorCode.Conflict, "the leader has closed the session");

    private static string CheckNodeId(string nodeId)
    {
        if (!Names.IsValidId(nodeId))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "a replica is named by its node's id: [a-z0-9][a-z0-9._-]{0,62}");
        }

        return nodeId;
    }

    /// <summary>Adds a channel to the session until it is cancelled. If it returns, polls get <see cref="FeedEvent.Ended"/>.</summary>
    public async Task SubscribeAsync(FeedRequest request, CancellationToken ct)
    {
        var subscription = new Subscription(this, request);
        lock (_gate)
        {
            if (_isClosed || !_subscriptions.TryAdd(request.Id, subscription))
            {
                throw _isClosed ? Closed() : new ApiException(ApiErrorCode.InvalidArgument, $"subscription {request.Id} exists");
            }
        }

        try
        {
            using var feed = _logs.Subscribe(subscription);
            for (var lsn = request.LastLsn; lsn < feed.StartLsn && !subscription.Ended.IsCompleted;)
            {
                var read = await _logs.QueryAsync(new LogQuery(FeedCall.Read, request.Channel, request.Term, lsn + 1, feed.StartLsn), ct);
                if (read.Batches is not [.., var last])
                {
                    throw new ApiException(ApiErrorCode.Unavailable, $"no LSN {lsn + 1}");
                }

                lsn = last.LastLsn;
                read.Batches.ForEach(batch => subscription.Push(batch, isMissed: true));
                Wake();
            }

            subscription.Start(feed);
            await subscription.Ended.WaitAsync(ct);
        }
        finally
        {
            subscription.Remove();
        }
    }

    /// <summary>Passes the follower's progress on to the channels.</summary>
    public void Report(IEnumerable<(long Id, long Lsn)> progress)
    {
        List<(IFeed? Feed, long Lsn)> reports;
        lock (_gate)
        {
            reports = [.. progress.Select(p => (_subscriptions.GetValueOrDefault(p.Id)?.Feed, p.Lsn))];
        }

        reports.ForEach(report => report.Feed?.Report(report.Lsn));
    }

    /// <summary>The next entries, up to the one that passes a size. It returns within <c>Follow:FeedIdleMs</c>, also with none.</summary>
    public async Task<List<FeedEntry>> PollAsync(long maxBytes, CancellationToken ct)
    {
        Volatile.Write(ref _ticksSincePoll, 0);
        await Volatile.Read(ref _ready).Task.WaitAsync(ct);
        lock (_gate)
        {
            if (_isClosed)
            {
                throw Closed();
            }

            List<FeedEntry> entries = [];
            for (var until = _bytes - Math.Clamp(maxBytes, 1, MaxResponseBytes); _bytes > until && _queue.TryDequeue(out var entry);)
            {
                entries.Add(entry);
                _bytes -= SizeOf(entry);
            }

            if (_queue.Count == 0 && _ready.Task.IsCompleted)
            {
                _ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            return entries;
        }
    }

    /// <summary>Lets the poll return, if anything is queued.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            if (_queue.Count > 0)
            {
                _ready.TrySetResult();
            }
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_gate)
        {
            _isClosed = true;
            _subscriptions.Values.ToList().ForEach(subscription => subscription.End());
            _queue.Clear();
            _ready.TrySetResult();
        }
    }

    private static int SizeOf(FeedEntry entry) => EntryBytes + (entry.Batch?.Bytes.Length ?? 0);

    private void Tick()
    {
        List<Subscription> subscriptions;
        lock (_gate)
        {
            subscriptions = [.. _subscriptions.Values];
            _ready.TrySetResult();
        }

        subscriptions.ForEach(subscription => subscription.CheckErased());
        if (Interlocked.Increment(ref _ticksSincePoll) > 1 + (_settings.SilenceMs / _settings.FeedIdleMs))
        {
            Dispose();
        }
    }

    /// <summary>One channel in a session. The channel calls it under a lock, so the session never calls back under its own.</summary>
    internal sealed class Subscription(FeedSession session, FeedRequest request)
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Queue<FeedEntry> _held = new();
        private long _erasedBelowLsn = 1;

        public FeedSession Session => session;

        public FeedRequest Request => request;

        public string NodeId => session._nodeId;

        public Task Ended => _ended.Task;

        /// <summary>Null while it joins.</summary>
        public IFeed? Feed { get; private set; }

        /// <summary>Adds a durable batch, without waking the poll. A missed one is from before the subscription began.</summary>
        public void Push(WalRawBatch batch, bool isMissed = false)
        {
            lock (session._gate)
            {
                if (session._bytes > (long)session._settings.FeedQueueBytes * FollowSettings.SharedBuffers)
                {
                    End();
                }

                Add(Feed is null && !isMissed ? _held : session._queue, new(request.Id, FeedEvent.Batch, batch.LastLsn, batch));
            }
        }

        public void Start(IFeed feed)
        {
            lock (session._gate)
            {
                Feed = feed;
                Send(FeedEvent.Started, feed.StartLsn);
                while (!Ended.IsCompleted && _held.TryDequeue(out var entry))
                {
                    session._queue.Enqueue(entry);
                }
            }
        }

        public void CheckErased()
        {
            if (Feed?.ErasedBelowLsn is { } lsn && lsn > _erasedBelowLsn)
            {
                Send(FeedEvent.Erased, _erasedBelowLsn = lsn);
            }
        }

        /// <summary>Nothing more is pushed. The follower still gets what is queued.</summary>
        public void End()
        {
            lock (session._gate)
            {
                Send(FeedEvent.Ended, 0);
                _ended.TrySetResult();
            }
        }

        public void Remove()
        {
            lock (session._gate)
            {
                _ended.TrySetResult();
                session._subscriptions.Remove(request.Id);
                session._bytes -= _held.Sum(entry => (long)SizeOf(entry));
            }
        }

        private void Send(FeedEvent kind, long lsn)
        {
            lock (session._gate)
            {
                Add(session._queue, new FeedEntry(request.Id, kind, lsn));
                session.Wake();
            }
        }

        private void Add(Queue<FeedEntry> queue, FeedEntry entry)
        {
            if (!Ended.IsCompleted)
            {
                queue.Enqueue(entry);
                session._bytes += SizeOf(entry);
            }
        }
    }
}
