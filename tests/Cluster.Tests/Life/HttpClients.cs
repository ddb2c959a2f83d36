using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>A producer and a reader that use the HTTP API.</summary>
internal static class HttpClients
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(2);

    public static string PathOf(string topic, int index) => $"topics/{topic}/partitions/{index}/messages";

    public static ProduceMessagesRequest RequestOf(Message message) =>
        new([new(Encoding.UTF8.GetBytes(message.Value), Encoding.UTF8.GetBytes(message.Key))]);

    /// <summary>Sends one order at a time with a producer id, and repeats it at the primary until it is acknowledged.</summary>
    public static async Task ProduceAsync(KafkaClient client, Ledger ledger, Topics topics, Pace pace)
    {
        for (var sequence = 1; client.Process.IsAlive; sequence++)
        {
            var sent = ledger.Send("http", isIdempotent: true, Topics.Orders, 1);
            var (report, request) = (ledger.Expect(sent, topics), RequestOf(sent.Message) with { Producer = new("http", sequence) });

            // Every fourth takes its first acknowledgement for lost.
            for (var acks = sequence % 4 == 0 ? 2 : 1; acks > 0; await pace.WaitAsync(client))
            {
                var region = ledger.Acknowledging;
                if (await TryAsync<ProducedMessages>(region, PathOf(sent.Topic, sent.Index), request) is { } produced)
                {
                    report(new Delivery(produced.FirstOffset, region));
                    pace.Finished(client.Name, sent.At);
                    acks--;
                }
            }
        }
    }

    /// <summary>Reads the offsets of a log again, of a topic that is never cleaned up.</summary>
    public static async Task<Polled> ReadAsync(Polled log)
    {
        var (messages, position) = (new List<Message>(), log.Range.From);
        while (log.Messages.Count > 0 && position <= log.Messages[^1].Offset)
        {
            var path = $"{PathOf(log.Partition.Topic, log.Partition.Index)}?offset={position}&waitMs=1000";
            if (await TryAsync<MessagePage>(log.From, path) is not { } page)
            {
                await log.From.Client.Cluster.AdvanceAsync(Backoff);
                continue;
            }

            messages.AddRange(page.Messages.Select(MessageOf));
            position = page.NextOffset;
        }

        return log with { Messages = messages, Range = (log.Range.From, position) };
    }

    /// <summary>Searches such a log for its last key, in small steps. The matches must be the messages that a consumer has read.</summary>
    public static async Task AuditSearchAsync(Polled log)
    {
        if (log.Messages is not [.., var last])
        {
            return;
        }

        var path = $"topics/{log.Partition.Topic}/search?partition={log.Partition.Index}&key={Uri.EscapeDataString(last.Key)}&max=20";
        var found = new List<long>();
        for (var cursor = ""; cursor is not null;)
        {
            if (await TryAsync<SearchPage>(log.From, $"{path}&cursor={cursor}") is not { } page)
            {
                await log.From.Client.Cluster.AdvanceAsync(Backoff);
                continue;
            }

            found.AddRange(page.Partitions.SelectMany(partition => partition.Messages, (_, message) => message.Offset));
            cursor = page.Cursor;
        }

        if (!found.Where(offset => offset <= last.Offset).SequenceEqual(log.Messages.Where(m => m.Key == last.Key).Select(m => m.Offset)))
        {
            throw new ViolationException(Promise.NothingLost, $"{path} differs from a consumer's read: {string.Join(' ', found)}");
        }
    }

    private static Message MessageOf(TopicMessage message) => Batches.MessageOf(new(
        message.Offset,
        message.Timestamp.ToUnixTimeMilliseconds(),
        message.Key,
        message.Value is null ? default(ReadOnlyMemory<byte>?) : message.Value,
        [.. message.Headers.Select(header => new Baton.Kafka.Records.RecordHeader(header.Key, header.Value))]));

    private static async Task<T?> TryAsync<T>(Region region, string path, object? body = null)
        where T : class
    {
        var cluster = region.Client.Cluster;
        try
        {
            return (await region.Client.CallAsync<T>(region.Address, path, body).WaitAsync(RequestTimeout, cluster.Test)).Value;
        }
        catch (Exception e) when (e is HttpRequestException or TimeoutException or OperationCanceledException)
        {
            cluster.Log.Write("http", $"{path} at {region}: {e.Message}");
            return null;
        }
    }
}
