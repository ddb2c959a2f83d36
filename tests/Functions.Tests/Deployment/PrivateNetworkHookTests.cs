using Baton.Deployment.Networks;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="PrivateNetwork"/>, against the responses of public addresses and of private endpoints.</summary>
public sealed class PrivateNetworkHookTests : IDisposable
{
    private const string ReadSecret = "GET /vault/secrets/client-secret";
    private const string Outside = "this machine is outside the cluster's network";

    private readonly HookHost _host = new();

    public PrivateNetworkHookTests()
    {
        _host.Only = nameof(PrivateNetwork);
        _host.Variables["BATON_PRIVATE_NETWORK"] = "true";
        _host.Vault["client-secret"] = "never printed";
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task A_public_cluster_is_not_checked()
    {
        _host.Variables.Remove("BATON_PRIVATE_NETWORK");

        Assert.Equal("", await _host.PassesAsync(service: null, "predeploy"));
        Assert.Empty(_host.Requests);
    }

    [Fact]
    public async Task Inside_the_network_a_role_that_does_not_apply_yet_and_an_empty_app_pass()
    {
        _host.Script(ReadSecret, Forbidden("ForbiddenByRbac"));
        _host.Script("GET /api/health", (404, ""));

        Assert.Equal("", await _host.PassesAsync(service: null, "predeploy"));
    }

    [Fact]
    public async Task The_vaults_public_address_stops_a_deployment_but_not_a_provisioning()
    {
        _host.Script(ReadSecret, Forbidden("ForbiddenByConnection"));

        Assert.Contains(Outside, await _host.FailsAsync(service: null, "predeploy"), StringComparison.Ordinal);
        Assert.Contains(Outside, await _host.PassesAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_function_apps_public_address_stops_a_deployment()
    {
        _host.Script("GET /api/health", (403, "Ip Forbidden"));

        var output = await _host.FailsAsync(service: null, "predeploy");

        Assert.Contains($"{_host.Variables["BATON_CONTROL_PLANE_URL"]} returned 403", output, StringComparison.Ordinal);
        Assert.DoesNotContain(_host.Vault["client-secret"], output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_endpoint_without_a_route_stops_a_deployment()
    {
        _host.Script(ReadSecret, (HookHost.NoResponse, "Connection timed out"));

        Assert.Contains("Connection timed out", await _host.FailsAsync(service: null, "predeploy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_provisioning_says_how_it_will_end()
    {
        _host.Variables.Remove("BATON_KEY_VAULT_URL");

        Assert.Contains("then fails when kubectl", await _host.PassesAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    private static (int, string) Forbidden(string code) => (403, $$"""{"error": {"innererror": {"code": "{{code}}"} } }""");
}
