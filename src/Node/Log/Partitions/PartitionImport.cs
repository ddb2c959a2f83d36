using Baton.Core.Log.Channels;
using Baton.Core.Log.Import;
using Baton.Core.Log.Retention;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Kafka.Records;
using Baton.Node.Pairs.Protection;
using Baton.Node.Runtime;

namespace Baton.Node.Log.Partitions;

/// <summary>
/// Writes a source's batches at their offsets. The log's end is the only checkpoint: docs/design/import.md has the states.
/// <para>
/// A forced promotion, a detach and a lossy repair all use up offsets, so the import must then begin again.
/// Status reports only the first two.
/// </para>
/// </summary>
internal sealed class PartitionImport(ChannelLog log, WritePolicy writes, KafkaLog kafka, TimeProvider time)
{
    /// <summary>A write waits for the clock under the log's lock.</summary>
    private static readonly TimeSpan MaxClockWait = TimeSpan.FromSeconds(1);

    private readonly Signal _deciding = new();

    /// <summary>Appends what the log lacks of the write's range, and then moves the start.</summary>
    /// <exception cref="ApiException">OutOfOrderSequence: the range begins beyond the end. Conflict: the import is over.</exception>
    /// <exception cref="Baton.Kafka.KafkaFormatException">The log ends inside a batch that cannot be cut.</exception>
    public async Task<ImportPosition> WriteAsync(ImportWrite write, IReadOnlyList<ImportedBatch> batches, CancellationToken ct)
    {
        await AwaitEndAsync(write.From, ct);
        var shownLsn = (await kafka.DurableEndsAsync(ct)).EndLsn - 1;
        var written = await writes.WriteAsync(WriteKind.Import, now => UnlessEarly(Prepare(write, batches, shownLsn, now), now));
        var startLsn = Math.Min(write.Start, written.LastLsn) + 1;
        if (startLsn > log.StartLsn)
        {
            // Every offset below the source's start counts as a deleted message, so a consumer there is out of range, as it was.
            await MoveStartAsync(LogStart.At(startLsn));
        }

        return new ImportPosition(Math.Min(log.StartLsn - 1, written.LastLsn), written.LastLsn);
    }

    /// <summary>For a restore: appends what the log lacks of batches that continue it, and returns its durable end offset.</summary>
    /// <exception cref="ApiException">Conflict: the restore is over, or something else has taken offsets.</exception>
    public async Task<long> AppendAsync(IReadOnlyList<ImportedBatch> batches, long endOffset, LogStart start, PastPartition source)
    {
        var written = await writes.WriteAsync(WriteKind.Import, now => FindLostOffsets() is { } what
            ? throw new ApiException(ApiErrorCode.Conflict, $"the restore into channel {log.Name} cannot continue, because {what}")
            : UnlessEarly(PrepareCopy(now), now));
        if (start.Lsn > log.StartLsn && start.Lsn <= written.LastLsn + 1)
        {
            await MoveStartAsync(start);
        }

        return written.LastLsn;

        Prepared<WriteAnswer> PrepareCopy(Moment now) => log.Machine.PrepareImport(
            SourceBatches.From(batches, Math.Max(log.Machine.LastLsn, start.Lsn - 1)), endOffset, source.EndOffset, source.Gaps ?? [], now);
    }

    /// <summary>After a restore's last batch: the next message gets at least <paramref name="offset"/>. It can be repeated.</summary>
    /// <exception cref="ApiException">Conflict: the restore is over.</exception>
    public Task SkipToAsync(long offset, CancellationToken ct) =>
        writes.WriteAsync(WriteKind.Skip, now => log.Machine.PrepareSkip(offset, now)).WaitAsync(ct);

    private async Task AwaitEndAsync(long offset, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var deciding = _deciding.Moved;
            var isReached = await log.LockedAsync(() => log.Machine.LastLsn >= offset, ct: ct);
            var left = ImportWrite.PredecessorWait - time.GetElapsedTime(began);
            if (isReached || left <= TimeSpan.Zero)
            {
                return;
            }

            await deciding.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Prepared<WriteAnswer> Prepare(ImportWrite write, IReadOnlyList<ImportedBatch> batches, long shownLsn, Moment now)
    {
        var endOffset = log.Machine.LastLsn;
        if (FindInterference(shownLsn) is { } what)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"the import of channel {log.Name} cannot continue at the source's offsets, because {what}. "
                + "Run `baton import abort` and import the topic again, or add --keep to make it writable as it is");
        }

        if (write.From > endOffset)
        {
            throw new ApiException(
                ApiErrorCode.OutOfOrderSequence,
                $"channel {log.Name} is imported up to offset {endOffset}, so a write cannot begin at offset {write.From} yet");
        }

        // A waiting write reads the end under the lock, and so after these records are applied.
        _deciding.Pulse();
        return log.Machine.PrepareImport(SourceBatches.From(batches, Math.Max(endOffset, write.Start)), write.To, write.End, [], now);
    }

    /// <summary>Rejects a write for which too few time ticks were reserved. It fits once the clock has advanced.</summary>
    private Prepared<WriteAnswer> UnlessEarly(Prepared<WriteAnswer> prepared, Moment now)
    {
        var wait = RecordTimes.WaitFor(log.Machine.LastTimeTick, prepared.Records, now.Date);
        return wait <= MaxClockWait
            ? prepared
            : throw new ApiException(
                ApiErrorCode.Unavailable,
                $"channel {log.Name} takes a million offsets per second, so this write must wait {wait.TotalSeconds:0} s")
            {
                RetryAfterSeconds = 1,
            };
    }

    /// <summary>
    /// Every write of an import ends with a record that counts for the clients' end offset. So a log that goes further has a record of
    /// somebody else, and keeps it as its last: the import writes nothing behind it.
    /// </summary>
    /// <param name="shownLsn">That end as it was durable a moment ago. A new leader knows no other until it has written.</param>
    private string? FindInterference(long shownLsn)
    {
        var machine = log.Machine;
        if (FindLostOffsets() is { } what)
        {
            return what;
        }

        // Stored logs can have these: a release that knew no imports accepted producers while it was the primary.
        if (machine.HasProducers)
        {
            return "a client has written to it";
        }

        return machine.LastLsn == kafka.Applied.All || machine.LastLsn == shownLsn
            ? null
            : "a repair or a replicate configuration has taken offsets";
    }

    private string? FindLostOffsets()
    {
        if (log.Machine.Epoch > 0)
        {
            return "a forced promotion or a detach has skipped offsets";
        }

        return log.Storage.Manifest.RepairGaps?.Any(gap => gap.LastLsn >= log.StartLsn) == true ? "a repair has given up records" : null;
    }

    private async Task MoveStartAsync(LogStart start)
    {
        try
        {
            await log.SettledAsync(kafka.SetStartAsync(start));
        }
        catch (ObjectDisposedException)
        {
            throw log.NotLeader();
        }
    }
}
