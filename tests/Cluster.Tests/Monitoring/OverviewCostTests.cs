using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Overview;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>What open status pages cost in calls to the storage and to nodes.</summary>
public sealed class OverviewCostTests
{
    private const int Pages = 3, Polls = 4, ReadsPerPoll = 12, Jitter = 12;

    private static readonly string[] Reports = ["topics", "groups", "topic?name=orders", "group?name=billing"];

    [Fact]
    public Task Open_pages_on_both_clusters_of_a_pair_write_nothing_and_share_their_reads() => KafkaScenario.RunAsync(Pair.Plan, async s =>
    {
        var cluster = s.Cluster;
        await s.CreateTopicAsync("orders", 2);
        await cluster.Pair.AttachAsync();
        await cluster.ProduceAsync("orders", 0, 30);
        await s.CommitAsync("billing", "orders", 0, 10);
        await cluster.Pair.UntilEqualAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(100));
        var surveys = Tap.Watch(s.Node, "POST /status/usage");

        Assert.Equal(30, (await cluster.B.PageAsync<TopicsReport>("topics")).Summary.History!.Messages.Sum());
        var mirrored = (await cluster.B.PageAsync<GroupReport>("group?name=billing")).Partitions[0];
        Assert.Equal((10, 30, 20), (mirrored.CommittedOffset, mirrored.EndOffset, mirrored.Lag!.Messages));

        var closed = await CountAsync(cluster, []);
        Assert.Equal(0, surveys.Count);
        var reports = await CountAsync(cluster, Reports);
        Assert.Equal(Polls, surveys.Count);
        var everything = await CountAsync(cluster, [.. Reports, "cluster", "service"]);

        Assert.Empty(reports.Writes.Concat(everything.Writes));

        // The nodes' own polls fall a little differently into each window.
        Assert.InRange(reports.Reads - closed.Reads, -Jitter, Jitter);
        Assert.InRange(everything.Reads - closed.Reads, 1, (cluster.Regions.Count * Polls * ReadsPerPoll) + Jitter);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task With_5000_partitions_a_poll_calls_each_node_once_and_returns_a_page() => KafkaScenario.RunAsync(
        new ClusterPlan { Nodes = 2, Gateways = 1 },
        async s =>
        {
            for (var topic = 0; topic < 5; topic++)
            {
                await s.Http.RunAsync([.. Enumerable.Range(0, 40).Select(i => new CreateTopic($"t{topic}.{i}", 25, 1))]);
            }

            await s.Cluster.EventuallyAsync("all are led", async () =>
                (await s.Cluster.A.PageAsync<TopicsReport>("topics")).Summary is { Partitions: 5_000, UnknownPartitions: 0 });
            await s.Cluster.AdvanceAsync(PageReads.Step);
            var calls = s.Cluster.A.Nodes.Select(node => Tap.Watch(node, "POST /status/usage")).ToList();

            var responses = await Task.WhenAll(Enumerable.Range(0, Pages).Select(_ => s.Gateway.GetAsync<TopicsReport>("status/topics")));

            Assert.Equal(1, calls.Max(tap => tap.Count));
            Every.Item(responses, r => Assert.Equal((200, 100), (r.Value.Total, r.Value.Topics.Count)));
            Assert.InRange(responses[0].Text.Length, 1, 100_000);
        });

    /// <summary>The storage calls of the nodes while the pages poll these paths, without the writes of heartbeats.</summary>
    private static async Task<(int Reads, List<string> Writes)> CountAsync(TestCluster cluster, string[] paths)
    {
        var (reads, writes) = (0, new List<string>());
        foreach (var region in cluster.Regions)
        {
            region.Storage.Faults = (caller, request) =>
            {
                if (caller != region.ControlPlane.Process)
                {
                    Count(request);
                }

                return StorageFault.None;
            };
        }

        for (var poll = 0; poll < Polls; poll++)
        {
            var requests = from region in cluster.Regions
                           from page in Enumerable.Range(0, Pages)
                           from path in paths
                           select region.PageAsync<JsonElement>(path);
            await Task.WhenAll([.. requests, cluster.AdvanceAsync(PageReads.Step)]);
        }

        return (reads, [.. writes]);

        void Count(HttpRequestMessage request)
        {
            if (request.Method == HttpMethod.Get || request.Method == HttpMethod.Head)
            {
                reads++;
            }
            else if (!request.RequestUri!.AbsolutePath.Contains("/Nodes(", StringComparison.Ordinal))
            {
                writes.Add($"{request.Method} {request.RequestUri.AbsolutePath}");
            }
        }
    }
}
