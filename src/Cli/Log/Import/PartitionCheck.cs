using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Import;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Import;

/// <summary>Reads one partition from both clusters as a <c>read_committed</c> consumer would, and compares the records.</summary>
internal sealed class PartitionCheck(ImportSession session, PlannedTopic topic, SourcePartition id)
{
    private const int TailOffsets = 16;
    private const int TailFetchBytes = 64 * 1024;
    private const int FetchBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public SourcePartition Id => id;

    /// <summary>Baton compacts only after the cutover.</summary>
    public RecordComparison Records { get; } = new(Compacts(topic), Compacts(topic) && !topic.IsImporting);

    /// <summary>Offsets at the beginning that only one side still has.</summary>
    public long Expired { get; private set; }

    /// <summary>The batches that decompress to too much to be compared: their counts of records by their offsets.</summary>
    public SortedDictionary<long, int> Oversized { get; } = [];

    public long OversizedRecords => Oversized.Values.Sum(count => (long)count);

    /// <summary>Why the comparison ended early. That says nothing about the remaining records.</summary>
    public string? Failure { get; set; }

    /// <summary>The first difference in the last offsets that were copied, if there is one.</summary>
    public async Task<string?> CompareTailAsync(ImportPosition copied, SourceBounds source, CancellationToken ct)
    {
        var to = Math.Min(copied.EndOffset, source.Stable);
        try
        {
            await CompareAsync(Math.Max(to - TailOffsets, Math.Max(copied.StartOffset, source.Start)), to, TailFetchBytes, ct);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            // The copy takes batches as they are, also those whose records cannot be shown. `import verify` reports them.
        }

        return Records.FirstDifference;
    }

    /// <summary>Compares everything up to the last stable offset of <paramref name="source"/>.</summary>
    /// <param name="source">The source's offsets when the command began.</param>
    /// <param name="waitUntil">An import that follows the source has until then to reach them.</param>
    /// <param name="ct">Ends the check.</param>
    public async Task CompareAllAsync(SourceBounds source, DateTimeOffset waitUntil, CancellationToken ct)
    {
        if (id.Index >= topic.Target!.Partitions.Count)
        {
            Records.Differ("Baton has no such partition");
            return;
        }

        try
        {
            var baton = await session.Target.BoundsAsync(id.Topic, id.Index, ct);
            while (baton.End < source.Stable && topic.IsImporting && Machine.Time.GetUtcNow() < waitUntil)
            {
                await Task.Delay(PollInterval, Machine.Time, ct);
                baton = await session.Target.BoundsAsync(id.Topic, id.Index, ct);
            }

            var (from, to) = (Math.Max(source.Start, baton.Start), Math.Min(source.Stable, baton.End));
            Expired = Math.Max(0, Math.Min(from, to) - Math.Min(source.Start, baton.Start));
            await CompareAsync(from, to, FetchBytes, ct);
            await FindReplacementsAsync(to, ct);
            if (baton.End < source.Stable)
            {
                Records.Differ($"Baton ends at offset {baton.End}, and the source at {source.Stable}");
            }
            else if (topic.IsImporting && baton.End > source.End && await SourceBoundsAsync(ct) is var now && baton.End > now.End)
            {
                Records.Differ($"the source ends at offset {now.End}, and Baton at {baton.End}");
            }
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            Failure = e.Message.TrimEnd('.');
        }
    }

    private static bool Compacts(PlannedTopic topic) =>
        TopicPolicy.Of(topic.Configs?.Values ?? topic.Target!.Config, TopicDefaults.Standard).Compacts
        || TopicPolicy.Of(topic.Target!.Config, TopicDefaults.Standard).Compacts;

    private static bool IsUnreadable(Exception e) => e is KafkaFormatException or InvalidDataException or RefusedException;

    private static KafkaRecord RecordOf(TopicMessage message) => new(
        message.Offset,
        message.Timestamp.ToUnixTimeMilliseconds(),
        BytesOf(message.Key),
        BytesOf(message.Value),
        [.. message.Headers.Select(header => new RecordHeader(header.Key, BytesOf(header.Value)))]);

    // The implicit conversion would turn null into empty.
    private static ReadOnlyMemory<byte>? BytesOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes.AsMemory();

