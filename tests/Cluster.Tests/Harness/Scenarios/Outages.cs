using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>Faults that last until the test ends them, or that strike at a chosen storage call.</summary>
internal static class Outages
{
    private static readonly TimeSpan LongerThanAnyTest = TimeSpan.FromDays(1);
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(2);

    /// <summary>SIGKILL. It stays down until <see cref="Server.Start"/>.</summary>
    public static void KillForNow(this Server server) => server.Kill(LongerThanAnyTest);

    /// <summary>SIGKILL to every process. They stay down until <see cref="Region.StartAsync"/>.</summary>
    public static void KillForNow(this Region region) => region.Lose(LongerThanAnyTest, isSilent: false);

    /// <summary>SIGTERM to a node. Returns its exit code; it stays down.</summary>
    public static Task<int> TerminateForNowAsync(this Server node)
    {
        var exit = node.ExitAsync();
        _ = node.TerminateAsync();
        return exit;
    }

    /// <summary>The exit code of a node's present process, once that has ended. It stays down.</summary>
    public static async Task<int> ExitAsync(this Server node)
    {
        var membership = node.Services.GetRequiredService<Node.Cluster.Leadership.Membership>();
        await node.Process.Ended;
        await Task.Yield();
        node.KillForNow();
        return membership.ExitCode;
    }

    /// <summary>Kills the control plane at its <paramref name="nth"/> write to storage from now. It restarts by itself.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="region">The control plane's region.</param>
    /// <param name="nth">From 1.</param>
    /// <param name="takesEffect">Whether the write is sent first. The control plane never sees its response.</param>
    /// <returns>Completes at the kill.</returns>
    public static Task CrashControlPlaneAsync(this TestCluster cluster, Region region, int nth, bool takesEffect)
    {
        var (process, writes) = (region.ControlPlane.Process, 0);
        region.Storage.Faults = (caller, request) =>
        {
            if (caller == process && request.Method != HttpMethod.Get && request.Method != HttpMethod.Head && ++writes == nth)
            {
                if (takesEffect)
                {
                    cluster.Clock.Schedule(TimeSpan.Zero, () => region.ControlPlane.Kill(RestartDelay));
                }
                else
                {
                    region.ControlPlane.Kill(RestartDelay);
                }
            }

            return StorageFault.None;
        };
        return process.Ended;
    }

    /// <summary>Cuts a region off from everything but the test's own connections.</summary>
    public static void CutOff(this TestCluster cluster, Region region, TimeSpan duration) => cluster.Network.Cut(
        (from, to) => from != cluster.Test && to != cluster.Test && (from.Region == region.Id) != (to.Region == region.Id), duration);

    /// <summary>No queue's trigger runs any more. If <paramref name="areDown"/>, sends time out too.</summary>
    public static void StopQueues(this Region region, bool areDown)
    {
        region.Queues.Triggers.Clear();
        if (areDown)
        {
            region.Client.Cluster.Network.Isolate(process => process.Host == region.Queues.Host, LongerThanAnyTest);
        }
    }

    /// <summary>Every call gets 503, until <see cref="Heal"/>.</summary>
    public static void Throttle(this StorageService storage) => storage.Faults = (_, _) => StorageFault.Throttled;

    public static void Heal(this StorageService storage) => storage.Faults = (_, _) => StorageFault.None;
}
