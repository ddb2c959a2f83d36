using System.Buffers.Binary;
using System.IO.Compression;
using System.Net.Http.Headers;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Records;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A partition's leader applies its topic's configs to the batches of Kafka producers.</summary>
public sealed class BatchValidationTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Channel = "t-0";
    private const long Hour = 3_600_000;

    private readonly long _now = TestMachine.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private CatalogueScene _scene = null!;

    private TestNode Node => _scene.Leader;

    public async ValueTask InitializeAsync() => _scene = await CatalogueScene.StartAsync(fixture, nodes: 1);

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task The_stored_max_timestamp_is_that_of_the_records_whatever_the_header_said()
    {
        await CreateAsync();
        foreach (var claimed in new[] { -1, 5, 9_000, _now })
        {
            var batch = Batch((2_000, "a"), (9_000, "b"), (1_000, "c"));
            RecordBatch.SetMaxTimestamp(batch, claimed, isAppendTime: claimed == _now);
            await AppendAsync(batch);
            await AppendAsync(Gzipped(batch));
        }

        var stored = await StoredAsync();

        Assert.Equal(Enumerable.Repeat(9_000L, 8), stored.Select(b => b.MaxTimestamp));
        Every.Item(stored, b => Assert.Equal([2_000, 9_000, 1_000], b.Records(1_000).Select(r => r.Timestamp)));
    }

    [Fact]
    public async Task Log_append_time_replaces_the_timestamps_for_all_readers_and_a_repeat_gets_the_same_time()
    {
        await CreateAsync(("message.timestamp.type", "LogAppendTime"), ("message.timestamp.before.max.ms", "0"));
        var batch = Gzipped(Batch([.. Enumerable.Range(0, 5_000).Select(i => ((long)i, (string?)null))]));

        var written = await AppendAsync(batch, sequence: 0);

        Assert.InRange(written.AppendTimeMs!.Value, _now, TestMachine.Time.GetUtcNow().ToUnixTimeMilliseconds());
        Assert.Equal(written, await AppendAsync(batch, sequence: 0));
        Every.Item(Assert.Single(await StoredAsync()).Records(1 << 20), r => Assert.Equal(written.AppendTimeMs, r.Timestamp));
        Every.Item((await Node.ReadAsync(Channel)).Messages, m => Assert.Equal(written.AppendTimeMs, m.Kafka!.At.ToUnixTimeMilliseconds()));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(null, ChannelLimits.KafkaBatchBytes)]
    [InlineData("20000", 20_000)]
    [InlineData("3000000", 3_000_000)]
    [InlineData("104857600", ChannelLimits.LargestKafkaBatchBytes)]
    public async Task Max_message_bytes_is_the_largest_batch_and_no_value_allows_more_than_Batons_own_limit(string? value, int largest)
    {
        var config = value is null ? null : new Dictionary<string, string> { ["max.message.bytes"] = value };
        await Node.Coordinator().Commands.WriteAsync([new CreateTopic("t", 1, 1, config)], producer: null, author: null, default);

        await TestNode.ProblemAsync(SendAsync(Node, OfSize(largest + 1)), ApiErrorCode.PayloadTooLarge);

        Assert.Equal(1, (await AppendAsync(OfSize(largest))).FirstLsn);
    }

    [Fact]
    public async Task A_compacted_topic_rejects_a_batch_with_null_keys_names_them_and_takes_plain_messages_without_a_key()
    {
        await CreateAsync(("cleanup.policy", "compact,delete"));
        var batch = Batch((1, null), (1, ""), (1, "k"), (1, null));

        foreach (var form in new[] { batch, Gzipped(batch) })
        {
            Assert.Equal([new(0, RecordFault.NullKey), new(3, RecordFault.NullKey)], await RejectedAsync(form));
        }

        Assert.Equal(1, (await Node.AppendAsync(Channel, "no key")).FirstLsn);
    }

    [Fact]
    public async Task Timestamps_outside_the_limits_are_rejected_and_a_record_may_have_none()
    {
        await CreateAsync(("message.timestamp.before.max.ms", $"{3 * Hour}"), ("message.timestamp.after.max.ms", $"{Hour}"));

        Assert.Equal([new(1, RecordFault.Timestamp)], await RejectedAsync(Batch((_now, "a"), (_now - (4 * Hour), "b"), (-1, "c"))));
        Assert.Equal([new(0, RecordFault.Timestamp)], await RejectedAsync(Gzipped(Batch((_now + (2 * Hour), "a"), (_now, "b")))));
        Assert.Equal(1, (await AppendAsync(Batch((_now - (2 * Hour), "a"), (-1, "b"), (_now + Hour, "c")))).FirstLsn);
    }

    [Fact]
    public async Task A_rejected_batch_uses_no_sequence_and_a_repeat_is_acknowledged_whatever_the_policy_has_become()
    {
        await CreateAsync();
        var keyless = Batch((1, null));
        var first = await AppendAsync(keyless, sequence: 0);
        await MakeCompactedAsync();

        Assert.Equal(first, await AppendAsync(keyless, sequence: 0));
        await TestNode.ProblemAsync(SendAsync(Node, keyless, sequence: 1), ApiErrorCode.InvalidArgument);
        await TestNode.ProblemAsync(SendAsync(Node, Batch((1, "k")), sequence: 2), ApiErrorCode.OutOfOrderSequence);
        Assert.Equal(2, (await AppendAsync(Batch((1, "k")), sequence: 1)).FirstLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Records_that_cannot_be_unpacked_are_rejected_and_those_too_large_to_check_only_where_the_policy_needs_them()
    {
        await CreateAsync();
        var damaged = Gzipped(Batch((1, "k")));
        damaged[RecordBatch.HeaderBytes] ^= 0xFF;
        var huge = Gzipped(OfSize(RecordBatch.MaxUnpackedBytes + 1_000));

        await TestNode.ProblemAsync(SendAsync(Node, Summed(damaged)), ApiErrorCode.InvalidArgument);
        Assert.Equal(1, (await AppendAsync(huge)).FirstLsn);
        await MakeCompactedAsync();
        await TestNode.ProblemAsync(SendAsync(Node, huge), ApiErrorCode.PayloadTooLarge);
    }

    [Fact]
    public async Task The_response_says_where_the_log_begins()
    {
        await CreateAsync();
        Assert.Equal(1, (await AppendAsync(Batch((1, "a"), (1, "b"), (1, "c")))).StartLsn);

        await TestNode.OkAsync<DeletedMessages>(Node.PostAsync($"channels/{Channel}/messages/delete", new DeleteMessagesRequest(3)));

        Assert.Equal(3, (await AppendAsync(Batch((1, "d")))).StartLsn);
    }

    [Fact]
    public async Task A_leader_writes_no_batch_before_its_metadata_has_the_topic()
    {
        await CreateAsync(("cleanup.policy", "compact"));
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, Channel);
        await using var early = await TestNode.StartAsync(
            fixture, plane, "node-1", builder => builder.Services.AddSingleton(new TableTap { IsDown = true }));
        await early.LeadsAsync(Channel, 1);

        await TestNode.ProblemAsync(SendAsync(early, Batch((1, null))), ApiErrorCode.Unavailable);
        early.Services.GetRequiredService<MetadataCopy>().Publish(Node.Services.GetRequiredService<MetadataCopy>().State);

        Assert.Single((await TestNode.ProblemAsync(SendAsync(early, Batch((1, null))), ApiErrorCode.InvalidArgument)).Records!);
    }

    private static byte[] Batch(params (long Timestamp, string? Key)[] records) => RecordBatch.Of(
    [
        .. records.Select((r, i) => new KafkaRecord(
            i, r.Timestamp, r.Key is null ? default(ReadOnlyMemory<byte>?) : System.Text.Encoding.UTF8.GetBytes(r.Key), new byte[1], [])),
    ]);

    private static byte[] OfSize(int bytes)
    {
        // The lengths within a record take more bytes as they grow.
        var batch = WithValue(bytes - 100);
        return WithValue(bytes - 100 + bytes - batch.Length);

        static byte[] WithValue(int length) => RecordBatch.Of([new KafkaRecord(0, 1, new byte[1], new byte[length], [])]);
    }

    private static byte[] Gzipped(byte[] batch)
    {
        using var packed = new MemoryStream();
        packed.Write(batch.AsSpan(0, RecordBatch.HeaderBytes));
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal, leaveOpen: true))
        {
            gzip.Write(batch.AsSpan(RecordBatch.HeaderBytes));
        }

        var bytes = packed.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), bytes.Length - 12);
        bytes[22] |= (byte)Compression.Gzip;
        return Summed(bytes);
    }

    private static byte[] Summed(byte[] batch)
    {
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        return batch;
    }

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, byte[] batch, int? sequence = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"channels/{Channel}/messages");
        request.Content = new ByteArrayContent(batch) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } };
        if (sequence is { } first)
        {
            request.Headers.Add(BatonHeaders.Producer, new KafkaStamp(7, 0, first).ToHeader());
        }

        return await node.Client.SendAsync(request);
    }

    private Task<MetadataCommandsResponse> CreateAsync(params (string Name, string Value)[] config) =>
        CatalogueScene.WriteAsync(Node, new CreateTopic("t", 1, 1, config.ToDictionary(c => c.Name, c => c.Value)));

    private Task<MetadataCommandsResponse> MakeCompactedAsync() =>
        CatalogueScene.WriteAsync(Node, new UpdateTopicConfig("t", new Dictionary<string, string?> { ["cleanup.policy"] = "compact" }));

    private Task<AppendResponse> AppendAsync(byte[] batch, int? sequence = null) =>
        TestNode.OkAsync<AppendResponse>(SendAsync(Node, batch, sequence));

    private async Task<IReadOnlyList<RejectedRecord>> RejectedAsync(byte[] batch) =>
        (await TestNode.ProblemAsync(SendAsync(Node, batch), ApiErrorCode.InvalidArgument)).Records!;

    // Checked again, so that a wrong checksum shows.
    private async Task<List<RecordBatch>> StoredAsync()
    {
        var led = Node.Services.GetRequiredService<ChannelTable>().Led(Channel);
        var batches = new List<RecordBatch>();
        await foreach (var entry in led.Log.RecordsAsync(1, led.Log.LastDurableLsn, CancellationToken.None))
        {
            batches.Add(RecordBatch.FromProducer(entry.Record.Payload.ToArray()));
        }

        return batches;
    }
}
