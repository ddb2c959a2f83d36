using Baton.Core.Cluster;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Partitions;

/// <summary>
/// Three nodes that do not all reach each other, while storage, control plane, gateway and clients reach them all. Whatever they make of
/// that, a channel changes hands at most once a cooldown, and clients notice nothing.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class PartitionTests(ITestOutputHelper output)
{
    private const int Nodes = 3;

    /// <summary>Calls that each cut link must have stopped: whoever took over because of the cut has met it by then, too.</summary>
    private const int Attempts = 4;

    private static readonly TimeSpan Patience = OneCluster.Patience;

    /// <summary>Each letter is a node, and <c>m</c> leads the metadata. <c>x&gt;m</c>: calls of x do not come to m.</summary>
    [Theory, Tier(Tier.Nightly)]
    [InlineData("the leader of the metadata is cut off", "x>m y>m m>x m>y", Cut.Reset)]
    [InlineData("the leader of the metadata is cut off", "x>m y>m m>x m>y", Cut.Silence)]
    [InlineData("another node is cut off", "m>x y>x x>m x>y", Cut.Reset)]
    [InlineData("another node is cut off", "m>x y>x x>m x>y", Cut.Silence)]
    [InlineData("one link is broken, to the leader of the metadata", "x>m m>x", Cut.Reset)]
    [InlineData("one link is broken, between the others", "x>y y>x", Cut.Reset)]
    [InlineData("one direction of a link is broken", "x>m", Cut.Reset)]
    [InlineData("one direction of a link is broken", "m>x", Cut.Silence)]
    public async Task A_partition_between_nodes_costs_a_channel_one_change_of_leader_at_most_and_clients_nothing(
        string what, string cuts, Cut cut)
    {
        var folder = Directory.CreateTempSubdirectory("baton-partition-").FullName;
        await using (var network = new NodeNetwork(Nodes))
        await using (var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, CancellationToken.None))
        {
            var cluster = await machine.StartClusterAsync("a", o => Options(o, network), CancellationToken.None);
            await using var load = ClientLoad.Start(
                cluster, new ClientLoadOptions { Name = "p", Plain = 0, LongestPauseMs = 200 }, CancellationToken.None);
            await load.MoreAsync(1, Patience, CancellationToken.None);
            var before = await TermsAsync(cluster);
            var links = await LinksAsync(cluster, cuts);

            foreach (var (from, to) in links)
            {
                network.CutLink(from, to, cut);
            }

            await ClusterClient.UntilAsync(
                $"{what}, and everybody has met it",
                async () => (await UsedAsync(cluster, links)).All(l => network.Stopped(l.From, l.To) >= Attempts),
                Patience,
                CancellationToken.None);
            await load.MoreAsync(1, Patience, CancellationToken.None);
            network.Heal();
            await cluster.Client.WaitForNodesAsync(Nodes, Patience, CancellationToken.None);
            await load.MoreAsync(1, Patience, CancellationToken.None);

            await load.FinishAsync(Patience);
            await FailoverCluster.AssertNothingLostAsync(load);
            foreach (var entry in await cluster.Client.TimelineAsync(50, CancellationToken.None))
            {
                output.WriteLine($"{entry.At:HH:mm:ss.fff} {entry.Summary}");
            }

            var after = await TermsAsync(cluster);
            Every.Item(before, b => Assert.InRange(after[b.Key], b.Value, b.Value + 1));
        }

        Directory.Delete(folder, recursive: true);
    }

    private static LocalClusterOptions Options(LocalClusterOptions options, NodeNetwork network) => options with
    {
        Nodes = Nodes,
        Channels = 1,
        ReplicationFactor = Nodes,
        NodeStarted = network.Listens,
        NodeSettingsOf = i => Settings(("Node__Endpoint", network.AddressOf(i).ToString()), ("Follow__RetryMaxDelayMs", "500")),

        // Longer than a test: all that happens in it is within one cooldown.
        AppSettings = Settings(("Failover__SuspicionCooldownMs", "3600000")),
        GatewaySettings = Settings(("Gateway__HoldMs", "60000")),
    };

    private static Dictionary<string, string> Settings(params (string Name, string Value)[] settings) =>
        settings.ToDictionary(s => s.Name, s => s.Value, StringComparer.Ordinal);

    private static async Task<Dictionary<string, long>> TermsAsync(LocalCluster cluster)
    {
        var topology = await cluster.Client.TopologyAsync(CancellationToken.None);
        return topology.Channels.ToDictionary(c => c.Name, c => c.Term, StringComparer.Ordinal);
    }

    private static async Task<List<(string From, int To)>> LinksAsync(LocalCluster cluster, string cuts)
    {
        var channels = (await cluster.Client.TopologyAsync(CancellationToken.None)).Channels;
        var leader = cluster.NodeIndex(channels.Single(c => c.Name == MetadataChannel.Name).Leader!);
        int[] others = [.. Enumerable.Range(0, Nodes).Where(i => i != leader)];
        var nodes = new Dictionary<char, int> { ['m'] = leader, ['x'] = others[0], ['y'] = others[1] };
        return [.. cuts.Split(' ').Select(c => (cluster.NodeId(nodes[c[0]]), nodes[c[2]]))];
    }

    /// <summary>The links on which somebody calls: a follower its leader.</summary>
    private static async Task<List<(string From, int To)>> UsedAsync(LocalCluster cluster, List<(string From, int To)> links)
    {
        var channels = (await cluster.Client.TopologyAsync(CancellationToken.None)).Channels;
        return [.. links.Where(l => channels.Any(c => c.Leader == cluster.NodeId(l.To)))];
    }
}
