using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Retention;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Compares the last message of each key, in the part of a partition that either cluster has compacted.</summary>
internal sealed class CompactedComparison(VerifyRun run, string partition, string channelA, string channelB, long fromLsn, long throughLsn)
{
    /// <summary>About 25 MB. A partition with more keys in doubt takes more passes.</summary>
    private const int MaxKeys = 200_000;

    private long _startLsn = fromLsn;
    private long _lastLsn;

    /// <summary>Messages that both have.</summary>
    public long Equal { get; private set; }

    /// <summary>The LSNs of the first and the last message that were found to differ.</summary>
    public (long First, long Last)? Differing { get; private set; }

    /// <summary>A cluster gave no checksums of keys.</summary>
    public bool IsSkipped { get; private set; }

    /// <summary>A difference must show twice, since compaction may remove a tombstone after its value was read.</summary>
    public async Task RunAsync(CancellationToken ct) => Differing = await FindAsync(ct) is null ? null : await FindAsync(ct);

    private async Task<(long, long)?> FindAsync(CancellationToken ct)
    {
        var diff = new LastRecordDiff(MaxKeys);
        do
        {
            Equal = 0;
            for (var from = _startLsn; from <= throughLsn && await ChunkAsync(from, throughLsn, ct) is { } chunk; from = chunk.NextLsn)
            {
                Equal += diff.Add(chunk.A, chunk.B);
            }

            // A message may be gone because compaction has advanced meanwhile.
            var (next, end) = (throughLsn + 1, _lastLsn);
            while (next <= end && diff.Lsns.Any() && await ChunkAsync(next, end, ct) is { } later)
            {
                diff.Replace(later.A.Concat(later.B));
                next = later.NextLsn;
            }

            if (!IsSkipped && diff.Lsns.Where(lsn => lsn >= _startLsn).ToList() is { Count: > 0 } lsns)
            {
                return (lsns.Min(), lsns.Max());
            }
        }
        while (!IsSkipped && diff.NextPass());

        return null;
    }

    /// <summary>The first chunk of a range, cut so that both cover the same LSNs.</summary>
    private async Task<Chunk?> ChunkAsync(long from, long through, CancellationToken ct)
    {
        run.Progress($"Comparing the keys of compacted partitions: {Printable.Plain(partition)} at offset {Offsets.Of(from)}.");
        var (a, b) = await VerifyRun.BothAsync(run.A.KeysAsync(channelA, from, through, ct), run.B.KeysAsync(channelB, from, through, ct));
        if (a?.Keys is null || b?.Keys is null || Math.Min(a.ThroughLsn, b.ThroughLsn) < from)
        {
            IsSkipped = true;
            return null;
        }

        var covered = Math.Min(a.ThroughLsn, b.ThroughLsn);
        (_startLsn, _lastLsn) = (Math.Max(_startLsn, Math.Max(a.StartLsn, b.StartLsn)), Math.Min(a.LastLsn, b.LastLsn));
        return new Chunk([.. a.Keys.Where(IsCovered)], [.. b.Keys.Where(IsCovered)], covered + 1);

        bool IsCovered(KeyChecksum message) => message.Lsn >= _startLsn && message.Lsn <= covered;
    }

    private sealed record Chunk(KeyChecksum[] A, KeyChecksum[] B, long NextLsn);
}
