using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;
using Baton.Functions.Recovery;
using Baton.Node.Recovery;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>One operation runs all sessions of a leader's node and a replica's node.</summary>
public sealed class RecoveryPairTests
{
    private const string BulkRoute = "POST /replicas/steps";

    [Fact, Tier(Tier.Nightly)]
    public Task Many_replicas_take_one_orchestration_for_each_pair_and_fewer_calls_than_half_their_number() =>
        TestCluster.RunAsync(SessionScene.Plan with { Nodes = 3 }, async cluster =>
        {
            var region = cluster.A;
            var channels = await CreateChannelsAsync(cluster, 200);
            var (before, storage) = (region.Engine.InstanceIds, new List<string>());
            string[] routes = [BulkRoute, "GET /history", "POST /connect", "POST /handshake", "POST /release"];
            var taps = region.Nodes.SelectMany(node => routes.Select(route => Tap.Watch(node, route))).ToList();
            region.Storage.Faults = (caller, call) =>
            {
                if (caller == region.ControlPlane.Process)
                {
                    storage.Add(call.RequestUri!.AbsolutePath);
                }

                return StorageFault.None;
            };

            await StartSessionsAsync(cluster, channels);
            var started = region.Engine.InstanceIds.Except(before, StringComparer.Ordinal)
                .Where(id => id.StartsWith("recovery-", StringComparison.Ordinal)).ToList();
            await Task.WhenAll(started.Select(region.Engine.EndOfAsync));

            Assert.InRange(storage.Count + taps.Sum(tap => tap.Count), 1, 200);
            Assert.DoesNotContain(storage, path => path.Contains("WalManifests", StringComparison.Ordinal));
            Assert.Equal(2, started.Count);
            Assert.Equal(400, await InSyncAsync(cluster, channels));
            Assert.Equal(
                ["sender_added", "session_created", "connected", "handshake", "completed"],
                (await channels[100].EventsAsync((await channels[100].ReplicasAsync())[1])).Select(e => e.Event));
        });