    private async Task CompareAsync(long from, long to, int fetchBytes, CancellationToken ct)
    {
        using var source = SourceCursor(from, to, fetchBytes);
        using var baton = BatonCursor(from, to);
        await source.MoveAsync(ct);
        await baton.MoveAsync(ct);
        while (source.Current is not null || baton.Current is not null)
        {
            var offset = Math.Min(source.Current?.Offset ?? long.MaxValue, baton.Current?.Offset ?? long.MaxValue);
            var (isAtSource, isInBaton) = (source.Current?.Offset == offset, baton.Current?.Offset == offset);
            if (offset >= Math.Max(source.Start, baton.Start))
            {
                Records.Add(isAtSource ? source.Current : null, isInBaton ? baton.Current : null);
            }

            if (isAtSource)
            {
                await source.MoveAsync(ct);
            }

            if (isInBaton)
            {
                await baton.MoveAsync(ct);
            }
        }
    }

    /// <summary>Either side may have compacted a record away for one that was written after the compared range.</summary>
    private async Task FindReplacementsAsync(long from, CancellationToken ct)
    {
        if (!Records.AwaitsReplacements)
        {
            return;
        }

        var (source, baton) = (await SourceBoundsAsync(ct), await session.Target.BoundsAsync(id.Topic, id.Index, ct));
        using var newAtSource = SourceCursor(from, source.Stable, FetchBytes);
        using var newInBaton = BatonCursor(from, baton.End);
        foreach (var cursor in new[] { newAtSource, newInBaton })
        {
            await cursor.MoveAsync(ct);
            while (Records.AwaitsReplacements && cursor.Current is { } later)
            {
                Records.Replace(later);
                await cursor.MoveAsync(ct);
            }
        }

        Records.Finish(Math.Max(source.Start, baton.Start));
    }

    private RecordCursor SourceCursor(long from, long to, int fetchBytes) =>
        new("the source", (offset, ct) => ReadSourceAsync(offset, fetchBytes, ct), from, to);

    private RecordCursor BatonCursor(long from, long to) => new("Baton", ReadBatonAsync, from, to);

    private async Task<RecordPage> ReadBatonAsync(long offset, CancellationToken ct)
    {
        try
        {
            var page = await session.Target.ReadAsync(id.Topic, id.Index, offset, ct);
            return new(page.Messages.Select(RecordOf), page.NextOffset, IsDeleted: page.Messages.Count == 0 && offset < page.StartOffset);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.PayloadTooLarge))
        {
            // Baton's next batch is oversized. If the source's is too, it tells where to continue.
            var source = await ReadSourceAsync(offset, FetchBytes, ct);
            if (source.Batches is not [var first, ..])
            {
                return source;
            }

            if (RecordsOf(first).Any())
            {
                throw;
            }

            return new([], first.BaseOffset + first.LastOffsetDelta + 1);
        }
    }

    private IEnumerable<KafkaRecord> RecordsOf(RecordBatch batch)
    {
        try
        {
            return batch.Records(RecordBatch.MaxUnpackedBytes);
        }
        catch (KafkaFormatException e) when (e.Error == KafkaError.MessageTooLarge)
        {
            Oversized[batch.BaseOffset] = batch.Count;
            Records.AddUnreadable(batch.BaseOffset);
            return [];
        }
    }

    private async Task<RecordPage> ReadSourceAsync(long offset, int fetchBytes, CancellationToken ct)
    {
        FetchPosition[] position = [new(id, offset, topic.Source!.Id)];
        if (await session.ReadAsync((source, end) => source.FetchAsync(position, fetchBytes, PollInterval, end), ct) is not [var fetched])
        {
            return new([], offset);
        }

        if (fetched.Error == KafkaError.OffsetOutOfRange && (await SourceBoundsAsync(ct)).Start is var start && start > offset)
        {
            return new([], start, IsDeleted: true);
        }

        if (fetched.Error != KafkaError.None)
        {
            throw new InvalidDataException($"the source responded with {fetched.Error} at offset {offset}");
        }

        var read = CommittedBatches.Of(fetched, offset);
        return read.Problem is not null && read.Next == offset
            ? throw new InvalidDataException(read.Problem)
            : new(read.Batches.SelectMany(RecordsOf), read.Next) { Batches = read.Batches };
    }

    private async Task<SourceBounds> SourceBoundsAsync(CancellationToken ct) =>
        (await session.BoundsAsync([id], ct)).GetValueOrDefault(id) ?? throw new InvalidDataException("the source's topic was deleted");
}
