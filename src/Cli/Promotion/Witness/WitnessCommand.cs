using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Pairs;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;
using Spectre.Console;

namespace Baton.Cli.Promotion.Witness;

/// <summary><c>witness</c>: shows, sets and removes the blob by which a pair survives the loss of a region without an operator.</summary>
internal static class WitnessCommand
{
    private const string UrlVariable = "BATON_WITNESS_URL";

    private static readonly Argument<string?> Url = new("url")
    {
        Description = "The blob, as in https://ACCOUNT.blob.core.windows.net/CONTAINER/BLOB; its container must exist. A query is taken "
            + $"as a SAS. Others can read a command line, so give such a URL in {UrlVariable} or with --url-file.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> UrlFile = new("--url-file")
    {
        Description = "Read the URL from this file, which only its owner may be able to read.",
        HelpName = "file",
    };

    private static readonly Option<TimeSpan?> Delay = DurationOption.Create(
        "--delay",
        "How long the primary must be silent before the secondary promotes itself. Default: the current delay, or 30s.",
        bareUnit: null,
        WitnessConfiguration.MinDelayMs,
        WitnessConfiguration.MaxDelayMs);

    private static readonly Option<int> Wait =
        DurationOption.Seconds("--wait", "How long to wait until the pair is protected.", byDefault: 150, most: 3_600);

    /// <summary><c>--ignore-witness</c>, for every command that must write the witness.</summary>
    public static Option<bool> Ignore { get; } = new("--ignore-witness")
    {
        Description = "Go on even if the witness is unreachable or refuses. Both clusters may then accept writes: first make sure that "
            + "the other one is down, or still follows this one.",
    };

    public static Command Create()
    {
        var command = ClusterCommand.Create(
            "witness",
            "Show the witness: a blob in a third region, by which a pair under RPO 0 survives the loss of either region. "
            + "Exit code: 1 if a witness is set and the pair is unprotected.",
            ShowAsync);
        command.Subcommands.Add(ClusterCommand.Create(
            "set",
            "On a primary under RPO 0: set the witness or change its delay, and wait until the pair is protected.",
            SetAsync,
            Url,
            UrlFile,
            Delay,
            Wait,
            Ignore,
            ClusterCommand.Reason,
            Confirmation.Yes));
        command.Subcommands.Add(ClusterCommand.Create(
            "remove",
            "On a primary: remove the witness. Promotion is manual again, and under RPO 0 writes stop while the secondary is down.",
            RemoveAsync,
            Ignore,
            ClusterCommand.Reason,
            Confirmation.Yes));
        return command;
    }

    private static async Task<int> ShowAsync(Asked asked, CancellationToken ct)
    {
        var witness = (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).Witness;
        if (witness is null && await ReadAsync(asked, ct) is { Suspended.Witness: not null } view && Suspension.Describe(view) is { } text)
        {
            asked.Say(text);
        }

        return Print(asked, witness);
    }

    private static async Task<int> SetAsync(Asked asked, CancellationToken ct)
    {
        await OverrideRisk.WarnAsync(asked);
        var given = GivenWitness(asked.Parsed);
        var view = await ReadAsync(asked, ct);
        RpoCommand.CheckIsPrimary(view);
        var current = view.Configuration!;
        var known = current.Witness ?? view.Suspended?.Witness;
        var witness = (given ?? known ?? throw new RefusedException(
            $"{view.ClusterId} has no witness yet: give its URL as an argument, with --url-file, or in {UrlVariable}.")) with
        {
            DelayMs = (long?)asked.Parsed.GetValue(Delay)?.TotalMilliseconds ?? known?.DelayMs,
        };
        var wanted = current with { Witness = witness };
        if (WitnessConfiguration.Check(wanted, current) is { } wrong)
        {
            throw new RefusedException(wrong.Detail);
        }

        var delayMs = witness.DelayMs ?? WitnessConfiguration.DefaultDelayMs;
        var what = $"With the witness {witness.Uri}, the secondary promotes itself when the primary has been silent for "
            + $"{Lines.Span(delayMs)}. The primary goes on alone when the secondary has been silent for "
            + $"{Lines.Span(PeerSilence.PrimaryDelay(delayMs).TotalMilliseconds)}.";
        if (!await Confirmation.AskAsync(asked, view.ClusterId, what, ct))
        {
            return ExitCode.Wrong;
        }

        await ConfigurationChange.ApplyAsync(asked, new(wanted) { IgnoreWitness = asked.Parsed.GetValue(Ignore) }, ct);
        var timeout = TimeSpan.FromSeconds(wanted.MaxLagMs == 0 ? asked.Parsed.GetValue(Wait) : 0);
        var began = Machine.Time.GetTimestamp();
        var status = await MirrorWait.UntilProtectedAsync(asked, timeout, ct);
        if (status is { IsProtected: true })
        {
            status = await OfSecondaryAsync(asked, view, timeout - Machine.Time.GetElapsedTime(began), ct) ?? status;
        }

        return Print(asked, status ?? throw new RefusedException($"{view.ClusterId} accepted the witness, but reports none."));
    }

    /// <summary>Only the secondary can tell whether it may write the blob. Null if it is not known here, which is said.</summary>
    private static async Task<WitnessStatus?> OfSecondaryAsync(
        Asked asked, ReplicateConfigurationView view, TimeSpan timeout, CancellationToken ct)
    {
        var entry = view.Configuration!.Clusters!.Single(c => c!.ClusterId != view.ClusterId)!;
        using var secondary = ClusterProfiles.Read().NameOf(entry) is { } name ? new ClusterApi(NamedCluster.Of(name)) : null;
        var status = secondary is null ? null : await MirrorWait.UntilProtectedAsync(asked with { Cluster = secondary }, timeout, ct);
        if (status?.Record is { } record ? record.Pair == WitnessConfiguration.PairOf(view.Configuration) : status is not null)
        {
            return status;
        }

        await ExitCode.SayAsync(Printable.Plain(
            $"Not checked: whether {entry.ClusterId} can write the witness. Connect it, and run `baton witness` on it."));
        return null;
    }

    private static async Task<int> RemoveAsync(Asked asked, CancellationToken ct)
    {
        await OverrideRisk.WarnAsync(asked);
        var view = await ReadAsync(asked, ct);
        if (view.Suspended is not { Witness: not null } suspended)
        {
            RpoCommand.CheckIsPrimary(view);
        }
        else if (await Confirmation.AskAsync(asked, view.ClusterId, "The suspended witness will not be restored.", ct))
        {
            view = await Suspension.DropAsync(asked, suspended with { Witness = null }, ct);
        }
        else
        {
            return ExitCode.Wrong;
        }

        var (current, warning) = (view.Configuration!, (string?)null);
        if (current.Witness is not null)
        {
            var links = current.MaxLagMs is null ? [] : (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).Links;
            warning = links.FirstOrDefault(l => !l.IsConnected) is { ClusterId: var down }
                ? $"Warning: {down} is not connected. Without the witness, writes stop until it is back or you run `baton rpo off`."
                : null;
            if (!await Confirmation.AskAsync(asked, view.ClusterId, $"Promotion will be manual again. {warning}".TrimEnd(), ct))
            {
                return ExitCode.Wrong;
            }

            await ConfigurationChange.ApplyAsync(
                asked, new(current with { Witness = null }) { IgnoreWitness = asked.Parsed.GetValue(Ignore) }, ct);
        }

        string[]? warnings = warning is null ? null : [warning];
        asked.Print(new { warnings }, () =>
        {
            foreach (var line in (warnings ?? []).Append($"{view.ClusterId} has no witness."))
            {
                asked.Output.Line(Printable.Plain(line));
            }
        });
        return ExitCode.Clean;
    }

    private static WitnessConfiguration? GivenWitness(ParseResult parsed)
    {
        var url = (parsed.GetValue(Url), parsed.GetValue(UrlFile)) switch
        {
            ({ }, { }) => throw new CannotLookException("Both a URL and --url-file were given.", "Give only one."),
            (_, { } file) => PrivateFile.Read(file, "Check the path after --url-file."),
            (var argument, _) => argument ?? (Machine.Variable(UrlVariable) is { Length: > 0 } value ? value : null),
        };
        return url?.Trim().Split('?', 2) is [var blob, .. var query]
            ? new(blob) { Token = query is [{ Length: > 0 } sas] ? sas : null }
            : null;
    }

    private static Task<ReplicateConfigurationView> ReadAsync(Asked asked, CancellationToken ct) =>
        asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);

    private static int Print(Asked asked, WitnessStatus? witness)
    {
        asked.Print(new { witness }, () =>
        {
            if (witness is null)
            {
                asked.Output.Line("No witness is set, so promotion is manual. `baton witness set URL` sets one.");
                return;
            }

            var table = Lines.Columns("", "");
            table.AddRow("witness", Printable.Cell(witness.Uri));
            table.AddRow("delay", Lines.Span(witness.DelayMs));
            if (witness.Record is { } record)
            {
                table.AddRow("primary", Printable.Cell($"{record.Primary}, epoch {Lines.Number(record.Epoch)}"));
                table.AddRow("in sync", Printable.Cell(record.InSync.Count == 0 ? "none" : InWords.Few(record.InSync)));
            }

            asked.Output.Console.Write(table);
            asked.Output.Console.MarkupLine(
                witness.IsProtected ? "[green]The pair is protected.[/]" : $"[red]![/] {Printable.Cell(WitnessText.Problem(witness))}");
        });
        return witness is { IsProtected: false } ? ExitCode.Wrong : ExitCode.Clean;
    }
}
