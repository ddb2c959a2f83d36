using Baton.Cli.Monitoring.Timeline;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>What the doctor finds of webhooks, by the timeline: that says when one is not taken, and when it is taken after all.</summary>
internal static class WebhookFinding
{
    private const string Failed = "hookFailed";
    private const string Delivered = "hookDelivered";

    /// <summary>Null where none has failed in the last day, or the last one that had was taken.</summary>
    public static async Task<Finding?> LookAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        var route = MonitoringRoutes.ReadTimeline.With(InQuery.Last, 1000).As<IReadOnlyList<TimelineEntry>>();
        var entries = await cluster.CallAsync(route, cancellationToken);
        return entries.FirstOrDefault(e => e.Kind is Failed or Delivered) is { Kind: Failed } last
            && cluster.Now - last.At < TimeSpan.FromDays(1)
            ? new("webhooks", Verdict.Wrong, last.Summary, "Check that the receiver is running, and check Hooks:Url and Hooks:Secret.")
            : null;
    }
}
