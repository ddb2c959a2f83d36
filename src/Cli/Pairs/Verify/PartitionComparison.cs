using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Compares one partition on two clusters: where it begins and ends, and the checksums of the records between.</summary>
/// <param name="run">The clusters.</param>
/// <param name="topic">The topic. Its channels may have other names on each cluster.</param>
/// <param name="partition">The partition.</param>
/// <param name="fromLsn">Records below it are not compared.</param>
internal sealed class PartitionComparison(VerifyRun run, TopicPair topic, int partition, long fromLsn)
{
    private readonly MovingOffset _start = new();
    private readonly MovingOffset _end = new();

    /// <summary>The first and the last chunk whose checksums differ.</summary>
    private (Chunk First, Chunk Last)? _differing;

    /// <summary>The cluster that lacked the channel at the last read.</summary>
    private VerifiedCluster? _lacking;

    /// <summary>The LSNs that the checksums have passed over, because a cluster has compacted them.</summary>
    private (long From, long Through)? _compacted;
    private CompactedComparison? _keys;

    /// <summary>The partition, by Kafka's name of its topic.</summary>
    public (string Topic, int Partition) Key => (topic.Name, partition);

    /// <summary>The offset behind the records that are compared, which is the last one's LSN.</summary>
    public long EndOffset => Math.Min(_end.FirstHighest ?? 0, Math.Min(_end.A, _end.B));

    /// <summary>Whether its compacted records could not be compared.</summary>
    public bool SkipsCompacted => _keys is { IsSkipped: true };

    /// <summary>Whether one cluster starts later because it was attached without the older records.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Records that were found equal.</summary>
    public long Records { get; private set; }

    /// <summary>Whether checksums differ.</summary>
    public bool RecordsDiffer => _differing is not null;

    /// <summary>The differences that stayed.</summary>
    public IEnumerable<Difference> Differences
    {
        get
        {
            if (_lacking is not null)
            {
                yield return Of(DifferenceKind.Partitions, $"{_lacking.Name} has no channel for the partition");
                yield break;
            }

            if (!_start.Agrees && !IsPartial)
            {
                yield return OnlyOne(DifferenceKind.StartOffset, "log start offset", _start.A, _start.B);
            }

            if (!_end.Agrees)
            {
                yield return OnlyOne(DifferenceKind.EndOffset, "log end offset", _end.A + 1, _end.B + 1);
            }

            if (_keys?.Differing is { } keys)
            {
                yield return Differ("compacted records", keys.First, keys.Last);
            }

            if (_differing is var (first, last))
            {
                yield return Differ("records", first.FirstLsn, last.Through);
            }
        }
    }

    private string ChannelA => topic.A.Partitions[partition].Channel;

    private string ChannelB => topic.B.Partitions[partition].Channel;

    /// <summary>Reads where it begins and ends on both clusters. True where that agrees.</summary>
    public async Task<bool> ReadBoundsAsync(CancellationToken ct)
    {
        var (a, b) = await VerifyRun.BothAsync(run.A.BoundsAsync(ChannelA, ct), run.B.BoundsAsync(ChannelB, ct));
        _lacking = a is null ? run.A : b is null ? run.B : null;
        if (a is null || b is null)
        {
            return false;
        }

        _start.See(a.StartLsn, b.StartLsn);
        _end.See(a.LastLsn, b.LastLsn);
        IsPartial = a.StartLsn != b.StartLsn && (a.StartLsn > b.StartLsn ? a : b).IsPartial;
        return (_start.Agrees || IsPartial) && _end.Agrees;
    }

    /// <summary>Compares the records that both have, up to the end that the one ahead had at the first read.</summary>
    /// <param name="compared">Is told the number of records of each chunk.</param>
    /// <param name="ct">Gives up.</param>
    public async Task CompareRecordsAsync(Action<int> compared, CancellationToken ct)
    {
        var (from, through) = (Math.Max(fromLsn, Math.Max(_start.A, _start.B)), EndOffset);
        while (_lacking is null && from <= through && await ChunkAsync(from, through, ct) is { } chunk)
        {
            _differing = chunk.IsEqual ? _differing : (_differing?.First ?? chunk, chunk);
            Records += chunk.IsEqual ? chunk.Records : 0;
            compared(chunk.Records);
            from = chunk.Through + 1;
        }

        if (_lacking is null && _compacted is { } range)
        {
            _keys = new(run, $"{topic.Name}-{partition}", ChannelA, ChannelB, range.From, Math.Min(range.Through, through));
            await _keys.RunAsync(ct);
            Records += _keys.Equal;
        }
    }

