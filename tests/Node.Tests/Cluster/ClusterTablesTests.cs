using System.Net;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Queues;
using Baton.Node.Tests.Harness;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster;

/// <summary>A node and its cluster's tables: its own row, its assignments, the route for gateways, and nodes that fall silent.</summary>
public sealed class ClusterTablesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_leads_what_the_stored_state_gives_it_and_lets_go_of_what_it_takes()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");
        var channel = NodeFixture.NewChannel();
        scene.Plane.Assign("node-1", term: 1, channel);
        await scene.Node.LeadsAsync(channel, 1);
        await Eventually.HoldsAsync(
            async () => (await NodeRow.ReadAllAsync(scene.Plane.NodeTable, default)).GetValueOrDefault("node-1")?.Channels.Count == 1,
            "its row says what it holds");

        scene.Plane.Assign("node-2", term: 2, channel);
        await Eventually.HoldsAsync(async () => (await scene.Node.StatusAsync(channel)).Role != "leader", "it leads no more");
    }

    [Fact]
    public async Task A_heartbeat_says_how_much_the_node_writes()
    {
        await using var scene = await Scene.StartAsync(fixture);
        var channel = NodeFixture.NewChannel();
        scene.Plane.Assign("node-1", term: 1, channel);
        await scene.Node.LeadsAsync(channel, 1);

        await scene.Node.AppendAsync(channel, new string('x', 200_000));

        await Eventually.HoldsAsync(
            async () => (await NodeRow.ReadAllAsync(scene.Plane.NodeTable, default)).GetValueOrDefault("node-1")?.Load
                is { BytesPerSecond: > 1_000, Cores: > 0, WritesPerSecond: > 0 },
            "its row has its load");
    }

    [Fact]
    public async Task A_node_shares_the_write_budget_with_those_that_lead_by_the_stored_state()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");
        var (own, other) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        var store = scene.Node.Services.GetRequiredService<WalStore>();

        scene.Plane.Assign("node-1", term: 1, own);
        scene.Plane.Assign("node-2", term: 1, other);
        await Eventually.HoldsAsync(() => store.Budget.Leaders == 2, "it counts both leaders");

        scene.Plane.Assign("node-1", term: 2, other);
        await Eventually.HoldsAsync(() => store.Budget.Leaders == 1, "it has the whole budget");
    }

    [Fact]
    public async Task Only_the_metadata_leader_takes_what_other_leaders_leave_of_the_write_budget()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");
        var store = scene.Node.Services.GetRequiredService<WalStore>();
        var heartbeat = new NodeBeat(TestMachine.Time.GetUtcNow(), []);
        scene.Plane.Assign("node-1", term: 1, MetadataChannel.Name);
        scene.Plane.Assign("node-2", term: 1, NodeFixture.NewChannel());

        await NodeRow.WriteAsync(scene.Plane.NodeTable, "node-2", heartbeat with { Load = new(0, 2, WritesPerSecond: 2) }, default);
        await Eventually.HoldsAsync(() => store.Budget.OtherWritesPerSecond == 2, "it knows what node-2 writes");

        await NodeRow.WriteAsync(scene.Plane.NodeTable, "node-2", heartbeat, default);
        await Eventually.HoldsAsync(() => double.IsInfinity(store.Budget.OtherWritesPerSecond), "an unknown load leaves nothing");

        await NodeRow.WriteAsync(scene.Plane.NodeTable, "node-2", heartbeat with { Load = new(0, 2) }, default);
        await Eventually.HoldsAsync(() => store.Budget.OtherWritesPerSecond == 0, "node-2 is idle");

        scene.Plane.Assign("node-2", term: 2, MetadataChannel.Name);
        await Eventually.HoldsAsync(() => double.IsInfinity(store.Budget.OtherWritesPerSecond), "the rest is for node-2 now");
    }

    [Theory]
    [InlineData(TableNames.ClusterState, int.MaxValue)]
    [InlineData(TableNames.Nodes, 1)]
    public async Task A_heartbeat_is_written_while_the_read_of_the_state_or_its_first_write_hangs(string table, int callsAtOnce)
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var storage = BatonStorage.Open(
            new StorageOptions { ConnectionString = plane.Account },
            tables => tables.AddPolicy(new TableHangs(table, callsAtOnce), HttpPipelinePosition.PerCall),
            setup: TestMachine.Connect);
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", builder => builder.Services.AddSingleton(storage));

        // The row that the join writes has no load.
        await Eventually.HoldsAsync(() => plane.Heartbeats.GetValueOrDefault("node-1")?.Load is not null, "it has written its row");
    }

    [Theory]
    [InlineData("news")]
    [InlineData("a higher term")]
    public async Task After_its_join_and_between_heartbeats_a_node_follows_the_state_with_one_read_and_no_write(string trigger)
    {
        var (first, second, joined) = (NodeFixture.NewChannel(), NodeFixture.NewChannel(), NodeFixture.NewChannel());
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, joined);
        plane.Joins.BeforeResponse = () =>
        {
            plane.Unassign("node-1");
            plane.Assign("node-1", term: 1, first);
            return Task.CompletedTask;
        };
        await using var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => builder.Services.AddSingleton(new TableTap { FailsHeartbeats = true }),
            ("Node:HeartbeatIntervalMs", "60000"));
        await node.LeadsAsync(first, 1);

        // No read shows this one, and it does not wait for any.
        await node.LeadsAsync(joined, 1);

        plane.Assign("node-1", term: 3, second);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"channels/{second}/status");
        request.Headers.Add(BatonHeaders.Term, "3");
        using var response = await (trigger == "news"
            ? node.PostAsync("channels/open", new OpenChannelsRequest([]), node.Control)
            : node.Client.SendAsync(request));

        await node.LeadsAsync(second, 3);
        Assert.Equal(2, await node.CountCallsAsync("assignments"));
    }

    [Fact]
    public async Task A_node_that_is_marked_failed_joins_again()
    {
        await using var scene = await Scene.StartAsync(fixture);
        scene.Plane.Fail("node-1");
        await Eventually.HoldsAsync(() => scene.Plane.Joins.Count > 1, "it joins again");
    }

    [Fact]
    public async Task Whoever_waits_for_a_later_route_gets_it_and_is_told_nothing_is_later_only_by_a_storage_that_was_read()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");
        var channel = NodeFixture.NewChannel();
        var first = await TestNode.OkAsync<RouteView>(scene.Node.Client.GetAsync("route"));
        var waiting = scene.Node.Client.GetAsync($"route?since={first.Version}&waitMs=30000&look=true");
        scene.Plane.Assign("node-2", term: 3, channel);
        var next = await TestNode.OkAsync<RouteView>(waiting);
        Assert.Equal(("node-2", 3), (next.Channels[channel].NodeId, next.Channels[channel].Term));

        using var nothing = await scene.Node.Client.GetAsync($"route?since={next.Version}&waitMs=30&look=true");
        Assert.Equal(HttpStatusCode.NotModified, nothing.StatusCode);
        await scene.Plane.NodeTable.DeleteAsync();
        await scene.Plane.StateTable.DeleteAsync();
        var unread = scene.Node.Client.GetAsync($"route?since={next.Version}&waitMs=30&look=true");
        await TestNode.ProblemAsync(unread, ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(scene.Node.Anonymous.GetAsync("route"), ApiErrorCode.Unauthorized);
        await TestNode.ProblemAsync(scene.Node.Client.GetAsync("route?look=perhaps"), ApiErrorCode.InvalidArgument);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_node_shows_the_cluster_to_clients_and_says_when_it_cannot()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");
        scene.Plane.Assign("node-2", term: 3, "orders-0");

        var status = await TestNode.OkAsync<StatusView>(scene.Node.Client.GetAsync("status/cluster"));
        var orders = Assert.Single(status.Channels, c => c.Name == "orders-0");
        Assert.Equal(("node-2", 3), (orders.Leader, orders.Term));
        Assert.Equal(["node-1", "node-2"], status.Nodes.Select(n => n.NodeId));
        await TestNode.ProblemAsync(scene.Node.Anonymous.GetAsync("status/cluster"), ApiErrorCode.Unauthorized);

        // What was read a moment ago is given for a while.
        await scene.Plane.StateTable.DeleteAsync();
        await Eventually.HoldsAsync(
            async () => (await scene.Node.Client.GetAsync("status/cluster")).StatusCode == HttpStatusCode.ServiceUnavailable,
            "it says so");
    }

    [Theory]
    [InlineData("node-1")]
    [InlineData("node-2")]
    public async Task Of_two_silent_nodes_the_metadatas_leader_reports_both_and_any_other_node_reports_that_leader(string leader)
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2", "node-3");
        foreach (var silent in new[] { "node-2", "node-3" })
        {
            await NodeRow.WriteAsync(scene.Plane.NodeTable, silent, new(TestMachine.Time.GetUtcNow(), []), default);
        }

        scene.Plane.Assign(leader, term: 1, MetadataChannel.Name);
        string[] expected = leader == "node-1" ? ["node-2", "node-3"] : ["node-2"];
        await Eventually.HoldsAsync(() => expected.All(n => Silent().Any(m => m.NodeId == n)), "they are reported");
        Every.Item(Silent(), m => Assert.Contains((m.NodeId, m.Incarnation), expected.Select(n => (n, (long?)1))));

        // That nothing listens there, others say too.
        IEnumerable<UrgentFailoverMessage> Silent() => scene.Said.Where(m => m.ObservedBy == FailureDetector.HeartbeatReporter);
    }

    [Fact]
    public async Task A_leader_that_refuses_connections_is_reported_by_its_follower_with_its_incarnation()
    {
        await using var scene = await Scene.StartAsync(fixture, "node-2");

        scene.Plane.Assign("node-2", term: 1, MetadataChannel.Name);

        await Eventually.HoldsAsync(() => scene.Said.Any(m => m.ObservedBy == "node-1"), "it is reported");
        var report = scene.Said.First(m => m.ObservedBy == "node-1");
        Assert.Equal(("node-2", 1L), (report.NodeId, report.Incarnation));
        Assert.Contains("refuses connections", report.Reason, StringComparison.Ordinal);
    }

    private sealed class TableHangs(string table, int callsAtOnce = int.MaxValue) : HttpPipelinePolicy
    {
        private int _hanging;

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => ProcessNext(message, pipeline);

        public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            if (message.Request.Uri.Path.Contains(table, StringComparison.Ordinal) && Volatile.Read(ref _hanging) < callsAtOnce)
            {
                Interlocked.Increment(ref _hanging);
                await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, message.CancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Decrement(ref _hanging);
                message.CancellationToken.ThrowIfCancellationRequested();
            }

            await ProcessNextAsync(message, pipeline);
        }
    }

    /// <summary>node-1 runs; of the others there are but rows.</summary>
    private sealed record Scene(TestControlPlane Plane, TestNode Node) : IAsyncDisposable
    {
        public IEnumerable<UrgentFailoverMessage> Said => Plane.Queue.Reports;

        public static async Task<Scene> StartAsync(NodeFixture fixture, params string[] others)
        {
            var plane = await TestControlPlane.StartAsync(
                fixture, ("Failover:HeartbeatTimeoutMs", "500"), ("Storage:ConnectionString", fixture.NewAccount()));
            Array.ForEach(others, id => plane.AddNode(id));
            var node = await TestNode.StartAsync(
                fixture, plane, "node-1", builder => builder.Services.AddSingleton<IMessageQueues>(plane.Queue));
            await node.JoinedAsync();
            await node.ReadsStateAsync();
            return new Scene(plane, node);
        }

        public async ValueTask DisposeAsync()
        {
            await Node.DisposeAsync();
            await Plane.DisposeAsync();
        }
    }
}
