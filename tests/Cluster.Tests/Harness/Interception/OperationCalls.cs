using System.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>
/// Sees the calls that a control plane makes for an update of its configuration or for a witness report, and for the orchestration that
/// either starts. It leaves out those for heartbeats and sweeps, whose number differs from run to run.
/// </summary>
internal sealed class OperationCalls : IDisposable
{
    /// <summary>What a call to a node has in place of a table's name.</summary>
    public const string Node = "node";

    private static readonly string[] NodeRoutes = ["POST /control", "GET /mirror/status", "GET /mirror/peer", "GET /mirror/in-sync"];
    private static readonly AsyncLocal<OperationCalls?> Origin = new();

    private readonly Region _region;
    private readonly VirtualProcess _process;
    private readonly Func<string, StorageFault> _onCall;
    private readonly List<Tap> _taps;
    private readonly Dictionary<string, Func<byte[], Task<bool>>> _triggers;

    /// <param name="region">The region whose present control plane is watched.</param>
    /// <param name="onCall">Runs before each call, as in <c>POST Timeline</c>. Its fault applies to storage calls only.</param>
    public OperationCalls(Region region, Func<string, StorageFault> onCall)
    {
        (_region, _process, _onCall) = (region, region.ControlPlane.Process, onCall);
        _taps = [.. from node in region.Nodes from route in NodeRoutes select Tap.Intercept(node, route, OnNodeCallAsync)];
        _taps.Add(Tap.Intercept(region.ControlPlane, $"PUT {RegionUpdates.Path}", OnUpdateAsync));
        _triggers = new(region.Queues.Triggers, StringComparer.Ordinal);
        foreach (var (queue, trigger) in _triggers)
        {
            region.Queues.Triggers[queue] = body => OnMessageAsync(body, trigger);
        }

        foreach (var account in region.Client.Cluster.Accounts)
        {
            account.Faults = (_, request) => Origin.Value == this && _process.IsAlive ? onCall(NameOf(request)) : StorageFault.None;
        }
    }

    public static bool IsWrite(string call) => !call.StartsWith("GET ", StringComparison.Ordinal);

    public static string NameOf(HttpRequestMessage request) => $"{request.Method} {request.RequestUri!.Segments[^1].Split('(')[0]}";

    public void Dispose()
    {
        _taps.ForEach(tap => tap.Remove());
        foreach (var (queue, trigger) in _triggers)
        {
            _region.Queues.Triggers[queue] = trigger;
        }

        foreach (var account in _region.Client.Cluster.Accounts)
        {
            account.Heal();
        }
    }

    private async Task OnUpdateAsync(HttpContext http, RequestDelegate next)
    {
        Origin.Value = this;
        await next(http);
    }

    private async Task<bool> OnMessageAsync(byte[] body, Func<byte[], Task<bool>> trigger)
    {
        if (!Encoding.UTF8.GetString(body).Contains("\"reportedBy\"", StringComparison.Ordinal))
        {
            return await trigger(body);
        }

        // Reports are lost after a crash, so that the test can read what the crash has left.
        Origin.Value = this;
        return !_process.IsAlive || await trigger(body);
    }

    private Task OnNodeCallAsync(HttpContext http, RequestDelegate next)
    {
        if (!_process.IsAlive)
        {
            return next(http);
        }

        _onCall($"{http.Request.Method} {Node}");
        return _process.IsAlive ? next(http) : Task.CompletedTask;
    }
}
