using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;

namespace Baton.Cli.Monitoring.Status;

/// <summary>Has the control plane, or else the gateway, check the service. In Azure this machine cannot reach the nodes.</summary>
internal static class ServiceStatus
{
    /// <summary>How long a new topic or a failover may make no progress before its channels count as a problem.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    /// <summary>How long they may take in all.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The first report with no problem or a definite one, or one unchanged for <paramref name="settleTime"/>.</summary>
    public static async Task<ServiceReport> ReadAsync(ClusterApi cluster, TimeSpan settleTime, CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        var changed = began;
        ServiceReport? last = null;
        while (true)
        {
            var report = cluster.Cluster.Profile.ControlPlane is null
                ? await cluster.GatewayAsync(StatusRoutes.CheckService, ct)
                : await cluster.CallAsync(MonitoringRoutes.CheckServiceAtControlPlane, ct);
            changed = last?.Problems.SequenceEqual(report.Problems) == true ? changed : Machine.Time.GetTimestamp();

            // The first storage call of a control plane that has just woken may time out.
            var mayClear = (last is null && report.IsStorageDown) || report.Problems.All(p => p.Kind == ServiceProblem.Pending);
            var isOver = Machine.Time.GetElapsedTime(changed) >= settleTime || Machine.Time.GetElapsedTime(began) >= Timeout;
            if (report.Problems.Count == 0 || !mayClear || isOver)
            {
                return report;
            }

            last = report;
            await Task.Delay(PollInterval, Machine.Time, ct);
        }
    }
}
