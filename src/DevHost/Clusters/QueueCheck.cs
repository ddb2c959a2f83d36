using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.DevHost.FunctionsHost;

namespace Baton.DevHost.Clusters;

/// <summary>The last step of a start. A cluster whose queues are dead serves clients, and fails only when it needs a repair.</summary>
internal static class QueueCheck
{
    /// <summary>Each attempt leaves a message in the queue that works.</summary>
    private static readonly TimeSpan SendBackoff = TimeSpan.FromSeconds(1);

    private static readonly (string Queue, string Function)[] Triggers =
        [(QueueNames.Urgent, "UrgentFailover"), (QueueNames.Routine, "RoutineReconcile")];

    /// <summary>Sends a probe through both queues, and waits until their functions have handled it.</summary>
    /// <param name="cluster">It has started.</param>
    /// <param name="timeout">For sending and waiting.</param>
    /// <param name="warn">Gets a line for each queue whose function the user's environment disables. That one is not waited for.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="TimeoutException">A queue did not carry the probe. The message names it, and the log with the reason.</exception>
    public static async Task RunAsync(LocalCluster cluster, TimeSpan timeout, Action<string> warn, CancellationToken ct)
    {
        var environment = new AppSettings(new Dictionary<string, string>(StringComparer.Ordinal));
        var disabled = Array.FindAll(Triggers, trigger => environment.Disables(trigger.Function));
        foreach (var (queue, function) in disabled)
        {
            warn($"Queue {queue} of cluster {cluster.ClusterId} is not consumed: AzureWebJobs.{function}.Disabled is set.");
        }

        long? probe = null;
        await ClusterClient.UntilAsync($"each queue of cluster {cluster.ClusterId} has carried a message", FindProblemAsync, timeout, ct);

        async Task<string?> FindProblemAsync()
        {
            if (probe is null)
            {
                var sent = await cluster.Client.CallAsync(MonitoringRoutes.StartProbe, ct);
                if (sent.Body is null)
                {
                    await Task.Delay(SendBackoff, ct);
                    return $"{sent.Problem?.Detail ?? sent.Text} See {cluster.ControlPlaneLog}";
                }

                probe = sent.Body.Id;
            }

            var parts = (await cluster.Client.CallAsync(MonitoringRoutes.ReadProbe.At(probe.Value), ct)).Value.Parts;
            var pending = Triggers.Except(disabled)
                .Where(trigger => !parts.Any(part => part.Name == trigger.Queue && part.Passed))
                .Select(trigger => $"Queue {trigger.Queue} did not deliver it to {trigger.Function}.")
                .ToList();
            return pending.Count == 0 ? null : $"{string.Join(' ', pending)} See {cluster.ControlPlaneLog}";
        }
    }
}
