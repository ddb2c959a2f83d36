using Baton.Core.Cluster;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Tests.Harness;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Cluster;

/// <summary>The control plane's calls to nodes with certificates.</summary>
public sealed class NodeTlsTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string NodeName = "node.baton.internal";

    [Fact]
    public async Task A_node_that_restarts_with_a_certificate_on_its_old_port_joins_at_once()
    {
        using var certificate = new NewCertificate(NodeName);
        await using var node = await NodeAsync(certificate);
        await using var plane = await ControlPlane.StartAsync(
            storage.NewAccount(), ("Tls:Ca", File.ReadAllText(certificate.RootFile)), ("Tls:ServerName", NodeName));
        await plane.JoinAsync("n1", new UriBuilder(node.Address) { Scheme = "http" }.Uri, "before");

        var response = await plane.ApplyAsync("n1", node.Address, "after");

        Assert.True(response.Status == 200, response.Body);
        Assert.Equal(node.Address, (await plane.StateAsync()).Nodes["n1"].Endpoint);
    }

    [Fact]
    public async Task A_node_with_an_untrusted_certificate_cannot_join_and_does_not_count_as_dead()
    {
        using var certificate = new NewCertificate(NodeName);
        await using var node = await NodeAsync(certificate);
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var response = await plane.ApplyAsync("n1", node.Address, "after");
        var call = await Assert.ThrowsAsync<NodeCallException>(() => plane.Get<NodeClient>().StatusAsync(node.Address, "ch1", default));

        Assert.Equal(503, response.Status);
        Assert.Matches(@"certificate of 127\.0\.0\.1 .*not .*trusted CA", response.Problem.Detail);
        Assert.Equal(NodeCallFailure.Tls, call.Failure);
        Assert.Equal(0, node.Requests);
    }

    [Fact]
    public async Task A_host_that_drops_packets_is_unreachable_after_the_connect_timeout()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        var began = plane.Time.GetTimestamp();

        var status = plane.Get<NodeClient>().StatusAsync(new Uri($"https://{NodeNetwork.BlackHole}/"), "ch1", default);

        var call = await Assert.ThrowsAsync<NodeCallException>(() => status);
        Assert.Equal(NodeClient.ConnectTimeout, plane.Time.GetElapsedTime(began));
        Assert.Equal(NodeCallFailure.Unreachable, call.Failure);
    }

    private static async Task<TlsServer> NodeAsync(NewCertificate certificate)
    {
        var node = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem));
        var identity = new ProcessIdentity("n1", ControlPlane.ClusterId, "after", 0);
        node.Respond = context => context.Response.WriteAsJsonAsync(identity, BatonJson.Options);
        return node;
    }
}
