using System.CommandLine;
using System.Text;
using System.Threading.Channels;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Kafka.Records;

namespace Baton.Cli.Topics;

/// <summary><c>topics produce</c>: sends its arguments, or the lines of standard input, as messages.</summary>
internal static class ProduceCommand
{
    private const string Notes = """
        The messages go to one partition, once and in order. Lines of standard input are stored byte for
        byte without their line end, whatever the locale. Arguments, and input that begins with a byte order
        mark, are stored as UTF-8 without a mark. Without --key, a missing topic is created if the cluster
        allows that. The command retries for a minute while the cluster is unavailable.
        """;

    private const int MaxBatchMessages = 1_000;

    /// <summary>Far below the default <c>max.message.bytes</c>, which limits a batch.</summary>
    private const int MaxBatchBytes = 256 * 1024;

    private static readonly Argument<string> Topic = new("topic") { Description = "The topic to write to." };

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

    public static Command Create() =>
        ClusterCommand.Create("produce", "Write messages to a topic.", RunAsync, Topic, Values, Key, Partition, Headers, Raw)
            .WithNotes(Notes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var topic = asked.Parsed.GetRequiredValue(Topic);
        var key = asked.Parsed.GetValue(Key) is { } text ? await KeyOfAsync(text) : null;
        var template = new NewMessage(null, key, [.. (asked.Parsed.GetValue(Headers) ?? []).Select(HeaderOf)]);
        var given = Array.ConvertAll(asked.Parsed.GetValue(Values) ?? [], BytesOf);
        var partition = asked.Parsed.GetValue(Partition) ?? await ChoosePartitionAsync(asked.Cluster, topic, key, ct);
        var client = new MessageClient(asked.Cluster, topic);
        var result = new Result(topic, partition);
        try
        {
            var lines = Queue(given.Length > 0 ? given : new InputLines(Machine.Input, asked.Parsed.GetValue(Raw)).Read(), ct);
            while (await lines.WaitToReadAsync(ct))
            {
                var batch = TakeBatch(lines, template);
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

    private static async Task<int> ChoosePartitionAsync(ClusterApi cluster, string topic, byte[]? key, CancellationToken ct)
    {
        // A key's partition depends on their number, so its topic must exist.
        if (key is not null)
        {
            var listing = await TopicListing.ReadAsync(cluster, topic, ct);
            return KeyPartitioner.PartitionOf(key, listing.Topics[0].Partitions.Count);
        }

        if (await TopicListing.FindAsync(cluster, topic, ct) is { Topics: [var found] })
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

    // Reading standard input blocks. So a typed line is sent at once, while the lines of a file gather during each write.
    private static ChannelReader<byte[]> Queue(IEnumerable<byte[]> lines, CancellationToken ct)
    {
        var queue = Channel.CreateBounded<byte[]>(MaxBatchMessages);
        _ = Task.Run(FillAsync, ct);
        return queue.Reader;

        async Task FillAsync()
        {
            try
            {
                foreach (var line in lines)
                {
                    await queue.Writer.WriteAsync(line, ct);
                }

                queue.Writer.Complete();
            }
            catch (CannotLookException e)
            {
                queue.Writer.Complete(e);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                queue.Writer.Complete(new CannotLookException($"Standard input cannot be read: {e.Message}", "Check what is redirected."));
            }
        }
    }

    private static List<NewMessage> TakeBatch(ChannelReader<byte[]> lines, NewMessage template)
    {
        var sharedBytes = (template.Key?.Length ?? 0) + template.Headers!.Sum(header => header.Key.Length + header.Value!.Length);
        var (batch, bytes) = (new List<NewMessage>(), 0L);
        while (batch.Count < MaxBatchMessages && lines.TryPeek(out var line))
        {
            bytes += sharedBytes + line.Length;
            if (batch.Count > 0 && bytes > MaxBatchBytes)
            {
                break;
            }

            lines.TryRead(out _);
            batch.Add(template with { Value = line });
        }

        return batch;
    }

    /// <summary>What was acknowledged.</summary>
    private sealed record Result(string Topic, int Partition, long Messages = 0, long? FirstOffset = null, long? LastOffset = null)
    {
        public Result With(int messages, ProducedMessages written) =>
            this with { Messages = Messages + messages, FirstOffset = FirstOffset ?? written.FirstOffset, LastOffset = written.LastOffset };

        public override string ToString() => Messages switch
        {
            0 => "Produced no messages: the input was empty.",
            1 => $"Produced 1 message to {Topic}-{Partition} at offset {FirstOffset}.",
            _ => $"Produced {Messages} messages to {Topic}-{Partition} at offsets {FirstOffset} to {LastOffset}.",
        };
    }
}
