using Baton.Deployment.Azd;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// The values that the shell hooks of 0.10.0 stored, with a Kafka certificate from <c>openssl pkcs12 -export -legacy</c>. Its keys belong
/// to no deployment.
/// </summary>
public sealed class ReleasedEnvironmentTests : IDisposable
{
    private const string Kafka = "BATON_KAFKA_CERTIFICATE";

    private readonly HookHost _host = new() { Time = new FakeTimeProvider(new(2027, 2, 1, 0, 0, 0, TimeSpan.Zero)) };

    private readonly IReadOnlyDictionary<string, string> _released =
        DotEnv.Parse(File.ReadAllText(Path.Combine(CompiledInfra.Repository, "tests/Functions.Tests/Deployment/Released/0.10.0.env")));

    public ReleasedEnvironmentTests()
    {
        foreach (var (name, value) in _released)
        {
            _host.Variables[name] = value;
        }
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Its_CA_certificates_secrets_and_digests_stay()
    {
        await _host.PassesAsync(service: null, "preprovision");
        await _host.PassesAsync(service: null, "postprovision");

        Assert.Empty(_released.Except(_host.Variables));
    }

    [Fact]
    public async Task Its_CA_renews_the_nodes_certificate()
    {
        const string Node = "BATON_TLS_NODE_CERTIFICATE";
        _host.Time = new FakeTimeProvider(_host.Time.GetUtcNow().AddYears(1));

        await _host.PassesAsync(service: null, "preprovision");
        var renewed = _host.Variables[Node];
        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal(Node, Assert.Single(_released.Except(_host.Variables)).Key);
        Assert.Equal(renewed, _host.Variables[Node]);
    }

    [Fact]
    public async Task The_dates_of_a_PFX_file_with_legacy_ciphers_are_read()
    {
        _host.HasResources("kv-baton-x");
        _host.Script("GET /arm/kv-baton-x", (200, """{"properties": {"vaultUri": "https://own.vault.invalid/"}}"""));
        _host.Vault["kafka-certificate"] = _released[Kafka];
        _host.Variables[Kafka] = "edited";

        Assert.Contains("Vault's (valid from 2027-01-08 ", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_it_kept_before_a_deletion_is_restored()
    {
        string[] outputs = ["BATON_CLUSTER_ID", "BATON_OIDC_SUPERUSERS", "BATON_TLS_CA"];
        Array.ForEach(outputs, name => _host.Variables.Remove(name));

        await _host.PassesAsync(service: null, "postdown");

        Assert.Equal(["a", "role:$Admin", _released["BATON_TLS_CA"]], outputs.Select(name => _host.Variables[name]));
    }
}
