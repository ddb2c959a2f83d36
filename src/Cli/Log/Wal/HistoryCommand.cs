using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Text;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;
using Spectre.Console;

namespace Baton.Cli.Log.Wal;

/// <summary><c>wal history</c>: what of a channel's log is kept, in which segments, and for whom.</summary>
internal static class HistoryCommand
{
    private static readonly Argument<string> Channel = new("partition") { Description = PartitionArgument.Help };

    public static Command Create()
    {
        var command = new Command(
            "history",
            "Show a log's stored name, term, owner, first LSN, head, snapshots, segments and pins. "
            + "Exit code: 0 success, 1 the head cannot be read, 2 the log could not be accessed.");
        command.Arguments.Add(Channel);
        command.SetAction((parsed, cancellationToken) => ExitCode.OfAsync(() => RunAsync(parsed, cancellationToken)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var logs = await StoredLogs.OpenAsync(parsed, cancellationToken);
        var manifest = await logs.WholeLogAsync(parsed.GetValue(Channel)!, cancellationToken);
        var head = await HeadAsync(logs.Verifier, manifest, cancellationToken);
        var code = head.Damages.Count == 0 ? ExitCode.Clean : ExitCode.Damaged;
        return await Output.ToAsync(
            output =>
            {
                var summary = Summary(manifest, head);
                if (logs.Names.IsPartition(manifest.Channel))
                {
                    summary.InsertRow(0, "partition", Safe(logs.Names.Of(manifest.Channel)));
                }

                output.Console.Write(summary);
                output.Console.Write(Segments(manifest, head));
                if (manifest.Snapshots.Count > 0)
                {
                    output.Console.Write(Snapshots(manifest));
                }

                if (manifest.Pins.Count > 0)
                {
                    output.Console.Write(Pins(manifest));
                }

                foreach (var damage in head.Damages)
                {
                    output.Line(DamageText.Of(damage));
                }

                return Task.FromResult(code);
            },
            () => code);
    }

    // The manifest knows where the sealed segments end; the open one has to be read.
    private static async Task<Head> HeadAsync(WalVerifier verifier, WalManifest manifest, CancellationToken cancellationToken)
    {
        var firstLsn = manifest.FirstLsnAfterSealed;
        var head = new Head(firstLsn - 1, firstLsn - 1, 0, []);
        var open = manifest with { Segments = manifest.Tail is { } tail ? [tail] : [], FirstLsn = firstLsn, Compacted = null };
        await foreach (var scanned in verifier.ScanAsync(open, firstLsn, long.MaxValue, cancellationToken))
        {
            if (scanned.Damage is { } damage)
            {
                head.Damages.Add(damage);
            }
            else if (scanned.Offset == 0)
            {
                head = head with { Lsn = scanned.Batch!.LastLsn };
            }
            else
            {
                head = new Head(scanned.Batch!.LastLsn, scanned.Batch.LastLsn, scanned.Offset + scanned.SizeBytes, head.Damages);
            }
        }

        return head;
    }

    private static Table Summary(WalManifest manifest, Head head) => new Table().Border(TableBorder.Rounded).HideHeaders().AddColumns("what", "value")
        .AddRow("channel", Safe(manifest.Channel))
        .AddRow("term", Lines.Number(manifest.Term))
        .AddRow("owner", Safe(manifest.Owner))
        .AddRow("first available LSN", Lines.Number(manifest.FirstStoredLsn))
        .AddRow(
            "head LSN",
            head.Damages.Count == 0
                ? Lines.Number(head.Lsn)
                : $"[red]{Lines.Number(head.Lsn)} or above: the open segment is damaged[/]")
        .AddRow("snapshot LSN", manifest.Snapshots is [.., var snapshot] ? Lines.Number(snapshot.Lsn) : "none")
        .AddRow("manifest revision", Lines.Number(manifest.Revision));

    private static Table Segments(WalManifest manifest, Head head)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("segment", "term", "LSNs", "bytes", "state");
        foreach (var segment in manifest.AllSegments)
        {
            var last = segment.LastLsn ?? head.TailLsn;
            table.AddRow(
                Safe(segment.BlobName(manifest.Channel)),
                Lines.Number(segment.Term),
                last < segment.FirstLsn ? $"{Lines.Number(segment.FirstLsn)}-" : $"{Lines.Number(segment.FirstLsn)}-{Lines.Number(last)}",
                segment.Sealed ? Lines.Number(segment.LengthBytes ?? 0) : Lines.Number(head.TailBytes),
                segment switch
                {
                    WalPage => $"page of {Lines.Number(segment.Count)} segments",
                    { Pass: > 0 } => "compacted",
                    { Sealed: false } => "open",
                    { SealedAt: { } at } => $"sealed {Time(at)}",
                    _ => "sealed",
                });
        }

        if (head.Lsn > head.TailLsn)
        {
            table.AddRow("journals", "", $"{Lines.Number(head.TailLsn + 1)}-{Lines.Number(head.Lsn)}", "", "not flushed");
        }

        return table;
    }

    private static Table Snapshots(WalManifest manifest)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("snapshot", "LSN", "term", "bytes");
        foreach (var snapshot in manifest.Snapshots)
        {
            table.AddRow(
                Safe(snapshot.BlobName(manifest.Channel)),
                Lines.Number(snapshot.Lsn),
                Lines.Number(snapshot.Term),
                Lines.Number(snapshot.LengthBytes));
        }

        return table;
    }

    private static Table Pins(WalManifest manifest)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("pin", "from LSN", "expires");
        foreach (var pin in manifest.Pins)
        {
            table.AddRow(Safe(pin.Id), Lines.Number(pin.FromLsn), Time(pin.ExpiresAt));
        }

        return table;
    }

    private static string Safe(string text) => Markup.Escape(Printable.Escape(text));

    private static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    private sealed record Head(long Lsn, long TailLsn, long TailBytes, List<WalDamage> Damages);
}
