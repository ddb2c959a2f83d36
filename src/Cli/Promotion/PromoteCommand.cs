using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Pairs;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>What a promotion would meet: <c>promote --dry-run --json</c>.</summary>
internal sealed record PromotionPlan(
    string ClusterId, string? Source, IReadOnlyList<Precondition> Preconditions, PromotionReport? Expected)
{
    /// <summary>See <see cref="UnmirroredTopics"/>.</summary>
    public string? NotMirrored { get; init; }
}

/// <summary><c>promote</c>: the primary is gone, and this secondary takes over, or this former primary takes its place back.</summary>
internal static class PromoteCommand
{
    /// <summary>With <c>--force</c> the probe decides nothing, and must not delay the promotion.</summary>
    private const int ForcedTimeoutSeconds = 3;
    private const int MaxTimeoutSeconds = 600;

    private static readonly Option<bool> Force =
        new("--force") { Description = "Promote even if the primary responds or a partition has no leader. Loses writes." };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show preconditions and what may be lost." };
    private static readonly Option<bool> KeepAll = new("--keep-all")
    {
        Description = "Keep every record that arrived, instead of returning to the consistent cut. May tear transactions.",
    };
    private static readonly Option<bool> RpoWasOff = new("--rpo-was-off")
    {
        Description = "`baton rpo off` ran while this cluster was unreachable. Aborts open transactions and rewinds groups.",
    };
    private static readonly Option<bool> TakeBack = new("--take-back")
    {
        Description = "Promote a cluster that takes itself for the primary, because the other one may have been promoted and is lost.",
    };
    private static readonly Option<long?> AboveEpoch = new("--above-epoch")
    {
        Description = "Begin above this epoch, which the other cluster's last take-back has printed. Implies --take-back.",
        HelpName = "n",
    };
    private static readonly Option<TimeSpan?> PrimaryTimeout = DurationOption.Create(
        "--primary-timeout",
        "How long to wait for an unresponsive primary before treating it as down. "
            + $"Default {PrimaryProbe.DefaultTimeoutSeconds}s, with --force {ForcedTimeoutSeconds}s.",
        bareUnit: DurationText.Second,
        leastMs: DurationText.Second,
        mostMs: MaxTimeoutSeconds * DurationText.Second);

    public static Command Create() => ClusterCommand.Create(
        "promote",
        "Promote this secondary because its primary is down, or this former primary because its successor is. "
        + "Writes that were not replicated are lost, as are topics that are not mirrored. "
        + "If both clusters are up, use `baton switchover`, which loses nothing.",
        RunAsync,
        Force,
        DryRun,
        KeepAll,
        RpoWasOff,
        TakeBack,
        AboveEpoch,
        PrimaryTimeout,
        WitnessCommand.Ignore,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var configuration = await ReadAsync(asked, cancellationToken);
        var order = Request(asked, configuration);
        if (!order.TakeBack && await ReportEarlierPromotionAsync(asked, configuration, cancellationToken))
        {
            return ExitCode.Clean;
        }

        var plan = await PlanAsync(asked, configuration, order, cancellationToken);

        // With a witness, the cluster may promote itself at any moment.
        var hasWitness = configuration.Configuration?.Witness is not null;
        var mayBeDone = hasWitness && !order.TakeBack;
        if (mayBeDone && await ReportEarlierPromotionAsync(asked, await ReadAsync(asked, cancellationToken), cancellationToken))
        {
            return ExitCode.Clean;
        }

        var failed = plan.Preconditions.Where(p => !p.Passed && !(p.Forcible && asked.Parsed.GetValue(Force))).ToList();
        var stops = failed.Count > 0 || asked.Parsed.GetValue(DryRun);
        var text = new PromotionText(asked.Output, configuration.ClusterId, SourceOf(plan))
        {
            KeepsAll = asked.Parsed.GetValue(KeepAll),
            IsWitnessed = WitnessOf(plan) is { Passed: true },
            NotMirrored = plan.NotMirrored,
        };
        if (!asked.Json)
        {
            await PrintPlanAsync(asked, configuration, plan, text, stops, cancellationToken);
        }

        if (stops)
        {
            asked.Print(plan, () => asked.Output.Line(Printable.Plain(NothingChanged(configuration, plan, failed))));
            return failed.Count > 0 ? ExitCode.Wrong : ExitCode.Clean;
        }

        if (!await Confirmation.AskAsync(asked, configuration.ClusterId, Question(plan, hasWitness), cancellationToken))
        {
            return ExitCode.Wrong;
        }

        try
        {
            await PromoteAsync(asked, configuration, order, plan, text, cancellationToken);
        }
        catch (RefusedException) when (mayBeDone)
        {
            if (!await ReportEarlierPromotionAsync(asked, await ReadAsync(asked, cancellationToken), cancellationToken))
            {
                throw;
            }
        }

        return ExitCode.Clean;
    }

