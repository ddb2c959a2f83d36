using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Kafka.Records;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A channel written and read as the gateway does it for Kafka's clients, beside clients of the HTTP API.</summary>
public sealed class KafkaChannelTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private readonly string _channel = NodeFixture.NewChannel();
    private TestControlPlane _plane = null!;
    private TestNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync(fixture);
        _node = await TestNode.LeadingAsync(fixture, _plane, _channel);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task A_batch_is_read_over_http_message_by_message_and_by_kafka_as_it_came()
    {
        await _node.AppendAsync(_channel, "before");
        var batch = RecordBatch.Of(
        [
            Record(0, "k", "first", ("a", "1"), ("a", null)),
            new KafkaRecord(1, 5_000, new byte[] { 0xFF }, null, []),
            Record(2, null, ""),
        ]);

        var written = await AppendAsync(batch);

        Assert.Equal((2, 4), (written.FirstLsn, written.LastLsn));
        var read = (await _node.ReadAsync(_channel, from: 2)).Messages;
        Assert.Equal(
            [(2, "k", "first"), (3, null, ""), (4, null, "")], read.Select(m => (m.Lsn, m.Key, Encoding.UTF8.GetString(m.Payload))));
        Assert.Equal((true, "/w=="), (read[1].Kafka!.IsNull, Convert.ToBase64String(read[1].Kafka!.KeyBytes!)));
        Assert.Equal(
            [("a", "1"), ("a", null)],
            read[0].Kafka!.Headers!.Select(h => (h.Name, h.Value is null ? null : Encoding.UTF8.GetString(h.Value))));
        Assert.Equal(written.TimeTick, read[2].TimeTick);
        var (head, bytes) = await FetchAsync(2);
        Assert.Equal((1, 5, 5), (head.FirstLsn, head.EndLsn, head.StableLsn));
        Assert.Equal(1, BinaryPrimitives.ReadInt64BigEndian(bytes));
        Assert.Equal(batch[16..], bytes[16..]);
    }

    [Theory]
    [InlineData(DeleteMessagesRequest.All, HttpStatusCode.NotFound)]
    [InlineData(0, HttpStatusCode.BadRequest)]
    public async Task Clients_delete_no_message_of_a_channel_that_is_no_topic_s(long beforeLsn, HttpStatusCode refusal)
    {
        await _node.AppendAsync(_channel, "stays");

        using var answer = await _node.PostAsync($"channels/{_channel}/messages/delete", new DeleteMessagesRequest(beforeLsn));

        Assert.Equal(refusal, answer.StatusCode);
        Assert.Single((await _node.ReadAsync(_channel)).Messages);
    }

    [Fact]
    public async Task Pages_of_http_readers_may_end_within_a_batch()
    {
        await AppendAsync(RecordBatch.Of([.. Enumerable.Range(0, 5).Select(i => Record(i, null, $"{i}"))]));

        var first = await _node.ReadAsync(_channel, max: 3);
        var rest = await _node.ReadAsync(_channel, from: first.NextLsn);

        Assert.Equal(["0", "1", "2"], first.Messages.Select(m => Encoding.UTF8.GetString(m.Payload)));
        Assert.Equal(["3", "4"], rest.Messages.Select(m => Encoding.UTF8.GetString(m.Payload)));
        Assert.Equal((4, 6), (first.NextLsn, rest.NextLsn));
    }

    [Fact]
    public async Task Transactions_of_http_clients_are_hidden_while_open_and_never_shown_when_rolled_back()
    {
        await _node.AppendAsync(_channel, "plain");
        var rolled = await BeginAsync("rolled back");
        await EndAsync(rolled, "rollback");
        var committed = await BeginAsync("committed");
        await EndAsync(committed, "commit");
        await _node.AppendAsync(_channel, "after");
        var open = await BeginAsync("open");
        await _node.AppendAsync(_channel, "behind");

        var (all, dirty) = await FetchAsync(1, Isolation.All);
        var (head, clean) = await FetchAsync(1);

        Assert.Equal([(0, "plain"), (2, "rolled back"), (5, "committed"), (7, "after"), (9, "open"), (10, "behind")], Texts(dirty));
        Assert.Equal([(0, "plain"), (5, "committed"), (7, "after")], Texts(clean));
        Assert.Equal((12, 9), (all.EndLsn, head.StableLsn));
        await EndAsync(open, "rollback");
        Assert.Equal([(10, "behind")], Texts((await FetchAsync(9)).Batches));
        Assert.Equal((12, 12), ((await FetchAsync(12)).Head.EndLsn, (await FetchAsync(12)).Head.StableLsn));
    }

    [Fact]
    public async Task The_end_is_behind_the_last_message_also_for_a_leader_that_did_not_see_it_written()
    {
        await AppendAsync(RecordBatch.Of([Record(0, null, "a"), Record(1, null, "b")]));
        await EndAsync(await BeginAsync("rolled back"), "rollback");
        var before = (await FetchAsync(3)).Head;
        await _node.DisposeAsync();
        _node = await TestNode.LeadingAsync(fixture, _plane, _channel, term: 2);

        Assert.Equal((5, 3), (before.EndLsn, before.StableLsn));
        Assert.Equal(before, (await FetchAsync(3)).Head);
        Assert.Equal(ApiErrorCode.RangeNotSatisfiable, (await FetchAsync(7)).Head.Error);
    }

    [Fact]
    public async Task Batches_of_an_idempotent_producer_that_overtake_each_other_are_written_once_and_in_order()
    {
        byte[] stamped(int sequence) => Stamped(RecordBatch.Of([Record(0, null, $"{sequence}")]), producerId: 7, sequence);
        await AppendAsync(stamped(0));

        using var early = await PostAsync(stamped(2));

        Assert.Equal(HttpStatusCode.Conflict, early.StatusCode);
        Assert.Equal((2, 3), ((await AppendAsync(stamped(1))).FirstLsn, (await AppendAsync(stamped(2))).FirstLsn));
        Assert.Equal(3, (await AppendAsync(stamped(2))).FirstLsn);
        Assert.Equal([(0, "0"), (1, "1"), (2, "2")], Texts((await FetchAsync(1)).Batches));
        using var ahead = await PostAsync(stamped(9));
        Assert.Equal((HttpStatusCode.Conflict, "OutOfOrderSequence"), (ahead.StatusCode, (await ProblemAsync(ahead)).Code));
    }

    [Fact]
    public async Task A_pipelined_batch_of_an_unknown_producer_is_not_written_before_its_predecessor()
    {
        byte[] stamped(int sequence) => Stamped(RecordBatch.Of([Record(0, null, $"{sequence}")]), producerId: 7, sequence);

        using var early = await PostAsync(stamped(6), KafkaBatch.PipelinedMediaType);
        await AppendAsync(stamped(5));
        using var again = await PostAsync(stamped(6), KafkaBatch.PipelinedMediaType);

        Assert.Equal((HttpStatusCode.Conflict, HttpStatusCode.OK), (early.StatusCode, again.StatusCode));
        Assert.Equal([(0, "5"), (1, "6")], Texts((await FetchAsync(1)).Batches));
    }

    [Fact]
    public async Task A_damaged_batch_is_refused_as_such()
    {
        var batch = RecordBatch.Of([Record(0, null, "a")]);
        batch[^1] ^= 1;

        using var answer = await PostAsync(batch);

        Assert.Equal((HttpStatusCode.BadRequest, "CorruptMessage"), (answer.StatusCode, (await ProblemAsync(answer)).Code));
    }

    [Fact]
    public async Task Offsets_are_found_by_time()
    {
        await AppendAsync(RecordBatch.Of([Record(0, null, "a", at: 1_000), Record(1, null, "b", at: 2_000)]));
        await AppendAsync(RecordBatch.Of([Record(0, null, "c", at: 3_000)]));

        foreach (var (time, lsn) in new[] { (-1, 4), (-2, 1), (-3, 3), (0, 1), (1_500, 2), (3_000, 3), (3_001, 0) })
        {
            Assert.Equal((time, lsn), (time, (await OffsetAsync(time)).Lsn));
        }
    }

    [Fact]
    public async Task A_time_is_found_in_a_long_log_of_a_producer_whose_clock_is_ahead()
    {
        var ahead = TestMachine.Time.GetUtcNow().AddYears(1).ToUnixTimeMilliseconds();
        for (var first = 0; first < 5_000; first += 500)
        {
            await AppendAsync(RecordBatch.Of([.. Enumerable.Range(0, 500).Select(i => Record(i, null, "", at: ahead + first + i))]));
        }

        Assert.Equal(701, (await OffsetAsync(ahead + 700)).Lsn);
    }

    [Fact]
    public async Task The_highest_time_is_found_also_where_later_messages_have_lower_ones()
    {
        await AppendAsync(RecordBatch.Of([Record(0, null, "a", at: 1_000), Record(1, null, "b", at: 9_000), Record(2, null, "c")]));
        await AppendAsync(RecordBatch.Of([Record(0, null, "d", at: 9_000)]));

        Assert.Equal(new FoundOffset(_channel, null, 2, 9_000), await OffsetAsync(-3));
    }

    [Fact]
    public async Task Channels_share_the_room_of_an_answer_in_their_order_and_the_first_gives_a_batch_however_large()
    {
        string[] channels = [NodeFixture.NewChannel(), NodeFixture.NewChannel(), NodeFixture.NewChannel()];
        await LeadAsync(1, channels);
        foreach (var channel in channels[1..])
        {
            await _node.AppendAsync(channel, new string('x', 1_000));
        }

        Assert.Equal([(false, false), (true, false), (false, true)], await FoundAsync(maxBytes: 10));
        Assert.Equal([(false, false), (true, false), (false, true)], await FoundAsync(maxBytes: 1_500));
        Assert.Equal([(false, false), (true, false), (true, false)], await FoundAsync(maxBytes: 3_000));

        async Task<IEnumerable<(bool HasBatches, bool HasMore)>> FoundAsync(int maxBytes)
        {
            var reads = await _node.FetchAsync(new FetchRequest([.. channels.Select(c => new ChannelToFetch(c, 1))], MaxBytes: maxBytes));
            return reads.Select(read => (read.Head.Bytes > 0, read.Head.HasMore));
        }
    }

    [Fact]
    public async Task A_channel_whose_log_is_damaged_hides_no_other_from_fetches_and_searches()
    {
        var (damaged, whole) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        await LeadAsync(1, damaged, whole);
        await _node.AppendAsync(damaged, "lost");
        await _node.AppendAsync(whole, "kept");
        await _node.DisposeAsync();
        _node = await TestNode.StartAsync(fixture, _plane, settings: ("Node:MaxRecentBytes", "0"));
        await LeadAsync(2, damaged, whole);
        await _node.FlushAsync();
        var first = (await fixture.OpenStore().ReadManifestAsync(damaged, CancellationToken.None))!.Segments[0].BlobName(damaged);
        await fixture.Logs().Segments.DeleteAsync(first, CancellationToken.None);

        var reads = await _node.FetchAsync(new FetchRequest([new ChannelToFetch(damaged, 1), new ChannelToFetch(whole, 1)]));
        var offsets = await TestNode.OkAsync<OffsetsAnswer>(
            _node.PostAsync("channels/offsets", new OffsetsRequest([new ChannelTime(damaged, 1), new ChannelTime(whole, 1)])));

        Assert.Equal([ApiErrorCode.CorruptMessage, null], reads.Select(read => read.Head.Error));
        Assert.Equal([(0, "kept")], Texts(reads[1].Batches));
        Assert.Equal([(ApiErrorCode.CorruptMessage, 0L), (null, 1L)], offsets.Channels.Select(c => (c.Error, c.Lsn)));
    }

    private static KafkaRecord Record(int offset, string? key, string value, params (string, string?)[] headers) =>
        Record(offset, key, value, 5_000, headers);

    private static KafkaRecord Record(int offset, string? key, string value, long at, params (string, string?)[] headers) => new(
        offset, at, Bytes(key), Bytes(value), [.. headers.Select(h => new RecordHeader(h.Item1, Bytes(h.Item2)))]);

    private static ReadOnlyMemory<byte>? Bytes(string? text) => text is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(text);

    private static byte[] Stamped(byte[] batch, long producerId, int sequence)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), 0);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), sequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        return batch;
    }

    private static List<(long Offset, string Value)> Texts(ReadOnlyMemory<byte> batches)
    {
        var texts = new List<(long, string)>();
        while (!batches.IsEmpty)
        {
            var batch = RecordBatch.First(batches);
            texts.AddRange(batch.Records(1_000_000).Select(r => (r.Offset, Encoding.UTF8.GetString(r.Value!.Value.Span))));
            batches = batches[batch.Bytes.Length..];
        }

        return texts;
    }

    private static async Task<Problem> ProblemAsync(HttpResponseMessage answer) =>
        JsonSerializer.Deserialize<Problem>(await answer.Content.ReadAsByteArrayAsync(), BatonJson.Options)!;

    private Task<AppendResponse> AppendAsync(byte[] batch) => TestNode.OkAsync<AppendResponse>(PostAsync(batch));

    private async Task<HttpResponseMessage> PostAsync(byte[] batch, string mediaType = KafkaBatch.MediaType)
    {
        using var content = new ByteArrayContent(batch) { Headers = { ContentType = MediaTypeHeaderValue.Parse(mediaType) } };
        return await _node.Client.PostAsync(new Uri($"channels/{_channel}/messages", UriKind.Relative), content);
    }

    private async Task<(FetchedChannel Head, byte[] Batches)> FetchAsync(long from, Isolation isolation = Isolation.Committed)
    {
        var (head, batches) = (await _node.FetchAsync(new FetchRequest([new ChannelToFetch(_channel, from)], Isolation: isolation)))[0];
        return (head with { Channel = _channel, Bytes = 0 }, batches);
    }

    private async Task LeadAsync(long term, params string[] channels)
    {
        _plane.Assign("node-1", term, channels);
        foreach (var channel in channels)
        {
            await _node.LeadsAsync(channel, term);
        }
    }

    private async Task<FoundOffset> OffsetAsync(long timestamp) =>
        (
            await TestNode.OkAsync<OffsetsAnswer>(
                _node.PostAsync("channels/offsets", new OffsetsRequest([new ChannelTime(_channel, timestamp)])))).Channels[0];

    private async Task<long> BeginAsync(string text)
    {
        var begun = await TestNode.OkAsync<BeginTransactionResponse>(
            _node.PostAsync($"channels/{_channel}/transactions", new BeginTransactionRequest(60_000)));
        var message = new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(text))]);
        await TestNode.OkAsync<AppendResponse>(_node.PostAsync($"channels/{_channel}/transactions/{begun.TxnId}/messages", message));
        return begun.TxnId;
    }

    private Task<AppendResponse> EndAsync(long txnId, string how) =>
        TestNode.OkAsync<AppendResponse>(_node.PostRawAsync($"channels/{_channel}/transactions/{txnId}/{how}", ""));
}
