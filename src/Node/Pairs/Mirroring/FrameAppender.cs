using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Records;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Appends the frames of one fetch to the secondary's logs. A frame is taken while those before it are being written.</summary>
/// <param name="source">Where they come from.</param>
/// <param name="partitions">Those of the request, in its order.</param>
/// <param name="asked">When the request was made, and in which epoch.</param>
/// <param name="acks">Acknowledges what is written.</param>
/// <param name="onFailed">Gets a partition that needs a new request, and why.</param>
internal sealed class FrameAppender(
    MirrorSource source,
    IReadOnlyList<CopiedPartition> partitions,
    (DateTimeOffset At, long Epoch) asked,
    StreamAcks acks,
    Action<CopiedPartition, string> onFailed)
{
    /// <summary>For each partition, what completes when its last part is durable.</summary>
    private readonly Task[] _lastParts = [.. partitions.Select(_ => Task.CompletedTask)];

    /// <summary>Returns when the batches are queued, with the task that completes when they are durable.</summary>
    public async Task<Task> AppendAsync(MirrorFetchHead head, ReadOnlyMemory<byte> batches, CancellationToken ct)
    {
        if (!head.IsIncremental)
        {
            NoteUnchanged(head);
        }

        // What the primary has written in one block is written in one here.
        var writes = await source.Journal.Together(() =>
        {
            var queued = new List<Task<Task>>();
            foreach (var part in head.Parts)
            {
                queued.Add(QueueAsync(head, part, batches[..part.Bytes], ct));
                batches = batches[part.Bytes..];
            }

            if (head.Parts.Any(part => part.Bytes > 0 && source.Role.HasRpoZero(partitions[part.Index].Led.Name)))
            {
                source.Journal.FollowPace();
            }

            return Task.WhenAll(queued);
        });
        return Task.WhenAll(writes);
    }

    /// <summary>Whether the record stands for messages that the primary has deleted or compacted.</summary>
    private static bool LacksRecords(long lsn, WalRecord record) => record.Type switch
    {
        WalRecordType.Hole => true,
        WalRecordType.Gap => record.TimeTick == 0 && !LogGap.Of(record).Epochs.Any(start => start.Lsn == lsn),
        WalRecordType.KafkaBatch => RecordBatch.TryCount(record.Payload.Span) < record.Positions,
        _ => false,
    };

    private DateTimeOffset TimeOf(MirrorFetchHead head) => asked.At.AddMilliseconds(head.ElapsedMs);

    private void NoteUnchanged(MirrorFetchHead head)
    {
        var unchanged = Enumerable.Range(0, partitions.Count).Except(head.Parts.Select(part => part.Index));
        foreach (var index in unchanged.Where(index => _lastParts[index].IsCompleted && !acks.IsDropped(index)))
        {
            partitions[index].Led.Mirror.Copy.Matched(asked.Epoch);
            partitions[index].Led.Mirror.Copy.Heard(source.Primary.ClusterId, TimeOf(head), behind: 0);
        }
    }

    private async Task<Task> QueueAsync(MirrorFetchHead head, MirrorPart part, ReadOnlyMemory<byte> batches, CancellationToken ct)
    {
        var (led, topic, _) = partitions[part.Index];
        if (acks.IsDropped(part.Index))
        {
            return Task.CompletedTask;
        }

        if (part.Outcome != MirrorOutcome.Shipped)
        {
            var hasDiverged = part.Outcome == MirrorOutcome.Diverged;
            var why = hasDiverged ? "its log has diverged, and the topic is being copied again" : "its leader on the primary is not ready";
            Fail(part, why);
            return hasDiverged ? source.Diverged.RetireAsync(topic, led.Log, source.Version, ct) : Task.CompletedTask;
        }

        List<Task> writes = [_lastParts[part.Index]];
        try
        {
            await led.Mirror.NoteRemovedTombstoneAsync(part.RemovedTombstoneLsn);
            await led.Mirror.NotePrimaryBaseAsync(part.BaseLsn);
            for (; !batches.IsEmpty; batches = batches[WalBatchCodec.SizeOf(batches.Span)..])
            {
                var batch = WalBatchCodec.Decode(batches[..WalBatchCodec.SizeOf(batches.Span)]);
                if (batch.Entries.Any(e => LacksRecords(e.Lsn, e.Record)))
                {
                    await led.Mirror.NoteMissedRecordsAsync(source.Version);
                }

                writes.Add(await led.Writes.AppendMirroredAsync(batch, source.Version));
            }
        }
        catch (ApiException e)
        {
            Fail(part, e.Message);
        }

        return _lastParts[part.Index] = FinishAsync(head, part, Task.WhenAll(writes));
    }

    private async Task FinishAsync(MirrorFetchHead head, MirrorPart part, Task written)
    {
        var led = partitions[part.Index].Led;
        try
        {
            await written;
            if (acks.IsDropped(part.Index))
            {
                return;
            }

            // A part without batches may still lack its gap.
            if (part.Bytes > 0)
            {
                led.Mirror.Copy.Matched(asked.Epoch);
            }

            if (part.Start is { } start)
            {
                var earlier = led.Kafka.Start;
                await led.Mirror.BeginAtAsync(start, source.Version);
                acks.Wake();
                AuditDeletion(part, earlier);
            }

            led.Mirror.Copy.Heard(source.Primary.ClusterId, TimeOf(head), part.Behind);
        }
        catch (Exception e) when (e is ApiException or ObjectDisposedException)
        {
            Fail(part, e.Message);
        }
    }

    // A topic that was copied after the deletion has never had those records.
    private void AuditDeletion(MirrorPart part, LogStart earlier)
    {
        var (led, topic, partition) = partitions[part.Index];
        if (part.Deletion is { } note && earlier.Lsn < note.StartLsn && note.StartLsn <= led.Log.StartLsn && topic.CreatedAt <= note.At)
        {
            var deletion = new RecordDeletion(topic, partition, earlier, note.StartLsn);
            var author = Author.AtPrimary(note.By, source.Primary.ClusterId);
            source.Audit.Record([deletion.Describe(source.Role.Metadata, led.Kafka.Start, note.At)], author);
        }
    }

    private void Fail(MirrorPart part, string problem)
    {
        acks.Drop(part.Index);
        onFailed(partitions[part.Index], problem);
    }
}
