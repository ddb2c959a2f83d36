using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>
/// Every <see cref="Follower"/> through each kind of loss, on one new pair for each. The output has the times. The numbers are
/// <c>Kafka:BrokerIds</c>, and null is the default.
/// </summary>
[Collection(nameof(RunsAlone))]
[Needs(Tool.Unix)]
public sealed class ClientMatrixTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>A name for all libraries that the gateway has never heard of.</summary>
    private const string Unknown = "unheard-of";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-clients-").FullName;
    private readonly Dictionary<string, StorageRelay> _storage = new(StringComparer.Ordinal) { ["a"] = new(), ["b"] = new() };
    private readonly List<Follower> _followers = [];
    private TwoClusters _pair = null!;

    public enum Loss
    {
        Everything,
        Nodes,
        FrozenNodes,
        Storage,

        /// <summary>The gateway and the nodes are frozen, so no connection is answered or reset.</summary>
        Network,
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_followers.Select(f => f.DisposeAsync().AsTask()));
        await Task.WhenAll(_pair.A.KillEverythingAsync(), _pair.B.KillEverythingAsync());
        await Task.WhenAll(_storage.Values.Select(s => s.DisposeAsync().AsTask()));
        await _pair.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Loss.Storage, false, 1)]
    [InlineData(Loss.Network, false, 1)]
    [InlineData(Loss.Nodes, false, 25)]
    [InlineData(Loss.Nodes, false, null)]
    [InlineData(Loss.Network, true, null)]
    [InlineData(Loss.Nodes, false, null, Unknown)]
    public async Task Clients_follow_a_promotion(Loss loss, bool hasShortTimeouts, int? ids, string software = "")
    {
        await StartPairAsync(ids, ids);

        // kafkajs does not follow a silent loss: it keeps a connection whose requests time out. See docs/design/pair-routing.md.
        var except = loss == Loss.Network ? "kafkajs" : null;
        await StartAsync($"{_pair.A.Kafka},{_pair.B.Kafka}", new(hasShortTimeouts, Software: software), except);

        await LoseAsync(_pair.A, loss);
        await TwoClusters.AppliedAsync(_pair.B, TwoClusters.ForceUpdate(_pair.B), default);

        await AllWorkAsync("promotion", _pair.B);
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(25, 25)]
    [InlineData(25, 1)]
    [InlineData(null, null)]
    [InlineData(null, null, Unknown)]
    public async Task Clients_follow_a_switchover_and_return_when_the_whole_new_primary_is_lost(
        int? idsOfA, int? idsOfB, string software = "")
    {
        await StartPairAsync(idsOfA, idsOfB);
        await StartAsync($"{_pair.B.Kafka},{_pair.A.Kafka}", new(Software: software));

        await Mirroring.SwitchOverAsync(_pair.A, _pair.B, default);
        await AllWorkAsync("switchover", _pair.B);

        await LoseAsync(_pair.B, Loss.Everything);
        using var topic = ClusterClient.Json(new WantedTopicRequest("wanted"));
        var wanted = await _pair.A.Client.NodeAsync<WantedTopicRequest>(
            _pair.A.NodeAddress(0), HttpMethod.Post, "metadata/wanted-topics", topic, false, default);
        Assert.Equal(503, wanted.Status);
        await TwoClusters.AppliedAsync(_pair.A, TwoClusters.ForceUpdate(_pair.A), default);
        await AllWorkAsync("promotion", _pair.A);
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Loss.Nodes, 1)]
    [InlineData(Loss.Storage, 1)]
    [InlineData(Loss.FrozenNodes, 25)]
    [InlineData(Loss.Everything, null)]
    public async Task Clients_leave_a_failed_secondary(Loss loss, int? ids)
    {
        await StartPairAsync(ids, ids);
        await StartAsync($"{_pair.B.Kafka},{_pair.A.Kafka}", new(Rack: _pair.B.ClusterId));
        await MirrorClient.UntilAsync("consumers fetch at the secondary", async () => await _pair.B.FetchesAsync() > 0);

        await LoseAsync(_pair.B, loss);

        await AllWorkAsync("loss", _pair.A);
    }

    /// <summary>
    /// To the primary and its clients, that is a link that fails before the primary does. Java before 4.0 needs the pair's name for it.
    /// </summary>
    [Fact, Tier(Tier.Nightly)]
    public async Task Groups_are_listed_without_a_lost_secondary_and_clients_still_follow_its_later_promotion()
    {
        await StartPairAsync(null, null);
        await StartAsync($"{_pair.A.Kafka},{_pair.B.Kafka}", new(), except: "java");

        await Task.WhenAll(_pair.B.KillGatewayAsync(), _pair.B.KillNodeAsync(0));
        await MirrorClient.UntilAsync("the secondary is unlisted", async () => (await DescribeAsync(_pair.A)).Nodes.Count == 1);
        using (var admin = AdminOf(_pair.A))
        {
            var groups = await admin.ListConsumerGroupsAsync();
            Assert.Equal(_followers.Select(f => f.Name).Order(), groups.Valid.Select(g => g.GroupId).Order());
        }

        // Every client connects again, and asks for the brokers.
        await _pair.A.KillGatewayAsync();
        await _pair.A.StartGatewayAsync(default);
        await AllWorkAsync("restart", _pair.A);

        await _pair.B.StartNodeAsync(0, default);
        await MirrorClient.UntilAsync("the secondary mirrors", async () => (await _pair.A.MirrorAsync()).Links is [{ CutAgeMs: < 2_000 }]);
        await LoseAsync(_pair.A, Loss.Everything);
        await _pair.B.StartGatewayAsync(default);
        await TwoClusters.AppliedAsync(_pair.B, TwoClusters.ForceUpdate(_pair.B), default);

        await AllWorkAsync("promotion", _pair.B);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Java)]
    public async Task Java_follows_a_promotion_to_a_secondary_that_was_attached_after_it_connected()
    {
        await StartPairAsync(null, null, attaches: false);
        await using var producer = ScriptProducer.Java($"{_pair.A.Kafka}", "metadata.max.age.ms=3600000");
        Assert.Equal(["0"], await producer.SendAsync(("java", "alone")));
        Assert.Equal("1", await producer.CallAsync("brokers"));

        await Mirroring.AttachAsync(_pair.A, _pair.B, default);
        await MirrorClient.UntilAsync("the producer knows the secondary", async () =>
        {
            await producer.SendAsync(("java", "attached"));
            return await producer.CallAsync("brokers") == "2";
        });
        await Mirroring.EqualAsync(_pair.A, default);
        await LoseAsync(_pair.A, Loss.Everything);
        await TwoClusters.AppliedAsync(_pair.B, TwoClusters.ForceUpdate(_pair.B), default);

        await producer.SendAsync(("java", "promoted"));
        Assert.EndsWith("attached promoted", await _pair.B.TextsAsync("java-0"), StringComparison.Ordinal);
    }

    private static IAdminClient AdminOf(LocalCluster cluster) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = $"{cluster.Kafka}" }).SetLogHandler((_, _) => { }).Build();

    private static async Task<DescribeClusterResult> DescribeAsync(LocalCluster cluster)
    {
        using var admin = AdminOf(cluster);
        return await admin.DescribeClusterAsync();
    }

    private async Task StartPairAsync(int? idsOfA, int? idsOfB, bool attaches = true)
    {
        _pair = await TwoClusters.StartAsync(
            _folder,
            PacedPair.DeployedWithoutTls,
            o => o with
            {
                Nodes = 1,
                Channels = 1,
                KafkaPort = 0,
                GatewaySettings = new Dictionary<string, string>(o.GatewaySettings, StringComparer.Ordinal)
                {
                    ["Kafka__BrokerIds"] = $"{(o.ClusterId == "a" ? idsOfA : idsOfB)}",
                },
                StorageConnectionString = _storage[o.ClusterId].Before(o.StorageConnectionString),
                StartTimeout = TwoClusters.Patience,
            },
            default);
        await _pair.A.RunAsync([.. Follower.Libraries.Select(l => new CreateTopic(l.Name, Follower.Partitions, 1, null))]);
        if (attaches)
        {
            await Mirroring.AttachAsync(_pair.A, _pair.B, default);
        }
    }

    private Task StartAsync(string servers, Follower.Settings settings, string? except = null)
    {
        _followers.AddRange(Follower.Libraries.Where(l => l.Name != except).Select(l => new Follower(l, servers, settings)));
        return AllWorkAsync("start", _pair.A);
    }

    private Task AllWorkAsync(string after, LocalCluster primary) =>
        Task.WhenAll(_followers.Select(async follower => output.WriteLine($"{after}: {await follower.WorksAtAsync(primary)}")));

    private async Task LoseAsync(LocalCluster cluster, Loss loss)
    {
        switch (loss)
        {
            case Loss.Everything:
                await cluster.KillEverythingAsync();
                break;
            case Loss.Nodes:
                await cluster.KillNodeAsync(0);
                break;
            case Loss.FrozenNodes:
                await cluster.FreezeNodeAsync(0, default);
                break;
            case Loss.Storage:
                _storage[cluster.ClusterId].Drop();
                break;
            case Loss.Network:
                await ClientProgram.RunAsync("sh", "", "-c", $"kill -STOP {string.Join(' ', cluster.ProcessIds)}");
                break;
        }
    }
}
