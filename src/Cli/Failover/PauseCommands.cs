using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Failover;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;

namespace Baton.Cli.Failover;

/// <summary><c>pause</c> and <c>resume</c>: whether the cluster replaces nodes by itself.</summary>
internal static class PauseCommands
{
    private static readonly Option<TimeSpan?> For = DurationOption.Create(
        "--for",
        "How long, such as 30m or 1h30m.",
        bareUnit: null,
        (long)FailoverPause.Shortest.TotalMilliseconds,
        (long)FailoverPause.Longest.TotalMilliseconds);

    /// <summary><c>pause</c>.</summary>
    public static Command Pause()
    {
        For.Required = true;
        var command = ClusterCommand.Create(
            "pause",
            "Pause automatic failover for a limited time: nodes that miss heartbeats keep their leaderships. "
            + "Manual commands and graceful node shutdown still work.",
            PauseAsync,
            For,
            ClusterCommand.Reason);

        // Whoever is woken meanwhile reads it.
        command.Validators.Add(typed =>
        {
            if (string.IsNullOrWhiteSpace(typed.GetValue(ClusterCommand.Reason)))
            {
                typed.AddError("A reason is required: --reason <text>.");
            }
        });
        return command;
    }

    /// <summary><c>resume</c>.</summary>
    public static Command Resume() => ClusterCommand.Create(
        "resume",
        "Resume automatic failover. Nodes that still send no heartbeat are failed over at once.",
        async (asked, cancellationToken) =>
        {
            var pause = await asked.Cluster.CallAsync(TopologyRoutes.ResumeFailover, cancellationToken);
            var held = pause.HeldBack.Select(h => h.NodeId).ToList();
            asked.Print(pause, () => asked.Output.Line(Printable.Plain(held.Count == 0
                ? "Automatic failover is on again. No failover was deferred."
                : $"Automatic failover is on again. It was deferred for {InWords.Few(held)}; `baton status` shows the leaders.")));
            return ExitCode.Clean;
        },
        ClusterCommand.Reason);

    private static async Task<int> PauseAsync(Asked asked, CancellationToken cancellationToken)
    {
        var order = new PauseRequest((long)asked.Parsed.GetValue(For)!.Value.TotalMilliseconds);
        var pause = await asked.Cluster.CallAsync(TopologyRoutes.PauseFailover.Sending(order), cancellationToken);
        asked.Print(pause, () => asked.Output.Line(
            $"Automatic failover is paused until {InWords.Time(pause.Until)}. "
            + $"To resume earlier: baton resume{asked.Cluster.Cluster.Argument}"));
        return ExitCode.Clean;
    }
}
