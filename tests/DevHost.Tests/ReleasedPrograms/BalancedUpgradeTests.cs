using System.Diagnostics.CodeAnalysis;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Kafka;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// Two gateways of 0.4.0 behind a TCP balancer are replaced, one after the other, by gateways with automatic broker ids. Meanwhile a
/// client's connections reach both versions, which show an idempotent producer different leaders.
/// </summary>
[Collection(nameof(RunsAlone))]
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync of IAsyncLifetime.")]
public sealed class BalancedUpgradeTests() : OneCluster("balanced-upgrade")
{
    /// <summary>Four runs, so an idempotent producer that is spread has at least three connections more.</summary>
    private const int Partitions = 24;

    private readonly TcpRelay _balancer = new();
    private readonly List<ChildProcess> _gateways = [];
    private volatile Uri[] _targets = [];
    private string? _releasedGateway;
    private int _turn;

    protected override Conditions Conditions => Conditions.Plain.Paced();

    [Fact, Tier(Tier.Gate)]
    public async Task Producers_keep_their_order_and_see_no_error_through_the_upgrade_and_a_failover()
    {
        _targets = [await StartGatewayAsync(), await StartGatewayAsync()];
        _balancer.Aim(_ => _targets[Interlocked.Increment(ref _turn) % _targets.Length]);
        var servers = _balancer.Address.Authority;
        await using var load = new KafkaLoad("wide");
        using (var admin = new Clients(servers).Admin())
        {
            await admin.CreateTopicsAsync([new() { Name = load.Topic, NumPartitions = Partitions, ReplicationFactor = 2 }]);
        }

        var reader = load.NewReader("Confluent");
        load.Add(new ConfluentMember(load, reader, servers, c => c.EnableAutoCommit = false));
        load.Add(new ConfluentWriter(load, servers, isIdempotent: true));
        load.Add(new ConfluentWriter(load, servers, isIdempotent: false));
        load.Add(new TransactionalWriter(load, servers));
        await load.MoreAsync();

        _releasedGateway = null;
        load.AllowDisconnects();
        foreach (var index in new[] { 0, 1 })
        {
            var next = await StartGatewayAsync();
            _targets = [.. _targets.Select((target, i) => i == index ? next : target)];
            await _gateways[index].TerminateAsync(default);
            await _gateways[index].WaitForExitAsync(default).WaitAsync(Patience);
            await load.MoreAsync();
        }

        // One connection for each producer, two for the consumer, and one to the transaction coordinator would do without more ids.
        await load.UntilAsync("the idempotent producers are spread", () => _balancer.OpenConnections >= 9);
        var leader = (await Cluster.Client.TopologyAsync(default)).Channels.Single(c => c.Name == "wide-0").Leader!;
        await Cluster.KillNodeAsync(Cluster.NodeIndex(leader));
        await load.MoreAsync();

        await load.FinishAsync();
        Assert.Empty(reader.Disorder);
        Assert.Equal((0, 1), (reader.CountOf(TransactionalWriter.Aborted), reader.Joins));
    }

    public override async Task DisposeAsync()
    {
        await Task.WhenAll(_gateways.Select(g => g.DisposeAsync().AsTask()));
        await _balancer.DisposeAsync();
        await base.DisposeAsync();
    }

    public override async Task InitializeAsync()
    {
        var released = await ReleasedProgram.PutTogetherAsync(BuiltApps.Gateway, Path.Combine(Folder, "gateway"), "799176bb");
        _releasedGateway = released.AssemblyPath;
        await base.InitializeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 2,
        Channels = 0,
        Gateway = false,
        KafkaPort = 0,
        ProgramOf = built => built == BuiltApps.Gateway ? _releasedGateway ?? built : built,
        AppSettings = Settings(NoFalseFailovers),
        NodeSettings = Settings(("Metadata__GroupDelayMs", "0")),
        GatewaySettings = Settings(("Kafka__AdvertisedPort", $"{_balancer.Address.Port}")),
    };

    private async Task<Uri> StartGatewayAsync()
    {
        var gateway = Cluster.StartFurtherGateway(_gateways.Count + 2);
        _gateways.Add(gateway);
        return new Uri($"tcp://{await Cluster.KafkaOfAsync(gateway, default)}");
    }
}
