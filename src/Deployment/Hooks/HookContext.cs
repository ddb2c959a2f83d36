using System.Globalization;
using System.Text.Json.Nodes;
using Azure.Core;
using Baton.Deployment.Azd;
using Baton.Deployment.Clients;
using Baton.Deployment.Requests;
using Baton.Deployment.Tools;

namespace Baton.Deployment.Hooks;

/// <summary>What the steps of a hook work with. Nothing cancels them: Ctrl-C ends the process.</summary>
internal sealed class HookContext
{
    private JsonApi? _resourceManager;
    private Vault? _vault;

    public required DeploymentDependencies Dependencies { get; init; }

    /// <summary>azd's environment, on top of the variables of the user's shell.</summary>
    public required AzdSettings Settings { get; init; }

    /// <summary>The folder of <c>azure.yaml</c>.</summary>
    public required string ProjectFolder { get; init; }

    public required string HomeFolder { get; init; }

    public required TextWriter Output { get; init; }

    public required TextWriter Error { get; init; }

    public ClientFiles ClientFiles
    {
        get => field ?? new(Azd.EnvironmentFolder);
        init;
    }

    public AzdCli Azd => new(Dependencies.Tools, ProjectFolder, Settings.Output("AZURE_ENV_NAME"));

    public DateTimeOffset Now => Dependencies.Time.GetUtcNow();

    /// <summary>How long a step waits for Azure or for the cluster.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(int.Parse(Settings.Or("BATON_HOOK_TIMEOUT", "600"), CultureInfo.InvariantCulture));

    /// <summary>The vault that the last provisioning has named.</summary>
    public Vault Vault => _vault ??= new(Dependencies, Settings.Output("BATON_KEY_VAULT_URL"));

    public void Say(string message) => Output.WriteLine(message);

    public void Warn(string message) => Error.WriteLine(message);

    /// <summary>Starts a deadline of <see cref="Timeout"/>.</summary>
    public Retries NewRetries() => new(Dependencies.Time, Timeout);

    public Task SetAsync(string name, string value) => SetAsync(new Dictionary<string, string>(StringComparer.Ordinal) { [name] = value });

    /// <summary>Stores values in azd's environment and in <see cref="Settings"/>.</summary>
    public async Task SetAsync(IReadOnlyDictionary<string, string> values)
    {
        await Azd.SetValuesAsync(values, CancellationToken.None);
        foreach (var (name, value) in values)
        {
            Settings[name] = value;
        }
    }

    public Task<ToolResult> RunAsync(ToolCommand command) => Dependencies.Tools.RunAsync(command, CancellationToken.None);

    public Task<Reply> GetResourceAsync(string path) => SendToAzureAsync(RequestMethod.Get, path);

    /// <summary>A request to Resource Manager. Only a provisioning tells the address of another cloud than the public one.</summary>
    public Task<Reply> SendToAzureAsync(RequestMethod method, string path, JsonNode? body = null)
    {
        var url = Settings.Or("BATON_RESOURCE_MANAGER_URL", JsonApi.PublicResourceManager);
        _resourceManager ??= JsonApi.ResourceManager(Dependencies, url);
        return _resourceManager.SendAsync(method, path, body, CancellationToken.None);
    }

    /// <summary>The control plane's routes, which begin with <c>/api</c>.</summary>
    public JsonApi ControlPlane(string? functionKey = null) =>
        new(Dependencies, Settings.Output("BATON_CONTROL_PLANE_URL"), functionKey is null ? null : new("x-functions-key", functionKey));

    public JsonApi Gateway(string? token = null) =>
        new(Dependencies, Settings.Output("BATON_GATEWAY_URL"), token is null ? null : new("Authorization", $"Bearer {token}"));

    /// <summary>Asks the control plane of a cluster that may be new or broken. Null if the environment knows none.</summary>
    /// <returns>Its reply, or the vault's failure. Before the first deployment, the key or the route is missing: 404.</returns>
    public async Task<Reply?> AskRunningClusterAsync(string path)
    {
        if (!Settings.Has("BATON_CONTROL_PLANE_URL") || !Settings.Has("BATON_KEY_VAULT_URL"))
        {
            return null;
        }

        var (reply, key) = await Vault.GetAsync("function-key", CancellationToken.None);
        return reply.Succeeded ? await ControlPlane(key).GetAsync(path, CancellationToken.None) : reply;
    }

    /// <summary>Reads a secret, and waits for a new role to apply.</summary>
    public async Task<string> ReadSecretAsync(string name, Retries retries)
    {
        var secret = "";
        await retries.UntilAsync($"read {name} from the Key Vault", ReadAsync, CancellationToken.None);
        return secret;

        async Task<string?> ReadAsync()
        {
            (var reply, secret) = await Vault.GetAsync(name, CancellationToken.None);
            return reply.Failure;
        }
    }

    /// <summary>Writes a secret. A new role applies after a while, but a policy keeps refusing.</summary>
    public Task WriteSecretAsync(string name, string value, Retries retries)
    {
        var expiryDays = int.Parse(Settings.Or("BATON_SECRET_EXPIRY_DAYS", "0"), CultureInfo.InvariantCulture);
        return retries.UntilAsync($"write {name} to the Key Vault", WriteAsync, CancellationToken.None);

        async Task<string?> WriteAsync()
        {
            var reply = await Vault.SetAsync(name, value, expiryDays, CancellationToken.None);
            return reply.Succeeded || !reply.Mentions("ForbiddenByGovernancePolicy")
                ? reply.Failure
                : throw new DeploymentException(
                    $"A policy refuses the secret {name}: {reply}\n"
                    + "If it limits the validity, set BATON_SECRET_EXPIRY_DAYS, and run azd up.");
        }
    }
}
