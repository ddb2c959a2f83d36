using Azure.Core;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;

namespace Baton.Deployment.Rollout;

/// <summary>Checks that the control plane's queue functions and Durable run. Failovers and promotions depend on them.</summary>
internal sealed class ControlPlaneProbe(HookContext hook, JsonApi controlPlane)
{
    // A probe can be dead-lettered while a new role does not apply yet, so another follows. Any of them passes the first.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private string? _firstProbe;
    private DateTimeOffset _nextProbeAt;

    /// <summary>Has a deadline of its own, since the wait for new roles may have used up the caller's.</summary>
    public static Task RunAsync(HookContext hook, string functionKey) => hook.NewRetries().UntilAsync(
        "probe the control plane", new ControlPlaneProbe(hook, hook.ControlPlane(functionKey)).TryAsync, CancellationToken.None);

    private async Task<string?> TryAsync()
    {
        if (hook.Now >= _nextProbeAt)
        {
            var sent = await controlPlane.SendAsync(RequestMethod.Post, "/api/probes", null, CancellationToken.None);
            if (!sent.Succeeded)
            {
                return sent.Failure;
            }

            _firstProbe ??= (string?)sent.Json["id"];
            _nextProbeAt = hook.Now + Interval;
        }

        var probe = await controlPlane.GetAsync($"/api/probes/{_firstProbe}", CancellationToken.None);
        var parts = probe.Json["parts"].Items().ToList();
        if (!probe.Succeeded || parts.Count == 0)
        {
            return probe.Failure ?? $"unexpected response: {probe.Body}";
        }

        var failures = parts.Where(part => (bool?)part["passed"] != true)
            .Select(part => $"{part["name"]} did not handle the probe. {part["advice"]}").ToList();
        return failures.Count == 0 ? null : string.Join('\n', failures);
    }
}
