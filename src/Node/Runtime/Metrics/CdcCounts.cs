namespace Baton.Node.Runtime.Metrics;

/// <summary>What one target cluster has accepted of one channel.</summary>
internal sealed class CdcCounts
{
    private long _records;
    private long _repeats;
    private long _bytes;

    public long Records => Volatile.Read(ref _records);

    public long Repeats => Volatile.Read(ref _repeats);

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(int records, int repeats, long bytes)
    {
        Interlocked.Add(ref _records, records);
        Interlocked.Add(ref _repeats, repeats);
        Interlocked.Add(ref _bytes, bytes);
    }
}
