using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Text;
using Baton.Storage.Wal;
using Spectre.Console;

namespace Baton.Cli.Log.Wal;

/// <summary><c>wal verify</c>: reads whole logs and reports everything that is wrong with them.</summary>
internal static class VerifyCommand
{
    private const string Notes = """
        In a DAMAGE line, byte is the start of the damaged block, where every reader stops. The missing LSNs
        are exact if the log shows where it resumes. Otherwise everything up to the segment's end counts as
        missing. A log that is being written is verified up to its current end.
        """;

    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(1);
    private static readonly Argument<string[]> Channels = new("partition")
    {
        Description = $"{PartitionArgument.Help} Default: all in the storage account.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static Command Create()
    {
        var command = new Command(
            "verify",
            "Read every byte of the logs and report all damage. Exit code: 0 clean, 1 damage found, 2 the logs could not be read.");
        command.Arguments.Add(Channels);
        command.SetAction((parsed, cancellationToken) => ExitCode.OfAsync(() => RunAsync(parsed, cancellationToken)));
        return command.WithNotes(Notes);
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var logs = await StoredLogs.OpenAsync(parsed, cancellationToken);
        var manifests = await ManifestsAsync(logs, parsed.GetValue(Channels) ?? [], cancellationToken);
        manifests = await logs.Verifier.ReadJournalsAsync(manifests, cancellationToken);
        var (code, left) = (ExitCode.Clean, manifests.Count);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var verifications = manifests.Select(m => logs.Verifier.VerifyAsync(m, Progress(logs.NameOf(m.Channel)), stop.Token)).ToList();
        try
        {
            return await Output.ToAsync(PrintAllAsync, () => code == ExitCode.Clean && left > 0 ? ExitCode.CannotLook : code);
        }
        finally
        {
            await stop.CancelAsync();
        }

        async Task<int> PrintAllAsync(Output output)
        {
            output.Widen();
            foreach (var verification in verifications)
            {
                var found = await verification;
                (code, left) = (found.Clean ? code : ExitCode.Damaged, left - 1);
                Print(output, found, logs.Names);
            }

            return code;
        }
    }

    // All are looked up before the first is read: a wrong name is told at once, not after an hour.
    private static async Task<IReadOnlyList<WalManifest>> ManifestsAsync(
        StoredLogs logs, string[] wanted, CancellationToken cancellationToken)
    {
        var channels = wanted.Length > 0 ? wanted.Select(logs.Resolve).Distinct(StringComparer.Ordinal) : logs.Channels;
        var manifests = new List<WalManifest>();
        foreach (var channel in channels)
        {
            manifests.Add(await logs.ManifestAsync(channel, cancellationToken));
        }

        return manifests.Count > 0 ? manifests : throw new CannotLookException("No channel has a log in this account.", "Is it the right account? Channels appear when a node first opens them.");
    }

    private static void Print(Output output, WalVerification found, PartitionNames names)
    {
        var manifest = found.Manifest;
        var table = new Table().Border(TableBorder.Rounded).AddColumns("channel", "term", "segments", "batches", "records", "bytes", "readable LSNs", "result");
        List<string> cells =
        [
            Markup.Escape(Printable.Escape(manifest.Channel)),
            Lines.Number(manifest.Term),
            Lines.Number(manifest.Segments.Sum(segment => segment.Count)),
            Lines.Number(found.Batches),
            Lines.Number(found.Records),
            Lines.Number(found.Bytes),
            found.FirstReadableLsn is { } first ? $"{Lines.Number(first)}-{Lines.Number(found.LastReadableLsn!.Value)}" : "none",
            found.Clean ? "[green]clean[/]" : $"[red]{Lines.Number(found.Damages.Count + found.DamagesNotListed)} damaged[/]",
        ];

        // Last, because scripts read the other columns by their position.
        if (names.IsPartition(manifest.Channel))
        {
            table.AddColumn("partition");
            cells.Add(Printable.Cell(names.Of(manifest.Channel)));
        }

        table.AddRow([.. cells]);
        output.Console.Write(table);
        foreach (var damage in found.Damages)
        {
            output.Line(DamageText.Of(damage));
        }

        if (found.DamagesNotListed > 0)
        {
            output.Line(
                $"DAMAGE  channel {Printable.Escape(manifest.Channel)}  and {Lines.Number(found.DamagesNotListed)} more, not listed");
        }

        output.Flush();
    }

    // Only for somebody who watches; a log file has no use for it.
    private static Action<WalVerifyProgress>? Progress(string channel)
    {
        if (Console.IsErrorRedirected)
        {
            return null;
        }

        long? last = null;
        return at =>
        {
            if (Machine.Time.GetElapsedTime(last ??= Machine.Time.GetTimestamp()) >= ProgressEvery)
            {
                last = Machine.Time.GetTimestamp();
                Console.Error.Write(string.Create(CultureInfo.InvariantCulture, $"\r{Printable.Escape(channel)}: segment {at.Segment} of {at.Segments}, {at.Bytes / 1_048_576} MiB\e[K\r"));
            }
        };
    }
}
