using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Messages;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Feed;

/// <summary>
/// A led channel's pushes to the replicas that follow it. The log's writer tells it of each batch twice: before it is sent to the storage, when sync replicas
/// get it, and when it is durable, when async replicas get it and all hear so, and readers find it in memory. One batch is under way at a time. Without replicas and
/// readers it keeps two numbers and copies nothing.
/// </summary>
/// <param name="term">The term at which the channel is led.</param>
/// <param name="lastDurableLsn">Where the log ends.</param>
/// <param name="recent">What readers find.</param>
internal sealed class LeaderFeed(long term, long lastDurableLsn, RecentBatches recent) : IWalBatchObserver
{
    private readonly Lock _gate = new();
    private readonly List<IFeedSubscriber> _subscribers = [];
    private readonly Dictionary<string, long> _flushed = new(StringComparer.Ordinal);
    private readonly DurableProgress _reports = new();
    private long _durableLsn = lastDurableLsn;
    private long _nextLsn = lastDurableLsn + 1;
    private byte[]? _underWay;
    private bool _ended;

    // Where replicas usually end: after a failover at the opening's last record, and otherwise at the newest one.
    private LogPosition _opened;
    private LogPosition _writing;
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

    /// <summary>Completes when a replica next tells how far it is. Take it before <see cref="CountAt"/>.</summary>
    public Task Reported => _reports.Moved;

    /// <summary>How many of the replicas that follow and count have told that they have everything through <paramref name="lsn"/>.</summary>
    public int CountAt(long lsn, Func<string, bool> counts)
    {
        lock (_gate)
        {
            return _flushed.Count(f => f.Value >= lsn && counts(f.Key));
        }
    }

    /// <summary>Notes the last record that the log had when it was opened.</summary>
    public void OpenedAt(LogPosition last)
    {
        lock (_gate)
        {
            _opened = last;
        }
    }

    /// <summary>A durable record's position, if it is known without a read.</summary>
    public LogPosition? KnownPosition(long lsn)
    {
        lock (_gate)
        {
            return lsn < 1 ? null : lsn == _newest.Lsn ? _newest : lsn == _opened.Lsn ? _opened : null;
        }
    }

    /// <summary>Adds a replica. A replica that follows already moves to the new subscriber.</summary>
    /// <returns>False where the leadership has ended.</returns>
    /// <exception cref="ApiException">Overloaded: too many follow.</exception>
    public bool Subscribe(string channel, IFeedSubscriber subscriber)
    {
        lock (_gate)
        {
            if (_ended)
            {
                return false;
            }

            // What is left of an earlier connection of the same node is not known to be dead yet.
            foreach (var earlier in _subscribers.Where(s => s.NodeId == subscriber.NodeId).ToArray())
            {
                Drop(earlier);
            }

            if (_subscribers.Count >= (channel == MetadataChannel.Name ? FollowSettings.MaxMetadataSubscribers : FollowSettings.MaxSubscribers))
            {
                throw new ApiException(ApiErrorCode.Overloaded, $"channel {channel} has reached its limit of {_subscribers.Count} replicas")
                {
                    RetryAfterSeconds = 5,
                };
            }

            subscriber.Begin(_nextLsn, _durableLsn);
            _subscribers.Add(subscriber);
            return true;
        }
    }

    /// <summary>Takes a replica out.</summary>
    public void Unsubscribe(IFeedSubscriber subscriber)
    {
        lock (_gate)
        {
            Drop(subscriber);
            if (!_subscribers.Exists(s => s.NodeId == subscriber.NodeId))
            {
                _flushed.Remove(subscriber.NodeId);
            }
        }
    }

    /// <summary>A replica has told how far it is. Of one that does not follow this says nothing, and nothing is kept.</summary>
    public void Progress(string nodeId, long flushedLsn)
    {
        lock (_gate)
        {
            if (_subscribers.Exists(s => s.NodeId == nodeId))
            {
                _flushed[nodeId] = flushedLsn;
            }
        }

        _reports.Pulse();
    }

    /// <summary>The replicas that follow.</summary>
    public IReadOnlyList<ReplicaStatus> Replicas()
    {
        lock (_gate)
        {
            return [.. _subscribers.Select(s => (s, Flushed: _flushed.GetValueOrDefault(s.NodeId))).Select(r => new ReplicaStatus(r.s.NodeId, r.s.Mode, r.Flushed, Math.Max(0, _durableLsn - r.Flushed)))];
        }
    }

    /// <inheritdoc/>
    public void Writing(long firstLsn, long count, ReadOnlyMemory<byte> batch)
    {
        lock (_gate)
        {
            _nextLsn = firstLsn + count;
            _underWay = _subscribers.Count > 0 || recent.Wants(batch.Length) ? batch.ToArray() : null;
            if (_subscribers.Count > 0)
            {
                var extent = WalBatchExtent.Of(batch.Span);
                _writing = new LogPosition(extent.LastLsn, term, extent.LastRecordCrc);
            }

            PushTo(ReplicaMode.Sync, new FeedPush(_underWay, 0));
        }
    }

    /// <inheritdoc/>
    public void Durable(long lastLsn)
    {
        lock (_gate)
        {
            recent.Add(_durableLsn + 1, lastLsn, _underWay);
            (_durableLsn, _newest) = (lastLsn, _writing);
            PushTo(ReplicaMode.Async, new FeedPush(_underWay, 0));
            _underWay = null;
            PushTo(null, new FeedPush(null, lastLsn));
        }
    }

    /// <summary>The leadership has ended: so do all streams, when what is queued has gone out.</summary>
    public void End()
    {
        lock (_gate)
        {
            _ended = true;
            _subscribers.ForEach(s => s.Complete());
            _subscribers.Clear();
            _flushed.Clear();
            _underWay = null;
            recent.Close();
        }
    }

    // A replica that came while a batch was under way has no bytes of it: the durable mark tells it of the gap.
    private void PushTo(ReplicaMode? mode, FeedPush push)
    {
        if (push is { Batch: null, DurableLsn: 0 })
        {
            return;
        }

        for (var i = _subscribers.Count - 1; i >= 0; i--)
        {
            if ((mode is null || _subscribers[i].Mode == mode) && !_subscribers[i].TryPush(push))
            {
                _subscribers.RemoveAt(i);
            }
        }
    }

    private void Drop(IFeedSubscriber subscriber)
    {
        subscriber.Complete();
        _subscribers.Remove(subscriber);
    }
}
