using System.Diagnostics;
using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Chaos.Partitions;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;
using static Baton.DevHost.Tests.Kafka.ProducerLoad;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Two nodes as deployed, whose leaders move only by a failover or on request.</summary>
public sealed class ShortHoldCluster : KafkaCluster
{
    protected override Conditions Conditions => Conditions.Deployed;

    protected override LocalClusterOptions Options(LocalClusterOptions options) => base.Options(options) with
    {
        Nodes = 2,
        AppSettings = Settings(NoFalseFailovers, ("Placement__AutoRebalance", "false")),

        // Above the 4 s after which a batch that delays others fails, so both ways to time out occur.
        GatewaySettings = Settings(("Kafka__HoldMs", "5000")),
    };
}

/// <summary>Real producers at two gateways, while one of their partitions has no leader. The output has each one's counts.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ProducerOutageTests(ShortHoldCluster fixture, ITestOutputHelper output) : IClassFixture<ShortHoldCluster>
{
    private const string KafkajsPlain = "kafkajs-plain";
    private const string KafkajsIdempotent = "kafkajs-idempotent";
    private const string KafkajsTransactional = "kafkajs-transactional";
    private const string LibrdkafkaPlain = "librdkafka-plain";
    private const string Python = "kafka-python";

    private static readonly TimeSpan Patience = OneCluster.Patience;
    private static readonly bool HasPython = Tools.Has(Tool.KafkaPython);
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    private LocalCluster Cluster => fixture.Cluster;

    private string? CaFile => Cluster.Tls?.CaFile;

    [Fact, Tier(Tier.Nightly)]
    public async Task Every_acknowledged_message_is_at_its_offset_after_outages_of_one_partition_and_failovers()
    {
        await using var second = Cluster.StartFurtherGateway(2);
        await Cluster.RunAsync(new CreateTopic(Healthy, 1, 2), new CreateTopic(Sick, 1, 2));
        await using var load = new ProducerLoad();
        AddProducers(load, $"{Cluster.Kafka}", $"{await Cluster.KafkaOfAsync(second, default)}");
        await ProgressAsync(load, "the start");

        foreach (var freezes in new[] { false, true })
        {
            await OutageAsync(load, freezes);
            await FailOverAsync(load);
        }

        await load.FinishAsync();
        var log = await ReadAsync();
        output.WriteLine(string.Join('\n', load.Sent.Counts(log)));
        var findings = load.Sent.Findings(log, mayDuplicate: [KafkajsPlain, LibrdkafkaPlain]);
        Assert.True(findings.Count == 0, $"{findings.Count} findings:\n{string.Join('\n', findings.Take(20))}");
    }

    private void AddProducers(ProducerLoad load, string first, string second)
    {
        load.Add(KafkajsPlain, ScriptProducer.Kafkajs(first, "plain", CaFile));
        load.Add(KafkajsIdempotent, ScriptProducer.Kafkajs(second, "idempotent", CaFile));
        load.AddTransactional(KafkajsTransactional, ScriptProducer.Kafkajs(first, "transactional", CaFile));
        load.Add(LibrdkafkaPlain, new ConfluentProducer(new Clients(second, CaFile).Producer()));
        load.Add("librdkafka-idempotent", new ConfluentProducer(new Clients(first, CaFile).Producer(c => c.EnableIdempotence = true)));
        if (HasPython)
        {
            load.Add(Python, ScriptProducer.Python(second, CaFile), hasEqualValues: true);
        }
        else
        {
            output.WriteLine($"kafka-python is skipped: {Tools.Missing(Tool.KafkaPython)}");
        }
    }

    /// <summary>
    /// The sick partition's leader fails while the control plane is down, until the clients have seen their holds end. A frozen leader
    /// then goes on, and may write batches that have timed out.
    /// </summary>
    private async Task OutageAsync(ProducerLoad load, bool freezes)
    {
        var stays = await LeaderAsync(MetadataChannel.Name);
        var fails = 1 - stays;
        await MoveAsync(Healthy, stays);
        await MoveAsync(Sick, fails);
        await ProgressAsync(load, "the moves");

        var before = load.Sent.All.Count;
        await load.InTransactionAsync(async () =>
        {
            await Cluster.KillControlPlaneAsync();
            await (freezes ? Cluster.FreezeNodeAsync(fails, default) : Cluster.KillNodeAsync(fails));
        });
        await load.UntilAsync("the holds end", () => MissingErrors(load.Sent.All.Skip(before).ToList()));
        await load.ProgressAsync(Healthy);
        Log("the healthy partition is written after the holds have ended");

        await (freezes ? Cluster.ThawNodeAsync(fails, default) : Task.CompletedTask);
        await Cluster.StartControlPlaneAsync(null, default);
        await ProgressAsync(load, freezes ? "the outage by a frozen leader" : "the outage by a killed leader");
        await (freezes ? Task.CompletedTask : RestartAsync(fails));
    }

    /// <summary>kafkajs takes back the healthy partition's sequence with the sick one's, and gives it to another message.</summary>
    private static IEnumerable<string> MissingErrors(List<SentMessage> sent)
    {
        var sequenceErrors = sent.Where(m => m is { Topic: Healthy, Outcome: "OUT_OF_ORDER_SEQUENCE_NUMBER" }).Select(m => m.Producer);
        var missing = new[] { KafkajsIdempotent, KafkajsTransactional }.Except(sequenceErrors).Select(p => $"a sequence error of {p}");
        return HasPython && !sent.Exists(m => m is { Producer: Python, Topic: Sick, Offset: null })
            ? missing.Append($"a failed send of {Python}")
            : missing;
    }

    private async Task FailOverAsync(ProducerLoad load)
    {
        var leader = await LeaderAsync(await Cluster.ChannelAsync(Healthy));
        await InSyncAsync(Healthy);
        await Cluster.KillNodeAsync(leader);
        await ProgressAsync(load, "the failover");
        await RestartAsync(leader);
    }

    private async Task RestartAsync(int node)
    {
        await Cluster.StartNodeAsync(node, default);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, default);
    }

    private async Task<int> LeaderAsync(string channel) =>
        Cluster.NodeIndex((await Cluster.Client.TopologyAsync(default)).Channels.Single(c => c.Name == channel).Leader!);

    private async Task InSyncAsync(string topic) =>
        await Topics.InSyncAsync(Cluster, [await Cluster.ChannelAsync(topic)], 1, Patience, default);

    private async Task MoveAsync(string topic, int node)
    {
        var channel = await Cluster.ChannelAsync(topic);
        if (await LeaderAsync(channel) != node)
        {
            await InSyncAsync(topic);
            var move = (await Cluster.Client.MoveAsync(channel, Cluster.NodeId(node), default)).Value;
            Assert.Equal(OperationStatus.Succeeded, (await Cluster.Client.OperationEndedAsync(move.OperationId, Patience, default)).Status);
        }
    }

    private async Task ProgressAsync(ProducerLoad load, string after)
    {
        await load.ProgressAsync();
        Log($"all producers write after {after}");
    }

    private void Log(string line) => output.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} s  {line}");

    /// <summary>Reads up to a new message, since the markers of the last transaction may follow the response to its commit.</summary>
    private async Task<Dictionary<(string Topic, long Offset), string>> ReadAsync()
    {
        var clients = new Clients($"{Cluster.Kafka}", CaFile);
        var log = new Dictionary<(string Topic, long Offset), string>();
        using var producer = clients.Producer(c => c.EnableIdempotence = true);
        using var limit = new CancellationTokenSource(Patience);
        foreach (var topic in new[] { Healthy, Sick })
        {
            var end = await producer.ProduceAsync(topic, Clients.Message("end"), limit.Token);
            using var consumer = clients.Consumer(c => (c.EnablePartitionEof, c.IsolationLevel) = (false, IsolationLevel.ReadCommitted));
            consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
            while (consumer.Consume(limit.Token) is var read && read.Offset < end.Offset)
            {
                log.Add((topic, read.Offset), Encoding.UTF8.GetString(read.Message.Value!));
            }
        }

        return log;
    }
}
