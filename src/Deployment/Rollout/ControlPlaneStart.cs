using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Azure.Core;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Rollout;

/// <summary>
/// Waits until the function app works, copies its keys into the Key Vault, and probes its triggers. A template cannot list the keys
/// reliably: the Functions host creates them, and it starts only once its roles apply.
/// </summary>
internal sealed class ControlPlaneStart(HookContext hook)
{
    private const string Version = "api-version=2024-04-01";

    private readonly string _app = hook.Settings.Output("BATON_CONTROL_PLANE_ID");
    private readonly string _keyName = hook.Settings.Or("BATON_FUNCTION_KEY_NAME", "default");
    private string _functionKey = "";
    private string _adminKey = "";

    public static Task CompleteAsync(HookContext hook) => new ControlPlaneStart(hook).RunAsync();

    private async Task RunAsync()
    {
        var retries = hook.NewRetries();
        await retries.UntilAsync("start the control plane", WhyUnhealthyAsync, CancellationToken.None);
        await retries.UntilAsync("list the function app's keys", ListKeysAsync, CancellationToken.None);
        await hook.WriteSecretAsync("function-key", _functionKey, retries);

        // The file for "baton connect".
        var file = new JsonObject
        {
            ["functionKey"] = _functionKey,
            ["adminKey"] = _adminKey,
            ["clientSecret"] = await hook.ReadSecretAsync("client-secret", retries),
            ["replicationSecret"] = await hook.ReadSecretAsync("replication-secret", retries),
        };

        // People copy the client secret from it, so a plus sign must stay one.
        var text = file.ToJsonString(new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        await hook.WriteSecretAsync("operator", text, retries);

        // Before any gateway or node is replaced: a node that fails during the rollout needs a failover.
        await ControlPlaneProbe.RunAsync(hook, _functionKey);
    }

    private async Task<string?> WhyUnhealthyAsync()
    {
        var health = await hook.ControlPlane().GetAsync("/api/health", CancellationToken.None);
        if (health.Succeeded)
        {
            return null;
        }

        // The platform caches a Key Vault reference that it failed to resolve for up to a day.
        var refresh = await hook.SendToAzureAsync(RequestMethod.Post, $"{_app}/config/configreferences/appsettings/refresh?{Version}");
        return refresh.Succeeded ? health.Failure : $"{health}; {refresh}";
    }

    private async Task<string?> ListKeysAsync()
    {
        var keys = await hook.SendToAzureAsync(RequestMethod.Post, $"{_app}/host/default/listkeys?{Version}");
        if (!keys.Succeeded)
        {
            return keys.Failure;
        }

        _functionKey = $"{keys.Json["functionKeys"]?[_keyName]}";
        _adminKey = $"{keys.Json["masterKey"]}";
        if (_functionKey.Length > 0 && _adminKey.Length > 0)
        {
            return null;
        }

        // Without a value, the host generates the key.
        var key = new JsonObject { ["properties"] = new JsonObject { ["name"] = _keyName } };
        var created = await hook.SendToAzureAsync(RequestMethod.Put, $"{_app}/host/default/functionkeys/{_keyName}?{Version}", key);
        return created.Failure ?? $"the host does not list its master key and the key {_keyName}";
    }
}
