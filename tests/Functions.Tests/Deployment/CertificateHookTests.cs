using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The CA and the nodes' certificate.</summary>
public sealed class CertificateHookTests : IDisposable
{
    private const string Ca = "BATON_TLS_CA";
    private const string CaKey = "BATON_TLS_CA_KEY";
    private const string NodeCertificate = "BATON_TLS_NODE_CERTIFICATE";

    private readonly HookHost _host = new();

    public CertificateHookTests() => _host.Only = nameof(Baton.Deployment.Certificates.NodeCertificate);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task The_first_run_issues_the_nodes_certificate_and_the_next_changes_nothing()
    {
        await ProvisionAsync();
        var first = _host.Variables.ToList();
        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal(first, _host.Variables);
    }

    [Fact]
    public async Task A_certificate_in_its_last_year_is_renewed_by_the_same_CA()
    {
        await ProvisionAsync();
        var before = _host.Variables[Ca];
        using var ca = X509Certificate2.CreateFromPem(Pem(Ca), Pem(CaKey));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var old = new CertificateRequest("CN=old", key, HashAlgorithmName.SHA256)
            .Create(ca, new DateTimeOffset(ca.NotBefore), NewCertificate.SystemDate.AddDays(360), [1]);
        _host.Variables[NodeCertificate] = Convert.ToBase64String(Encoding.ASCII.GetBytes(old.ExportCertificatePem()));

        await ProvisionAsync();

        Assert.Equal(before, _host.Variables[Ca]);
    }

    [Fact]
    public async Task A_new_CA_gets_the_nodes_a_new_certificate()
    {
        await ProvisionAsync();
        var before = _host.Variables[NodeCertificate];
        _host.Variables.Remove(Ca);

        await ProvisionAsync();

        Assert.NotEqual(before, _host.Variables[NodeCertificate], StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_CA_without_its_own_key_fails_the_deployment_and_is_not_replaced()
    {
        await ProvisionAsync();
        var before = _host.Variables[Ca];

        _host.Variables[CaKey] = _host.Variables[NodeCertificate];
        Assert.Contains("is not the key of", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
        _host.Variables.Remove(CaKey);
        Assert.Contains("tls-ca-key", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
        Assert.Equal(before, _host.Variables[Ca]);
    }

    [Fact]
    public async Task The_second_cluster_of_a_pair_does_not_create_a_CA_that_the_first_would_not_trust()
    {
        _host.Variables["BATON_PEER_NETWORK_ID"] = AzdEnvironment.PeerNetwork;

        Assert.Contains("Copy BATON_TLS_CA", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    /// <summary>Runs the hook, after which the nodes have a certificate of the CA for more than a year.</summary>
    private async Task ProvisionAsync()
    {
        await _host.PassesAsync(service: null, "preprovision");
        using var ca = X509Certificate2.CreateFromPem(Pem(Ca));
        using var node = X509Certificate2.CreateFromPem(Pem(NodeCertificate), Pem(NodeCertificate));
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(ca);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTimeIgnored = false;
        chain.ChainPolicy.VerificationTime = NewCertificate.SystemDate.UtcDateTime.AddDays(700);

        Assert.True(chain.Build(node));
        Assert.True(node.MatchesHostname("node.baton.internal", allowCommonName: false));
    }

    private string Pem(string variable) => Encoding.ASCII.GetString(Convert.FromBase64String(_host.Variables[variable]));
}
