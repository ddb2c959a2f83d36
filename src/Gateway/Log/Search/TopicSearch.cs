using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Gateway.Log.Search;

/// <summary>
/// One request's step of a search. Its first read must succeed, so every response is progress. A later read that fails or is late ends the
/// step before it. That read is the next step's first, which reports the failure if it lasts.
/// </summary>
/// <param name="selector">The filter and the limits.</param>
/// <param name="scanAsync">Reads a page from a partition's leader.</param>
/// <param name="time">The clock.</param>
internal sealed class TopicSearch(
    MessageSelector selector, Func<SearchCursor, CancellationToken, Task<ScanPage>> scanAsync, TimeProvider time)
{
    /// <summary>After a small partition, the next ones are read together: round trips would dominate a topic with thousands.</summary>
    private const int ReadAhead = 4, SmallPartitionBytes = 64 * 1024;

    private readonly Dictionary<SearchCursor, Task<ScanPage>> _reads = [];
    private readonly SortedDictionary<int, SearchedPartition> _partitions = [];
    private readonly UnsearchedOffsets _unsearched = new();

    /// <exception cref="ApiException">The first read failed.</exception>
    public async Task<SearchPage> RunAsync(SearchCursor at, int lastPartition, Guid topicId, CancellationToken ct)
    {
        var page = await scanAsync(at, ct);
        using var deadline = new Deadline(selector.TimeLeft is { Ticks: > 0 } left ? left : TimeSpan.Zero, time, ct);
        try
        {
            while (page is not null)
            {
                var (before, bytesBefore) = (at, selector.SearchedBytes);
                ReadAheadInPartition(at, page, deadline.Token);
                at = await SelectAsync(at, page, ct);
                if (at.Partition > lastPartition || selector.IsFull || deadline.IsCancellationRequested)
                {
                    break;
                }

                var wasSmall = before.Offset is null && at.Offset is null && selector.SearchedBytes - bytesBefore <= SmallPartitionBytes;
                page = await TryReadAsync(at, wasSmall ? Math.Min(ReadAhead, lastPartition - at.Partition + 1) : 1, deadline.Token);
            }
        }
        finally
        {
            await deadline.CancelAsync();
            await Task.WhenAll(_reads.Values.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return selector.PageOf([.. _partitions.Values], _unsearched, at.Partition > lastPartition ? null : at.Format(topicId));
    }

    // The leader reads the next page while this one is filtered.
    private void ReadAheadInPartition(SearchCursor at, ScanPage page, CancellationToken ct)
    {
        var next = new SearchCursor(at.Partition, page.NextOffset, EndOf(at, page));
        if (next.Offset < next.End && !ct.IsCancellationRequested)
        {
            _reads[next] = scanAsync(next, ct);
        }
    }

    // A promotion may have lost the end that the cursor names.
    private static long EndOf(SearchCursor at, ScanPage page) => Math.Min(at.End ?? long.MaxValue, page.EndOffset);

    private async Task<ScanPage?> TryReadAsync(SearchCursor at, int partitions, CancellationToken ct)
    {
        var wanted = Enumerable.Range(at.Partition, partitions).Select(partition => at with { Partition = partition });
        foreach (var next in wanted.Where(cursor => !_reads.ContainsKey(cursor)))
        {
            _reads[next] = scanAsync(next, ct);
        }

        var read = _reads[at];
        await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _reads.Remove(at);
        return read.IsCompletedSuccessfully ? await read : null;
    }

    private async Task<SearchCursor> SelectAsync(SearchCursor at, ScanPage page, CancellationToken ct)
    {
        var end = EndOf(at, page);
        List<TopicMessage> matches = [.. _partitions.GetValueOrDefault(at.Partition)?.Messages ?? []];
        var next = await selector.SelectAsync(page.Messages.TakeWhile(message => message.Offset < end), matches, ct)
            ?? page.Messages.FirstOrDefault(message => message.Offset >= end)?.Offset
            ?? page.NextOffset;
        _partitions[at.Partition] = new SearchedPartition(at.Partition, matches, next, end);
        _unsearched.Add(at.Partition, page, isAtEnd: next >= end);
        return next < end ? new SearchCursor(at.Partition, next, end) : new SearchCursor(at.Partition + 1);
    }
}
