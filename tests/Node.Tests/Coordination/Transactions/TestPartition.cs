using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka.Records;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>A transaction as a partition knows it.</summary>
internal sealed record Txn(long Id, long ProducerId)
{
    /// <summary>The nth of a test without a coordinator. Each has a producer of its own.</summary>
    public static Txn Of(int n) => new((1L << 52) + n, n);
}

/// <summary>Calls a partition's current leader as gateways and the coordinator do. A message is written <c>key=value</c>.</summary>
internal sealed class TestPartition(Func<TestNode> leader, string channel)
{
    private readonly Dictionary<long, int> _sequences = [];

    public string Channel => channel;

    public TestNode Leader => leader();

    public LedChannel Led => Leader.Services.GetRequiredService<ChannelTable>().Led(channel);

    /// <summary>Writes one batch, and returns its first offset.</summary>
    public async Task<long> WriteAsync(Txn txn, string messages, long timestamp = 1_000)
    {
        var response = await SendAsync(txn, messages, timestamp);
        Assert.Null(response.Problem);
        return response.Written!.FirstLsn - 1;
    }

    public async Task<BatchResponse> SendAsync(Txn txn, string messages, long timestamp = 1_000)
    {
        Message[] parsed = [.. messages.Split(' ').Select(m => m.Split('=')).Select(m => new Message(m[0], m[1], timestamp))];
        var sequence = _sequences.GetValueOrDefault(txn.ProducerId);
        var batch = TestBatches.Of(parsed, producerId: txn.ProducerId, sequence: sequence, isTransactional: true);
        var request = ProduceMessages.Write(new BatchHeader(channel, 0, null, false, txn.Id), batch);
        var response = ProduceMessages.ReadResponse((await Leader.Link.CallAsync(LinkApi.Produce, request, default)).Span);
        _sequences[txn.ProducerId] = sequence + (response.Written is null ? 0 : parsed.Length);
        return response;
    }

    /// <summary>Sends one message of an idempotent producer, or of its transaction. Returns the error's code; null if written.</summary>
    public async Task<string?> ProduceAsync(long producerId, int sequence, long txnId = 0)
    {
        var batch = TestBatches.Of([new Message("k", "v", 1_000)], producerId: producerId, sequence: sequence, isTransactional: txnId != 0);
        var request = ProduceMessages.Write(new BatchHeader(channel, 0, null, false, txnId), batch);
        return ProduceMessages.ReadResponse((await Leader.Link.CallAsync(LinkApi.Produce, request, default)).Span).Problem?.Code;
    }

    public async Task MarkAsync(Txn txn, bool commit)
    {
        var request = new PartitionsRequest([channel], txn.Id, txn.ProducerId, commit);
        var response = await TestNode.OkAsync<PartitionsResponse>(Leader.PostAsync("transactions/partitions", request, Leader.Control));
        Assert.Empty(response.Errors);
    }

    /// <summary>A whole transaction of one batch.</summary>
    public async Task RunAsync(int n, string messages, bool commit, long timestamp = 1_000)
    {
        await WriteAsync(Txn.Of(n), messages, timestamp);
        await MarkAsync(Txn.Of(n), commit);
    }

    /// <summary>What a Kafka consumer gets, as <c>offset:key=value</c>, and behind a bar where it stops. That must be its end.</summary>
    public async Task<string> ConsumeAsync(Isolation isolation = Isolation.Committed, long offset = 0, int maxBytes = int.MaxValue)
    {
        var shown = new List<string>();
        while (true)
        {
            var (head, batches) = await FetchAsync(offset, isolation, maxBytes);
            if (batches.IsEmpty)
            {
                Assert.Equal((isolation == Isolation.All ? head.EndLsn : head.StableLsn) - 1, offset);
                return string.Join(' ', shown.Append($"|{offset}"));
            }

            while (!batches.IsEmpty)
            {
                var batch = RecordBatch.First(batches);
                var messages = TestBatches.Read(batch.Bytes).Where(m => !batch.IsControl && m.Offset >= offset);
                shown.AddRange(messages.Select(m => $"{m.Offset}:{m.Key}={m.Value}"));
                Assert.True(batch.BaseOffset + batch.LastOffsetDelta >= offset, "the consumer moves on");
                (offset, batches) = (batch.BaseOffset + batch.LastOffsetDelta + 1, batches[batch.Bytes.Length..]);
            }
        }
    }

    public async Task<(FetchedChannel Head, ReadOnlyMemory<byte> Batches)> FetchAsync(
        long offset, Isolation isolation = Isolation.Committed, int maxBytes = int.MaxValue)
    {
        var request = new FetchRequest([new ChannelToFetch(channel, offset + 1, MaxBytes: maxBytes)], Isolation: isolation);
        var (head, batches) = (await Leader.FetchAsync(request))[0];
        Assert.Null(head.Error);
        return (head, batches);
    }

    /// <summary>Fetches again while the partition is unavailable, as a gateway does.</summary>
    public async Task<FetchedChannel> FetchWhenAvailableAsync(long offset)
    {
        var request = new FetchRequest([new ChannelToFetch(channel, offset + 1)]);
        FetchedChannel head = null!;
        await Eventually.HoldsAsync(
            async () => (head = (await Leader.FetchAsync(request))[0].Head).Error != ApiErrorCode.Unavailable, "it is available");
        Assert.Null(head.Error);
        return head;
    }

    /// <summary>The offset for a timestamp of ListOffsets; -1 for none.</summary>
    public async Task<long> OffsetAsync(long timestamp, Isolation isolation) => (await TestNode.OkAsync<OffsetsAnswer>(
        Leader.PostAsync("channels/offsets", new OffsetsRequest([new ChannelTime(channel, timestamp)], isolation)))).Channels[0].Lsn - 1;

    /// <summary>The values that a committed HTTP reader gets, page by page.</summary>
    public async Task<string> ReadAsync(string query = "", TestNode? at = null)
    {
        var values = new List<string>();
        for (var from = 1L; ;)
        {
            var path = $"channels/{channel}/messages?from={from}&{query}";
            var page = await TestNode.OkAsync<ReadResponse>((at ?? Leader).Client.GetAsync(path));
            if (page.NextLsn == from)
            {
                return string.Join(' ', values);
            }

            values.AddRange(page.Messages.Select(m => Encoding.UTF8.GetString(m.Payload)));
            from = page.NextLsn;
        }
    }
}
