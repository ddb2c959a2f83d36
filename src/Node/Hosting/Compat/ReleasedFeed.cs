using Baton.Core.Wal;
using Baton.Node.Log.Feed;
using Baton.Storage.Wal;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Node.Hosting.Compat;

/// <summary>The feed of a leader before 0.4.0, which pushes one batch at a time and says afterwards that it is durable.</summary>
internal sealed class ReleasedFeed(FeedSession.Subscription subscription, Action<long> report, Action unsubscribe) : IFeed
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WalRawBatch? _pushed;

    public long StartLsn { get; private set; }

    public long ErasedBelowLsn { get; set; }

    public void Report(long lsn) => report(lsn);

    public void Dispose() => unsubscribe();

    /// <summary>Waits until the batch that was in flight at the start is durable: it may not be pushed, so it must be read.</summary>
    public async Task<IFeed> StartedAsync(CancellationToken ct)
    {
        try
        {
            await _started.Task.WaitAsync(ct);
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void OnStart(long nextLsn, long durableLsn)
    {
        StartLsn = nextLsn - 1;
        OnDurable(durableLsn);
    }

    public void OnBatch(ReadOnlyMemory<byte> batch)
    {
        var firstLsn = ReadInt64LittleEndian(batch.Span[WalBatchCodec.PrefixSizeBytes..]);
        _pushed = new WalRawBatch(subscription.Request.Term, firstLsn, firstLsn + WalBatchCodec.PositionsOf(batch.Span) - 1, batch);
    }

    public void OnDurable(long lsn)
    {
        if (lsn == StartLsn)
        {
            _started.TrySetResult();
        }
        else if (_pushed is { } batch && batch.LastLsn == lsn)
        {
            subscription.Push(batch);
            subscription.Session.Wake();
        }
        else if (lsn > StartLsn)
        {
            OnEnd(new FeedException($"the leader has not pushed LSN {lsn}"));
        }

        _pushed = null;
    }

    public void OnEnd(FeedException cause)
    {
        if (!_started.TrySetException(cause))
        {
            subscription.End();
        }
    }
}
