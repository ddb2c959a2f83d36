using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Pairs.Protection;

/// <summary><c>rpo</c>: shows or sets how far the secondaries may fall behind.</summary>
internal static class RpoCommand
{
    private const string Off = "off";

    private static readonly Argument<string?> Bound = new("bound")
    {
        Description = "0: acknowledge a write only when every secondary has it. A duration such as 5s, or milliseconds: "
            + "writes wait while a secondary is further behind. "
            + "off: no limit; works even when a secondary is down. Omit it to show the current limit.",
        Arity = ArgumentArity.ZeroOrOne,
        Validators =
        {
            given =>
            {
                if (given.Tokens is [{ Value: not Off and var text }] && Parse(text) is null)
                {
                    given.AddError(SettingText.Line(
                        "bound", text, $"give 0 to {MirrorConfiguration.LargestMaxLagMs} (milliseconds), a duration such as 5s, or off."));
                }
            },
        },
    };

    private static readonly Option<string[]> Topic = new("--topic")
    {
        Description = "With 0 or off: only for the topics with this name or pattern, such as 'payments*', also those created later. "
            + "May be repeated. `off --topic '*'` removes all.",
    };

    public static Command Create() => ClusterCommand.Create(
        "rpo",
        "On a primary: limit what a forced promotion can lose. With a limit, writes stop while a secondary is down, "
        + "unless the limit is 0 and the pair has a witness.",
        RunAsync,
        Bound,
        Topic,
        WitnessCommand.Ignore,
        ClusterCommand.Reason,
        Confirmation.Yes);

    /// <summary>What applications notice when RPO 0 has ended without a secondary's knowledge.</summary>
    public static IReadOnlyList<string> Unconfirmed { get; } =
    [
        "A secondary has not heard that RPO 0 is off. If you promote it before it is back, use `baton promote --rpo-was-off`.",
        "Open Kafka transactions can commit what they have, but add nothing. Their producers must initialise again.",
        "Consumer groups rebalance once. The offsets of a busy partition may jump.",
    ];

    /// <summary>A bound for people.</summary>
    public static string InWords(long? maxLagMs) => maxLagMs switch
    {
        null => "no lag limit: writes are acknowledged before a secondary has them",
        0 => "RPO 0: a write is acknowledged only when every secondary has it",
        _ => $"writes wait while a secondary is more than {maxLagMs} ms behind",
    };

    /// <exception cref="RefusedException">The cluster is no primary that mirrors topics.</exception>
    public static void CheckIsPrimary(ReplicateConfigurationView view)
    {
        if (view is not { Role: ClusterRole.Primary, Configuration.Topics: not null })
        {
            throw new RefusedException(view.Role == ClusterRole.Secondary
                ? $"{view.ClusterId} is a secondary: run this on its primary, with --cluster."
                : $"No secondary mirrors the topics of {view.ClusterId}. `baton attach` one first.");
        }
    }

    private static long? Parse(string text) =>
        DurationText.TryParse(text, DurationText.Millisecond, out var ms, out _, MirrorConfiguration.LargestMaxLagMs) ? ms : null;

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var text = asked.Parsed.GetValue(Bound);
        var topics = asked.Parsed.GetValue(Topic) ?? [];
        if (topics.Length > 0 && (text is null || Parse(text) > 0 || asked.Parsed.GetValue(WitnessCommand.Ignore)))
        {
            throw new CannotLookException("--topic needs the bound 0 or off, and no --ignore-witness.", "See --help.");
        }

