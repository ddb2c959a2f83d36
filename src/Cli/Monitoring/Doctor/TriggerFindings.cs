using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.DevHost.Commands;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>Sends a probe through the control plane's queues and Durable, and reports which of them ran.</summary>
internal static class TriggerFindings
{
    private const string What = "probe";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary><c>--probe-timeout</c>. In Azure a queue's function can take two minutes to cold-start.</summary>
    public static Option<int> Timeout { get; } = DurationOption.Seconds(
        "--probe-timeout", "How long the queue functions and Durable get to handle a probe.", byDefault: 150, most: 3_600);

    /// <summary>One finding for each part, or one that says why there was no probe.</summary>
    public static async Task<IEnumerable<Finding>> ProbeAsync(
        ClusterApi cluster, int timeoutSeconds, bool showsTime, CancellationToken cancellationToken)
    {
        var (began, took) = (Machine.Time.GetTimestamp(), new Dictionary<string, string>(StringComparer.Ordinal));
        try
        {
            var probe = await cluster.CallAsync(MonitoringRoutes.StartProbe, cancellationToken);
            do
            {
                await Task.Delay(PollInterval, Machine.Time, cancellationToken);
                probe = await cluster.CallAsync(MonitoringRoutes.ReadProbe.At(probe.Id), cancellationToken);
                foreach (var part in probe.Parts.Where(p => p.Passed))
                {
                    took.TryAdd(part.Name, Lines.Span(Machine.Time.GetElapsedTime(began).TotalMilliseconds));
                }
            }
            while (probe.Parts.Any(p => !p.Passed) && Machine.Time.GetElapsedTime(began).TotalSeconds < timeoutSeconds);

            return probe.Parts.Select(part => part.Passed
                ? new Finding(part.Name, Verdict.Ok, showsTime ? $"handled a probe within {took[part.Name]}" : "handled a probe")
                : new Finding(part.Name, Verdict.Wrong, $"did not handle a probe within {timeoutSeconds} s.", part.Advice));
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return [new(What, Verdict.Wrong, e.Message, (e as CannotLookException)?.Advice)];
        }
    }
}
