using Baton.DevHost.Clusters;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Runtime.Settings;

public sealed class NodeTlsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_with_a_certificate_does_not_start_with_an_http_endpoint()
    {
        using var folder = new TempFolder();
        LocalCertificates.Create(folder.Path);
        await using var plane = await TestControlPlane.StartAsync(fixture);
        (string, string)[] settings =
            [("Tls:CertificateFile", Path.Combine(folder.Path, "node.pem")), ("Node:Endpoint", "http://127.0.0.1:1")];

        var error = await Assert.ThrowsAnyAsync<OptionsValidationException>(() => TestNode.StartAsync(fixture, plane, "node-1", settings));

        Assert.Matches("^Node:Endpoint is .*give an https address", Assert.Single(error.Failures));
    }
}
