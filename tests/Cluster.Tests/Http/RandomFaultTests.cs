using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Harness.Interception.ResponseFaults;

namespace Baton.Cluster.Tests.Http;

/// <summary>Clients without producer ids see no error, and each of their writes takes effect once, where its response says.</summary>
public sealed class RandomFaultTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Each_clients_appends_are_in_order_while_attempts_fail_and_the_leader_moves_or_dies() =>
        HttpScenario.RunAsync(nodes: 2, ["Gateway:AttemptTimeoutMs=150"], async s =>
        {
            const int Clients = 12, Changes = 12, AppendsPerChange = 40;
            var (cluster, acknowledged, isDone) = (s.Cluster, new List<Entry>(), false);
            foreach (var node in cluster.A.Nodes)
            {
                Tap.Intercept(node, HttpScenario.Appends, (http, next) => FailAtRandomAsync(cluster, http, next));
            }

            var clients = Enumerable.Range(0, Clients).Select(AppendAsync).ToList();
            clients.ForEach(cluster.Clock.Watch);
            var (leader, other) = (s.Leader, s.Other);
            for (var change = 1; change <= Changes; change++, (leader, other) = (other, leader))
            {
                var goal = acknowledged.Count + AppendsPerChange;
                await cluster.UntilAsync($"{goal} appends are acknowledged", () => acknowledged.Count >= goal);
                await (change % 3 == 0 ? FailOverAsync(s, leader) : s.Client.MoveAsync("ch", other));
            }

            isDone = true;
            await Task.WhenAll(clients);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            var log = await s.Client.ReadAsync("ch");
            Assert.Equal(acknowledged.GroupBy(ClientOf).OrderBy(g => g.Key).SelectMany(g => g), log.OrderBy(ClientOf));

            async Task AppendAsync(int client)
            {
                for (var number = 0; !isDone; number++)
                {
                    var text = $"{(char)('a' + client)}{number}";
                    var written = await s.AppendAsync(text);
                    acknowledged.Add(new Entry(written.FirstLsn, text));
                    await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(300)));
                }
            }

            static char ClientOf(Entry entry) => entry.Text[0];
        });

    // Two writes with the same producer id and sequence would show as one that is missing, or as a 409.
    [Fact, Tier(Tier.Gate)]
    public Task First_appends_later_ones_and_commands_are_not_mixed_up_while_gateways_restart_and_topics_are_recreated() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 3, Settings = ["Gateway:HoldMs=60000"] }, async cluster =>
        {
            const int Rounds = 25, MaxWrites = 16, Topics = 5;
            var (client, random, gateways) = (cluster.A.Client, cluster.Random, cluster.A.Gateways);
            var (logs, users) = (Enumerable.Range(0, Topics).Select(_ => new List<Entry>()).ToArray(), new List<string>());
            var verifiers = TestUsers.Named("any").Verifiers;

            // A reset gets a node reported, and the reports are to be lost.
            _ = new UrgentQueue(cluster.A);
            foreach (var node in cluster.A.Nodes)
            {
                Tap.Intercept(node, HttpScenario.Appends, ResetSomeAsync);
                Tap.Intercept(node, "POST /metadata/commands", ResetSomeAsync);
            }

            for (var round = 0; round < Rounds; round++)
            {
                await Task.WhenAll(Enumerable.Range(0, random.Next(1, MaxWrites)).Select(i => WriteAsync($"w{round}.{i}")).ToList());
                if (round % 4 == 1)
                {
                    var gateway = gateways[random.Next(gateways.Count)];
                    gateway.Kill(TimeSpan.Zero);
                    await gateway.UntilStartedAsync();
                }
                else if (round % 4 == 3)
                {
                    await CheckAndRecreateAsync(random.Next(Topics));
                }
            }

            for (var topic = 0; topic < Topics; topic++)
            {
                await CheckAsync(topic);
            }

            var present = (await client.SendAsync<UsersView>("metadata/users")).Value.Users.Select(user => user.Name);
            Assert.Equal(users.Order(StringComparer.Ordinal), present.Order(StringComparer.Ordinal));

            Task ResetSomeAsync(HttpContext http, RequestDelegate next) =>
                random.Next(8) == 0 ? ResetBeforeResponseAsync(http, next) : next(http);

            async Task WriteAsync(string text)
            {
                var (gateway, topic) = (gateways[random.Next(gateways.Count)].Host, random.Next(Topics));
                if (random.Next(4) == 0)
                {
                    var command = new MetadataCommandsRequest([new PutUser(text, verifiers, MustBeNew: true)]);
                    _ = (await client.CallAsync<MetadataCommandsResponse>(gateway, "metadata/commands", command)).Value;
                    users.Add(text);
                    return;
                }

                var written = (await client.AppendOnceAsync($"t{topic}-0", text, gateway)).Value;
                logs[topic].Add(new Entry(written.FirstLsn, text));
            }

            async Task CheckAsync(int topic)
            {
                if (logs[topic].Count > 0)
                {
                    Assert.Equal(logs[topic].OrderBy(entry => entry.Lsn), await client.ReadAsync($"t{topic}-0"));
                }
            }

            async Task CheckAndRecreateAsync(int topic)
            {
                if (logs[topic].Count == 0)
                {
                    return;
                }

                await CheckAsync(topic);
                var channel = await client.ChannelOfAsync($"t{topic}");
                await client.RunAsync(new DeleteTopic($"t{topic}"));
                logs[topic].Clear();
                var routes = gateways.Select(gateway => gateway.Services.GetRequiredService<RouteTable>());
                await cluster.UntilAsync($"no gateway has {channel}", () => routes.All(route => route.Find(channel) is null));
                await client.RunAsync(new CreateTopic($"t{topic}", 1));
            }
        });

    // Only this process is failed over: resets get the live node reported too.
    private static async Task FailOverAsync(HttpScenario s, Server leader)
    {
        var incarnation = (await s.Client.TopologyAsync()).Nodes.Single(node => node.NodeId == leader.Host).Incarnation;
        s.Queue.Delivers = report => report.NodeId == leader.Host && report.Incarnation == incarnation;
        leader.KillForNow();
        await s.Client.UntilReplacedAsync(leader);
        await s.Client.StartNodeAsync(leader);
    }

    private static async Task FailAtRandomAsync(TestCluster cluster, HttpContext http, RequestDelegate next)
    {
        // Eight of twenty fail.
        await (cluster.Random.Next(20) switch
        {
            0 => ResetAsync(),
            1 => RejectAsync(http, ApiErrorCode.Unavailable),
            2 => RejectAsync(http, ApiErrorCode.NotLeader),
            3 => ResetLateAsync(Task.CompletedTask),
            4 => ArriveLateAsync(),
            5 => ResetBeforeResponseAsync(http, next),
            6 => ResetInResponseAsync(http, next),
            7 => ResetLateAsync(CaptureAsync(http, next)),
            _ => next(http),
        });

        Task ResetAsync()
        {
            http.Abort();
            return Task.CompletedTask;
        }

        async Task ResetLateAsync(Task served)
        {
            await served;
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(150));
            http.Abort();
        }

        // The gateway may have retried by then, and sent the producer's next append. The node does not know that it has given up.
        async Task ArriveLateAsync()
        {
            http.Abort();
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(400)));
            http.RequestAborted = CancellationToken.None;
            await next(http);
        }
    }
}