    [Fact]
    public Task A_step_that_hangs_or_is_rejected_in_a_bulk_request_affects_no_other_session_and_none_that_comes_later() =>
        TestCluster.RunAsync(SessionScene.Plan, async cluster =>
        {
            var channels = await CreateChannelsAsync(cluster, 20);
            var (late, rejected, node) = (channels[3], channels[4], (await channels[0].ReplicasAsync()).Single());
            var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            DelayResult(node, step => step.Channel == late.Name && step.Step == "connect", sent.Task);

            // A replica rejects every session below one that it has seen.
            await node.Service<ReplicaTable>().Find(rejected.Name)!.ConnectAsync(new ReplicaConnectRequest(1_000, 1), default);

            await StartSessionsAsync(cluster, channels);
            await UntilInSyncAsync(18);
            await channels[0].OrderAsync(node, SessionKind.Catchup);
            await UntilInSyncAsync(18);
            Assert.True((await late.RecoveriesAsync()).Single().Session!.IsActive);
            sent.SetResult();
            await cluster.UntilSessionsEndAsync();

            Assert.Equal(19, await InSyncAsync(cluster, channels));
            Assert.Single(await late.EventsAsync(node), e => e.Event == "session_created");
            Assert.Equal("connect_failed", (await rejected.EventsAsync(node))[^1].Event);

            Task UntilInSyncAsync(int count) =>
                cluster.EventuallyAsync($"{count} replicas are in sync", async () => await InSyncAsync(cluster, channels) == count);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_without_the_bulk_route_gets_each_step_on_its_own_route_and_no_transfer_waits_for_another() =>
        TestCluster.RunAsync(SessionScene.Plan, async cluster =>
        {
            var channels = await CreateChannelsAsync(cluster, 30);
            var node = (await channels[0].ReplicasAsync()).Single();
            var bulk = Tap.Reject(node, BulkRoute, StatusCodes.Status404NotFound);
            var connects = Tap.Watch(node, "POST /connect");

            await StartSessionsAsync(cluster, channels);
            await cluster.UntilSessionsEndAsync();

            Assert.Equal((30, 1, 30), (await InSyncAsync(cluster, channels), bulk.Count, connects.Count));

            // No transfer begins before all have been requested.
            var held = channels.ConvertAll(channel => new HeldStep(node, $"POST /replicas/{channel.Name}/rebuild"));
            foreach (var channel in channels)
            {
                await channel.OrderAsync(node, SessionKind.Rebuild);
            }

            await Task.WhenAll(held.Select(step => step.Reached));
            held.ForEach(step => step.Release());
            await cluster.UntilSessionsEndAsync();

            Assert.Equal(30, await InSyncAsync(cluster, channels));
        });

    /// <summary>The partitions of a topic, with a replica on every other node. The replicas follow, and have had no session.</summary>
    private static async Task<List<ReplicatedChannel>> CreateChannelsAsync(TestCluster cluster, int count)
    {
        var (client, copies) = (cluster.A.Client, cluster.Plan.Nodes);
        cluster.A.LoseSweepRequests();
        await client.RunAsync(new CreateTopic("orders", count, copies));
        List<string> names = [];
        await cluster.EventuallyAsync("the replicas follow", FollowAsync, interval: TimeSpan.FromSeconds(1));

        // For a heartbeat of their leader.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1.5));
        return names.ConvertAll(name => new ReplicatedChannel(client, name, copies));

        async Task<bool> FollowAsync()
        {
            names = [.. (await client.TopicsAsync()).Single().Partitions.Select(partition => partition.Channel)];
            return (await client.TopologyAsync()).Channels.IntersectBy(names, c => c.Name, StringComparer.Ordinal)
                .Sum(c => c.Replicas.Count(r => r.Following == FollowState.Following)) == count * (copies - 1);
        }
    }

    private static async Task StartSessionsAsync(TestCluster cluster, List<ReplicatedChannel> channels)
    {
        var state = await cluster.A.StateAsync();
        var intents = from channel in channels
                      let nodes = state.Channels[channel.Name].Replicas.Select(r => r.NodeId)
                      select new AssignmentIntent(
                          channel.Name,
                          state.Channels[channel.Name].Term,
                          [.. nodes.Select(id => new AssignedReplica(id, ReplicaEndpoint.Of(state.Nodes[id])))],
                          nodes.ToDictionary(id => id, _ => SessionKind.Bootstrap, StringComparer.Ordinal));
        await cluster.A.ControlPlane.Service<RecoveryAssignments>().ApplyAsync(cluster.A.Engine, state, [.. intents], default);
    }

    private static async Task<int> InSyncAsync(TestCluster cluster, List<ReplicatedChannel> channels)
    {
        var known = await cluster.A.ControlPlane.Service<RecoveryStore>().ListAsync(default);
        return channels.Sum(channel => known[channel.Name].Senders.Count(sender => sender.IsInSync));
    }

    /// <summary>Of each bulk response, the lines of the steps that <paramref name="isLate"/> come after <paramref name="until"/>.</summary>
    private static void DelayResult(Server node, Func<ReplicaStep, bool> isLate, Task until) =>
        Tap.Intercept(node, BulkRoute, async (http, next) =>
        {
            var steps = (await JsonSerializer.DeserializeAsync<ReplicaStepsRequest>(http.Request.Body, BatonJson.Options))!.Steps;
            http.Request.Body.Position = 0;
            using var buffer = new MemoryStream();
            var body = http.Response.Body;
            http.Response.Body = buffer;
            await next(http);
            http.Response.Body = body;
            var lines = Encoding.UTF8.GetString(buffer.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .ToLookup(line => isLate(steps[JsonSerializer.Deserialize<ReplicaStepResult>(line, BatonJson.Options)!.Index]));
            await http.Response.WriteAsync(string.Concat(lines[false].Select(line => $"{line}\n")));
            foreach (var line in lines[true])
            {
                await until;
                await http.Response.WriteAsync($"{line}\n");
            }
        });
}
