using System.Text.Json;
using Baton.Deployment.Networks;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="Peerings"/>, in the second cluster's environment, which has been peered before.</summary>
public sealed class PeeringHookTests : IDisposable
{
    private const string Peer = AzdEnvironment.PeerNetwork;
    private const string Peered = "BATON_PEERED_NETWORK_ID";
    private const string Witness = "BATON_CONNECTED_WITNESS_ID";
    private const string ReadOwn = "GET /arm/vnet-baton-own";
    private const string ReadPeer = $"GET /arm{Peer}";

    private readonly HookHost _host = new();

    private IEnumerable<string> Deletions => _host.Requests.Where(r => r.StartsWith("DELETE", StringComparison.Ordinal));

    public PeeringHookTests()
    {
        _host.Only = nameof(Peerings);
        _host.Variables["BATON_PEER_NETWORK_ID"] = _host.Variables[Peered] = Peer;
        _host.Variables[Witness] = "witness";
        _host.Script("DELETE /arm/peering", (202, ""));
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task A_connected_cluster_changes_nothing_and_does_not_call_the_other_region()
    {
        _host.HasResources("vnet-baton-own");
        _host.Script(ReadOwn, Network("/peering", "Connected", Peer.ToUpperInvariant()));

        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal([$"GET {HookHost.Group}/resources", ReadOwn], _host.Requests);
        Assert.Equal((Peer, "witness"), (_host.Variables[Peered], _host.Variables[Witness]));
    }

    [Fact]
    public async Task A_rebuilt_second_cluster_waits_until_its_old_peering_is_deleted_and_connects_again()
    {
        _host.Script(ReadPeer, Network("/peering", "Disconnected", $"{HookHost.Group["/arm".Length..]}/providers/network"));
        _host.Script("GET /arm/peering", (200, "{}"));
        Assert.Contains("it still exists", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);

        _host.Script("GET /arm/peering", (404, ""));
        await _host.PassesAsync(service: null, "preprovision");

        Assert.NotEqual(Peer, _host.Variables[Peered], StringComparer.Ordinal);
        Assert.NotEqual("witness", _host.Variables[Witness], StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_rebuilt_first_cluster_is_peered_again_and_its_other_peerings_stay()
    {
        _host.HasResources("vnet-baton-own");
        _host.Script(ReadOwn, Network("/peering", "Disconnected", Peer));
        _host.Script(ReadPeer, Network("/other", "Disconnected", "/another/network"));

        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal(["DELETE /arm/peering"], Deletions);
        Assert.StartsWith("none-since-", _host.Variables[Peered], StringComparison.Ordinal);
        Assert.Equal("witness", _host.Variables[Witness]);
    }

    [Fact]
    public async Task Without_the_first_cluster_the_second_is_provisioned_but_not_created()
    {
        Assert.Contains("Deploy the first cluster", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);

        _host.HasResources("vnet-baton-own");
        _host.Script(ReadOwn, Network("/peering", "Disconnected", Peer));

        Assert.Contains("are not peered", await _host.PassesAsync(service: null, "preprovision"), StringComparison.Ordinal);
        Assert.Empty(Deletions);
        Assert.Equal(Peer, _host.Variables[Peered]);
    }

    /// <summary>Resource Manager's response for a network with one peering.</summary>
    internal static (int, string) Network(string id, string peeringState, string remote)
    {
        var peering = new { id, properties = new { peeringState, remoteVirtualNetwork = new { id = remote } } };
        return (200, JsonSerializer.Serialize(new { properties = new { virtualNetworkPeerings = new[] { peering } } }));
    }
}
