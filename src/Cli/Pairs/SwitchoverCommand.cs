using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Pairs;

/// <summary><c>switchover</c>: primary and secondary change places, now or at a set time, and nothing is lost.</summary>
internal static class SwitchoverCommand
{
    private const string Notes = """
        The secondary must accept records, and be less than 10 s behind. Only one switchover can be
        scheduled. It lapses if the control plane is down for the 15 minutes after its time. The timeline
        records the outcome.
        """;

    private static readonly TimeSpan Arrival = TimeSpan.FromMinutes(2);
    private static readonly Option<bool> IgnoreVeto = new("--ignore-veto")
    {
        Description = "Skip the veto hook.",
    };

    private static readonly Argument<string?> To = new("cluster-id")
    {
        Description = "The secondary to make the primary. Omit it to show the scheduled switchover.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> At = new("--at")
    {
        Description = "Schedule it for this time, such as 'in 2h', 'tomorrow 03:00' or 2027-01-10T03:00Z. UTC, unless it has a zone. "
            + "The control plane then checks the preconditions again, and does nothing if one fails.",
        HelpName = "time",
    };

    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Cancel the scheduled switchover." };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the preconditions." };

    public static Command Create() => ClusterCommand.Create(
        "switchover",
        "Make a secondary the primary while both clusters are up. Run it on the current primary. "
        + "Mirrored topics lose no acknowledged write, and their open transactions continue. Other topics do not move.",
        RunAsync,
        To,
        At,
        Cancel,
        IgnoreVeto,
        WitnessCommand.Ignore,
        DryRun,
        ClusterCommand.Reason,
        Confirmation.Yes).WithNotes(Notes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        DateTimeOffset? at = asked.Parsed.GetValue(At) is { } text ? TimeText.ParseScheduled(At.Name, text) : null;
        await OverrideRisk.WarnAsync(asked);
        if (asked.Parsed.GetValue(Cancel))
        {
            var cancelled = await asked.Cluster.CallAsync(PairRoutes.CancelSwitchover, cancellationToken);
            asked.Print(cancelled, () => asked.Output.Line($"Cancelled: {Said(cancelled)}"));
            return ExitCode.Clean;
        }

        if (asked.Parsed.GetValue(To) is not { } to)
        {
            var waiting = await asked.Cluster.CallAsync(PairRoutes.ReadSwitchover, cancellationToken);
            asked.Print(waiting, () => asked.Output.Line(waiting.Scheduled is { } one ? Said(one) : "No switchover is scheduled."));
            return ExitCode.Clean;
        }

        var ignoresVeto = asked.Parsed.GetValue(IgnoreVeto);
        if (at is not null && ignoresVeto)
        {
            throw new RefusedException("--ignore-veto cannot be combined with --at: the veto hook is called at the scheduled time.");
        }

        var ignoresWitness = asked.Parsed.GetValue(WitnessCommand.Ignore);
        if (at is not null && ignoresWitness)
        {
            throw new RefusedException("--ignore-witness cannot be combined with --at: run `baton witness remove --ignore-witness` first.");
        }

        var route = PairRoutes.ReadSwitchover.With(InQuery.To, to).WithFlag(InQuery.IgnoreVeto, ignoresVeto);
        var plan = await asked.Cluster.CallAsync(route, cancellationToken);
        if (await DuplicateTopicCheck.RunAsync(asked.Cluster, to, cancellationToken) is { } duplicates)
        {
            plan = plan with { Preconditions = [.. plan.Preconditions ?? [], duplicates] };
        }

        var preconditions = plan.Preconditions ?? [];
        if (!asked.Json)
        {
            asked.Output.Console.MarkupLine($"[bold]Switchover to {Printable.Cell(to)}[/]");
            await Preconditions.PrintAsync(asked, preconditions, cancellationToken);
            await WarnOfPartialHistoryAsync(asked, to, cancellationToken);
        }

        var passed = preconditions.All(p => p.Passed);
        if (asked.Parsed.GetValue(DryRun) || (!passed && at is null))
        {
            asked.Print(plan, () => asked.Output.Line(passed ? "Dry run: nothing was changed." : "Nothing was changed."));
            return passed ? ExitCode.Clean : ExitCode.Wrong;
        }

        var when = at is { } time ? $"At {InWords.Time(time)}, if all preconditions hold then, the" : "The";
        var what = $"{when} current primary stops accepting writes, and {to} takes over once it has caught up. "
            + "Transactions on mirrored topics continue; those on other channels are aborted."
            + (ignoresWitness ? " The pair's witness, if it has one, is removed." : "");
        if (!await Confirmation.AskAsync(asked, to, what, cancellationToken))
        {
            return ExitCode.Wrong;
        }

        return at is { } set
            ? await ScheduleAsync(asked, new ScheduleSwitchoverRequest(to, set), cancellationToken)
            : await CarryOutAsync(asked, to, cancellationToken);
    }

    private static async Task WarnOfPartialHistoryAsync(Asked asked, string to, CancellationToken ct)
    {
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        var links = view is { Role: ClusterRole.Primary, Configuration.Topics: not null }
            ? (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).Links
            : [];
        if (links.FirstOrDefault(link => link.ClusterId == to) is { PartialPartitions: > 0 and var partitions })
        {
            asked.Say(PartialHistoryWarning.Of(to, partitions));
        }
    }

    private static async Task<int> ScheduleAsync(Asked asked, ScheduleSwitchoverRequest order, CancellationToken cancellationToken)
    {
        var kept = await asked.Cluster.CallAsync(PairRoutes.ScheduleSwitchover.Sending(order), cancellationToken);
        asked.Print(kept, () => asked.Output.Line(
            $"{Said(kept)} `baton timeline` will show the outcome; `baton switchover --cancel` cancels it."));
        return ExitCode.Clean;
    }

    private static async Task<int> CarryOutAsync(Asked asked, string to, CancellationToken cancellationToken)
    {
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);
        var configuration = view.Configuration!;
        var order = new UpdateReplicateConfigurationRequest(PlannedSwitchover.Turned(configuration, to))
        {
            IgnoreVeto = asked.Parsed.GetValue(IgnoreVeto),
            IgnoreWitness = asked.Parsed.GetValue(WitnessCommand.Ignore),
        };
        var answer = await ConfigurationChange.ApplyAsync(asked, order, cancellationToken);
        if (!await IsPrimaryAsync(asked.Cluster, configuration.Find(to)!, cancellationToken))
        {
            throw new RefusedException(Printable.Plain(
                $"{to} did not confirm within {Lines.Span(Arrival.TotalMilliseconds)} that it is the primary. "
                + "Run `baton status` on both clusters for the cause."));
        }

        var end = $"{to} accepts writes, and {view.ClusterId} follows it. "
            + (configuration.Topics is null
                ? $"Point writers at {to}."
                : $"Kafka clients switch automatically; point other writers at {to}.");
        asked.Print(answer, () => asked.Output.Line(Printable.Plain(end)));
        return ExitCode.Clean;
    }

    private static string Said(ScheduledSwitchover switchover) =>
        Printable.Plain($"Switchover to {switchover.To} scheduled for {InWords.Time(switchover.At)}.");

    private static async Task<bool> IsPrimaryAsync(ClusterApi cluster, ReplicateCluster target, CancellationToken cancellationToken)
    {
        var began = Machine.Time.GetTimestamp();
        while ((await OtherCluster.LookAsync(cluster, target, cancellationToken)).Role is not ClusterRole.Primary)
        {
            if (Machine.Time.GetElapsedTime(began) > Arrival)
            {
                return false;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, cancellationToken);
        }

        return true;
    }
}
