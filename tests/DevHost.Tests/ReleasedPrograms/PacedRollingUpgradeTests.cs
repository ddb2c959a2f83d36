using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Chaos.Partitions;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Kafka;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// A paced cluster of the previous release is upgraded in the documented order: control plane, nodes, gateway. Kafka applications run
/// through its gateway and through one of today's, so each version of the gateway meets each version of the node. Today's programs
/// get today's deployed settings, and the released ones those of their templates.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class PacedRollingUpgradeTests() : OneCluster("paced-upgrade")
{
    private const string Release = "21ec0913";
    private const string Old = "0.11.0";

    private static readonly string[] Channels = ["old-0", "old-1", "new-0", "new-1"];

    private readonly Dictionary<string, string> _appSettings = new(Settings(NoFalseFailovers), StringComparer.Ordinal);
    private Dictionary<string, string> _released = [];

    [Fact]
    public async Task Applications_lose_and_repeat_nothing_and_status_shows_each_step()
    {
        // Whatever starts from now on is today's.
        _released.Clear();
        _appSettings["Placement__LeaderPolicy"] = $"{Conditions.Deployed.LeaderPolicy}";
        var today = ProgramVersion.Number;
        await using var gateway = Cluster.StartFurtherGateway(2);
        await using var viaOld = new KafkaLoad("old");
        await using var viaNew = new KafkaLoad("new");
        await StartApplicationsAsync(viaOld, $"{Cluster.Kafka}");
        var newGateway = await Cluster.KafkaOfAsync(gateway, default);
        await StartApplicationsAsync(viaNew, $"{newGateway}");
        var someone = await ConnectAsync();
        await using var group = new ConsumerProtocolGroup("kip-848", new() { BootstrapServers = $"{newGateway}" }, viaNew.Topic);
        group.Join();
        await group.UntilAsync("a member of the consumer protocol reads", () => !group.Consumed.IsEmpty);
        await ContinuesAsync($"control plane {Old}; nodes {Old} (2); gateway {Old}");

        await Cluster.KillControlPlaneAsync();
        await Cluster.StartControlPlaneAsync(null, default);
        await UpgradeNodeAsync(0);

        // Each version now leads a partition of each topic, and follows the other version.
        await MoveAsync("old-0", Cluster.NodeId(0));
        await MoveAsync("new-0", Cluster.NodeId(0));
        await ContinuesAsync($"control plane {today}; nodes {Old} (1), {today} (1); gateway {Old}");

        await UpgradeNodeAsync(1);
        await ContinuesAsync($"control plane {today}; nodes {today} (2); gateway {Old}");

        viaOld.AllowDisconnects();
        await Cluster.KillGatewayAsync();
        await Cluster.StartGatewayAsync(default);
        await ContinuesAsync($"control plane {today}; nodes {today} (2); gateway {today}");

        var consumed = group.Consumed.Count;
        await group.UntilAsync("the member of the consumer protocol still reads", () => group.Consumed.Count > consumed);
        Assert.Equal(0, group.Revocations);
        await Task.WhenAll(viaOld.FinishAsync(), viaNew.FinishAsync());
        foreach (var reader in viaOld.Readers.Concat(viaNew.Readers))
        {
            Assert.Empty(reader.Disorder);
            Assert.Equal(0, reader.CountOf(TransactionalWriter.Aborted));
            Assert.Equal(1, reader.Joins);
        }

        await AssertVersionIsLoggedAsync("a-control-plane", "control plane");
        await AssertVersionIsLoggedAsync(Cluster.NodeId(0), "node");
        await AssertVersionIsLoggedAsync("a-gateway", "gateway");

        async Task ContinuesAsync(string versions)
        {
            await Task.WhenAll(viaOld.MoreAsync(), viaNew.MoreAsync(), Topics.InSyncAsync(Cluster, Channels, 1, Patience, default));
            await ClusterClient.UntilAsync(
                $"baton status shows {versions}",
                async () => await someone.RunAsync("status") is var run && run.Lines.Contains($"Versions: {versions}") ? null : $"{run}",
                Patience,
                default);
        }
    }

    public override async ValueTask InitializeAsync()
    {
        _released = await ReleasedProgram.PutAllTogetherAsync(Folder, Release);
        await base.InitializeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 2,
        Channels = 0,
        KafkaPort = 0,
        LeaderPolicy = Core.Cluster.Balancing.LeaderPolicy.PreferCoordinator,
        NodeSettingsOf = _ => _released.Count > 0
            ? Settings(("Wal__WritesPerSecond", "30"))
            : Settings(("Wal__WritesPerSecond", $"{Conditions.Deployed.WritesPerSecond}")),
        ProgramOf = built => _released.GetValueOrDefault(built, built),
        AppSettings = _appSettings,
        NodeSettings = Settings(("Metadata__GroupDelayMs", "0"), ("Node__DrainTimeoutMs", "10000")),
    };

    private static async Task StartApplicationsAsync(KafkaLoad load, string servers)
    {
        using var admin = new Clients(servers).Admin();
        await admin.CreateTopicsAsync([new() { Name = load.Topic, NumPartitions = 2, ReplicationFactor = 2 }]);
        load.Add(new ConfluentMember(load, load.NewReader("Confluent"), servers, c => c.EnableAutoCommit = false));
        load.Add(new ConfluentWriter(load, servers, isIdempotent: true));
        load.Add(new TransactionalWriter(load, servers));
    }

    private async Task<Operator> ConnectAsync()
    {
        var someone = new Operator(Folder, Cluster.Secrets.FunctionKey);
        someone.Environment["BATON_FUNCTION_KEY"] = Cluster.Secrets.FunctionKey;
        var connected = await someone.RunAsync("connect", "--url", $"{Cluster.ControlPlane}", "--gateway", $"{Cluster.Gateway}");
        Assert.Equal((0, ""), (connected.ExitCode, connected.Error));
        return someone;
    }

    private async Task UpgradeNodeAsync(int index)
    {
        Assert.Equal(0, await Cluster.StopNodeAsync(index, default).WaitAsync(Patience));
        await Cluster.StartNodeAsync(index, default);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, default);
    }

    private async Task MoveAsync(string channel, string nodeId)
    {
        await Topics.InSyncAsync(Cluster, [channel], 1, Patience, default);
        var move = (await Cluster.Client.MoveAsync(channel, nodeId, default)).Value;
        Assert.Equal(OperationStatus.Succeeded, (await Cluster.Client.OperationEndedAsync(move.OperationId, Patience, default)).Status);
    }

    private async Task AssertVersionIsLoggedAsync(string process, string program)
    {
        using var log = new StreamReader(new FileStream(Cluster.LogOf(process), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        Assert.Contains($"Baton {program} version {ProgramVersion.Full}", await log.ReadToEndAsync(), StringComparison.Ordinal);
    }
}
