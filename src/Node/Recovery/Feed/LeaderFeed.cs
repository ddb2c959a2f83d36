using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Runtime;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery.Feed;

/// <summary>Hands a led channel's durable batches to the sessions of its followers, and keeps their progress.</summary>
internal sealed class LeaderFeed(ChannelLog log, LogPosition opened, TopicPolicies policies, TimeProvider time)
    : IWalBatchObserver, IChannelObserver
{
    private readonly Lock _gate = new();
    private readonly List<Subscriber> _subscribers = [];
    private readonly Signal _reports = new();
    private long _durableLsn = log.LastDurableLsn;
    private bool _ended;

    // Where replicas usually end: after a failover at the opening's last record, and otherwise at the newest one.
    private LogPosition _newest;

    /// <summary>How many replicas follow.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _subscribers.Count;
            }
        }
    }

    /// <summary>Replicas delete their records below this LSN too. Those of a channel without a topic keep them.</summary>
    public long ErasedBelowLsn => log.Storage.Manifest is { FirstLsn: > 1 and var lsn } && !policies.IsPlain(log.Name) ? lsn : 1;

    /// <summary>Whether enough of the replicas that count report <paramref name="lsn"/> within <paramref name="wait"/>.</summary>
    public async Task<bool> WaitForFollowersAsync(long lsn, int followers, Func<string, bool> counts, TimeSpan wait, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var reported = _reports.Moved;
            lock (_gate)
            {
                if (_subscribers.Count(s => s.FlushedLsn >= lsn && counts(s.Subscription.NodeId)) >= followers)
                {
                    return true;
                }
            }

            // The record is in the log, so the caller must not get NotLeader.
            var left = wait - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero || log.Ended)
            {
                return false;
            }

            Task either = Task.WhenAny(reported, log.WaitEndAsync());
            await either.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>A durable record's position, if it is known without a read.</summary>
    public LogPosition? KnownPosition(long lsn)
    {
        // A replica that ends there would pass for one that can catch up.
        if (lsn + 1 < log.Storage.History.FirstLsn)
        {
            return null;
        }

        lock (_gate)
        {
            if (lsn < 1)
            {
                return null;
            }

            if (lsn == _newest.Lsn)
            {
                return _newest;
            }

            return lsn == opened.Lsn ? opened : null;
        }
    }

    /// <summary>Adds a replica. A replica that follows already moves to the new subscriber.</summary>
    /// <exception cref="ApiException">Conflict: another term. NotLeader: the leadership has ended. Overloaded: too many follow.</exception>
    public IFeed Subscribe(FeedSession.Subscription subscription)
    {
        CheckTerm(subscription.Request.Term);
        lock (_gate)
        {
            // An earlier session of the same node may not be known to be dead yet.
            Find(subscription.NodeId)?.Subscription.End();
            _subscribers.RemoveAll(s => s.Subscription.Ended.IsCompleted);
            var limit = log.Name == MetadataChannel.Name ? FollowSettings.MaxMetadataSubscribers : FollowSettings.MaxSubscribers;
            if (_subscribers.Count >= limit)
            {
                var why = $"channel {log.Name} has reached its limit of {_subscribers.Count} replicas";
                throw new ApiException(ApiErrorCode.Overloaded, why) { RetryAfterSeconds = 5 };
            }

            if (!_ended)
            {
                _subscribers.Add(new Subscriber(this, subscription, _durableLsn));
                return _subscribers[^1];
            }
        }

        throw log.NotLeader();
    }

    /// <summary>The replicas that follow.</summary>
    public IReadOnlyList<ReplicaStatus> Status()
    {
        var gaps = log.Machine.Gaps;
        lock (_gate)
        {
            return _subscribers.ConvertAll(s => new ReplicaStatus(
                s.Subscription.NodeId,
                s.Subscription.Request.Mode,
                s.FlushedLsn,
                Math.Max(0, LogGaps.Between(s.FlushedLsn + 1, _durableLsn + 1, gaps))));
        }
    }

    /// <inheritdoc/>
    public void Durable(WalRawBatch batch)
    {
        lock (_gate)
        {
            _durableLsn = batch.LastLsn;
            if (_subscribers.Count > 0)
            {
                _newest = new LogPosition(batch.LastLsn, batch.Term, WalBatchExtent.LastRecordCrcOfOwn(batch.Bytes.Span));
                _subscribers.ForEach(s => s.Subscription.Push(batch));
            }
        }
    }

    /// <inheritdoc/>
    public void BlockDurable()
    {
        lock (_gate)
        {
            _subscribers.ForEach(s => s.Subscription.Session.Wake());
        }
    }

    /// <summary>The leadership has ended, and with it all subscriptions.</summary>
    public void OnEnded(LeadershipEnd reason)
    {
        lock (_gate)
        {
            _ended = true;
            _subscribers.ForEach(s => s.Subscription.End());
            _subscribers.Clear();
        }
    }

    private Subscriber? Find(string nodeId) => _subscribers.Find(s => s.Subscription.NodeId == nodeId);

    private void CheckTerm(long term)
    {
        if (term != log.Term)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"this node leads channel {log.Name} at term {log.Term}, not {term}");
        }
    }

    private sealed class Subscriber(LeaderFeed feed, FeedSession.Subscription subscription, long startLsn) : IFeed
    {
        public FeedSession.Subscription Subscription => subscription;

        public long StartLsn => startLsn;

        public long ErasedBelowLsn => feed.ErasedBelowLsn;

        public long FlushedLsn { get; private set; }

        public void Report(long lsn)
        {
            FlushedLsn = lsn;
            feed._reports.Pulse();
        }

        public void Dispose()
        {
            lock (feed._gate)
            {
                feed._subscribers.Remove(this);
            }
        }
    }
}
