using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Baton.Deployment.Certificates;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The Kafka port's certificate from the deployment's CA, and the user's own.</summary>
public sealed class KafkaCertificateTests : IDisposable
{
    private const string Secret = "kafka-certificate";
    private const string Own = "BATON_KAFKA_CERTIFICATE";

    private readonly HookHost _host = new();

    public KafkaCertificateTests() => _host.HasProvisionedKafkaPort();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task A_certificate_is_issued_once_and_again_for_a_new_name_a_new_CA_or_in_its_last_year()
    {
        Assert.True(await IssuesAsync(HookHost.ClusterHost));
        Assert.False(await IssuesAsync(HookHost.ClusterHost));

        _host.Variables["BATON_KAFKA_HOST"] = "a.example.com";
        _host.Variables["BATON_KAFKA_PAIR_HOST"] = "pair.example.com";
        Assert.True(await IssuesAsync(HookHost.ClusterHost, "a.example.com", "pair.example.com"));

        _host.UseCa(PrivateCa.Create(_host.Time.GetUtcNow()));
        Assert.True(await IssuesAsync());

        var clock = new FakeTimeProvider(_host.Time.GetUtcNow().AddDays(364));
        _host.Time = clock;
        Assert.False(await IssuesAsync());
        clock.Advance(TimeSpan.FromDays(2));
        Assert.True(await IssuesAsync());
    }

    [Fact]
    public async Task A_users_RSA_CA_from_a_Windows_editor_issues_it()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=Company", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var ca = request.CreateSelfSigned(_host.Time.GetUtcNow().AddDays(-1), _host.Time.GetUtcNow().AddDays(400));
        _host.UseCa((Saved(ca.ExportCertificatePem()), Saved(key.ExportRSAPrivateKeyPem())));

        Assert.True(await IssuesAsync(HookHost.ClusterHost));
        Assert.False(await IssuesAsync());

        static string Saved(string pem) => EncodedFile.Encode($"\uFEFF{pem.ReplaceLineEndings("\r\n")}");
    }

    [Fact]
    public async Task A_users_own_certificate_replaces_the_generated_one_and_is_never_replaced_by_one()
    {
        using var own = new NewCertificate("other.example.com");
        await IssuesAsync();
        _host.HasResources("kv-baton-x");
        _host.Script("GET /arm/kv-baton-x", (200, """{"properties": {"vaultUri": "https://own.vault.invalid/"}}"""));
        _host.Variables[Own] = own.Pem;

        await _host.PassesAsync(service: null, "preprovision");
        Assert.Equal(own.Pem, _host.Variables[Own]);

        // On another machine, and long after it has expired.
        _host.Vault[Secret] = own.Pem;
        _host.Variables.Remove(Own);
        _host.Time = new FakeTimeProvider(own.Expiry.AddYears(1));
        await _host.PassesAsync(service: null, "predeploy");
        Assert.Equal(own.Pem, _host.Vault[Secret]);
    }

    [Fact]
    public async Task A_rebuilt_cluster_does_not_take_the_generated_certificate_for_the_users_own()
    {
        await IssuesAsync();

        await _host.PassesAsync(service: null, "predown");
        await _host.PassesAsync(service: null, "postdown");

        Assert.DoesNotContain(Own, _host.Variables.Keys);
    }

    [Fact]
    public async Task Nothing_is_written_for_a_closed_or_unprovisioned_port_or_while_the_vault_refuses_to_be_read()
    {
        _host.Script($"GET /vault/secrets/{Secret}", (404, ""), (403, "ForbiddenByRbac"));
        Assert.Contains("Run azd up", await _host.FailsAsync(service: null, "predeploy"), StringComparison.Ordinal);
        Assert.Contains("ForbiddenByRbac", await _host.FailsAsync(service: null, "predeploy"), StringComparison.Ordinal);

        _host.Variables["BATON_KAFKA"] = "false";
        await _host.PassesAsync(service: null, "predeploy");

        Assert.Empty(_host.WrittenSecrets);
    }

    /// <summary>Runs the hook, after which the vault has a certificate of the CA for these hosts.</summary>
    private async Task<bool> IssuesAsync(params string[] hosts)
    {
        var before = _host.Vault[Secret];
        Assert.DoesNotContain("PRIVATE", await _host.PassesAsync(service: null, "predeploy"), StringComparison.Ordinal);
        var pem = Encoding.ASCII.GetString(Convert.FromBase64String(_host.Vault[Secret]));
        using var certificate = X509Certificate2.CreateFromPem(pem, pem);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(EncodedFile.PemCertificates(_host.Variables["BATON_TLS_CA"]));
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTime = _host.Time.GetUtcNow().UtcDateTime.AddDays(300);

        Assert.True(chain.Build(certificate));
        Assert.DoesNotContain(hosts, host => !certificate.MatchesHostname(host, allowCommonName: false));
        return before != _host.Vault[Secret];
    }
}
