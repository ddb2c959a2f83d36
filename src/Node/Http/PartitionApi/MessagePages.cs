using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.Readers;
using Baton.Node.Runtime;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Reads a partition as a <c>read_committed</c> consumer does, and unpacks the batches.</summary>
internal sealed class MessagePages(KafkaLog log)
{
    public const int MaxScanMessages = 10_000;

    private const int FetchBytes = 1024 * 1024;

    /// <summary>See <see cref="MessagePage.HighWatermark"/>.</summary>
    public static long? HighWatermarkOf(FetchedChannel ends) => ends.EndLsn > ends.StableLsn ? ends.EndLsn - 1 : null;

    /// <summary>Up to <paramref name="max"/> messages from <paramref name="offset"/> on.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable; PayloadTooLarge; or as <see cref="KafkaLog.FetchAsync"/>.</exception>
    public async Task<MessagePage> ReadAsync(long offset, int max, CancellationToken ct)
    {
        var read = await log.FetchAsync(offset + 1, max == 0 ? 0 : FetchBytes, Isolation.Committed, ct);
        var (page, tooLarge) = PageOf(read, offset, max);
        return tooLarge is { } batch ? throw TooLarge(batch) : page with { HighWatermark = HighWatermarkOf(read.Found) };
    }

    /// <summary>The same for a search, which passes deleted offsets and batches that are too large, and says so.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable beyond the end; or as <see cref="KafkaLog.FetchAsync"/>.</exception>
    public async Task<ScanPage> ScanAsync(long offset, CancellationToken ct)
    {
        var read = await log.FetchAsync(offset + 1, FetchBytes, Isolation.Committed, ct);
        var (start, end) = (read.Found.FirstLsn - 1, read.Found.StableLsn - 1);
        if (read.Found.Error is not null && offset < start)
        {
            return new ScanPage([], start, end, $"offsets {offset} to {start - 1} were deleted before the search reached them");
        }

        var (page, tooLarge) = PageOf(read, offset, MaxScanMessages);
        var scanned = tooLarge is { BaseOffset: var first, LastOffsetDelta: var delta }
            ? new ScanPage([], first + delta + 1, end, $"offsets {first} to {first + delta} were not searched: their batch is too large")
            : new ScanPage(page.Messages, page.NextOffset, end);
        return scanned with { HighWatermark = HighWatermarkOf(read.Found) };
    }

    /// <summary>The page, and the batch that keeps it from having any message.</summary>
    private static (MessagePage Page, RecordBatch? TooLarge) PageOf(KafkaRead read, long offset, int max)
    {
        var (start, end) = (read.Found.FirstLsn - 1, read.Found.StableLsn - 1);
        if (read.Found.Error is not null)
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable,
                $"offset {offset} is out of range: the partition starts at {start} and ends at {end}. Continue from earliest or latest");
        }

        var (messages, bytes) = (new List<TopicMessage>(), 0L);
        foreach (var batch in BatchesOf(read).Where(batch => !batch.IsControl))
        {
            if (Unpack(batch) is not { } records)
            {
                return (new MessagePage(messages, batch.BaseOffset, start, end), messages.Count > 0 ? null : batch);
            }

            foreach (var record in records.Where(record => record.Offset >= offset))
            {
                if (messages.Count == max || bytes >= RequestLimits.AnswerBytes)
                {
                    return (new MessagePage(messages, record.Offset, start, end), null);
                }

                // Millions of empty headers fit into a batch, but not into a gateway's memory.
                var size = SizeOf(record);
                if (size > RecordBatch.MaxUnpackedBytes)
                {
                    return (new MessagePage(messages, record.Offset, start, end), messages.Count > 0 ? null : batch);
                }

                messages.Add(MessageOf(record));
                bytes += size;
            }
        }

        return (new MessagePage(messages, read.NextLsn - 1, start, end), null);
    }

    private static IEnumerable<RecordBatch> BatchesOf(KafkaRead read)
    {
        using var joined = new MemoryStream(read.Found.Bytes);
        foreach (var piece in read.Batches)
        {
            joined.Write(piece.Span);
        }

        return RecordBatch.All(joined.ToArray());
    }

    private static IEnumerable<KafkaRecord>? Unpack(RecordBatch batch)
    {
        try
        {
            return batch.Records(RecordBatch.MaxUnpackedBytes);
        }
        catch (KafkaFormatException e) when (e.Error == KafkaError.MessageTooLarge)
        {
            return null;
        }
    }

    private static ApiException TooLarge(RecordBatch batch) => new(
        ApiErrorCode.PayloadTooLarge,
        $"the batch at offset {batch.BaseOffset} unpacks to more than {RecordBatch.MaxUnpackedBytes} bytes: read it with a Kafka client, "
        + $"or continue from offset {batch.BaseOffset + batch.LastOffsetDelta + 1}");

    private static TopicMessage MessageOf(KafkaRecord record) => new(
        record.Offset,
        KafkaMessages.TimeOf(record.Timestamp),
        record.Key?.ToArray(),
        record.Value?.ToArray(),
        [.. record.Headers.Select(header => new MessageHeader(header.Key, header.Value?.ToArray()))]);

    // An empty header takes two bytes in a batch, and about 16 in JSON.
    private static long SizeOf(KafkaRecord record) =>
        (record.Key?.Length ?? 0L) + (record.Value?.Length ?? 0) + record.Headers.Sum(h => 16L + h.Key.Length + (h.Value?.Length ?? 0));
}
