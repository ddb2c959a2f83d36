using Baton.Core.Cluster.Balancing;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Chaos.Metadata;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>One cluster of three nodes and a gateway, whose metadata leader leads what it can, for all tests of topics and the catalogue. Each names its topics for itself, and leaves all nodes running.</summary>
public sealed class MetadataCluster() : OneCluster("metadata")
{
    public const int Nodes = 3;
    private Catalogue? _catalogue;

    public Catalogue Catalogue => _catalogue ?? throw new InvalidOperationException("The fixture has not started.");

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _catalogue = new Catalogue(Cluster);
        await _catalogue.LeaderAsync(Patience, CancellationToken.None);

        // A node without a copy does not create topics yet.
        Assert.Null(await _catalogue.ConvergedAsync(Patience, CancellationToken.None));
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = Nodes,
        Channels = 0,
        LeaderPolicy = LeaderPolicy.PreferCoordinator,
        AppSettings = Settings(NoFalseFailovers),

        // A slow machine costs a wait and no failure.
        GatewaySettings = Settings(("Gateway__HoldMs", "60000")),

        NodeSettings = Settings(
            ("Metadata__ForwardTimeoutMs", "60000"), ("Node__ControlPlaneTimeoutMs", "60000")),
    };

    /// <summary>Sends commands to a node, once.</summary>
    public Task<ApiAnswer<MetadataCommandsResponse>> CommandAsync(int node, params IReadOnlyList<MetadataCommand> commands) => Catalogue.CommandAsync(Cluster.NodeAddress(node), CancellationToken.None, commands);
}