    private static UpdateReplicateConfigurationRequest Request(Asked asked, ReplicateConfigurationView configuration)
    {
        var aboveEpoch = asked.Parsed.GetValue(AboveEpoch);
        return PromotionChecks.Request(configuration) with
        {
            PromoteAs = asked.Parsed.GetValue(KeepAll) ? PromotionMode.KeepAll
                : asked.Parsed.GetValue(RpoWasOff) ? PromotionMode.Cut
                : null,
            IgnoreWitness = asked.Parsed.GetValue(WitnessCommand.Ignore),
            TakeBack = aboveEpoch is not null || (configuration.Role != ClusterRole.Secondary && asked.Parsed.GetValue(TakeBack)),
            AboveEpoch = aboveEpoch,
        };
    }

    private static string SourceOf(PromotionPlan plan) => plan.Source ?? "its primary";

    private static Precondition? WitnessOf(PromotionPlan plan) =>
        plan.Preconditions.FirstOrDefault(p => p.What == PromotionChecks.WitnessAllows);

    private static async Task PrintPlanAsync(
        Asked asked, ReplicateConfigurationView view, PromotionPlan plan, PromotionText text, bool stops, CancellationToken ct)
    {
        var id = view.ClusterId;
        var source = SourceOf(plan);
        asked.Output.Console.MarkupLine($"[bold]Promoting {Printable.Cell(id)} in place of {Printable.Cell(source)}[/]");
        await Preconditions.PrintAsync(asked, plan.Preconditions, ct);
        var isTakeBack = view.Role != ClusterRole.Secondary && plan.Source is not null;
        if (isTakeBack)
        {
            text.PrintExpectedTakeBack();
        }
        else if (plan.Expected is { } expected)
        {
            // Where nobody decides by the table, the result has it, with the final offsets.
            var rows = stops ? PromotionText.PreviewRows : asked.Parsed.GetValue(Confirmation.Yes) ? 0 : PromotionText.ResultRows;
            text.PrintExpected(expected, asked.Cluster.Now, rows);
        }
        else if (plan.NotMirrored is { } notMirrored)
        {
            asked.Say(notMirrored);
        }

        if (plan.Expected?.Topics is { PartialPartitions: > 0 and var partitions })
        {
            asked.Say(PartialHistoryWarning.Of(id, partitions));
        }

        InterruptedImports.Print(asked.Output, plan.Expected);
        if (plan.Source is not null && asked.Parsed.GetValue(WitnessCommand.Ignore) && view.Configuration?.Witness is not null)
        {
            asked.Say(OverrideRisk.OfIgnoredWitness(id, source));
        }

        if (isTakeBack && asked.Parsed.GetValue(AboveEpoch) is null)
        {
            asked.Say(OverrideRisk.OfTakeBack(id, source));
        }
    }

    private static string NothingChanged(ReplicateConfigurationView view, PromotionPlan plan, List<Precondition> failed) => failed switch
    {
        [] => "Dry run: nothing was changed.",
        _ when failed.TrueForAll(p => p.Forcible) => "Nothing was changed. Use --force to promote anyway.",
        _ when WitnessOf(plan) is { Passed: false } => "Nothing was changed. --force does not override the witness. "
            + $"--ignore-witness does, and may lose acknowledged writes: first make sure that {SourceOf(plan)} is down.",
        _ when plan.Source is null && TakeBackAdvice(view) is { } advice => $"Nothing was changed. {advice}",
        _ => "Nothing was changed.",
    };

    private static string Question(PromotionPlan plan, bool hasWitness)
    {
        var source = SourceOf(plan);
        var what = WitnessOf(plan) is not null
            ? $"{plan.ClusterId} will accept writes, and {source} will become its secondary automatically."
            : $"{plan.ClusterId} will accept writes, and will not follow {source} again unless you attach it."
                + (hasWitness ? $" The witness is suspended until then. If {source} is running, it may accept writes too." : "");
        return what + InterruptedImports.Confirmation(plan.Expected);
    }

    private static async Task PromoteAsync(
        Asked asked,
        ReplicateConfigurationView view,
        UpdateReplicateConfigurationRequest request,
        PromotionPlan plan,
        PromotionText text,
        CancellationToken ct)
    {
        var id = view.ClusterId;
        var source = SourceOf(plan);
        var response = await ConfigurationChange.ApplyAsync(asked, request, ct);
        response = response with { Meta = await DropIfRpoWasOffAsync(asked, response.Meta, ct) };
        if (WitnessOf(plan) is null && Suspension.Describe(response.Meta) is { } suspension)
        {
            asked.Say(suspension);
        }

        await PairNameAdvice.SayAfterPromotionAsync(asked, source, ct);
        var isFormerPrimary = view.Role != ClusterRole.Secondary;
        asked.Print(response, isFormerPrimary ? text.PrintTakenBack : () => text.PrintResult(response, asked.Cluster.Now));
        if ((isFormerPrimary || request.TakeBack) && response.Promotion?.Topics?.Epoch is { } epoch)
        {
            asked.Say($"{id} is in epoch {epoch}. Should you promote {source} before it has reached {id}, add `--above-epoch {epoch}`.");
        }

        if (plan.Expected?.Topics?.Cut?.IncompleteTopics is not null)
        {
            await IncompleteRestores.SayAfterPromotionAsync(asked, ct);
        }
    }

