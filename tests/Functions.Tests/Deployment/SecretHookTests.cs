using System.Text;
using System.Text.Json.Nodes;
using Baton.Deployment.Certificates;
using Baton.Deployment.Secrets;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="ClusterSecrets"/> never gives a cluster that exists a new secret or CA, nor an outdated one.</summary>
public sealed class SecretHookTests : IDisposable
{
    private const string Client = "BATON_CURRENT_CLIENT_SECRET";
    private const string Alternate = "BATON_ALTERNATE_CLIENT_SECRET";
    private const string Ca = "BATON_TLS_CA";
    private const string CaKey = "BATON_TLS_CA_KEY";
    private const string Kafka = "BATON_KAFKA_CERTIFICATE";
    private const string Resources = $"GET {HookHost.Group}/resources";
    private const string Old = "client-secret-$HOME-value";
    private const string New = "rotated-secret-value";

    private static readonly string[] Kinds = ["cluster", "replication", "client", "gateway"];

    private readonly HookHost _host = new();

    private IEnumerable<string?> Secrets => Kinds.Select(kind => _host.Variables.GetValueOrDefault(Variable(kind)));

    public SecretHookTests() => _host.Only = nameof(ClusterSecrets);

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task A_new_cluster_gets_four_secrets_which_a_retry_keeps_although_the_vault_is_still_closed()
    {
        await PassesAsync();
        var generated = Secrets.ToList();
        HasVault();
        _host.Script("GET /vault/secrets/cluster-secret", (403, "ForbiddenByRbac"));

        Assert.Contains("could not be compared", await PassesAsync(), StringComparison.Ordinal);
        Assert.Equal(4, generated.Where(secret => secret?.Length >= 32).Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(generated, Secrets, StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_first_provisioning_that_failed_elsewhere_keeps_the_secrets_that_it_wrote()
    {
        HasVault();
        _host.Vault["client-secret"] = Old;

        await PassesAsync();

        Assert.Equal(Old, _host.Variables[Client]);
        Every.Item(Secrets, Assert.NotNull);
    }

    [Fact]
    public async Task A_refreshed_environment_gets_the_vaults_secrets_and_issues_a_certificate_from_the_same_CA()
    {
        var (ca, key) = await NewCaAsync();
        HasCluster();
        (_host.Variables[Ca], _host.Vault["tls-ca-key"], _host.Only) = (ca, key, null);

        await PassesAsync();

        Assert.Equal(Kinds.Select(Stored), Secrets, StringComparer.Ordinal);
        Assert.Equal((ca, key), (_host.Variables[Ca], _host.Variables[CaKey]));
        Assert.NotEmpty(_host.Variables["BATON_TLS_NODE_CERTIFICATE"]);
    }

    [Fact]
    public async Task An_environment_that_lacks_the_clusters_settings_or_id_is_stopped()
    {
        HasCluster();
        _host.Variables["BATON_CLUSTER_ID"] = "b";
        await StopsAsync("rg-baton-a holds cluster a.");

        _host.Variables.Remove("BATON_NODE_POOL");
        await StopsAsync("Run: azd env refresh");
    }

    [Fact]
    public async Task A_failed_check_for_existence_generates_nothing()
    {
        foreach (var response in new[] { (403, "AuthorizationFailed"), (404, "SubscriptionNotFound"), (503, "") })
        {
            _host.Script(Resources, response);
            await StopsAsync("Cannot tell whether the cluster exists");
        }

        _host.Script(Resources, (200, "<html>"));
        await StopsAsync("");
        _host.Variables.Remove("AZURE_SUBSCRIPTION_ID");
        await StopsAsync("azd env set AZURE_SUBSCRIPTION_ID");
    }

    [Fact]
    public async Task A_cluster_on_the_second_page_of_the_resources_is_found()
    {
        HasCluster();
        _host.Script(
            Resources,
            (200, """{"value": [], "nextLink": "https://azure.invalid/resources?api-version=1&%24skiptoken=2"}"""),
            (200, HookHost.ResourceList("kv-baton-x").ToJsonString()));

        await PassesAsync();

        Assert.Equal(Old, _host.Variables[Client]);
    }

    [Fact]
    public async Task A_secret_that_cannot_be_read_or_is_gone_is_not_generated()
    {
        HasCluster();
        foreach (var (status, advice) in new[] { (403, "Key Vault Secrets User on kv-baton-x"), (500, "Failed to read"), (404, "Recover") })
        {
            _host.Script("GET /vault/secrets/cluster-secret", (status, ""));
            await StopsAsync(advice);
        }

        _host.HasResources("aks-baton-x");
        await StopsAsync("Recover");
    }

    [Fact]
    public async Task The_gateways_secret_is_generated_only_for_a_cluster_that_never_had_one()
    {
        HasCluster();
        _host.Vault.TryRemove("gateway-secret", out _);
        _host.Variables.Remove(Ca);
        await StopsAsync("Recover");
        _host.Vault.TryRemove("alternate-gateway-secret", out _);
        _host.Vault["node-certificate"] = "certificate";
        await StopsAsync("Recover");
        _host.Vault.TryRemove("node-certificate", out _);

        await PassesAsync();

        Assert.Equal(Old, _host.Variables[Client]);
        Assert.NotEmpty(_host.Variables[Variable("gateway")]);
    }

    [Fact]
    public async Task Secrets_in_azds_configuration_carry_over_unchecked_only_from_outside_a_private_network()
    {
        HasCluster();
        _host.Variables.Remove("BATON_NODE_POOL");
        _host.Script("GET /vault/secrets/cluster-secret", (403, "ForbiddenByConnection"));
        _host.Configure(new(Kinds.Select(kind => KeyValuePair.Create($"{kind}Secret", (JsonNode?)Stored(kind)))));
        await StopsAsync("may be outdated");

        _host.Variables["BATON_PRIVATE_NETWORK"] = "true";
        await PassesAsync();

        Assert.Equal(Kinds.Select(Stored), Secrets, StringComparer.Ordinal);
    }

    [Fact]
    public async Task The_configuration_still_shares_and_rotates_a_secret_but_never_overrides_the_vault_otherwise()
    {
        _host.Configure(new() { ["clientSecret"] = New });
        await PassesAsync();
        Assert.Equal(New, _host.Variables[Client]);

        HasCluster();
        Array.ForEach(Kinds, kind => _host.Variables.Remove(Variable(kind)));
        Assert.Contains("Ignoring infra.parameters.clientSecret", await PassesAsync(), StringComparison.Ordinal);
        Assert.Equal(Old, _host.Variables[Client]);

        _host.Variables[Alternate] = Old;
        await PassesAsync();
        Assert.Equal(New, _host.Variables[Client]);
    }

    [Fact]
    public async Task Each_step_of_a_rotation_passes()
    {
        HasCluster();
        foreach (var (current, alternate) in new[] { (Old, New), (New, Old), (New, "") })
        {
            (_host.Variables[Client], _host.Variables[Alternate]) = (current, alternate);
            await PassesAsync();

            Assert.Equal((current, alternate), (_host.Variables[Client], _host.Variables[Alternate]));
            await ProvisionedAsync();
            (_host.Vault["client-secret"], _host.Vault["alternate-client-secret"]) = (current, alternate.Length > 0 ? alternate : current);
        }
    }

    [Fact]
    public async Task A_copy_from_before_a_rotation_neither_ends_nor_reverts_it()
    {
        HasCluster();
        (_host.Variables[Client], _host.Vault["alternate-client-secret"]) = (Old, New);
        await StopsAsync("Another machine is rotating client-secret.");

        _host.Vault["client-secret"] = New;
        await StopsAsync($"azd env set {Client} \"\"");

        _host.Variables[Client] = "";
        await PassesAsync();
        Assert.Equal(New, _host.Variables[Client]);
    }

    [Fact]
    public async Task A_secret_that_the_template_cannot_take_is_refused()
    {
        foreach (var value in new[] { "short-value", "a \"quoted\" secret-value" })
        {
            _host.Variables[Variable("cluster")] = value;
            await StopsAsync("needs 16 characters or more");
        }
    }

    [Fact]
    public async Task A_clusters_CA_is_replaced_only_while_it_stays_trusted()
    {
        var (old, next) = (await NewCaAsync(), await NewCaAsync());
        HasCluster();
        _host.Vault["tls-ca-key"] = old.Key;
        _host.Variables.Remove(Ca);
        await StopsAsync("The cluster has a CA");

        (_host.Variables[Ca], _host.Variables[CaKey]) = next;
        await StopsAsync("would no longer be trusted");

        _host.Variables["BATON_TLS_OTHER_CA"] = old.Certificate;
        await PassesAsync();
    }

    [Theory]
    [InlineData(Old, New, New, "")]
    [InlineData(New, Old, New, "")]
    [InlineData(Old, "", Old, New)]
    public async Task An_unchanged_environment_follows_a_rotation_that_another_machine_has_continued(
        string own, string ownAlternate, string current, string alternate)
    {
        HasCluster();
        _host.Variables[Client] = own;
        _host.Variables[Alternate] = ownAlternate;
        await ProvisionedAsync();
        _host.Vault["client-secret"] = current;
        _host.Vault["alternate-client-secret"] = alternate.Length > 0 ? alternate : current;

        await PassesAsync();

        Assert.Equal((current, alternate), (_host.Variables[Client], _host.Variables[Alternate]));
    }

    [Theory]
    [InlineData(-5, 1)]
    [InlineData(-5, 9)]
    [InlineData(-1, 1)]
    public async Task A_Kafka_certificate_that_starts_or_ends_earlier_replaces_the_vaults_only_on_request(int fromDay, int toDay)
    {
        using var own = new NewCertificate("kafka", fromDay, toDay);
        using var stored = new NewCertificate("kafka", fromDay: -3, toDay: 5);
        HasCluster();
        _host.Variables[Kafka] = own.Pem;
        _host.Vault["kafka-certificate"] = stored.Pfx;

        var advice = (await _host.FailsAsync(service: null, "preprovision")).TrimEnd().Split(' ');
        _host.Variables[advice[^2]] = advice[^1];
        await PassesAsync();

        Assert.Equal(own.Pem, _host.Variables[Kafka]);
    }

    [Fact]
    public async Task A_renewed_Kafka_certificate_is_provisioned_once_and_then_yields_to_the_vault()
    {
        using var stored = new NewCertificate("kafka", fromDay: -3);
        using var renewed = new NewCertificate("kafka", toDay: 5);
        HasCluster();
        _host.Variables[Kafka] = renewed.Pfx;
        _host.Vault["kafka-certificate"] = stored.Pem;
        await PassesAsync();
        Assert.Equal(renewed.Pfx, _host.Variables[Kafka]);

        await ProvisionedAsync();
        await PassesAsync();
        Assert.Equal("", _host.Variables[Kafka]);
    }

    [Fact]
    public async Task A_Kafka_certificate_is_not_provisioned_unchecked_from_outside_a_private_network()
    {
        HasCluster();
        _host.Variables["BATON_PRIVATE_NETWORK"] = "true";
        _host.Variables[Kafka] = "any";
        _host.Script("GET /vault/secrets/kafka-certificate", (403, "ForbiddenByConnection"));

        await StopsAsync($"{Kafka} may be outdated");
    }

    [Fact]
    public async Task The_nodes_keep_a_certificate_that_another_machine_has_renewed()
    {
        using var own = new NewCertificate("node");
        using var renewed = new NewCertificate("node", toDay: 5);
        HasCluster();
        _host.Variables["BATON_TLS_NODE_CERTIFICATE"] = own.Pem;
        _host.Vault["node-certificate"] = await File.ReadAllTextAsync(renewed.File);

        await PassesAsync();

        var provisioned = Convert.FromBase64String(_host.Variables["BATON_TLS_NODE_CERTIFICATE"]);
        Assert.Equal(_host.Vault["node-certificate"], Encoding.ASCII.GetString(provisioned));
    }

    private static string Variable(string kind) => $"BATON_CURRENT_{kind.ToUpperInvariant()}_SECRET";

    private static string Stored(string kind) => $"{kind}-secret-$HOME-value";

    private static async Task<(string Certificate, string Key)> NewCaAsync()
    {
        using var other = new HookHost();
        other.Only = nameof(NodeCertificate);
        await other.PassesAsync(service: null, "preprovision");
        return (other.Variables[Ca], other.Variables[CaKey]);
    }

    private void HasVault()
    {
        _host.HasResources("kv-baton-x");
        _host.Script("GET /arm/kv-baton-x", (200, $$"""{"properties": {"vaultUri": "{{_host.Variables["BATON_KEY_VAULT_URL"]}}"} }"""));
        _host.Variables.Remove("BATON_KEY_VAULT_URL");
    }

    /// <summary>A running cluster, and an environment after <c>azd env refresh</c>.</summary>
    private void HasCluster()
    {
        HasVault();
        _host.HasResources("kv-baton-x", "aks-baton-x");
        (_host.Variables["BATON_NODE_POOL"], _host.Variables[Ca]) = ("nodes", "ca");
        foreach (var kind in Kinds)
        {
            _host.Vault[$"{kind}-secret"] = _host.Vault[$"alternate-{kind}-secret"] = Stored(kind);
        }
    }

    private async Task<string> PassesAsync()
    {
        var output = await _host.PassesAsync(service: null, "preprovision");
        Every.Item(Secrets, secret => Assert.DoesNotContain(secret!, output, StringComparison.Ordinal));
        return output;
    }

    private async Task ProvisionedAsync()
    {
        _host.Only = null;
        await _host.PassesAsync(service: null, "postprovision");
        _host.Only = nameof(ClusterSecrets);
    }

    private async Task StopsAsync(string advice)
    {
        var before = Secrets.ToList();
        var output = await _host.FailsAsync(service: null, "preprovision");

        Assert.Contains(advice, output, StringComparison.Ordinal);
        Assert.DoesNotContain("-value", output, StringComparison.Ordinal);
        Assert.Equal(before, Secrets, StringComparer.Ordinal);
    }
}
