using System.Runtime.CompilerServices;
using Baton.Core.Pairs.Cdc;
using Baton.Storage.Wal;

namespace Baton.Node.Log;

/// <summary>A log without its void tails. They are passed over, not read.</summary>
internal static class VoidFilter
{
    /// <summary>The records of <paramref name="log"/> from one LSN through another that lie in none of <paramref name="voids"/>.</summary>
    public static async IAsyncEnumerable<WalEntry> ReadAsync(
        ReadLog log, IReadOnlyList<LsnRange> voids, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var (firstLsn, lastLsn) in voids.Append(new LsnRange(long.MaxValue, long.MaxValue - 1)))
        {
            if (Math.Min(throughLsn, firstLsn - 1) is var end && fromLsn <= end)
            {
                await foreach (var entry in log(fromLsn, end, ct))
                {
                    yield return entry;
                }
            }

            fromLsn = Math.Max(fromLsn, lastLsn + 1);
        }
    }
}
