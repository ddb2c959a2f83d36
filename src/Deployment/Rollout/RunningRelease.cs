using System.Text.Json.Nodes;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;

namespace Baton.Deployment.Rollout;

/// <summary>
/// Refuses to roll this release into a cluster with servers that are older than the previous one. A cluster whose nodes are stopped passes:
/// azd replaces the control plane and the gateways before it starts a node.
/// </summary>
internal static class RunningRelease
{
    private static readonly Version Previous = new(0, 11, 0);

    // The last node to stop is not marked failed, so its heartbeat decides.
    private static readonly TimeSpan StoppedAfter = TimeSpan.FromMinutes(1);

    public static async Task CheckAsync(HookContext hook)
    {
        if (await hook.AskRunningClusterAsync("/api/topology") is not { Status: not 404 } topology)
        {
            return;
        }

        // This deployment may be what repairs the cluster, and new servers do not start beside old nodes either.
        if (!topology.Succeeded || topology.Json["nodes"] is not { } nodes)
        {
            hook.Warn($"The running cluster's versions were not checked: {topology}");
            return;
        }

        var servers = nodes.Items().Where(node => hook.Now - (DateTimeOffset?)node["lastHeartbeat"] < StoppedAfter)
            .Select(node => (Name: $"node {node["nodeId"]}", Report: node)).ToList();
        if (servers.Count == 0)
        {
            return;
        }

        servers.Add(("the control plane", topology.Json));

        // A gateway without a route responds with 503, and names its version too.
        if (hook.Settings.Has("BATON_GATEWAY_URL")
            && await hook.Gateway().GetAsync("/health", CancellationToken.None) is var health && health.Json["gatewayId"] is not null)
        {
            servers.Add(("the gateway", health.Json));
        }

        // Versions before 0.4.0 report none.
        var old = servers.Where(server => IsTooOld(server.Report))
            .Select(server => $"{server.Name} runs {(string?)server.Report["programVersion"] ?? "0.3.0 or older"}").ToList();
        if (old.Count > 0)
        {
            var current = typeof(RunningRelease).Assembly.GetName().Version!.ToString(3);
            throw new DeploymentException($"""
                This is Baton {current}, which runs only beside {Previous} or later, but {string.Join(", ", old)}. No server was changed.
                Upgrade one release at a time, or with a stop, as docs/operate/upgrade.md describes.
                For a stop, run this, wait a minute, and run azd up:
                  kubectl --context {hook.Settings["AZURE_AKS_CLUSTER_NAME"]} --namespace baton scale statefulset/node --replicas 0
                """);
        }
    }

    private static bool IsTooOld(JsonNode report) =>
        !Version.TryParse($"{report["programVersion"]}".Split('-', '+')[0], out var version) || version < Previous;
}
