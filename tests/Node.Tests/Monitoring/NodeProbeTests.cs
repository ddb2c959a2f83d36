using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Roles;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.AspNetCore.Http;

namespace Baton.Node.Tests.Monitoring;

/// <summary>A node of cluster a probes cluster b.</summary>
public sealed class NodeProbeTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Token = TestNode.ReplicationSecret;

    private CatalogueScene _a = null!;
    private CatalogueScene _b = null!;

    private NodeProbeRequest Request => new(new MirrorPeer("b", $"{_b.Plane.Address}", Token, null));

    public async ValueTask InitializeAsync()
    {
        _a = await CatalogueScene.StartAsync(fixture, nodes: 1, ("Cluster:Id", "a"));
        _b = await CatalogueScene.StartAsync(fixture, nodes: 1, ("Cluster:ReplicationSecret", Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Fact]
    public async Task One_node_of_the_other_cluster_that_rejects_the_token_is_found()
    {
        Assert.Null((await ProbeAsync(Request)).PeerProblem);

        await _b.AddAsync("n2", ("Cluster:ReplicationSecret", "a-newer-replication-secret"));
        _b.Plane.Change(s => PartitionInitializer.Initialize(s, [new WantedChannel("led-by-n2", 1)], LeaderPolicy.Spread).State);

        Assert.True((await ProbeAsync(Request)).IsTokenRejected);
    }

    [Fact]
    public async Task An_address_that_is_no_control_plane_is_a_problem_but_no_rejection()
    {
        var result = await ProbeAsync(Request with { Peer = Request.Peer with { Uri = $"{_b.Plane.Address}elsewhere" } });

        Assert.True(result is { PeerProblem: not null, IsTokenRejected: false });
    }

    [Fact]
    public async Task Reports_that_the_control_plane_rejects_are_a_problem_only_with_a_witness()
    {
        _a.Plane.Tap("WitnessReport").Response = Results.NotFound();

        Assert.Null((await ProbeAsync(Request)).ReportProblem);
        Assert.Contains("responded 404", (await ProbeAsync(Request with { HasWitness = true })).ReportProblem, StringComparison.Ordinal);
    }

    private Task<NodeProbeResult> ProbeAsync(NodeProbeRequest request) =>
        TestNode.OkAsync<NodeProbeResult>(_a.Leader.PostAsync("mirror/probe", request, _a.Leader.Control));
}
