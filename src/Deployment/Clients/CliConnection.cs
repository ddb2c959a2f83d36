using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Deployment.Hooks;
using Baton.Deployment.Tools;

namespace Baton.Deployment.Clients;

/// <summary>Runs <c>baton connect</c> for the cluster. That works without the CLI, so a failure only prints the command.</summary>
internal static class CliConnection
{
    public static async Task ConnectAsync(HookContext hook)
    {
        if (!hook.Dependencies.Tools.IsInstalled("baton"))
        {
            hook.Say($"To operate the cluster, install baton as docs/start/quick-start.md describes, and run:\n  {CommandLine(hook)}");
            return;
        }

        try
        {
            await ConnectInstalledAsync(hook);
        }
        catch (Exception e) when (e is DeploymentException or JsonException)
        {
            hook.Warn($"The CLI was not connected: {e.Message}\nTo connect it under a name of your choice, run:\n  {CommandLine(hook)}");
        }
    }

    private static async Task ConnectInstalledAsync(HookContext hook)
    {
        var saved = JsonNode.Parse(await RunAsync(hook, new("baton", "clusters", "--json")));
        if (saved?["clusters"] is not JsonObject profiles)
        {
            throw new DeploymentException("baton clusters --json printed no list of clusters.");
        }

        // Most first clusters have the id "a", and so has a local one.
        string[] names = [hook.Settings.Or("BATON_CLUSTER_ID", "a"), hook.Azd.EnvironmentName];
        var known = profiles.FirstOrDefault(profile => IsOfThisCluster(hook, profile.Value)).Key;
        var name = known ?? names.FirstOrDefault(name => !profiles.ContainsKey(name))
            ?? throw new DeploymentException($"other profiles have the names {string.Join(" and ", names)}.");
        hook.Say((await RunAsync(hook, Connect(hook, name))).Trim());

        // "connect" changes the default, which an upgrade must not.
        if (known is not null && (string?)saved["current"] is { } current && current != known)
        {
            await RunAsync(hook, new("baton", "clusters", "--use", current));
            hook.Say($"The default cluster is still {current}.");
        }
    }

    // A person's login stays theirs. A rebuilt cluster may have a new address, but has the same file.
    private static bool IsOfThisCluster(HookContext hook, JsonNode? profile) =>
        profile?["login"] is null
        && ((string?)profile?["secretsFile"] == hook.ClientFiles.Secrets
            || $"{profile?["controlPlane"]}".TrimEnd('/')
                .Equals(hook.Settings.Output("BATON_CONTROL_PLANE_URL").TrimEnd('/'), StringComparison.OrdinalIgnoreCase));

    private static ToolCommand Connect(HookContext hook, string name) => new(
        "baton",
        "connect", hook.ClientFiles.Secrets,
        "--name", name,
        "--url", hook.Settings.Output("BATON_CONTROL_PLANE_URL"),
        "--gateway", hook.Settings.Output("BATON_GATEWAY_URL"),
        "--ca-file", hook.ClientFiles.Ca,
        "--tls-server-name", hook.Settings.Output("BATON_TLS_SERVER_NAME"));

    // Double quotes keep spaces and a Windows path's backslashes in PowerShell, cmd and bash.
    private static string CommandLine(HookContext hook) =>
        $"baton {string.Join(' ', Connect(hook, hook.Azd.EnvironmentName).Arguments.Select(a => Path.IsPathRooted(a) ? $"\"{a}\"" : a))}";

    private static async Task<string> RunAsync(HookContext hook, ToolCommand command)
    {
        var result = await hook.RunAsync(command);
        return result.Succeeded ? result.Output : throw new DeploymentException(result.Text);
    }
}
