namespace Baton.Node.Log.Partitions;

/// <summary>A partition's erasure or compaction that is due, and waits for the <see cref="CleanupBudget"/>.</summary>
/// <param name="Writes">The blob writes that it is charged.</param>
/// <param name="Bytes">The most that it can free.</param>
/// <param name="Waited">How long it has been due.</param>
/// <param name="Tolerance">The delay that the topic's configs suggest. It only orders the requests.</param>
internal sealed record CleanupRequest(int Writes, long Bytes, TimeSpan Waited, TimeSpan Tolerance);

/// <summary>
/// A token bucket for the blob writes of a node's erasure and compaction. A run costs the same however little it frees, so without a
/// budget the bill would grow with the number of partitions. One caller at a time.
/// </summary>
/// <remarks>
/// Half of the writes go to the largest requests, and half to those that are furthest beyond their tolerance, so that none starves. A
/// request that has waited <paramref name="maxDelay"/> or has <see cref="MaxWaitingBytes"/> runs even if the bucket is empty.
/// </remarks>
/// <param name="maxDelay">The longest wait of a request.</param>
internal sealed class CleanupBudget(TimeSpan maxDelay)
{
    /// <summary>A sweep lists two containers.</summary>
    public const int SweepWrites = 2;

    /// <summary>
    /// Two flushes, a roll, a small compacted segment, a sweep, and a snapshot with its copy. Further blocks are not charged: their
    /// number follows the bytes, and the debt of one large pass would hold up all other partitions for hours.
    /// </summary>
    public const int RunWrites = 16;

    public const double WritesPerSecond = 0.8;

    /// <summary>Appended bytes that earn one more write.</summary>
    public const double BytesPerWrite = 8 * 1024 * 1024;

    /// <summary>What an idle node saves up, so that a few small partitions do not wait.</summary>
    public const int BurstWrites = 8 * RunWrites;

    public const long MaxWaitingBytes = 256L * 1024 * 1024;

    private double _writes = BurstWrites;

    /// <summary>Writes granted by size, less those granted by age.</summary>
    private int _balance;

    /// <summary>Adds what the time and the appends since the last call have earned, and returns the partitions that may run now.</summary>
    public HashSet<T> Grant<T>(IReadOnlyDictionary<T, CleanupRequest> requests, TimeSpan elapsed, long appendedBytes)
        where T : notnull
    {
        var granted = requests.Where(r => r.Value.Waited >= maxDelay || r.Value.Bytes >= MaxWaitingBytes).Select(r => r.Key).ToHashSet();
        var earned = (elapsed.TotalSeconds * WritesPerSecond) + (appendedBytes / BytesPerWrite);
        _writes = Math.Max(0, _writes + earned - granted.Sum(partition => requests[partition].Writes));
        while (granted.Count < requests.Count)
        {
            var bySize = _balance <= 0;
            var (partition, request) = requests.Where(r => !granted.Contains(r.Key))
                .MaxBy(r => bySize ? r.Value.Bytes : (r.Value.Waited - r.Value.Tolerance).Ticks);
            if (request.Writes > _writes)
            {
                break;
            }

            granted.Add(partition);
            _writes -= request.Writes;
            _balance += bySize ? request.Writes : -request.Writes;
        }

        _writes = Math.Min(_writes, BurstWrites);
        return granted;
    }
}
