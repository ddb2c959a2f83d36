using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Kafka;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>Nodes of cdb49c6 are replaced one by one, under load through its gateway and through today's.</summary>
[Collection(nameof(RunsAlone))]
public sealed class RollingUpgradeTests() : OneCluster("rolling-upgrade")
{
    private const string Release = "cdb49c6";
    private const string Topic = "orders";
    private const string Channel = "plain";
    private const int Nodes = 2;

    private readonly List<ChildProcess> _released = [];

    [Fact, Tier(Tier.Gate)]
    public async Task No_client_sees_an_error_or_a_loss_and_the_logs_enter_the_journal_when_the_last_node_knows_it()
    {
        var node = await ReleasedProgram.PutTogetherAsync(BuiltApps.Node, Path.Combine(Folder, "node"), Release);
        var gateway = await ReleasedProgram.PutTogetherAsync(BuiltApps.Gateway, Path.Combine(Folder, "gateway"), Release);
        for (var index = 0; index < Nodes; index++)
        {
            await StartAsync(node, "node", ("Node__Id", Cluster.NodeId(index)), ("Replicas__Folder", Path.Combine(Folder, $"old-{index}")));
        }

        await Cluster.Client.WaitForNodesAsync(Nodes, Patience, CancellationToken.None);
        await Cluster.Client.CreateChannelAsync(Channel, replicationFactor: Nodes, CancellationToken.None);
        using var admin = new Clients($"{Cluster.Kafka}").Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 3, ReplicationFactor = Nodes }]);
        var writer = new GatewayWriter(Cluster.Client, await StartAsync(gateway, "gateway", ("Gateway__HoldMs", "60000")), Channel);
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(() => writer.WriteAsync(stop.Token));
        await using var load = new KafkaLoad(Topic);
        var reader = load.NewReader("Confluent");
        load.Add(new ConfluentMember(load, reader, $"{Cluster.Kafka}", c => c.EnableAutoCommit = false));
        load.Add(new ConfluentWriter(load, $"{Cluster.Kafka}", isIdempotent: true));

        // A released node takes one batch per partition at a time. With a batch per message, a busy machine's backlog never stops growing.
        load.Add(new ConfluentWriter(load, $"{Cluster.Kafka}", isIdempotent: false, lingerMs: 250));

        for (var index = 0; index < Nodes; index++)
        {
            await Task.WhenAll(load.MoreAsync(), writer.MoreAsync());
            Assert.DoesNotContain(true, await AreJournalledAsync());
            await _released[index].StopAsync();
            await Cluster.StartNodeAsync(index, CancellationToken.None);
            await Cluster.Client.WaitForNodesAsync(Nodes, Patience, CancellationToken.None);
        }

        await ClusterClient.UntilAsync(
            "every log is journalled", async () => !(await AreJournalledAsync()).Contains(false), Patience, CancellationToken.None);
        await Task.WhenAll(load.MoreAsync(), writer.MoreAsync());
        var leader = (await Cluster.Client.TopologyAsync(CancellationToken.None)).Channels.Single(c => c.Name == Channel).Leader!;
        await Cluster.KillNodeAsync(Cluster.NodeIndex(leader));
        await Task.WhenAll(load.MoreAsync(), writer.MoreAsync());

        await stop.CancelAsync();
        await writing.WaitAsync(Patience);
        await writer.AssertInLogAsync();
        await load.FinishAsync();
        Assert.Empty(reader.Disorder);
    }

    public override async Task DisposeAsync()
    {
        foreach (var process in _released)
        {
            await process.KillAsync();
            await process.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = Nodes,
        NodesAtFirst = 0,
        Channels = 0,
        KafkaPort = 0,
        AppSettings = Settings(NoFalseFailovers),

        // On a busy machine a handover can outlast the default hold. A producer without idempotence then retries out of order.
        GatewaySettings = Settings(("Gateway__HoldMs", "60000"), ("Kafka__HoldMs", "60000")),
    };

    private async Task<bool[]> AreJournalledAsync()
    {
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = Cluster.StorageConnectionString });
        var logs = new WalVerifier(storage, new WalOptions(), TimeProvider.System);
        var channels = (await Cluster.Client.TopologyAsync(CancellationToken.None)).PChannels;
        return await Task.WhenAll(channels.Select(async c => await logs.ReadManifestAsync(c.Name, default) is { IsJournalled: true }));
    }

    private async Task<Uri> StartAsync(ReleasedProgram program, string kind, params (string, string)[] own)
    {
        var settings = Settings(
        [
            .. own,
            ("Node__ListenPort", "0"),
            ("Node__RehearseOpening", "false"),
            ("Metadata__GroupDelayMs", "0"),
            ("Gateway__ListenPort", "0"),
            ("Cluster__Id", Cluster.ClusterId),
            ("Cluster__Secret", Cluster.Secrets.ControlSecret),
            ("Cluster__ClientSecret", Cluster.Secrets.ClientSecret),
            ("Cluster__ReplicationSecret", Cluster.Secrets.ReplicationSecret),
            ("Storage__ConnectionString", Cluster.StorageConnectionString),
            ("ControlPlane__Url", Cluster.ControlPlane.ToString()),
            ("ControlPlane__Key", Cluster.Secrets.FunctionKey),
            ("ExitWhenStdinCloses", "true"),
        ]);
        var (process, address) = await program.StartAsync(kind, settings, _ => { });
        _released.Add(process);
        return address;
    }
}
