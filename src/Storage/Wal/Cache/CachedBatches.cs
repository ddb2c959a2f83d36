namespace Baton.Storage.Wal.Cache;

/// <summary>The cached blocks of a log, or of one pass of its compaction, by LSN. What an LSN holds here never changes.</summary>
internal sealed class CachedBatches(BlockCache cache)
{
    private const int BlockBytes = 64 * 1024;

    private readonly List<CachedBlock> _blocks = [];
    private long _firstLsn;

    /// <summary>The batch that holds <paramref name="lsn"/>, if it is here, and the load that brought it.</summary>
    public (WalRawBatch? Batch, RangeLoad? Origin) Find(long lsn)
    {
        lock (cache.Gate)
        {
            if (BlockFrom(lsn) is not { } block || block.FirstLsn > lsn)
            {
                return default;
            }

            if (!block.IsWritten)
            {
                cache.Use(block, addedBytes: 0);
            }

            return (block.Batches[block.Batches.CountBelow(lsn, static b => b.LastLsn)], block.Origin);
        }
    }

    /// <summary>The last LSN of the stretch from <paramref name="lsn"/> that is not here; below it if that is here.</summary>
    public long MissingThrough(long lsn)
    {
        lock (cache.Gate)
        {
            return BlockFrom(lsn)?.FirstLsn - 1 ?? long.MaxValue;
        }
    }

    /// <summary>Adds durable batches, except those that overlap what is here.</summary>
    public void Add(IEnumerable<WalRawBatch> batches, bool isWritten, RangeLoad? origin = null)
    {
        lock (cache.Gate)
        {
            foreach (var batch in batches.Where(b => b.FirstLsn >= _firstLsn && !(BlockFrom(b.FirstLsn)?.FirstLsn <= b.LastLsn)))
            {
                var at = _blocks.CountBelow(batch.FirstLsn, static b => b.LastLsn);
                var block = at > 0 ? _blocks[at - 1] : null;
                if (block is not { Bytes: < BlockBytes } || block.LastLsn + 1 != batch.FirstLsn
                    || block.IsWritten != isWritten || block.Origin != origin)
                {
                    _blocks.Insert(at, block = new CachedBlock(_blocks, isWritten, origin));
                }

                block.Batches.Add(batch);
                cache.Use(block, batch.MemoryBytes);
            }
        }
    }

    /// <summary>Keeps nothing below <paramref name="lsn"/> from now on, not even what a load in flight brings.</summary>
    public void DropBelow(long lsn)
    {
        lock (cache.Gate)
        {
            _firstLsn = Math.Max(_firstLsn, lsn);
            while (_blocks is [var first, ..] && first.FirstLsn < _firstLsn)
            {
                cache.Evict(first);
            }
        }
    }

    private CachedBlock? BlockFrom(long lsn) => _blocks.ElementAtOrDefault(_blocks.CountBelow(lsn, static b => b.LastLsn));
}
