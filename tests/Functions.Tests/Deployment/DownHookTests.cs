using Baton.Deployment.Settings;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="KeptValues"/>, around an <c>azd down</c> that deletes every output from the environment.</summary>
public sealed class DownHookTests : IDisposable
{
    private static readonly Dictionary<string, string> Settings = new(StringComparer.Ordinal)
    {
        ["BATON_CLUSTER_ID"] = "b",
        ["BATON_ACCEPT_CLIENT_SECRET"] = "false",
        ["BATON_OIDC_SUPERUSERS"] = """role:"A" \ $HOME""",
        ["BATON_PACE_MS"] = "",
        ["BATON_PEER_NETWORK_ID"] = AzdEnvironment.PeerNetwork,
        ["BATON_TLS_CA"] = "Y2E=",
    };

    private static readonly string[] OfResources = ["BATON_NETWORK_ID", "BATON_PEERED_NETWORK_ID", "BATON_BLOB_URL"];

    private readonly HookHost _host = new();

    public DownHookTests()
    {
        foreach (var name in Settings.Keys.Concat(OfResources))
        {
            _host.Variables[name] = Settings.GetValueOrDefault(name, "deleted");
        }

        _host.Variables["BATON_CURRENT_CLIENT_SECRET"] = "local";
        _host.Variables["BATON_PAIRED"] = "true";
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task The_settings_the_CA_and_the_vaults_secrets_outlive_the_cluster()
    {
        (_host.Vault["client-secret"], _host.Vault["tls-ca-key"], _host.Vault["kafka-certificate"]) = ("rotated", "key", "certificate");
        _host.Vault["schema-password"] = "password";

        Assert.Equal("", await DownAsync());

        Every.Item(Settings, setting => Assert.Equal(setting.Value, _host.Variables[setting.Key]));
        Assert.Empty(OfResources.Intersect(_host.Variables.Keys, StringComparer.Ordinal));
        Assert.Equal("rotated", _host.Variables["BATON_CURRENT_CLIENT_SECRET"]);
        Assert.Equal("password", _host.Variables["BATON_SCHEMA_REGISTRY_PASSWORD"]);
        Assert.Equal(("key", "certificate"), (_host.Variables["BATON_TLS_CA_KEY"], _host.Variables["BATON_KAFKA_CERTIFICATE"]));
        Assert.Equal("", _host.Variables["BATON_KEPT_VALUES"]);
    }

    [Fact]
    public async Task A_rebuilt_cluster_gets_no_outdated_certificate_key_or_alternate()
    {
        using var old = new NewCertificate("any");
        using var renewed = new NewCertificate("any", toDay: 5);
        _host.Variables["BATON_KAFKA_CERTIFICATE"] = _host.Variables["BATON_TLS_CA_KEY"] = old.Pem;
        _host.Vault["kafka-certificate"] = _host.Vault["tls-ca-key"] = _host.Variables["BATON_TLS_CA"] = renewed.Pem;
        _host.Variables["BATON_ALTERNATE_CLIENT_SECRET"] = "revoked";
        _host.Vault["client-secret"] = _host.Vault["alternate-client-secret"] = "rotated";

        await DownAsync();

        Assert.Equal(renewed.Pem, _host.Variables["BATON_KAFKA_CERTIFICATE"]);
        Assert.Equal(renewed.Pem, _host.Variables["BATON_TLS_CA_KEY"]);
        Assert.Equal("", _host.Variables["BATON_ALTERNATE_CLIENT_SECRET"]);
    }

    [Fact]
    public async Task A_closed_vault_does_not_prevent_the_deletion()
    {
        _host.Script("GET /vault/secrets/cluster-secret", (403, "ForbiddenByConnection"));

        Assert.Contains("cannot be read", await DownAsync(), StringComparison.Ordinal);

        Assert.Equal(("b", "local"), (_host.Variables["BATON_CLUSTER_ID"], _host.Variables["BATON_CURRENT_CLIENT_SECRET"]));
    }

    [Fact]
    public async Task A_deletion_that_is_declined_has_changed_nothing_in_Azure_and_no_setting()
    {
        _host.Vault["client-secret"] = "rotated";
        var before = _host.Variables.ToList();

        await _host.PassesAsync(service: null, "predown");

        Assert.Equal("BATON_KEPT_VALUES", Assert.Single(_host.Variables.Except(before)).Key);
        Assert.DoesNotContain(_host.Requests, request => !request.StartsWith("GET ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_locked_storage_account_stops_the_deletion_until_the_lock_is_gone()
    {
        const string Id = "/storage/providers/Microsoft.Authorization/locks/baton-data";
        _host.Variables["BATON_STORAGE_ID"] = "/storage";
        _host.Script($"GET /arm{Id}", (200, "{}"), (404, ""));

        Assert.Contains($"az lock delete --ids {Id}", await _host.FailsAsync(service: null, "predown"), StringComparison.Ordinal);
        Assert.Equal("", await DownAsync());
    }

    private async Task<string> DownAsync()
    {
        var output = await _host.PassesAsync(service: null, "predown");
        foreach (var name in Settings.Keys.Concat(OfResources))
        {
            _host.Variables.Remove(name);
        }

        return output + await _host.PassesAsync(service: null, "postdown");
    }
}
