using System.Buffers.Binary;
using Baton.Cli.Kafka;
using Baton.Core.Log.Channels;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Import;

/// <summary>What a <c>read_committed</c> consumer keeps of one fetch: no markers, and no batches of aborted transactions.</summary>
/// <param name="Batches">As fetched. The first may begin before the offset that was asked for.</param>
/// <param name="Next">The offset of the next fetch.</param>
/// <param name="LastEpoch">The leader epoch of the batch that ends there; null if there was none.</param>
/// <param name="Problem">Why Baton cannot take the batch at <paramref name="Next"/>.</param>
internal sealed record CommittedBatches(IReadOnlyList<RecordBatch> Batches, long Next, int? LastEpoch, string? Problem)
{
    private const int LeaderEpochAt = 12;
    private const int MaxMarkerBytes = 1024;

    public static CommittedBatches Of(SourceRecords fetched, long offset)
    {
        var aborts = new Queue<AbortedTransaction>(fetched.Aborted.OrderBy(abort => abort.FirstOffset));
        var aborting = new HashSet<long>();
        var batches = new List<RecordBatch>();
        var read = new CommittedBatches(batches, offset, null, null);
        try
        {
            foreach (var batch in RecordBatch.All(fetched.Records))
            {
                if (fetched.LastStableOffset >= 0 && batch.BaseOffset >= fetched.LastStableOffset)
                {
                    break;
                }

                // A producer's batches are aborted from the first offset that the broker lists, up to the abort marker.
                while (aborts.TryPeek(out var abort) && abort.FirstOffset < EndOf(batch))
                {
                    aborting.Add(aborts.Dequeue().ProducerId);
                }

                if (IsAbortMarker(batch))
                {
                    aborting.Remove(batch.ProducerId);
                }

                if (EndOf(batch) <= read.Next)
                {
                    continue;
                }

                if (!batch.IsControl && batch.Count > 0 && !(batch.IsTransactional && aborting.Contains(batch.ProducerId)))
                {
                    if (batch.Bytes.Length > ChannelLimits.LargestKafkaBatchBytes)
                    {
                        var sizes = $"{batch.Bytes.Length} bytes, and Baton takes at most {ChannelLimits.LargestKafkaBatchBytes}";
                        return read with { Problem = $"the batch at offset {batch.BaseOffset} has {sizes}" };
                    }

                    batches.Add(batch);
                }

                var epoch = BinaryPrimitives.ReadInt32BigEndian(batch.Bytes.Span[LeaderEpochAt..]);
                read = read with { Next = EndOf(batch), LastEpoch = epoch };
            }

            return read;
        }
        catch (KafkaFormatException e)
        {
            return read with { Problem = $"at offset {read.Next}, {e.Message}" };
        }
    }

    /// <summary>Joins the batches into bodies of about <paramref name="maxBytes"/>, each with the offset where its range ends.</summary>
    /// <returns>At least one. They are copies, so that a slow write does not keep a whole fetch response in memory.</returns>
    public IEnumerable<(byte[] Body, long To)> Join(int maxBytes)
    {
        var first = 0;
        do
        {
            var (end, bytes) = (first, 0);
            while (end < Batches.Count && (end == first || bytes + Batches[end].Bytes.Length <= maxBytes))
            {
                bytes += Batches[end++].Bytes.Length;
            }

            var body = GC.AllocateUninitializedArray<byte>(bytes);
            for (var at = 0; first < end; first++)
            {
                Batches[first].Bytes.CopyTo(body.AsMemory(at));
                at += Batches[first].Bytes.Length;
            }

            yield return (body, end == Batches.Count ? Next : EndOf(Batches[end - 1]));
        }
        while (first < Batches.Count);
    }

    private static long EndOf(RecordBatch batch) => batch.BaseOffset + batch.LastOffsetDelta + 1;

    // The key is a version and a type, which is 0 for an abort. Compaction may leave a marker's batch empty.
    private static bool IsAbortMarker(RecordBatch batch) =>
        batch.IsControl && batch.Records(MaxMarkerBytes).Any(marker => marker.Key is { Span: [_, _, 0, 0, ..] });
}
