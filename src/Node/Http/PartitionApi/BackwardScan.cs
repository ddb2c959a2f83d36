using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Log.Partitions;
using Baton.Node.Runtime;

namespace Baton.Node.Http.PartitionApi;

/// <summary>A read for a search that begins with the newest message. A log is read forward, so it first moves back by a count.</summary>
internal static class BackwardScan
{
    /// <summary>The last committed messages from <paramref name="start"/> on and before <paramref name="before"/>.</summary>
    /// <exception cref="ApiException">As <see cref="KafkaLog.FetchAsync"/>.</exception>
    public static async Task<ScanPage> ReadAsync(Partition partition, long start, long before, int count, CancellationToken ct)
    {
        var ends = await partition.Kafka.EndsAsync(ct);
        (start, before) = (Math.Max(start, ends.FirstLsn - 1), Math.Min(before, ends.StableLsn - 1));
        var from = before > start ? Math.Max(start, (await new MessageSeeker(partition).ShiftAsync(before, -count, ct)).Offset) : before;
        var (messages, bytes, skipped) = (new Queue<TopicMessage>(), 0L, new List<string>());
        for (var next = from; next < before;)
        {
            var page = await new MessagePages(partition.Kafka).ScanAsync(next, ct);
            foreach (var message in page.Messages.TakeWhile(message => message.Offset < before))
            {
                messages.Enqueue(message);
                bytes += SizeOf(message);
            }

            // The oldest make room, and the next read begins with them.
            while (bytes > RequestLimits.AnswerBytes && messages.Count > 1 && messages.Dequeue() is var oldest)
            {
                (bytes, from) = (bytes - SizeOf(oldest), oldest.Offset + 1);
            }

            skipped.AddRange(page.Skipped is null ? [] : [page.Skipped]);
            next = page.NextOffset > next ? page.NextOffset : before;
        }

        return new ScanPage([.. messages], before, ends.StableLsn - 1, skipped.Count > 0 ? InWords.Few(skipped) : null)
        {
            HighWatermark = MessagePages.HighWatermarkOf(ends),
            OlderOffset = from > start ? from : null,
        };
    }

    private static long SizeOf(TopicMessage message) =>
        (message.Key?.Length ?? 0L) + (message.Value?.Length ?? 0) + message.Headers.Sum(h => 16L + h.Key.Length + (h.Value?.Length ?? 0));
}
