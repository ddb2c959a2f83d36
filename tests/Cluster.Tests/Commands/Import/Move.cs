using System.Buffers.Binary;
using System.IO.Compression;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Commands.Import;

/// <summary>A move from the last region, which stands for the Kafka cluster, to region a.</summary>
internal sealed class Move(TestCluster cluster)
{
    private readonly Dictionary<Region, Task<(Producer Producer, ProducerId Id)>> _producers = [];
    private int _count;

    public TestCluster Cluster => cluster;

    public Region Source => cluster.Regions[^1];

    public Region Target => cluster.A;

    public AdminClient Admin => field ??= new(ClientOf(Source));

    public static Task RunAsync(Func<Move, Task> test, ClusterPlan? plan = null) =>
        TestCluster.RunAsync(plan ?? Pair.Plan, cluster => test(new Move(cluster)));

    /// <summary>Writes a <c>client.properties</c> file for the region, and returns the option that names it.</summary>
    public static string OptionFor(TestCluster cluster, Region source, string user = "test", string? password = null)
    {
        var file = cluster.Operator.PathOf($"{source}.properties");
        File.WriteAllText(file, $"""
            bootstrap.servers={source.Address}:{Server.KafkaPort}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                username="{user}" password="{password ?? Region.ClientSecret}";
            """);
        return $"--command-config {file}";
    }

    public KafkaClient ClientOf(Region region) => new(cluster, $"app{++_count}", new() { PinnedTo = region });

    /// <summary>Runs <c>baton import</c> with these words, and asserts its exit code and each of the texts.</summary>
    public async Task<CommandResult> ExpectAsync(string words, int exitCode = 0, params string[] texts) =>
        Check(await cluster.Operator.RunAsync(LineOf(words)), exitCode, texts);

    public static CommandResult Check(CommandResult result, int exitCode, params string[] texts)
    {
        Assert.True(
            result.ExitCode == exitCode && texts.All(text => result.Output.Contains(text, StringComparison.Ordinal)),
            $"Expected exit code {exitCode} and \"{string.Join("\", \"", texts)}\", but got {result.ExitCode}:\n{result.Output}");
        return result;
    }

    /// <summary>Starts <c>baton import</c> in another terminal.</summary>
    public (VirtualProcess Process, Task<CommandResult> Result) Start(string words = "")
    {
        var process = cluster.Network.Spawn($"terminal{++_count}");
        return (process, cluster.Operator.RunAsync(LineOf(words), process));
    }

    /// <summary>Writes one batch, to the source unless a region is given.</summary>
    public async Task WriteAsync(string topic, int partition, int count, Region? region = null)
    {
        region ??= Source;
        if (!_producers.TryGetValue(region, out var producer))
        {
            producer = _producers[region] = Producer.InitAsync(ClientOf(region));
        }

        await (await producer).Producer.SendAsync(topic, partition, MessagesOf(count));
    }

    /// <summary>Writes a record to partition 0 of the source whose batch decompresses to more than Baton reads.</summary>
    public async Task WriteOversizedAsync(string topic)
    {
        var plain = RecordBatch.Of([new KafkaRecord(0, 0, null, new byte[RecordBatch.MaxUnpackedBytes], [])]);
        using var packed = new MemoryStream();
        packed.Write(plain.AsSpan(0, RecordBatch.HeaderBytes));
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            await gzip.WriteAsync(plain.AsMemory(RecordBatch.HeaderBytes));
        }

        var batch = packed.ToArray();
        batch[22] = (byte)Compression.Gzip;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        await CallAsync(new ProduceRequest(null, -1, 10_000, [new(topic, [new(0, batch)])]));
    }

    /// <summary>Writes two messages in a transaction at the source. The result commits or aborts it.</summary>
    public async Task<Func<bool, Task>> BeginAsync(string topic, int partition)
    {
        var client = ClientOf(Source);
        var (producer, id) = await Producer.InitAsync(client, client.Name);
        await CallAsync(new AddPartitionsToTxnRequest(client.Name, id.Id, id.Epoch, [new(topic, [partition])]));
        await producer.SendAsync(topic, partition, MessagesOf(2));
        return commits => CallAsync(new EndTxnRequest(client.Name, id.Id, id.Epoch, commits));
    }

    /// <summary>Adds a group's offset in partition 0 to a new transaction at the source. The result commits it.</summary>
    public async Task<Func<Task>> BeginCommitAsync(string group, string topic, long offset)
    {
        var client = ClientOf(Source);
        var (_, id) = await Producer.InitAsync(client, client.Name);
        await CallAsync(new AddOffsetsToTxnRequest(client.Name, id.Id, id.Epoch, group));
        await CallAsync(new TxnOffsetCommitRequest(client.Name, group, id.Id, id.Epoch, -1, "", null, [new(topic, [new(0, offset)])]));
        return () => CallAsync(new EndTxnRequest(client.Name, id.Id, id.Epoch, true));
    }

    public Task DeleteRecordsAsync(string topic, int partition, long before) =>
        CallAsync(new DeleteRecordsRequest([new(topic, [new(partition, before)])], 10_000));

    public Task CommitAsync(Region region, string group, string topic, long offset, string? metadata = null) =>
        CallAsync(new OffsetCommitRequest(group, -1, "", null, -1, [new(topic, [new(0, offset, LeaderEpoch: 7, metadata)])]), region);

    /// <summary>The group's offset in partition 0, at the target unless a region is given.</summary>
    public async Task<FetchedOffset> CommittedAsync(string group, string topic, Region? region = null)
    {
        using var broker = await cluster.ConnectAsync(region ?? Target);
        var request = new OffsetFetchRequest("", null, [new(group, [new(topic, [0])])], RequireStable: true);
        return (await broker.CallAsync<OffsetFetchResponse>(request)).Groups[0].Topics[0].Partitions[0];
    }

    public async Task<KafkaError> TryWriteToTargetAsync(string topic)
    {
        using var broker = await cluster.ConnectAsync(Target);
        return await broker.ProduceAsync(topic);
    }

    /// <summary>Waits until Kafka consumers get the same start, end and messages from both regions. Returns what they get.</summary>
    public async Task<List<Polled>> UntilEqualAsync(string topic)
    {
        List<Polled> copy = [];
        await cluster.EventuallyAsync($"{topic} is copied", async () =>
        {
            var original = await ReadAsync(Source, topic);
            copy = await ReadAsync(Target, topic);
            return original.Count == copy.Count && original.Zip(copy).All(p =>
                (p.First.LogStart, p.First.StableEnd) == (p.Second.LogStart, p.Second.StableEnd)
                && p.First.Messages.SequenceEqual(p.Second.Messages));
        });
        return copy;
    }

    public async Task<List<Polled>> ReadAsync(Region region, string topic)
    {
        var client = ClientOf(region);
        var found = (await client.RetryAsync(client.MetadataAsync)).Topics.Where(t => t.Name == topic);
        return [.. await Task.WhenAll(found.SelectMany(Partition.Of).Select(partition => Consumer.ReadAllAsync(client, partition)))];
    }

    private string[] LineOf(string words) =>
        $"import {words} -c a {(words.StartsWith("abort", StringComparison.Ordinal) ? "" : OptionFor(cluster, Source))}"
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private Message[] MessagesOf(int count) => [.. Enumerable.Range(0, count).Select(i => new Message(-1, $"k{i}", $"m{++_count}"))];

    public async Task CallAsync(object request, Region? region = null)
    {
        using var broker = await cluster.ConnectAsync(region ?? Source);
        Assert.Empty(await broker.ErrorsAsync(request));
    }
}
