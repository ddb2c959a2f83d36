using Baton.Core.Coordination.Transactions;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>Clusters a and b, of which a begins as the primary. It sets the roles that their control planes would.</summary>
internal sealed class PairScene(CatalogueScene a, CatalogueScene b) : IAsyncDisposable
{
    private const string Token = TestNode.ReplicationSecret;

    public CatalogueScene A => a;

    public CatalogueScene B => b;

    public static async Task<PairScene> StartAsync(NodeFixture fixture, int nodesOfA = 1)
    {
        var pair = new PairScene(
            await CatalogueScene.StartAsync(fixture, nodesOfA, SettingsOf("a")),
            await CatalogueScene.StartAsync(fixture, nodes: 1, SettingsOf("b")));
        await pair.ServeAsync(pair.A);
        await pair.FollowAsync(pair.B);
        return pair;
    }

    public static (string, string)[] SettingsOf(string clusterId) =>
        [("Cluster:Id", clusterId), ("Cluster:ReplicationSecret", Token), ("Metadata:HighWatermarkIntervalMs", "100")];

    public static MirrorRole RoleOf(TestNode node) => node.Services.GetRequiredService<MirrorRole>();

    /// <summary>Gives a cluster its next configuration, and waits until all its nodes have heard it.</summary>
    public static Task TellAsync(CatalogueScene cluster, Func<StoredRole, StoredRole> change)
    {
        var (version, before) = (NextVersion(cluster), cluster.Plane.Replication?.Mirror ?? new(TopicFilter.All, null, []));
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false) { Mirror = change(before) };
        return Eventually.HoldsAsync(
            async () => (await Task.WhenAll(cluster.Nodes.Select(n => RoleOf(n).HeardAsync(version, default))))
                .All(s => s.Version == version),
            "the nodes have heard their role");
    }

    /// <summary>Promotes a secondary by force. It does not name its former primary, so that never learns of it.</summary>
    public static async Task PromoteAsync(CatalogueScene cluster)
    {
        var version = NextVersion(cluster);
        await TellAsync(cluster, _ => new(TopicFilter.All, null, []) { PrimarySince = version });
        await Eventually.HoldsAsync(
            () => cluster.Nodes.Select(RoleOf).All(r => r.CheckGroups() is null && r.Metadata.IsRecovered()), "it is promoted");
    }

    /// <summary>Makes the other cluster the secondary in this one's configuration.</summary>
    public async Task ServeAsync(CatalogueScene primary, long? maxLagMs = null)
    {
        await TellAsync(primary, s => s with { Peers = [PeerOf(primary)], MaxLagMs = maxLagMs });
        await Eventually.HoldsAsync(() => primary.Nodes.All(n => RoleOf(n).CheckGroups() is null), "it accepts writes");
    }

    /// <summary>Makes a cluster the secondary in its own configuration.</summary>
    public Task FollowAsync(CatalogueScene secondary) =>
        TellAsync(secondary, s => new(TopicFilter.All, PeerOf(secondary).ClusterId, [PeerOf(secondary)]) { PrimarySince = s.PrimarySince });

    public async ValueTask DisposeAsync()
    {
        await b.DisposeAsync();
        await a.DisposeAsync();
    }

    private static long NextVersion(CatalogueScene cluster) => (cluster.Plane.Replication?.Version ?? 0) + 1;

    private MirrorPeer PeerOf(CatalogueScene cluster) =>
        new(cluster == a ? "b" : "a", $"{(cluster == a ? b : a).Plane.Address}", Token, "127.0.0.1:1");
}
