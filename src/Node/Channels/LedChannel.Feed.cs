using Baton.Core.Api;
using Baton.Node.Replicas.Feed;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>The replicas that follow this channel.</content>
internal sealed partial class LedChannel
{
    private readonly LeaderFeed _feed;

    /// <summary>How many replicas follow.</summary>
    public int Feeds => _feed.Count;

    /// <summary>What the log retains, and how far it is durable.</summary>
    public WalHistory History => _writer.History;

    /// <summary>A durable record's position, if it is known without a read.</summary>
    public LogPosition? KnownPosition(long lsn) => _feed.KnownPosition(lsn);

    /// <summary>As <see cref="WalStore.ReadPositionAsync"/>.</summary>
    public Task<LogPosition?> ReadPositionAsync(long lsn, CancellationToken ct) => _store.ReadPositionAsync(Name, lsn, ct);

    /// <summary>As <see cref="WalStore.ReadBatchesAsync"/>.</summary>
    public IAsyncEnumerable<WalRawBatch> ReadBatchesAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        _store.ReadBatchesAsync(Name, fromLsn, throughLsn, ct);

    /// <summary>As <see cref="WalStore.FindSnapshotAsync"/>.</summary>
    public Task<long?> FindSnapshotAsync(CancellationToken ct) => _store.FindSnapshotAsync(Name, ct);

    /// <summary>Begins to push to a replica that follows at <paramref name="term"/>.</summary>
    /// <exception cref="ApiException">Conflict where that is not the term led here; NotLeader where the leadership has ended; Overloaded where too many follow.</exception>
    public void Subscribe(long term, IFeedSubscriber subscriber)
    {
        CheckTerm(term);
        if (!_feed.Subscribe(Name, subscriber))
        {
            throw _around.NotLeader(Name);
        }
    }

    /// <summary>A replica's connection is gone.</summary>
    public void Unsubscribe(IFeedSubscriber subscriber) => _feed.Unsubscribe(subscriber);

    /// <summary>A replica tells how far it is.</summary>
    /// <exception cref="ApiException">Conflict where it follows another term.</exception>
    public void ReplicaAt(long term, string nodeId, long flushedLsn)
    {
        CheckTerm(term);
        _feed.Progress(nodeId, flushedLsn);
    }

    private void CheckTerm(long term)
    {
        if (term != Term)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"this node leads channel {Name} at term {Term}, not {term}");
        }
    }
}
