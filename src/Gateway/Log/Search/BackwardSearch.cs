using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;

namespace Baton.Gateway.Log.Search;

/// <summary>A partition, and the offset before which it is not searched yet; null for its end.</summary>
internal sealed record BackwardPosition(int Partition, long? Before)
{
    /// <summary>The partitions of one request. A caller with more sends those whose next messages are newest.</summary>
    private const int MaxPartitions = 32;

    /// <summary>Reads a list such as <c>0:latest,1:4711</c>.</summary>
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static List<BackwardPosition> Parse(string text, int partitions)
    {
        List<BackwardPosition> positions = [.. text.Split(',').Select(ParseOne).OfType<BackwardPosition>().DistinctBy(p => p.Partition)];
        return positions.Count == text.Count(character => character == ',') + 1 && positions.Count <= MaxPartitions
            ? positions
            : throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"before is '{Names.Shown(text)}': give up to {MaxPartitions} of partitions 0 to {partitions - 1}, as in 0:latest,1:47");

        BackwardPosition? ParseOne(string one) => one.Split(':') switch
        {
            [var partition, "latest"] when NumberOf(partition) is { } index && index < partitions => new((int)index, null),
            [var partition, var offset] when NumberOf(partition) is { } index && index < partitions && NumberOf(offset) is { } before =>
                new((int)index, before),
            _ => null,
        };

        static long? NumberOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : null;
    }
}

/// <summary>
/// One request's step of a search from the newest message back. It always goes on in the partitions that have reached the latest time. The
/// caller keeps the positions and merges the matches, so a topic of any size needs no state here. Failures are as in a forward search.
/// </summary>
/// <param name="selector">The filter and the limits.</param>
/// <param name="scanAsync">Reads up to so many messages before a position.</param>
/// <param name="time">The clock.</param>
internal sealed class BackwardSearch(
    MessageSelector selector, Func<BackwardPosition, int, CancellationToken, Task<ScanPage>> scanAsync, TimeProvider time)
{
    private const int ReadsAtOnce = 4;

    /// <summary>The first read of a partition is small: most only have to show that their messages are too old.</summary>
    private const int FirstMessages = 4, LaterMessages = 256, MaxMessages = 10_000, ReadBytes = 1024 * 1024;

    private readonly SortedDictionary<int, SearchedPartition> _partitions = [];
    private readonly UnsearchedOffsets _unsearched = new();

    /// <exception cref="ApiException">The first read failed.</exception>
    public async Task<SearchPage> RunAsync(IReadOnlyList<BackwardPosition> positions, CancellationToken ct)
    {
        var next = new PriorityQueue<(BackwardPosition At, int Count), (long, int)>(
            positions.Select((at, index) => ((at, at.Before is null ? FirstMessages : LaterMessages), (long.MinValue, index))));
        using var deadline = new Deadline(selector.TimeLeft is { Ticks: > 0 } left ? left : TimeSpan.Zero, time, ct);
        for (var goesOn = true; goesOn && next.Count > 0;)
        {
            var round = Enumerable.Range(0, Math.Min(ReadsAtOnce, next.Count)).Select(_ => next.Dequeue()).ToList();
            var reads = round.ConvertAll(read => scanAsync(read.At, read.Count, _partitions.Count == 0 ? ct : deadline.Token));
            await ((Task)Task.WhenAll(reads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var ((at, count), read) in round.Zip(reads))
            {
                if (!goesOn || (!read.IsCompletedSuccessfully && _partitions.Count > 0))
                {
                    goesOn = false;
                    break;
                }

                var bytesBefore = selector.SearchedBytes;
                if (await SelectAsync(at, await read, ct) is { OlderOffset: { } older } reached)
                {
                    var fitting = count * (long)ReadBytes / Math.Max(1, selector.SearchedBytes - bytesBefore);
                    var nextCount = (int)Math.Clamp(fitting, 1, Math.Min(8L * count, MaxMessages));
                    next.Enqueue((at with { Before = older }, nextCount), (-reached.ReachedAt?.UtcTicks ?? long.MinValue, at.Partition));
                }

                goesOn = !selector.IsFull && !deadline.IsCancellationRequested;
            }
        }

        return selector.PageOf([.. _partitions.Values], _unsearched, cursor: null);
    }

    private async Task<SearchedPartition> SelectAsync(BackwardPosition at, ScanPage page, CancellationToken ct)
    {
        var (earlier, matches) = (_partitions.GetValueOrDefault(at.Partition), new List<TopicMessage>());
        var stoppedAt = await selector.SelectAsync(page.Messages.Reverse(), matches, ct);
        var times = page.Messages.Where(message => !(message.Offset <= stoppedAt)).Select(message => (DateTimeOffset?)message.Timestamp);
        _unsearched.Add(at.Partition, page, isAtEnd: at.Before is null);
        matches.Reverse();
        return _partitions[at.Partition] = new SearchedPartition(
            at.Partition, [.. matches, .. earlier?.Messages ?? []], earlier?.NextOffset ?? page.NextOffset, page.EndOffset)
        {
            OlderOffset = stoppedAt + 1 ?? page.OlderOffset,
            ReachedAt = times.Append(earlier?.ReachedAt).Min(),
        };
    }
}