        await OverrideRisk.WarnAsync(asked);
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);
        return topics.Length > 0
            ? await TopicRpo.RunAsync(asked, view, new SyncTopicsChange(topics, IsChosen: text != Off), cancellationToken)
            : await RunForAllAsync(asked, view, text, cancellationToken);
    }

    private static async Task<int> RunForAllAsync(
        Asked asked, ReplicateConfigurationView view, string? text, CancellationToken cancellationToken)
    {
        if (text == Off && view.Suspended is { } suspended && view.Configuration?.MaxLagMs is null)
        {
            view = await Suspension.DropAsync(asked, new(), cancellationToken);
            asked.Say($"Dropped: {Suspension.Parts(suspended)}.");
        }

        var bound = view.Configuration?.MaxLagMs;
        if (text is not null && Parse(text) != bound)
        {
            bound = Parse(text);
            if (!await SetAsync(asked, view, bound, cancellationToken))
            {
                return ExitCode.Wrong;
            }
        }

        var warnings = text is not null && view is { Role: ClusterRole.Primary, Configuration.Topics: not null }
            ? await AwaitEffectAsync(asked, bound, cancellationToken)
            : null;
        if (view.Configuration?.Witness is not null && bound != 0)
        {
            warnings = [.. warnings ?? [], WitnessText.Dormant];
        }
        else if (view.Configuration?.Witness is not null && text is null
            && WitnessText.IsSuspended(await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)))
        {
            warnings = [WitnessText.Suspended];
        }

        if (text is null && Suspension.Describe(view) is { } suspension)
        {
            warnings = [.. warnings ?? [], suspension];
        }
        else if (text is not null && bound != 0 && view.Suspended?.Witness is { } dropped)
        {
            warnings = [.. warnings ?? [], $"Dropped: the suspended witness {dropped.Uri}, which needs RPO 0."];
        }

        var status = await ClusterSight.MirrorAsync(asked.Cluster, view, cancellationToken);
        if (status is { AwaitsPeer: true })
        {
            warnings = [.. warnings ?? [], $"Writes are rejected. {ReturningPrimary.Refusal.Detail}"];
        }

        var syncTopics = status?.SyncTopics;
        if (syncTopics is not null)
        {
            warnings = [.. warnings ?? [], $"RPO 0 stays for {string.Join(", ", syncTopics.Patterns)} until `baton rpo off --topic '*'`."];
        }

        asked.Print(new { maxLagMs = bound, syncTopics, warnings }, () =>
        {
            foreach (var line in SyncTopicsText.Lines(syncTopics).Concat(warnings ?? []).Append($"{view.ClusterId}: {InWords(bound)}."))
            {
                asked.Output.Line(Printable.Plain(line));
            }
        });
        return ExitCode.Clean;
    }

    /// <summary>Returns what the operator must know, if anything. Asking for the status has every node hear the new bound.</summary>
    private static async Task<string[]?> AwaitEffectAsync(Asked asked, long? bound, CancellationToken cancellationToken)
    {
        if (bound == 0)
        {
            if (!await MirrorWait.UntilSynchronousAsync(asked, cancellationToken))
            {
                return [WitnessText.Suspended];
            }

            var links = (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Links;
            return links is [{ AddedTopics: { } added }, ..] ? [IncompleteTopicsWarning.Of(added, added)] : null;
        }

        return await MirrorWait.UntilAsynchronousAsync(asked, cancellationToken) switch
        {
            SyncPhase.Unconfirmed => [.. Unconfirmed],
            SyncPhase.On or SyncPhase.Ending => throw new RefusedException(
                "The limit is set, but writes still wait: the metadata leader has not ended RPO 0. `baton status` says why."),
            _ => null,
        };
    }

    private static async Task<bool> SetAsync(Asked asked, ReplicateConfigurationView view, long? bound, CancellationToken cancellationToken)
    {
        CheckIsPrimary(view);
        var configuration = view.Configuration!;

        // Leaving the mode is what an operator does in an emergency, and asks nothing.
        if (bound is not null)
        {
            var witness = bound == 0 && configuration.Witness is not null
                ? (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Witness
                : null;

            // A witness that can be read lets the primary go on without its secondary.
            foreach (var secondary in witness?.Record is null ? ReplicateRoles.TargetsOf(configuration, view.ClusterId) : [])
            {
                if (await MirrorWait.UntilConnectedAsync(asked, secondary, cancellationToken) is { Problems: [var problem, ..] }
                    && configuration.MaxLagMs is null)
                {
                    throw new RefusedException(Printable.Plain($"Nothing was changed, since writes would stop at once. {problem}"));
                }
            }

            var what = $"New setting: {InWords(bound)}. " + (witness is null
                ? "While a secondary is down, writes stop until you run `baton rpo off`."
                : "If the secondary is lost, writes pause for about "
                    + $"{Lines.Span(PeerSilence.PrimaryDelay(witness.DelayMs).TotalMilliseconds)}, and then go on without it.");
            if (!await Confirmation.AskAsync(asked, view.ClusterId, what, cancellationToken))
            {
                return false;
            }
        }

        await ConfigurationChange.ApplyAsync(
            asked,
            new(configuration with { MaxLagMs = bound }) { IgnoreWitness = asked.Parsed.GetValue(WitnessCommand.Ignore) },
            cancellationToken);
        return true;
    }
}
