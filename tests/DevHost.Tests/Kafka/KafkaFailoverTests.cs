using System.Diagnostics;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>All of Kafka's clients at once, half of them at a second gateway, while one leader after the other is killed.</summary>
[Collection(nameof(RunsAlone))]
public abstract class KafkaFailoverTests(KafkaFailoverCluster fixture, ITestOutputHelper output, int kills = 20)
{
    private const string Topic = "Orders";
    private const int Partitions = 3;
    private const int Members = 50;

    private LocalCluster Cluster => fixture.Cluster;

    [Fact, Tier(Tier.Nightly)]
    public async Task No_client_sees_an_error_a_rebalance_or_a_message_lost_twice_or_out_of_order_while_leaders_are_killed()
    {
        await using var second = Cluster.StartFurtherGateway(2);
        string[] gateways = [$"{Cluster.Kafka}", $"{await Cluster.KafkaOfAsync(second, CancellationToken.None)}"];
        using var admin = new Clients(gateways[0], Cluster.Tls?.CaFile).Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = Partitions }]);
        await using var load = new KafkaLoad(Topic, Cluster.Tls?.CaFile);

        // One client starts after the other. All at once, they can starve two cores for longer than a TLS handshake may take, or than
        // the 5 s that Streamiz waits for its changelog's offsets.
        await AddConfluentAsync(load, gateways);
        var counter = load.Add(await StreamCounter.StartAsync(gateways[1], Topic, load.CaFile));
        await load.UntilAsync("the processor counts", () => counter.CountOf("plain") > 0);
        await AddProgramsAsync(load, gateways);
        await load.MoreAsync();
        var settled = Joins();

        var killing = Stopwatch.StartNew();
        for (var kill = 0; kill < kills; kill++)
        {
            await fixture.KillLeaderAsync(kill % 2 == 0 ? null : kill / 2 % Partitions, load);
        }

        output.WriteLine($"{kills} kills in {killing.Elapsed.TotalSeconds:0} s");
        var written = await load.FinishAsync();
        await load.UntilAsync("the processor has counted all", () => written.All(w => counter.CountOf(w.Key) >= w.Value));
        output.WriteLine($"Written: {string.Join(", ", written)}");
        Assert.Empty(load.Readers.SelectMany(r => r.Disorder));
        Every.Item(written, w => Assert.Equal(w.Value, counter.CountOf(w.Key)));
        Assert.Equal(settled, Joins());

        (string, int)[] Joins() => [.. load.Readers.Select(r => (r.Group, r.Joins)), ("Streamiz", counter.Changes)];
    }

    private static async Task AddConfluentAsync(KafkaLoad load, string[] gateways)
    {
        var reader = load.NewReader("Confluent");
        var members = Enumerable.Range(0, Members)
            .Select(i => load.Add(new ConfluentMember(load, reader, gateways[i % 2], Configure)))
            .ToArray();

        // Before the first message: a rebalance has some read twice, with any broker.
        await load.UntilAsync("all members have their shares", () => members.All(m => m.HasShare));
        load.Add(new ConfluentWriter(load, gateways[0], isIdempotent: true));
        load.Add(new ConfluentWriter(load, gateways[1], isIdempotent: false));
    }

    private static void Configure(ConsumerConfig member)
    {
        member.EnableAutoCommit = false;

        // Most members have no partition. As deployed, a gateway closes their idle connection after 200 s, which librdkafka reports.
        member.TopicMetadataRefreshIntervalMs = 180_000;
    }

    private static async Task AddProgramsAsync(KafkaLoad load, string[] gateways)
    {
        await AddAsync("kafkajs", "node", Scripts.Kafkajs("kafkajs-load.cjs", gateways[0], Topic));
        if (Tools.Has(Tool.KafkaPython))
        {
            await AddAsync("python", Tools.Python, [Scripts.PathOf("python-load.py"), gateways[1], Topic]);
        }

        if (Tools.Has(Tool.Java))
        {
            await AddAsync("java", JavaClient.Program, JavaClient.Arguments("JavaLoad.java", gateways[0], Topic));
        }

        if (Tools.Has(Tool.Kcat))
        {
            string[] tls = load.CaFile is null ? [] : ["-X", "security.protocol=ssl", "-X", $"ssl.ca.location={load.CaFile}"];
            string[] both = ["-b", gateways[0], "-X", "socket.timeout.ms=300000", .. tls];
            load.Add(new ProgramWriter(load, "kcat", Tools.Kcat, [.. both, "-P", "-t", Topic]));
            var reader = load.NewReader("kcat");
            load.Add(new RunningClient(
                load, reader, Tools.Kcat, [.. both, "-G", reader.Group, "-o", "beginning", "-u", "-f", "read %p %s\n", Topic]));
        }

        // With a group a script is a consumer.
        async Task AddAsync(string name, string program, string[] arguments)
        {
            load.Add(new ProgramWriter(load, name, program, arguments));
            var reader = load.NewReader(name);
            load.Add(new RunningClient(load, reader, program, [.. arguments, reader.Group]));
            await load.MoreAsync();
        }
    }

    public sealed class OnAzurite(KafkaFailoverCluster fixture, ITestOutputHelper output)
        : KafkaFailoverTests(fixture, output), IClassFixture<KafkaFailoverCluster>;

    public sealed class AsDeployed(DeployedKafkaCluster fixture, ITestOutputHelper output)
        : KafkaFailoverTests(fixture, output), IClassFixture<DeployedKafkaCluster>;

    public sealed class AsDeployedWithTwoKills(DeployedKafkaCluster fixture, ITestOutputHelper output)
        : KafkaFailoverTests(fixture, output, kills: 2), IClassFixture<DeployedKafkaCluster>;
}
