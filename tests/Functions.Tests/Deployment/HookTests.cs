using System.Text.Json.Nodes;
using Baton.Deployment.Networks;
using Baton.Deployment.Rollout;
using Baton.Deployment.Settings;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The hooks, against scripted responses of Azure and of a broken cluster.</summary>
public sealed class HookTests : IDisposable
{
    private const string ListKeys = "POST /arm/app/host/default/listkeys";
    private const string Refresh = "POST /arm/app/config/configreferences/appsettings/refresh";
    private const string Keys = """{"masterKey": "master==", "functionKeys": {"default": "function=="}}""";
    private const string ClientSecret = """a "secret" with \ and $HOME""";

    private readonly HookHost _host = new();

    public HookTests()
    {
        _host.Variables["BATON_CONTROL_PLANE_ID"] = "/app";
        _host.Variables["BATON_NODES"] = "1";
        _host.Variables["BATON_OBSOLETE_ROLES"] = "/roles/1 /roles/2";
        _host.Variables["AZURE_AKS_CLUSTER_NAME"] = "aks";
        _host.Vault["client-secret"] = ClientSecret;
        _host.Vault["replication-secret"] = "replication";
        _host.Script(Refresh, (200, ""));
        _host.Script("POST /api/probes", (202, """{"id": "p"}"""));
        _host.Script("GET /api/probes/p", (200, """{"parts": [{"passed": true}]}"""));
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task The_keys_reach_the_vault_although_the_host_starts_late()
    {
        _host.Script("GET /api/health", (503, ""), (200, "{}"));
        _host.Script(ListKeys, (400, "Encountered an error (InternalServerError) from host runtime."), (200, Keys));

        var output = await _host.PassesAsync("control-plane", "postdeploy");

        Assert.Equal(["GET /api/health", Refresh, "GET /api/health", ListKeys, ListKeys], _host.Requests.Take(5));
        Assert.Equal("function==", _host.Vault["function-key"]);
        var file = JsonNode.Parse(_host.Vault["operator"])!.AsObject().Select(p => $"{p.Key}: {p.Value}");
        Assert.Equal(
            ["functionKey: function==", "adminKey: master==", $"clientSecret: {ClientSecret}", "replicationSecret: replication"], file);
        Assert.Equal("", output);
    }

    [Fact]
    public async Task The_keys_have_the_content_type_and_the_expiry_that_a_landing_zone_requires()
    {
        _host.Variables["BATON_SECRET_EXPIRY_DAYS"] = "90";
        _host.Script("GET /api/health", (200, "{}"));
        _host.Script(ListKeys, (200, Keys));

        await _host.PassesAsync("control-plane", "postdeploy");

        var limit = _host.Time.GetUtcNow().AddDays(90).ToUnixTimeSeconds();
        Assert.Equal(["text/plain", "text/plain"], _host.WrittenSecrets.Select(secret => (string?)secret["contentType"]));
        Every.Item(_host.WrittenSecrets, secret => Assert.InRange((long)secret["attributes"]!["exp"]!, limit - 86_400, limit));

        _host.Script("PUT /vault/secrets/function-key", (403, "ForbiddenByGovernancePolicy"));
        Assert.Contains("set BATON_SECRET_EXPIRY_DAYS", await _host.FailsAsync("control-plane", "postdeploy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_held_node_keeps_its_roles()
    {
        _host.Variables["BATON_HELD_NODES"] = "1";

        await _host.PassesAsync("node", "postdeploy");

        Assert.Empty(_host.Requests);
    }

    [Fact]
    public async Task The_probe_has_its_own_time_after_a_slow_start()
    {
        // The backoffs of the start add up to the timeout.
        _host.Variables["BATON_HOOK_TIMEOUT"] = "15";
        _host.Script("GET /api/health", [.. Enumerable.Repeat((503, ""), 4), (200, "{}")]);
        _host.Script(ListKeys, (200, Keys));
        _host.Script("POST /api/probes", (503, ""), (202, """{"id": "p"}"""));

        await _host.PassesAsync("control-plane", "postdeploy");

        Assert.Equal(2, _host.Requests.Count(request => request == "POST /api/probes"));
    }

    [Fact]
    public async Task A_new_name_for_the_function_key_creates_that_key()
    {
        _host.Variables["BATON_FUNCTION_KEY_NAME"] = "second";
        _host.Script("GET /api/health", (200, "{}"));
        _host.Script("PUT /arm/app/host/default/functionkeys/second", (201, "{}"));
        _host.Script(ListKeys, (200, Keys), (200, """{"masterKey": "master==", "functionKeys": {"default": "old", "second": "new"}}"""));

        await _host.PassesAsync("control-plane", "postdeploy");

        Assert.Contains("PUT /arm/app/host/default/functionkeys/second", _host.Requests, StringComparer.Ordinal);
        Assert.Equal("new", _host.Vault["function-key"]);
    }

    [Fact]
    public async Task A_control_plane_that_does_not_start_fails_the_deployment()
    {
        _host.Script("GET /api/health", (503, "Storage is unavailable."));

        var output = await _host.FailsAsync("control-plane", "postdeploy");

        Assert.Contains("/api/health returned 503 Storage is unavailable.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_without_a_function_key_fails_the_deployment_and_leaves_the_vault_unchanged()
    {
        _host.Script("GET /api/health", (200, "{}"));
        _host.Script(ListKeys, (200, """{"masterKey": "master==", "functionKeys": {}}"""));

        var output = await _host.FailsAsync("control-plane", "postdeploy");

        Assert.DoesNotContain("master==", output, StringComparison.Ordinal);
        Assert.DoesNotContain(_host.Requests, r => r.StartsWith("PUT /vault", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_queue_function_that_does_not_run_stops_the_deployment_before_the_nodes()
    {
        _host.Script("GET /api/health", (200, "{}"));
        _host.Script(ListKeys, (200, Keys));
        _host.Script("GET /api/probes/p", (200, """{"parts": [{"name": "urgent-failover", "passed": false}]}"""));

        var output = await _host.FailsAsync("control-plane", "postdeploy");

        Assert.Contains("urgent-failover did not handle the probe.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_subscription_gets_the_provider_that_the_function_apps_subnet_needs()
    {
        const string Provider = $"{HookHost.Subscription}/providers/Microsoft.App";
        _host.Only = nameof(AppProvider);
        _host.Script($"GET {Provider}", (200, """{"registrationState": "NotRegistered"}"""));
        _host.Script($"POST {Provider}/register", (403, "AuthorizationFailed"), (200, "{}"));

        Assert.Contains("az provider register", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
        Assert.Contains("its state is NotRegistered", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);

        _host.Script($"GET {Provider}", (503, ""), (200, """{"registrationState": "Registered"}"""));
        await _host.PassesAsync(service: null, "preprovision");
    }

    [Theory]
    [InlineData("preprovision")]
    [InlineData("predeploy")]
    public async Task Settings_from_before_another_machines_provisioning_are_not_applied(string hook)
    {
        const string Last = $"GET {HookHost.Group}/providers/Microsoft.Resources/deployments/provisioning";
        _host.Only = nameof(LastProvisioning);
        _host.Variables["BATON_PROVISIONING"] = "baton-a-1";
        _host.Script(Last, (404, ""), (503, ""), (200, """{"properties": {"outputs": {"name": {"value": "baton-a-2"}}}}"""));

        await _host.PassesAsync(service: null, hook);
        Assert.Contains("Cannot tell", await _host.FailsAsync(service: null, hook), StringComparison.Ordinal);
        Assert.Contains("azd env refresh", await _host.FailsAsync(service: null, hook), StringComparison.Ordinal);

        _host.Variables["BATON_PROVISIONING"] = "baton-a-2";
        await _host.PassesAsync(service: null, hook);
    }

    [Fact]
    public async Task A_resource_lock_does_not_fail_the_deployment_but_another_refusal_does()
    {
        _host.Variables["BATON_HOOK_TIMEOUT"] = "0";
        _host.Script("GET /arm/roles/1", (200, "{}"));
        _host.Script("DELETE /arm/roles/1", (409, """{"error": {"code": "ScopeLocked"}}"""), (403, "AuthorizationFailed"));

        Assert.Contains("A resource lock keeps", await _host.PassesAsync("node", "postdeploy"), StringComparison.Ordinal);
        Assert.Contains("403 AuthorizationFailed", await _host.FailsAsync("node", "postdeploy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Obsolete_roles_that_exist_are_deleted_after_the_rollout()
    {
        _host.Tools["kubectl"] = arguments => new(0, arguments);
        _host.Script("GET /arm/roles/1", (200, "{}"));
        _host.Script("DELETE /arm/roles/1", (200, "{}"));

        var output = await _host.PassesAsync("node", "postdeploy");

        Assert.StartsWith("--context aks --namespace baton rollout status statefulset/node ", output, StringComparison.Ordinal);
        Assert.Equal(["GET /arm/roles/1", "DELETE /arm/roles/1", "GET /arm/roles/2"], _host.Requests);
    }

    [Fact]
    public async Task A_rollout_that_does_not_finish_fails_the_deployment_and_leaves_the_old_nodes_their_roles()
    {
        _host.Tools["kubectl"] = arguments =>
            arguments.Contains("rollout", StringComparison.Ordinal) ? new(1) : new(0, "node-0 InvalidImageName");

        var output = await _host.FailsAsync("node", "postdeploy");

        Assert.Contains("node-0 InvalidImageName", output, StringComparison.Ordinal);
        Assert.Empty(_host.Requests);
    }

    [Fact]
    public async Task A_gateway_that_returns_another_message_fails_the_deployment()
    {
        _host.Vault["client-secret"] = "client";
        _host.Script("POST /metadata/commands", (200, "{}"));
        _host.Script("GET /metadata/topics/baton-deployment-check", (200, """{"topic": {"partitions": [{"channel": "c"}]}}"""));
        _host.Script("POST /channels/c/messages", (200, """{"firstLsn": 1}"""));
        _host.Script("GET /channels/c/messages", (200, """{"messages": [{"payload": "b2xk"}]}"""));

        var output = await _host.FailsAsync(service: null, "postdeploy");

        Assert.Contains("c returned another message than was written", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_client_secret_the_check_writes_only_with_a_token()
    {
        _host.Only = nameof(DeploymentCheck);
        _host.Variables["BATON_ACCEPT_CLIENT_SECRET"] = "false";
        _host.Vault.Clear();
        _host.Vault["function-key"] = "key";
        _host.Script("GET /health", (200, "{}"));
        _host.Script("POST /metadata/commands", (403, "no superuser"));

        Assert.Contains("No write was checked", await _host.PassesAsync(service: null, "postdeploy"), StringComparison.Ordinal);
        _host.Variables["BATON_TOKEN"] = "a.b.c";
        Assert.Contains("403 no superuser", await _host.FailsAsync(service: null, "postdeploy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secondary_that_cannot_be_read_fails_the_deployment()
    {
        _host.Vault["client-secret"] = "client";
        _host.Script("POST /metadata/commands", (409, """{"code": "ReplicateViolation"}"""));
        _host.Script("GET /metadata/topics", (200, """{"topics": [{"name": "orders"}]}"""));
        _host.Script("GET /metadata/topics/orders", (200, """{"topic": {"partitions": [{"channel": "orders-0"}]}}"""));
        _host.Script("GET /channels/orders-0/messages", (503, "no leader"));

        var output = await _host.FailsAsync(service: null, "postdeploy");

        Assert.Contains("returned 503 no leader", output, StringComparison.Ordinal);
    }
}