    /// <summary>Narrows the range that differs to its first and its last record, by bisection.</summary>
    public async Task NarrowAsync(CancellationToken ct)
    {
        var (first, last) = _differing!.Value;
        _differing = (await BisectAsync(first, towardsStart: true, ct), await BisectAsync(last, towardsStart: false, ct));
    }

    private async Task<Chunk> BisectAsync(Chunk found, bool towardsStart, CancellationToken ct)
    {
        var (from, through) = (found.From, found.Through);
        while (from < through)
        {
            var middle = from + ((through - from) / 2);
            if (await (towardsStart ? ChunkAsync(from, middle, ct) : ChunkAsync(middle + 1, through, ct)) is not { } half)
            {
                return found;
            }

            (from, through) = half.IsEqual != towardsStart ? (from, middle) : (middle + 1, through);
        }

        return await ChunkAsync(from, through, ct) is { IsEqual: false } exact ? exact : found;
    }

    /// <summary>The first chunk of a range, cut so that both cover the same LSNs. Null where nothing of the range is left on one.</summary>
    private async Task<Chunk?> ChunkAsync(long from, long through, CancellationToken ct)
    {
        var wanted = through;
        while (from <= through)
        {
            var (a, b) = await VerifyRun.BothAsync(
                run.A.ChecksumAsync(ChannelA, from, through, ct), run.B.ChecksumAsync(ChannelB, from, through, ct));
            if (a is null || b is null)
            {
                _lacking = a is null ? run.A : run.B;
                return null;
            }

            if (Math.Min(a.LastLsn, b.LastLsn) < through)
            {
                throw new CannotLookException(
                    Printable.Plain($"The log of {topic.Name}-{partition} has become shorter during the comparison."), "Run it again.");
            }

            var compactedLsn = Math.Max(a.CompactedLsn ?? 0, b.CompactedLsn ?? 0);
            if (Math.Max(Math.Max(a.StartLsn, b.StartLsn), compactedLsn + 1) is var start && start > from)
            {
                // Retention or DeleteRecords has moved the start since it was read, or one cluster has compacted these records.
                _compacted = compactedLsn >= from ? (_compacted?.From ?? from, compactedLsn) : _compacted;
                (from, through) = (start, wanted);
            }
            else if (a.ThroughLsn != b.ThroughLsn)
            {
                through = Math.Min(a.ThroughLsn, b.ThroughLsn);
            }
            else
            {
                return new Chunk(from, a.ThroughLsn, FirstLsnOf(a, b) ?? from, a.Records, a.Checksum == b.Checksum);
            }
        }

        return null;
    }

    private static long? FirstLsnOf(ChannelChecksum a, ChannelChecksum b) =>
        new[] { a.FirstLsn, b.FirstLsn }.Min() is { } first ? Math.Max(first, Math.Max(a.StartLsn, b.StartLsn)) : null;

    private Difference Of(DifferenceKind kind, string detail) => new(kind, topic.Name, partition, detail);

    private Difference Differ(string what, long firstLsn, long lastLsn)
    {
        var (from, through) = (Offsets.Of(firstLsn), Offsets.Of(lastLsn));
        var where = from == through ? $"at offset {from}" : $"within offsets {from} to {through}";
        return Of(DifferenceKind.Records, $"{what} differ {where}") with { FirstOffset = from, LastOffset = through };
    }

    private Difference OnlyOne(DifferenceKind kind, string what, long lsnA, long lsnB) =>
        Of(kind, $"{what}: {run.Values(Offsets.Of(lsnA), Offsets.Of(lsnB))}") with
        {
            FirstOffset = Offsets.Of(Math.Min(lsnA, lsnB)),
            LastOffset = Offsets.Of(Math.Max(lsnA, lsnB) - 1),
        };

    /// <param name="From">The first LSN that was asked for.</param>
    /// <param name="Through">The last that both have covered.</param>
    /// <param name="FirstLsn">Where the first record begins: a batch may begin before <paramref name="From"/>.</param>
    /// <param name="Records">Its records on the first cluster.</param>
    /// <param name="IsEqual">Whether the checksums are the same.</param>
    private sealed record Chunk(long From, long Through, long FirstLsn, int Records, bool IsEqual);
}
