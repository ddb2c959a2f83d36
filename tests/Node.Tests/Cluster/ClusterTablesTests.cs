using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Core.Status;
using Baton.Edge.Queues;
using Baton.Node.Leadership;
using Baton.Node.Tests.Harness;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster;

/// <summary>A node and its cluster's tables: its own row, its assignments, the route for gateways, and nodes that fall silent.</summary>
public sealed class ClusterTablesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_leads_what_the_stored_state_gives_it_and_lets_go_of_what_it_takes()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");
        var channel = NodeFixture.NewChannel();
        await scene.Cluster.ChangeAsync(s => Led(s, channel, "node-1", 1));
        await scene.Node.LeadsAsync(channel, 1);
        await Eventually.HoldsAsync(
            async () => (await NodeRow.ReadAllAsync(scene.Cluster.Nodes, default)).GetValueOrDefault("node-1")?.Channels.Count == 1,
            "its row says what it holds");

        await scene.Cluster.ChangeAsync(s => Led(s, channel, "node-2", 2));
        await Eventually.HoldsAsync(async () => (await scene.Node.StatusAsync(channel)).Role != "leader", "it leads no more");
    }

    [Fact]
    public async Task A_heartbeat_says_how_much_the_node_writes()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1");
        var channel = NodeFixture.NewChannel();
        await scene.Cluster.ChangeAsync(s => Led(s, channel, "node-1", 1));
        await scene.Node.LeadsAsync(channel, 1);

        await scene.Node.AppendAsync(channel, new string('x', 200_000));

        await Eventually.HoldsAsync(
            async () => (await NodeRow.ReadAllAsync(scene.Cluster.Nodes, default)).GetValueOrDefault("node-1")?.Load
                is { BytesPerSecond: > 1_000, Cores: > 0, WritesPerSecond: > 0 },
            "its row has its load");
    }

    [Fact]
    public async Task A_node_shares_the_write_budget_with_those_that_lead_by_the_stored_state()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");
        var (own, other) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        var store = scene.Node.Services.GetRequiredService<WalStore>();

        await scene.Cluster.ChangeAsync(s => Led(Led(s, own, "node-1", 1), other, "node-2", 1));
        await Eventually.HoldsAsync(() => store.Leaders == 2, "it counts both leaders");

        await scene.Cluster.ChangeAsync(s => Led(s, other, "node-1", 2));
        await Eventually.HoldsAsync(() => store.Leaders == 1, "it has the whole budget");
    }

    [Fact]
    public async Task Only_the_metadata_leader_takes_what_other_leaders_leave_of_the_write_budget()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");
        var store = scene.Node.Services.GetRequiredService<WalStore>();
        var beat = new NodeBeat(DateTimeOffset.UtcNow, []);
        await scene.Cluster.ChangeAsync(s => Led(Led(s, MetadataChannel.Name, "node-1", 1), NodeFixture.NewChannel(), "node-2", 1));

        await NodeRow.WriteAsync(scene.Cluster.Nodes, "node-2", beat with { Load = new(0, 2, WritesPerSecond: 2) }, default);
        await Eventually.HoldsAsync(() => store.OtherWritesPerSecond == 2, "it knows what node-2 writes");

        await NodeRow.WriteAsync(scene.Cluster.Nodes, "node-2", beat, default);
        await Eventually.HoldsAsync(() => double.IsInfinity(store.OtherWritesPerSecond), "an older node leaves nothing");

        await NodeRow.WriteAsync(scene.Cluster.Nodes, "node-2", beat with { Load = new(0, 2) }, default);
        await Eventually.HoldsAsync(() => store.OtherWritesPerSecond == 0, "node-2 is idle");

        await scene.Cluster.ChangeAsync(s => Led(s, MetadataChannel.Name, "node-2", 2));
        await Eventually.HoldsAsync(() => double.IsInfinity(store.OtherWritesPerSecond), "the rest is for node-2 now");
    }

    [Theory]
    [InlineData(TableNames.ClusterState, int.MaxValue)]
    [InlineData(TableNames.Nodes, 1)]
    public async Task A_heartbeat_is_written_while_the_read_of_the_state_or_its_first_write_hangs(string table, int callsAtOnce)
    {
        var cluster = await StoredCluster.CreateAsync(fixture, "node-1");
        var storage = BatonStorage.Open(
            new StorageOptions { ConnectionString = cluster.ConnectionString },
            tables => tables.AddPolicy(new TableHangs(table, callsAtOnce), HttpPipelinePosition.PerCall));
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", builder =>
        {
            StoredCluster.Configure(builder);
            builder.Services.AddSingleton(storage);
        });

        await Eventually.HoldsAsync(async () => (await NodeRow.ReadAllAsync(cluster.Nodes, default)).ContainsKey("node-1"), "it has a row");
    }

    [Theory]
    [InlineData("news")]
    [InlineData("a higher term")]
    public async Task After_its_join_and_between_heartbeats_a_node_follows_the_state_with_one_read_and_no_write(string trigger)
    {
        var (first, second, joined) = (NodeFixture.NewChannel(), NodeFixture.NewChannel(), NodeFixture.NewChannel());
        var cluster = await StoredCluster.CreateAsync(fixture, "node-1");
        await cluster.ChangeAsync(s => Led(s, first, "node-1", 1));
        var storage = BatonStorage.Open(
            new StorageOptions { ConnectionString = cluster.ConnectionString },
            tables => tables.AddPolicy(new TableHangs(TableNames.Nodes), HttpPipelinePosition.PerCall));
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.Assign("node-1", new Assignment(joined, "leader", 1, null));
        await using var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder =>
            {
                StoredCluster.Configure(builder);
                builder.Services.AddSingleton(storage);
            },
            ("Node:HeartbeatIntervalMs", "60000"));
        await node.LeadsAsync(first, 1);

        // No read shows this one, and it does not wait for any.
        await node.LeadsAsync(joined, 1);

        await cluster.ChangeAsync(s => Led(s, second, "node-1", 3));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"channels/{second}/status");
        request.Headers.Add(BatonHeaders.Term, "3");
        using var response = await (trigger == "news"
            ? node.PostAsync("channels/open", new OpenChannelsRequest([]), node.Control)
            : node.Client.SendAsync(request));

        await node.LeadsAsync(second, 3);
        Assert.Contains(
            "baton_node_control_plane_calls_total{call=\"assignments\",outcome=\"ok\"} 2\n",
            await node.Client.GetStringAsync("metrics"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_marked_failed_joins_again()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1");
        await scene.Cluster.ChangeAsync(s => s with { Nodes = One("node-1", s.Nodes["node-1"] with { Failed = true }) });
        await Eventually.HoldsAsync(() => scene.Plane.Joins.Count > 1, "it joins again");
    }

    [Fact]
    public async Task Whoever_waits_for_a_later_route_gets_it_and_is_told_nothing_is_later_only_by_a_storage_that_was_read()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");
        var channel = NodeFixture.NewChannel();
        var first = await TestNode.OkAsync<RouteView>(scene.Node.Client.GetAsync("route"));
        var waiting = scene.Node.Client.GetAsync($"route?since={first.Version}&waitMs=30000&look=true");
        await scene.Cluster.ChangeAsync(s => Led(s, channel, "node-2", 3));
        var next = await TestNode.OkAsync<RouteView>(waiting);
        Assert.Equal(("node-2", 3), (next.Channels[channel].NodeId, next.Channels[channel].Term));

        using var nothing = await scene.Node.Client.GetAsync($"route?since={next.Version}&waitMs=30&look=true");
        Assert.Equal(HttpStatusCode.NotModified, nothing.StatusCode);
        await scene.Cluster.Nodes.DeleteAsync();
        await scene.Cluster.States.DeleteAsync();
        var unread = scene.Node.Client.GetAsync($"route?since={next.Version}&waitMs=30&look=true");
        await TestNode.ProblemAsync(unread, ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(scene.Node.Anonymous.GetAsync("route"), ApiErrorCode.Unauthorized);
        await TestNode.ProblemAsync(scene.Node.Client.GetAsync("route?look=perhaps"), ApiErrorCode.InvalidArgument);
    }

    [Fact]
    public async Task A_node_shows_the_cluster_to_clients_and_says_when_it_cannot()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");
        await scene.Cluster.ChangeAsync(s => Led(s, "orders-0", "node-2", 3));

        var status = await TestNode.OkAsync<StatusView>(scene.Node.Client.GetAsync("status/cluster"));
        Assert.Equal(("orders-0", "node-2", 3), (status.Channels[0].Name, status.Channels[0].Leader, status.Channels[0].Term));
        Assert.Equal(["node-1", "node-2"], status.Nodes.Select(n => n.NodeId));
        await TestNode.ProblemAsync(scene.Node.Anonymous.GetAsync("status/cluster"), ApiErrorCode.Unauthorized);

        // What was read a moment ago is given for a while.
        await scene.Cluster.States.DeleteAsync();
        await Eventually.HoldsAsync(
            async () => (await scene.Node.Client.GetAsync("status/cluster")).StatusCode == HttpStatusCode.ServiceUnavailable,
            "it says so");
    }

    [Theory]
    [InlineData("node-1")]
    [InlineData("node-2")]
    public async Task Of_two_silent_nodes_the_metadatas_leader_reports_both_and_any_other_node_reports_that_leader(string leader)
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2", "node-3");
        foreach (var silent in new[] { "node-2", "node-3" })
        {
            await NodeRow.WriteAsync(scene.Cluster.Nodes, silent, new(DateTimeOffset.UtcNow, []), default);
        }

        await scene.Cluster.ChangeAsync(s => Led(s, MetadataChannel.Name, leader, 1));
        string[] expected = leader == "node-1" ? ["node-2", "node-3"] : ["node-2"];
        await Eventually.HoldsAsync(() => expected.All(n => Silent().Any(m => m.NodeId == n)), "they are reported");
        Assert.All(Silent(), m => Assert.Contains((m.NodeId, m.Incarnation), expected.Select(n => (n, (long?)1))));

        // That nothing listens there, others say too.
        IEnumerable<UrgentFailoverMessage> Silent() => scene.Said.Where(m => m.ObservedBy == FailureDetector.HeartbeatReporter);
    }

    [Fact]
    public async Task A_leader_that_refuses_connections_is_reported_by_its_follower_with_its_incarnation()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-1", "node-2");

        await scene.Cluster.ChangeAsync(s => Led(s, MetadataChannel.Name, "node-2", 1));

        await Eventually.HoldsAsync(() => scene.Said.Any(m => m.ObservedBy == "node-1"), "it is reported");
        var report = scene.Said.First(m => m.ObservedBy == "node-1");
        Assert.Equal(("node-2", 1L), (report.NodeId, report.Incarnation));
        Assert.Contains("refuses connections", report.Reason, StringComparison.Ordinal);
    }

    private static ClusterState Led(ClusterState state, string channel, string leader, long term) => state with
    {
        Channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal)
        {
            [channel] = new ChannelState(leader, term, 1, [], state.Channels.Count),
        },
    };

    private static Dictionary<string, NodeState> One(string nodeId, NodeState node) => new(StringComparer.Ordinal) { [nodeId] = node };

    private sealed class TableHangs(string table, int callsAtOnce = int.MaxValue) : HttpPipelinePolicy
    {
        private int _hanging;

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

        public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            if (message.Request.Uri.Path.Contains(table, StringComparison.Ordinal) && Volatile.Read(ref _hanging) < callsAtOnce)
            {
                Interlocked.Increment(ref _hanging);
                await Task.Delay(Timeout.Infinite, message.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Decrement(ref _hanging);
                message.CancellationToken.ThrowIfCancellationRequested();
            }

            await ProcessNextAsync(message, pipeline);
        }
    }

    /// <summary>node-1 runs; of the others there are but rows.</summary>
    private sealed class Scene : IMessageQueues, IAsyncDisposable
    {
        public required ScriptedControlPlane Plane { get; init; }

        public required StoredCluster Cluster { get; init; }

        public TestNode Node { get; private set; } = null!;

        public ConcurrentQueue<UrgentFailoverMessage> Said { get; } = new();

        public static async Task<Scene> StartAsync(NodeFixture fixture, params string[] nodeIds)
        {
            var scene = new Scene
            {
                Plane = await ScriptedControlPlane.StartAsync(),
                Cluster = await StoredCluster.CreateAsync(fixture, nodeIds),
            };
            scene.Plane.Watch = new WatchRules(500, 10_000);
            scene.Node = await TestNode.StartAsync(
                fixture,
                scene.Plane,
                "node-1",
                builder =>
                {
                    StoredCluster.Configure(builder);
                    builder.Services.AddSingleton<IMessageQueues>(scene);
                },
                ("Storage:ConnectionString", scene.Cluster.ConnectionString));
            await Eventually.HoldsAsync(() => scene.Node.Services.GetRequiredService<Membership>().Incarnation > 0, "it has joined");
            return scene;
        }

        public Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
        {
            if (queue == QueueNames.Urgent)
            {
                Said.Enqueue(JsonSerializer.Deserialize<UrgentFailoverMessage>(message, BatonJson.Options)!);
            }

            return Task.CompletedTask;
        }

        public async ValueTask DisposeAsync()
        {
            await Node.DisposeAsync();
            await Plane.DisposeAsync();
        }
    }
}
