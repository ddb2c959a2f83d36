using System.Buffers.Binary;
using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>What takes a real client, a real gateway and a real node together.</summary>
[Collection(nameof(RunsAlone))]
public sealed partial class KafkaClusterTests(KafkaCluster fixture) : IClassFixture<KafkaCluster>, IDisposable
{
    private static readonly TimeSpan Patience = OneCluster.Patience;
    private readonly string _topic = $"Topic_{Guid.NewGuid():N}";
    private readonly Clients _clients = new(fixture.Cluster.Kafka.ToString());
    private readonly IAdminClient _admin = new Clients(fixture.Cluster.Kafka.ToString()).Admin();

    private LocalCluster Cluster => fixture.Cluster;

    private string Servers => Cluster.Kafka.ToString();

    public void Dispose() => _admin.Dispose();

    [Fact, Tier(Tier.Gate)]
    public async Task Consumers_respect_transactions_of_http_clients_and_reach_the_end_behind_one_that_was_rolled_back()
    {
        await WriteAsync(0, "plain");
        await PostAsync<AppendResponse>($"{await BeginAsync("committed")}/commit");
        var open = await BeginAsync("open");
        await WriteAsync(0, "behind");

        Assert.Equal(["plain", "committed"], Read());
        Assert.Equal(["plain", "committed", "open", "behind"], Read(isolation: IsolationLevel.ReadUncommitted));
        await PostAsync<AppendResponse>($"{open}/rollback");
        await PostAsync<AppendResponse>($"{await BeginAsync("last")}/rollback");
        Assert.Equal(["plain", "committed", "behind"], Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task What_any_client_has_packed_in_any_way_is_read_by_confluents_and_over_http()
    {
        const int CountAt = 57;
        await _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic }]);

