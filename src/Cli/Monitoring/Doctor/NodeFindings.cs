using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>What the doctor finds at the nodes, all asked at once.</summary>
internal static class NodeFindings
{
    private const long MuchQueued = 32 * 1024 * 1024;

    /// <summary>Looks at each: whether it can be reached, its clock, the client secret, and what waits for its storage.</summary>
    public static async IAsyncEnumerable<Finding> LookAsync(
        ClusterApi cluster, TopologyView topology, TimeSpan patience, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var looks = topology.Nodes.Where(n => !n.Failed).Select(n => LookAsync(cluster, n, patience, cancellationToken)).ToList();
        foreach (var look in looks)
        {
            yield return await look;
        }
    }

    private static async Task<Finding> LookAsync(ClusterApi cluster, NodeView node, TimeSpan patience, CancellationToken cancellationToken)
    {
        var what = $"node {node.NodeId}";
        var healthUrl = new Uri(node.Endpoint, StatusRoutes.ReadHealthOfProcess.RelativeTarget);
        using var answer = await cluster.ProbeAsync(healthUrl, patience, cancellationToken);
        if (answer is null)
        {
            return new(what, Verdict.Note, $"{node.Endpoint} is unreachable from this machine.",
                "This is expected if only the gateway is exposed to you.");
        }

        if (await IdAsync(answer, cancellationToken) is var id && id != node.NodeId)
        {
            return new(what, Verdict.Wrong, $"{node.Endpoint} identifies itself as {id ?? "something else"}.",
                "Correct Node:Endpoint, or the proxy that forwards to it.");
        }

        if (answer.Headers.Date is { } date
            && DoctorCommand.OfClock(what, date, Machine.Time.GetUtcNow(), "this machine's") is { Verdict: Verdict.Wrong } clock)
        {
            return clock;
        }

        if (!cluster.IsPersonal && cluster.Cluster.Secrets.ClientSecret is null)
        {
            return new(
                what,
                Verdict.Note,
                "is reachable. No client secret is configured on this machine.",
                "`baton topics` and `baton groups` need one.");
        }

        try
        {
            var queued = Queued(await cluster.MetricsAsync(node.Endpoint, cancellationToken));
            return queued > MuchQueued
                ? new(what, Verdict.Wrong, $"{queued / 1_048_576} MiB queued for storage.",
                    "The storage account is slow or overloaded: check its metrics.")
                : new(what, Verdict.Ok, $"{node.Endpoint} is reachable; {queued / 1_024} KiB queued for storage");
        }
        catch (CannotLookException e)
        {
            return new(what, Verdict.Wrong, e.Message, e.Advice);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden))
        {
            return new(what, Verdict.Note, $"is reachable. Its metrics were not checked: {e.Message}");
        }
    }

    private static async Task<string?> IdAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        try
        {
            return JsonSerializer.Deserialize<JsonElement>(
                await answer.Content.ReadAsStringAsync(cancellationToken)) is { ValueKind: JsonValueKind.Object } health
                && health.TryGetProperty("nodeId", out var id) ? id.ToString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static long Queued(string metrics) => (long)metrics.Split('\n')
        .Where(l => l.StartsWith("baton_node_log_queued_bytes", StringComparison.Ordinal))
        .Sum(l => double.TryParse(l[(l.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture, out var bytes) ? bytes : 0);
}
