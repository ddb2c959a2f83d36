using System.Globalization;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Log.Import;

/// <summary>The importing topic <c>t</c> of one region, written without the CLI. A record's value and timestamp tell its offset.</summary>
internal sealed record ImportedTopic(RegionClient Http, long TopicId, string Channel)
{
    private static readonly ProducerId SourceProducer = new(8, 0);

    public static async Task<ImportedTopic> CreateAsync(RegionClient http, params string[] configs)
    {
        var config = configs.Append("baton.import=source/id").Select(text => text.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
        await http.RunAsync(new CreateTopic("t", 1, http.Cluster.Plan.Nodes, config));
        return await FindAsync(http);
    }

    public static async Task<ImportedTopic> FindAsync(RegionClient http)
    {
        var topic = (await http.TopicsAsync()).Single();
        return new(http, topic.TopicId, topic.Partitions[0].Channel);
    }

    /// <summary>A transactional batch with records at these offsets. They have one key, or none.</summary>
    public static byte[] Batch(long[] offsets, string? key = null)
    {
        var keyBytes = key is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(key);
        var records = offsets.Select(offset => new KafkaRecord(offset, TimestampOf(offset), keyBytes, ValueOf(offset), []));
        return Batches.Write([.. records], SourceProducer, sequence: 3, isTransactional: true);
    }

    public Task<Response<ImportPosition>> TryWriteAsync(long from, long to, long start, params byte[][] batches) =>
        Http.SendAsync<ImportPosition>(
            new ImportWrite(TopicId, from, to, start).RouteTo(Channel).RelativeTarget,
            new ReadOnlyMemory<byte>([.. batches.SelectMany(batch => batch)]));

    public async Task<ImportPosition> WriteAsync(long from, long to, params byte[][] batches) =>
        (await TryWriteAsync(from, to, start: 0, batches)).Value;

    public Task<Response<ImportPosition>> ProbeAsync() => TryWriteAsync(0, 0, 0);

    public Task FinishAsync() => Http.RunAsync(TopicImport.Finish("t", TopicId));

    /// <summary>Asserts what Kafka consumers of both isolations see, and that they reach the end.</summary>
    public async Task AssertHasAsync(long start, long end, params long[] offsets)
    {
        foreach (var isolation in new sbyte[] { 0, 1 })
        {
            var (listed, records) = await ReadAsync(isolation);
            Assert.Equal(new ImportPosition(start, end), listed);
            Assert.Equal(offsets, records.Select(record => record.Offset));
            foreach (var record in records)
            {
                Assert.Equal(ValueOf(record.Offset), record.Value!.Value.ToArray());
                Assert.Equal(TimestampOf(record.Offset), record.Timestamp);
            }
        }
    }

    public async Task<(ImportPosition Listed, List<KafkaRecord> Records)> ReadAsync(sbyte isolation)
    {
        using var broker = await Http.Cluster.ConnectAsync(Http.Region);
        var (listed, records) = (new ImportPosition(await ListAsync(-2), await ListAsync(-1)), new List<KafkaRecord>());
        var position = listed.StartOffset;
        await Http.Cluster.EventuallyAsync("t-0 is read to its end", async () =>
        {
            var fetched = (await broker.ReadAsync(FetchOf(0, At(0, position)) with { IsolationLevel = isolation }))[0];
            Assert.Equal(KafkaError.None, fetched.Error);
            foreach (var batch in BatchesOf(fetched))
            {
                Assert.NotEqual(SourceProducer.Id, batch.ProducerId);
                Assert.False(batch is { IsTransactional: true, IsControl: false, ProducerId: < 0 });
                records.AddRange(batch.IsControl ? [] : batch.Records(RecordBatch.MaxUnpackedBytes).Where(r => r.Offset >= position));
                position = batch.BaseOffset + batch.LastOffsetDelta + 1;
            }

            return position >= listed.EndOffset;
        });
        Assert.Equal(listed.EndOffset, position);
        return (listed, records);

        async Task<long> ListAsync(long timestamp)
        {
            // This cluster's own offsets, even if it is a secondary.
            var request = new ListOffsetsRequest(ListOffsetsRequest.DebuggingReplicaId, isolation, [new("t", [new(0, -1, timestamp)])]);
            var offset = -1L;
            await Http.Cluster.EventuallyAsync("t-0 is served", async () =>
                (offset = (await broker.CallAsync<ListOffsetsResponse>(request)).Topics[0].Partitions[0].Offset) >= 0);
            return offset;
        }
    }

    private static long TimestampOf(long offset) => 1_000_000 + (offset % 1_000);

    private static byte[] ValueOf(long offset) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"value {offset}"));
}