        // Those of idempotent producers would be taken for each other's repeats.
        var batches = GoldenBytes.Read(GoldenBytes.BatchFiles).Where(b => b.Comment.Contains("producer id -1", StringComparison.Ordinal));
        foreach (var (_, _, batch) in batches)
        {
            var content = new ByteArrayContent(batch) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } };
            _ = (await AskAsync<AppendResponse>(HttpMethod.Post, "messages", content)).Value;
        }

        var read = _clients.ReadAll(_topic);

        Assert.Contains(batches, b => b.Comment.Contains("snappy-java", StringComparison.Ordinal));
        Assert.Equal(batches.Sum(b => BinaryPrimitives.ReadInt32BigEndian(b.Bytes.AsSpan(CountAt))), read.Count);
        var overHttp = (await AskAsync<ReadResponse>(HttpMethod.Get, "messages?max=1000")).Value.Messages;
        Assert.Equal(read.Select(r => r.Message.Value ?? []), overHttp.Select(m => m.Payload));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Null_and_empty_binary_keys_and_headers_pass_through_kafkajs_unchanged()
    {
        Message<byte[]?, byte[]?>[] odd =
        [
            new() { Key = null, Value = null, Headers = [] },
            new() { Key = [], Value = [], Headers = [] },
            new() { Key = [0, 0xFF], Value = [1], Headers = [new("a", [1]), new("a", [2]), new("b", [])] },
        ];
        using var producer = _clients.Producer();
        await Task.WhenAll(odd.Select(m => producer.ProduceAsync(_topic, m)));

        await Scripts.RunKafkajsAsync("kafkajs-copy.cjs", Servers, _topic, $"{odd.Length}");

        Assert.Equal([.. odd.Select(Shown), .. odd.Select(Shown)], _clients.ReadAll(_topic).Select(r => Shown(r.Message)));

        static string Shown(Message<byte[]?, byte[]?> m) =>
            $"{Hex(m.Key)} {Hex(m.Value)} {string.Join(',', m.Headers.Select(h => $"{h.Key}={Hex(h.GetValueBytes())}"))}";
        static string Hex(byte[]? bytes) => bytes is null ? "null" : Convert.ToHexString(bytes);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Clients_of_both_kinds_read_each_others_messages_at_the_same_positions()
    {
        await WriteAsync(0, "from Kafka");
        await PostAsync<AppendResponse>("messages", new AppendRequest([new MessageBody("from HTTP"u8.ToArray(), Key: "h")]));

        var read = _clients.ReadAll(_topic)
            .Select(r => (r.Offset.Value + 1, r.Message.Key is { } key ? Encoding.UTF8.GetString(key) : null, Text(r)))
            .ToArray();
        var log = (await AskAsync<ReadResponse>(HttpMethod.Get, "messages")).Value.Messages;

        Assert.Equal([(1, null, "from Kafka"), (2, "h", "from HTTP")], read);
        Assert.Equal(read, log.Select(m => (m.Lsn, m.Key, Encoding.UTF8.GetString(m.Payload))));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Deleted_records_are_gone_for_clients_of_both_kinds_and_under_the_next_leader()
    {
        await WriteAsync(0, "0", "1", "2", "3");

        Assert.Equal((2, 2), (await DeleteBeforeAsync(2), await DeleteBeforeAsync(1)));
        var beyond = await Assert.ThrowsAsync<DeleteRecordsException>(() => DeleteBeforeAsync(5));
        Assert.Equal(ErrorCode.OffsetOutOfRange, beyond.Results.Single().Error.Code);
        await Cluster.KillNodeAsync(0);
        await Cluster.StartNodeAsync(0, CancellationToken.None);

        Assert.Equal(["2", "3"], Read());
        Assert.Equal(416, (int)(await AskAsync<ReadResponse>(HttpMethod.Get, "messages?from=2")).Status);
        Assert.Equal([3, 4], (await AskAsync<ReadResponse>(HttpMethod.Get, "messages?from=3")).Value.Messages.Select(m => m.Lsn));
        using var consumer = _clients.Consumer();
        var earliest = new TopicPartitionTimestamp(_topic, 0, new Timestamp(1, TimestampType.CreateTime));
        Assert.Equal(2, consumer.OffsetsForTimes([earliest], Patience).Single().Offset.Value);

        Assert.Equal(4, await DeleteBeforeAsync(Offset.End));
        Assert.Empty(Read());
        await WriteAsync(0, "4");
        Assert.Equal(["4"], Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_topic_gets_more_partitions_and_never_fewer()
    {
        await WriteAsync(0, "old");

        await GrowAsync(5, validateOnly: true);
        await GrowAsync(3);

        await WriteAsync(2, "new");
        Assert.Equal([["old"], [], ["new"]], Enumerable.Range(0, 3).Select(p => Read(p)));
        foreach (var wrong in new[] { 2, 3, 1_001 })
        {
            var refusal = await Assert.ThrowsAsync<CreatePartitionsException>(() => GrowAsync(wrong));
            Assert.Equal(ErrorCode.InvalidPartitions, refusal.Results.Single().Error.Code);
        }

        Assert.Equal(3, _admin.GetMetadata(_topic, Patience).Topics.Single().Partitions.Count);

        Task GrowAsync(int to, bool validateOnly = false) =>
            _admin.CreatePartitionsAsync([new() { Topic = _topic, IncreaseTo = to }], new() { ValidateOnly = validateOnly });
    }

    private static string Text(ConsumeResult<byte[]?, byte[]?> read) => Encoding.UTF8.GetString(read.Message.Value!);

    // In one batch.
    private async Task WriteAsync(int partition, params string[] texts)
    {
        using var producer = _clients.Producer(c => (c.BatchNumMessages, c.LingerMs) = (texts.Length, 60_000));
        await Task.WhenAll(texts.Select(t => producer.ProduceAsync(new TopicPartition(_topic, partition), Clients.Message(t))));
    }

    private string[] Read(int partition = 0, IsolationLevel isolation = IsolationLevel.ReadCommitted) =>
        [.. _clients.ReadAll(_topic, partition, c => c.IsolationLevel = isolation).Select(Text)];

    private async Task<long> DeleteBeforeAsync(Offset offset) =>
        (await _admin.DeleteRecordsAsync([new TopicPartitionOffset(_topic, 0, offset)])).Single().Offset;

    private async Task<string> BeginAsync(string text)
    {
        var begun = await PostAsync<BeginTransactionResponse>("transactions", new BeginTransactionRequest(600_000));
        var path = $"transactions/{begun.TxnId}";
        await PostAsync<AppendResponse>($"{path}/messages", new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(text))]));
        return path;
    }

    private async Task<T> PostAsync<T>(string path, object? body = null)
        where T : class => (await AskAsync<T>(HttpMethod.Post, path, ClusterClient.Json(body ?? new { }))).Value;

    private Task<ApiAnswer<T>> AskAsync<T>(HttpMethod method, string path, HttpContent? content = null)
        where T : class =>
        Cluster.Client.NodeAsync<T>(Cluster.Gateway, method, $"channels/{_topic}-0/{path}", content, false, CancellationToken.None);
}
