using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;
using Baton.Storage.Wal;

namespace Baton.Cli.Log.Wal;

/// <summary><c>wal dump</c>: prints what is readable, record by record, and damage in its place.</summary>
internal static class DumpCommand
{
    private const string Notes = """
        The output continues after damage. With --payload text, a Kafka batch is decompressed, and its keys
        and values are cut at 64 characters.
        """;

    private static readonly Argument<string> Channel = new("partition") { Description = PartitionArgument.Help };
    private static readonly Option<long> From = AtLeastOne("--from", "The first LSN to print.", byDefault: 1);
    private static readonly Option<long> To = AtLeastOne(
        "--to", "The last LSN to print. Default: the end of the log.", long.MaxValue);

    private static readonly Option<long> Max = AtLeastOne("--max", "Maximum number of records to print.", long.MaxValue);

    private static readonly Option<PayloadForm> Payload = new("--payload")
    {
        Description = "How to show the beginning of each payload: none, text or hex.",
        DefaultValueFactory = _ => PayloadForm.Text,
        CustomParser = given =>
        {
            var text = given.Tokens.Single().Value;
            if (!Enum.TryParse<PayloadForm>(text, ignoreCase: true, out var form) || !Enum.IsDefined(form))
            {
                given.AddError(SettingText.Line("--payload", text, "give none, text or hex."));
            }

            return form;
        },
    };

    private static readonly Option<bool> Json =
        new("--json") { Description = "Print one JSON object per line, including damage, with complete payloads in base64." };

    public static Command Create()
    {
        var command = new Command(
            "dump",
            "Print a log's readable records, one per line, and any damage where it occurs. "
            + "Exit code: 0 clean, 1 damage found, 2 the log could not be read.");
        command.Arguments.Add(Channel);
        foreach (Option option in new Option[] { From, To, Max, Payload, Json })
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellationToken) => ExitCode.OfAsync(() => RunAsync(parsed, cancellationToken)));
        return command.WithNotes(Notes);
    }

    private static Option<long> AtLeastOne(string name, string description, long byDefault) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => byDefault,
        CustomParser = given =>
        {
            var text = given.Tokens.Single().Value;
            if (!long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) || number < 1)
            {
                given.AddError(SettingText.Line(name, text, "give a whole number above zero."));
            }

            return number;
        },
    };

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var (from, to, left) = (parsed.GetValue(From), parsed.GetValue(To), parsed.GetValue(Max));
        if (from > to)
        {
            throw new CannotLookException("--from is greater than --to: the range is empty.", "See --help.");
        }

        var logs = await StoredLogs.OpenAsync(parsed, cancellationToken);
        var manifest = await logs.WholeLogAsync(parsed.GetValue(Channel)!, cancellationToken);
        IRecordFormat format = parsed.GetValue(Json) ? new JsonRecordFormat() : new TextRecordFormat(parsed.GetValue(Payload));
        var code = ExitCode.Clean;
        return await Output.ToAsync(
            async output =>
            {
                await foreach (var scanned in logs.Verifier.ScanAsync(manifest, from, to, cancellationToken))
                {
                    if (scanned.Damage is { } damage)
                    {
                        code = ExitCode.Damaged;
                        output.Line(format.Damage(damage));
                    }

                    foreach (var entry in Entries(scanned).Where(e => e.Lsn >= from && e.FirstLsn <= to))
                    {
                        output.Line(format.Record(entry));
                        if (--left == 0)
                        {
                            return code;
                        }
                    }
                }

                return code;
            },
            () => code);
    }

    private static IEnumerable<WalEntry> Entries(WalScanned scanned) =>
        scanned.Batch?.Entries.Select(e => new WalEntry(e.Lsn, scanned.Segment.RecordTerm, e.Record)) ?? [];
}
