using Baton.Kafka.Records;

namespace Baton.Cli.Log.Import;

/// <summary>One read of a partition.</summary>
/// <param name="Records">They may begin before the offset that was asked for.</param>
/// <param name="Next">Where the next read continues.</param>
/// <param name="IsDeleted">The offset has been deleted, and the log now starts at <paramref name="Next"/>.</param>
internal sealed record RecordPage(IEnumerable<KafkaRecord> Records, long Next, bool IsDeleted = false)
{
    /// <summary>On a page of the source, the batches of its records.</summary>
    public IReadOnlyList<RecordBatch> Batches { get; init; } = [];
}

/// <summary>Reads one side's committed records from <paramref name="from"/> up to <paramref name="to"/>, a page at a time.</summary>
internal sealed class RecordCursor(string side, Func<long, CancellationToken, Task<RecordPage>> readAsync, long from, long to) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private IEnumerator<KafkaRecord>? _page;
    private long _next = from;

    /// <summary>Null after the last record.</summary>
    public KafkaRecord? Current { get; private set; }

    /// <summary>Records below it were deleted before they could be read.</summary>
    public long Start { get; private set; }

    /// <exception cref="InvalidDataException">The side returns nothing although it has more.</exception>
    public async ValueTask MoveAsync(CancellationToken ct)
    {
        while (_page?.MoveNext() != true)
        {
            if (_next >= to)
            {
                Current = null;
                return;
            }

            var (offset, page) = (_next, await ReadAsync(ct));
            _page?.Dispose();
            _page = page.Records.Where(record => record.Offset >= offset && record.Offset < to).GetEnumerator();
            (_next, Start) = (page.Next, page.IsDeleted ? page.Next : Start);
        }

        Current = _page.Current;
    }

    public void Dispose() => _page?.Dispose();

    private async Task<RecordPage> ReadAsync(CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        while (Machine.Time.GetElapsedTime(began) < ImportSession.Timeout)
        {
            if (await readAsync(_next, ct) is var page && page.Next > _next)
            {
                return page;
            }

            await Task.Delay(RetryDelay, Machine.Time, ct);
        }

        throw new InvalidDataException($"{side} returns nothing at offset {_next}");
    }
}
