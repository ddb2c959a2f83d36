using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Testing;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Mirroring among three clusters.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ThreeClustersTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-mirror-").FullName;

    [LongFact]
    public async Task Three_clusters_are_equal_after_a_switchover_and_after_the_promotion_of_the_one_that_was_behind()
    {
        string[] ids = ["a", "b", "c"];
        await using var machine = await LocalMachine.StartAsync(_folder, ids, keepData: false, default);
        var all = await Task.WhenAll(ids.Select(id => machine.StartClusterAsync(id, Options, default)));
        var (a, b, c) = (all[0], all[1], all[2]);
        await a.RunAsync(new CreateTopic("t", 1));
        await a.AppendAsync("t-0", "one");
        await ConfigureAsync(a, all, sentTo: [b, c, a]);
        await AssertEqualAsync(a, b, c);

        await ConfigureAsync(b, all, sentTo: [a]);
        await MirrorClient.UntilAsync("b takes writes", async () => (await b.MirrorAsync()).TakesWrites);
        await b.AppendAsync("t-0", "two");
        await AssertEqualAsync(b, a, c);

        await a.KillNodeAsync(0);
        await b.AppendAsync("t-0", "lost");
        await MirrorClient.UntilAsync("c is ahead of a", async () => await c.TextsAsync("t-0") == "one two lost");
        await b.KillEverythingAsync();
        await a.StartNodeAsync(0, default);
        await Task.WhenAll(new[] { a, c }.Select(s => TwoClusters.AppliedAsync(s, TwoClusters.ForceUpdate(s), default)));
        await a.AppendAsync("t-0", "three");
        await ConfigureAsync(a, [a, c], sentTo: [c, a]);

        await AssertEqualAsync(a, c);
        Assert.Equal(("one two three", "lost"), (await c.TextsAsync(await c.ChannelAsync("t")), await c.SalvageAsync("t")));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Failover__HeartbeatTimeoutMs"] = "15000" },
        StartTimeout = TwoClusters.Patience,
    };

    private static async Task ConfigureAsync(LocalCluster primary, LocalCluster[] clusters, LocalCluster[] sentTo)
    {
        var edges = clusters.Where(c => c != primary).Select(c => new ReplicateEdge(primary.ClusterId, c.ClusterId));
        var configuration =
            new ReplicateConfiguration([.. clusters.Select(Mirroring.EntryOf)], new([.. edges])) { Topics = TopicFilter.All };
        foreach (var cluster in sentTo)
        {
            await TwoClusters.AppliedAsync(cluster, new UpdateReplicateConfigurationRequest(configuration), default);
        }
    }

    private static Task AssertEqualAsync(LocalCluster primary, params LocalCluster[] secondaries) => ClusterClient.UntilAsync(
        "the clusters are equal",
        async () =>
        {
            var (status, described) = (await primary.MirrorAsync(), string.Join('\n', await primary.DescribeAsync("t")));
            if (status.Links.Count(l => l.IsEqual) < secondaries.Length)
            {
                return string.Join(' ', status.Problems);
            }

            var copies = await Task.WhenAll(secondaries.Select(async s => string.Join('\n', await s.DescribeAsync("t"))));
            return copies.FirstOrDefault(c => c != described) is { } other ? $"{other}\nis not\n{described}" : null;
        },
        TwoClusters.Patience,
        default);
}