    private static Task<ReplicateConfigurationView> ReadAsync(Asked asked, CancellationToken cancellationToken) =>
        asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);

    // The request cannot say it: other flags ask for the same mode, or for a weaker one.
    private static async Task<ReplicateConfigurationView> DropIfRpoWasOffAsync(
        Asked asked, ReplicateConfigurationView view, CancellationToken ct) =>
        view.Suspended is not null && asked.Parsed.GetValue(RpoWasOff) && !asked.Parsed.GetValue(DryRun)
            ? await Suspension.DropAsync(asked, new(), ct)
            : view;

    /// <summary>Says so, and returns true, if the cluster has been promoted already.</summary>
    private static async Task<bool> ReportEarlierPromotionAsync(Asked asked, ReplicateConfigurationView view, CancellationToken ct)
    {
        var how = view switch
        {
            { ReplacedBy: not null } => null,
            { Role: not ClusterRole.Secondary, ForceUpdated: true } => $"at {InWords.Time(view.ForceUpdateTimestamp ?? default)}",

            // After a promotion through the witness, the former primary is put back into the configuration at once.
            { Role: ClusterRole.Primary, Configuration.Witness: not null }
                when (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).Witness?.Record is { FormerPrimary: { } former } record
                    && record.Primary == view.ClusterId => $"through the witness. {former} becomes its secondary when it is back",
            _ => null,
        };
        if (how is not null)
        {
            view = await DropIfRpoWasOffAsync(asked, view, ct);
            asked.Print(view, () =>
            {
                asked.Output.Line(Printable.Plain($"{view.ClusterId} was already promoted {how}."));
                if (TakeBackAdvice(view) is { } advice)
                {
                    asked.Output.Line(advice);
                }
            });
        }

        return how is not null;
    }

    private static string? TakeBackAdvice(ReplicateConfigurationView view) =>
        CommandRules.ClusterToReplace(view) is { ClusterId: { } other }
            ? Printable.Plain(CommandRules.TakeBackAdvice(other, view.Configuration?.Witness is not null))
            : null;

    // A promoted cluster's configuration has no patterns, but its role keeps them.
    private static async Task<TopicFilter?> ReadPatternsAsync(Asked asked, ReplicateConfigurationView view, CancellationToken ct) =>
        view.ForceUpdated ? (await ClusterSight.MirrorAsync(asked.Cluster, view, ct))?.Topics : view.Configuration?.Topics;

    private static async Task<PromotionPlan> PlanAsync(
        Asked asked,
        ReplicateConfigurationView configuration,
        UpdateReplicateConfigurationRequest order,
        CancellationToken cancellationToken)
    {
        var isSecondary = new Precondition(
            "this cluster is a secondary",
            configuration.Role == ClusterRole.Secondary,
            $"it is {configuration.Role.ToString().ToLowerInvariant()}");
        if (CommandRules.ClusterToReplace(configuration) is not { } source)
        {
            var why = order.TakeBack ? (await Preconditions.OfDryRunAsync(asked.Cluster, order, cancellationToken)).Precondition : null;
            return new PromotionPlan(configuration.ClusterId, null, [why is { Passed: false } ? why : isSecondary], null);
        }

        // With the override, the control plane decides whether a primary's secondary may have replaced it.
        var mayBePromoted = isSecondary.Passed || configuration.ReplacedBy is not null || order.TakeBack
            || (order.IgnoreWitness && (await Preconditions.OfDryRunAsync(asked.Cluster, order, cancellationToken)).Precondition.Passed);
        if (!mayBePromoted)
        {
            return new PromotionPlan(configuration.ClusterId, null, [isSecondary], null);
        }

        var replaced = order.TakeBack && configuration.ReplacedBy is null ? "this cluster may be replaced" : "this cluster was replaced";

        // The probe comes first: it may take long, and the rest must be current when the operator confirms.
        var timeout = asked.Parsed.GetValue(PrimaryTimeout)
            ?? TimeSpan.FromSeconds(asked.Parsed.GetValue(Force) ? ForcedTimeoutSeconds : PrimaryProbe.DefaultTimeoutSeconds);
        var (isGone, finding) = await PrimaryProbe.RunAsync(asked, source, timeout, cancellationToken);
        var patterns = await ReadPatternsAsync(asked, configuration, cancellationToken);
        var notMirrored = await UnmirroredTopicsReader.DescribeAsync(patterns, isGone ? null : source, cancellationToken);
        var dryRun = PromotionChecks.DryRunAsync(asked.Cluster, configuration, order, cancellationToken);
        var topology = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var (taken, witness, expected) = await dryRun;
        return new PromotionPlan(
            configuration.ClusterId,
            source.ClusterId,
            [
                isSecondary.Passed ? isSecondary : new Precondition(replaced, true, $"by {source.ClusterId}"),
                taken,
                .. witness is null ? Array.Empty<Precondition>() : [witness],
                new Precondition("the primary is gone", isGone, finding, Forcible: true),
                await PromotionChecks.LeadersAsync(asked.Cluster, topology, cancellationToken),
            ],
            expected)
        {
            NotMirrored = notMirrored,
        };
    }
}
