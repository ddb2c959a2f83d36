using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using System.Threading.Channels;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Promotion.Salvage;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Messages;

/// <summary><c>topics produce</c>: sends its arguments or the lines of standard input as messages, or reads records.</summary>
internal static class ProduceCommand
{
    private const string Notes = """
        The messages go to one partition, once and in order. Lines of standard input are stored byte for
        byte without their line end, whatever the locale. Arguments, and input that begins with a byte order
        mark, are stored as UTF-8 without a mark. Without --key, a missing topic is created if the cluster
        allows that. The command retries for a minute while the cluster is unavailable.

        With --json and no message, each line is a record instead. It keeps its topic, partition, key, headers
        and timestamp, and its order within the partition. The topic must exist. Up to 16 MiB of lines are
        checked before any is sent, and after a failure standard error says which lines are done. The exit
        code is 1 if records were skipped because their recovery is unknown, or because they have no topic.
        """;

    private static readonly Argument<string> Topic =
        new("topic") { Description = "The topic to write to. Default for records: each one's own." };

    private static readonly Argument<string[]> Values = new("message")
    {
        Description = "The messages. Without any, each line of standard input is one.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<string?> Key = new("--key", "-k")
    {
        Description = "Their key as `topics tail` shows it, or a decoded key's bytes. "
            + "It chooses the partition, as in Kafka's Java producer.",
    };

    private static readonly Option<int?> Partition =
        new("--partition", "-p") { Description = "The partition. Default: the key's, or one at random for all messages." };

    private static readonly Option<string[]> Headers =
        new("--header") { Description = "A header of each message. May be repeated.", HelpName = "name=value" };

    private static readonly Option<bool> Raw = new("--raw", "--keep-cr")
    {
        Description = "Split the input at LF and change nothing else, as kcat does: keep a byte order mark, and the CR of a CR LF.",
    };

    private static readonly Option<bool> AsLines =
        new("--lines") { Description = "With --json: each line of standard input is a value, and not a record." };

    private static readonly Option<bool> ByKey =
        new("--by-key") { Description = "For records: the key chooses the partition, for a topic with other partitions than theirs." };

    private static readonly Option<RecordRecovery[]> Recoveries = new("--recovery")
    {
        Description = "For records: produce those with this recovery, as `baton salvage` tells it. Default: manual. May be repeated.",
        HelpName = "manual|reprocessed|unknown|earlier",
        CustomParser = ParseRecoveries,
    };

    public static Command Create() => ClusterCommand.Create(
        "produce",
        "Write messages to a topic. With --json, put back the records that `salvage --records` or `topics tail --json` prints.",
        (asked, ct) => ReadsRecords(asked.Parsed) ? ProduceRecordsAsync(asked, ct) : ProduceValuesAsync(asked, ct),
        [Topic, Values, Key, Partition, Headers, Raw, AsLines, ByKey, Recoveries]).WithNotes(Notes);

    /// <summary>Whether the command line is a <c>produce</c> whose input has records, which name their topics.</summary>
    public static bool ReadsRecords(ParseResult parsed) => parsed.CommandResult.Command.Arguments.Contains(Values)
        && parsed.GetValue(ClusterCommand.Json) && parsed.GetValue(Values) is null or []
        && !parsed.GetValue(AsLines) && !parsed.GetValue(Raw);

    private static RecordRecovery[] ParseRecoveries(ArgumentResult given)
    {
        var byName = Enum.GetValues<RecordRecovery>().ToDictionary(recovery => $"{recovery}", StringComparer.OrdinalIgnoreCase);
        if (given.Tokens.FirstOrDefault(token => !byName.ContainsKey(token.Value)) is { } wrong)
        {
            given.AddError(SettingText.Line("--recovery", wrong.Value, "give manual, reprocessed, unknown or earlier."));
            return [];
        }

        return [.. given.Tokens.Select(token => byName[token.Value])];
    }

    private static Task<int> ProduceRecordsAsync(Asked asked, CancellationToken ct)
    {
        var parsed = asked.Parsed;
        if (parsed.GetValue(Key) is not null || parsed.GetValue(Headers) is [_, ..])
        {
            throw new CannotLookException(
                "With --json the input has records, which bring their own keys and headers.",
                "Leave --key and --header out, or add --lines to send each line as a value.");
        }

        if (parsed.GetValue(ByKey) && parsed.GetValue(Partition) is not null)
        {
            throw new CannotLookException("--by-key and --partition are both given.", "Give one of them.");
        }

        return new RecordProducer(asked, parsed.GetValue(Recoveries) is [_, ..] given ? given : [RecordRecovery.Manual])
        {
            Topic = parsed.GetValue(Topic),
            Partition = parsed.GetValue(Partition),
            IsByKey = parsed.GetValue(ByKey),
        }.RunAsync(ct);
    }

    private static async Task<int> ProduceValuesAsync(Asked asked, CancellationToken ct)
    {
        if (asked.Parsed.GetValue(ByKey) || asked.Parsed.GetValue(Recoveries) is [_, ..])
        {
            throw new CannotLookException("--by-key and --recovery are for records.", "Add --json, and give them on standard input.");
        }

        var topic = asked.Parsed.GetRequiredValue(Topic);
        var key = asked.Parsed.GetValue(Key) is { } text ? await KeyOfAsync(text) : null;
        var template = new NewMessage(null, key, [.. (asked.Parsed.GetValue(Headers) ?? []).Select(HeaderOf)]);
        var given = Array.ConvertAll(asked.Parsed.GetValue(Values) ?? [], BytesOf);
        var found = (await TopicListing.FindAsync(asked.Cluster, topic, ct))?.Topics[0];
        var partition = asked.Parsed.GetValue(Partition) ?? await ChoosePartitionAsync(asked.Cluster, topic, found, key, ct);
        var client = new MessageClient(asked.Cluster, topic);
        var result = new ProducedPartition(topic, partition);
        try
        {
            var input = given.Length > 0 ? given : new InputLines(Machine.Input, asked.Parsed.GetValue(Raw)).Read();
            var lines = InputQueue.Start(input, MessageBatch.MaxMessages, ct);
            while (await lines.WaitToReadAsync(ct))
            {
                var batch = TakeBatch(lines, template, found);
                result = result.With(batch.Count, await client.ProduceAsync(partition, batch, ct));
            }
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && result.Messages > 0)
        {
            await ExitCode.SayAsync(result.ToString());
            throw;
        }

        asked.Print(result, () => asked.Say(result.ToString()));
        return ExitCode.Clean;
    }

    private static async Task<byte[]?> KeyOfAsync(string text)
    {
        var (typed, key) = (BytesOf(text), KeyText.Parse(text));
        if (key is [_, ..] && text[0] == '0' && !key.SequenceEqual(typed))
        {
            await ExitCode.SayAsync($"The key is {Lines.Count(key.Length, "byte")} in hex. For this text itself, put it in double quotes.");
        }

        return key;
    }

    private static MessageHeader HeaderOf(string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        ? new MessageHeader(Encoding.UTF8.GetString(BytesOf(name)), BytesOf(value))
        : throw new CannotLookException($"--header is {Printable.Quote(text)}.", "Write it as name=value.");

    private static async Task<int> ChoosePartitionAsync(
        ClusterApi cluster, string topic, TopicView? found, byte[]? key, CancellationToken ct)
    {
        // A key's partition depends on their number, so its topic must exist.
        if (key is not null)
        {
            found ??= (await TopicListing.ReadAsync(cluster, topic, ct)).Topics[0];
            return KeyPartitioner.PartitionOf(key, found.Partitions.Count);
        }

        if (found is not null)
        {
            return Machine.Random.Next(found.Partitions.Count);
        }

        await ExitCode.SayAsync($"There is no topic {Printable.Plain(topic)} yet. A message creates it, if the cluster allows that.");
        return 0;
    }

    // The runtime has decoded the arguments, and left U+FFFD for bytes that are not UTF-8. A lone surrogate is enumerated as that too.
    private static byte[] BytesOf(string argument) => argument.EnumerateRunes().Contains(Rune.ReplacementChar)
        ? throw new CannotLookException(
            $"The argument {Printable.Quote(argument)} has U+FFFD or bytes that are not UTF-8.",
            "Give such a message on standard input, and such a key or header with a Kafka client.")
        : Encoding.UTF8.GetBytes(argument);

    private static IReadOnlyList<NewMessage> TakeBatch(ChannelReader<byte[]> lines, NewMessage template, TopicView? topic)
    {
        var batch = new MessageBatch(topic);
        while (lines.TryPeek(out var line) && batch.TryAdd(template with { Value = line }))
        {
            lines.TryRead(out _);
        }

        return batch.Messages;
    }
}
