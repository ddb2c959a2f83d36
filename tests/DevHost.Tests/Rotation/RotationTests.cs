using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Rotation;

/// <summary>The steps of docs/operate/security.md, for all secrets at once, on a primary of two nodes and its secondary.</summary>
[Collection(nameof(RunsAlone))]
public sealed class RotationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-rotation-").FullName;

    [Fact, Tier(Tier.Nightly)]
    public async Task Every_secret_is_rotated_under_load_without_a_client_error_and_its_old_value_is_rejected_afterwards()
    {
        await using var machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: false, CancellationToken.None);
        var both = await Task.WhenAll(RotatedCluster.StartAsync(machine, "a", nodes: 2), RotatedCluster.StartAsync(machine, "b", nodes: 1));
        var (a, b) = (both[0], both[1]);
        var someone = new Operator(_folder, [.. both.SelectMany(c => new[] { c.Old.ReplicationSecret, c.New.ReplicationSecret })]);
        foreach (var cluster in both)
        {
            await RunAsync(someone, "connect", await cluster.WriteSecretsAsync(_folder), "--url", $"{cluster.Cluster.ControlPlane}");
        }

        await RunAsync(someone, "attach", "b", "--cluster", "a", "--yes");
        await using var load = new RotationLoad(a.Cluster);
        await load.ReplaceGatewayAsync();
        await CreateTopicAsync(a, load, RotationLoad.Topic);
        load.Start();

        Array.ForEach(both, c => c.Configure(c.Old, alternate: c.New));
        await RestartAsync(a, b, load);

        await load.UseAsync(a.Old.ClientSecret, a.New.ClientSecret);
        Array.ForEach(both, c => c.Configure(c.New, alternate: c.Old));
        await RestartAsync(a, b, load);

        await load.UseAsync(a.New.ClientSecret);
        await Task.WhenAll(both.Select(c => c.WriteSecretsAsync(_folder)));
        await RunAsync(someone, "attach", "b", "--cluster", "a", "--rotate-tokens", "--yes");

        Array.ForEach(both, c => c.Configure(c.New, alternate: null));
        await RestartAsync(a, b, load);

        await CreateTopicAsync(a, load, "afterwards");
        await load.StopAsync();
        Assert.Equal(load.Acknowledged, await CountAsync(a.Cluster));
        await MirrorClient.UntilAsync("the secondary has every message", async () => await CountAsync(b.Cluster) == load.Acknowledged);
        await AssertOnlyNewValuesWorkAsync(a, load);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // In this order, restarted and not yet restarted programs call each other in both directions.
    private static Task RestartAsync(RotatedCluster a, RotatedCluster b, RotationLoad load)
    {
        return Task.WhenAll(PrimaryAsync(), SecondaryAsync());

        async Task PrimaryAsync()
        {
            await a.RestartNodeAsync(0);
            await load.ProgressAsync();
            await a.RestartControlPlaneAsync();
            await load.ReplaceGatewayAsync();
            await a.RestartNodeAsync(1);
            await load.ProgressAsync();
        }

        async Task SecondaryAsync()
        {
            await b.RestartControlPlaneAsync();
            await b.RestartNodeAsync(0);
        }
    }

    private static async Task AssertOnlyNewValuesWorkAsync(RotatedCluster a, RotationLoad load)
    {
        var (plane, node) = (a.Cluster.ControlPlane, a.Cluster.NodeAddress(0));
        (HttpMethod Method, Uri Address, Func<ClusterSecrets, (string? Bearer, string? Key)> Credential, int Status)[] requests =
        [
            (HttpMethod.Get, new(load.Gateway, "metadata/topics"), s => (s.ClientSecret, null), 200),
            (HttpMethod.Get, new(node, "metrics"), s => (s.ClientSecret, null), 200),
            (HttpMethod.Get, new(node, "metrics"), s => (s.ControlSecret, null), 200),
            (HttpMethod.Get, new(node, "mirror/role"), s => (s.ReplicationSecret, null), 200),
            (HttpMethod.Get, new(plane, "api/replication/route"), s => (s.ReplicationSecret, null), 200),
            (HttpMethod.Get, new(plane, "api/gateway/route"), s => (s.GatewaySecret, null), 200),
            (HttpMethod.Get, new(plane, "api/route"), s => (null, s.FunctionKey), 200),
            (HttpMethod.Put, new(plane, "api/nodes/without-a-body"), s => (s.ControlSecret, a.New.FunctionKey), 400),
        ];
        foreach (var (method, address, credential, status) in requests)
        {
            var (old, now) = (credential(a.Old), credential(a.New));
            var withOld = await load.StatusAsync(method, address, old.Bearer, old.Key);
            Assert.Equal((address, 401, status), (address, withOld, await load.StatusAsync(method, address, now.Bearer, now.Key)));
        }

        var logins = await Task.WhenAll(
            RotationLoad.Mechanisms.Select(m => Assert.ThrowsAsync<KafkaException>(() => load.ProduceAsync(m, a.Old.ClientSecret))));
        Every.Item(logins, login => Assert.Equal(ErrorCode.Local_Authentication, login.Error.Code));
    }

    // The metadata leader calls the control plane for it, with the cluster secret and the function key.
    private static async Task CreateTopicAsync(RotatedCluster a, RotationLoad load, string topic)
    {
        var body = ClusterClient.Json(new MetadataCommandsRequest([new CreateTopic(topic, Partitions: 1)]));
        var address = new Uri(load.Gateway, "metadata/commands");
        Assert.Equal(200, await load.StatusAsync(HttpMethod.Post, address, a.Cluster.Secrets.ClientSecret, body: body));
        await a.Cluster.Client.WaitUntilServingAsync([$"{topic}-0"], TwoClusters.Patience, CancellationToken.None);
    }

    private static async Task<int> CountAsync(LocalCluster cluster)
    {
        string[] channels = [RotationLoad.Partition, cluster.Channels[0]];
        var logs = await Task.WhenAll(channels.Select(c => cluster.Client.ReadAllAsync(c, Isolation.Committed, CancellationToken.None)));
        return logs.SelectMany(log => log).Count(m => m.Type == WalRecordType.Message);
    }

    private static async Task RunAsync(Operator someone, params string[] arguments)
    {
        var run = await someone.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }
}
