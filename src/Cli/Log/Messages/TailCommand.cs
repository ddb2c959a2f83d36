using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Cli.Log.Messages;

/// <summary><c>topics tail</c>: prints a topic's committed messages. It joins no group.</summary>
internal static class TailCommand
{
    private const string Notes = """
        Only committed messages are printed. The search for the last ones goes back at least 8,000 offsets
        in each partition. If it stops with too few, standard error says where.

        --since, --key, --header and --text search one partition after the other, from the start unless
        --since or --from is given. Case counts. With --last, only the last matches are printed. A search
        that stops at a limit says how to continue it, and exits with 2. --follow has no limits.

        Control characters are escaped. Binary data is printed and typed as 0x00ff. A gateway with a schema
        registry decodes Avro, JSON Schema and Protobuf. --json prints one object per message, with the
        exact bytes in base64, which `topics produce --json` reads. The command retries for a minute while the
        cluster is unavailable.
        """;

    private const int PageSize = 1_000;
    private const int ConcurrentReads = 8;

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Limits an idle <c>--follow</c> to 200 reads a second.</summary>
    private static readonly TimeSpan PollTimePerPartition = TimeSpan.FromMilliseconds(5);

    private static readonly Argument<string> Topic = new("topic") { Description = "The topic to read." };

    private static readonly Option<int?> Last = new("--last", "-n") { Description = "How many messages, up to 1000. Default: 10." };

    private static readonly Option<string?> From = new("--from")
    {
        Description = "Print all messages from here on instead: earliest, latest, or an offset.",
        HelpName = "offset",
    };

    private static readonly Option<int?> Partition = new("--partition", "-p") { Description = "Read only this partition." };

    private static readonly Option<bool> Follow = new("--follow", "-f") { Description = "Go on printing new messages until Ctrl-C." };

    public static Command Create() => ClusterCommand.Create(
        "tail",
        "Print the last messages of a topic, search it, or follow it.",
        RunAsync,
        [Topic, Last, From, Partition, Follow, .. SearchOptions.All]).WithNotes(Notes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var (name, last, from) = (asked.Parsed.GetRequiredValue(Topic), asked.Parsed.GetValue(Last), asked.Parsed.GetValue(From));
        Check(last, from);
        var (isSearch, follows) = (IsSearch(asked.Parsed), asked.Parsed.GetValue(Follow));
        var since = SearchOptions.SinceOf(asked.Parsed);
        var topic = (await TopicListing.ReadAsync(asked.Cluster, name, ct)).Topics[0];
        var client = new MessageClient(asked.Cluster, KafkaNames.Of(topic)) { Filter = SearchOptions.FilterOf(asked.Parsed) };
        var printer = new MessagePrinter(asked, KafkaNames.Of(topic));
        var positions = PartitionsOf(asked, topic).ToDictionary(partition => partition, _ => from ?? "latest");
        if (isSearch)
        {
            var range = SearchOptions.Parameter("partition", asked.Parsed.GetValue(Partition)?.ToString(CultureInfo.InvariantCulture))
                + SearchOptions.Parameter("offset", from == "earliest" ? null : from);
            if (!await new TailSearch(asked, client, printer, positions, since).RunAsync(range, last, isLimited: !follows, ct))
            {
                return ExitCode.CannotLook;
            }
        }
        else if (from is null && last != 0)
        {
            await PrintLastAsync(client, printer, positions, last ?? 10, ct);
        }
        else
        {
            var ends = follows ? null : await ReadEndsAsync(client, positions.Keys, ct);
            await PrintToEndAsync(client, printer, positions, ends, ct);
        }

        await printer.SayWhatIsHeldAsync();
        if (!follows)
        {
            printer.SayIfEmpty();
            return ExitCode.Clean;
        }

        try
        {
            await FollowAsync(asked, topic, client, printer, positions, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Ctrl-C is how it is meant to end.
        }

        return ExitCode.Clean;
    }

    private static void Check(int? last, string? from)
    {
        if (last is < 0 or > PageSize)
        {
            throw new CannotLookException($"--last is {last}.", $"Give 0 to {PageSize}, or print more with --from.");
        }

        if (last is not null && from is not null)
        {
            throw new CannotLookException("--last and --from are both given.", "Give one of them.");
        }

        if (from is not (null or "earliest" or "latest") && !long.TryParse(from, NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            throw new CannotLookException($"--from is {Printable.Quote(from)}.", "Give earliest, latest, or an offset.");
        }
    }

    private static bool IsSearch(ParseResult parsed)
    {
        var (since, cursor, from) = (parsed.GetValue(SearchOptions.Since), parsed.GetValue(SearchOptions.Continue), parsed.GetValue(From));
        if (since is not null && from is not null)
        {
            throw new CannotLookException("--since and --from are both given.", "Give one of them.");
        }

        if (cursor is not null && parsed.GetValue(Follow))
        {
            throw new CannotLookException("--continue and --follow are both given.", "Give one of them.");
        }

        var hasCondition = since is not null || SearchOptions.FilterOf(parsed).Length > 0;
        if (cursor is not null && !hasCondition)
        {
            throw new CannotLookException("--continue is given without a search.", "Repeat its --since, --key, --header and --text.");
        }

        return hasCondition && from != "latest" && parsed.GetValue(Last) != 0;
    }

    private static IEnumerable<int> PartitionsOf(Asked asked, TopicView topic) =>
        asked.Parsed.GetValue(Partition) is { } only ? [only] : Enumerable.Range(0, topic.Partitions.Count);

    private static async Task PrintLastAsync(
        MessageClient client, MessagePrinter printer, Dictionary<int, string> positions, int count, CancellationToken ct)
    {
        var latest = new LastMessages(count);
        var stops = new List<string>();
        foreach (var partitions in positions.Keys.ToList().Chunk(ConcurrentReads))
        {
            foreach (var (partition, messages, page, searchedFrom) in await Task.WhenAll(partitions.Select(ReadLastAsync)))
            {
                latest.Add(partition, messages);
                printer.Reached(partition, page);
                positions[partition] = Lines.Number(page.NextOffset);
                stops.AddRange(searchedFrom is { } offset ? [$"offset {Lines.Number(offset)} of partition {Lines.Number(partition)}"] : []);
            }
        }

        latest.PrintTo(printer);
        await printer.SayWhereStoppedAsync(stops);

        async Task<(int Partition, List<TopicMessage> Messages, MessagePage Last, long? SearchedFrom)> ReadLastAsync(int partition)
        {
            var page = await client.ReadAsync(partition, Lines.Number(-count), count, ct);
            var (messages, end, searchedFrom) = (page.Messages.ToList(), page.EndOffset, page.SearchedFromOffset);
            while (page.NextOffset < Math.Min(end, page.EndOffset) && messages.Count < count)
            {
                page = await client.ReadAsync(partition, Lines.Number(page.NextOffset), count - messages.Count, ct);
                messages.AddRange(page.Messages);
            }

            return (partition, messages, page, searchedFrom);
        }
    }

    /// <summary>All ends are read before any output, since a pipe may produce that to the same topic.</summary>
    private static async Task<Dictionary<int, long>> ReadEndsAsync(MessageClient client, IEnumerable<int> all, CancellationToken ct)
    {
        var ends = new Dictionary<int, long>();
        foreach (var partitions in all.Chunk(ConcurrentReads))
        {
            var pages = await Task.WhenAll(partitions.Select(partition => client.ReadAsync(partition, "latest", max: 1, ct)));
            foreach (var (partition, page) in partitions.Zip(pages))
            {
                ends[partition] = page.EndOffset;
            }
        }

        return ends;
    }

    /// <summary>Prints each partition up to its given end, or else up to the end that it has when its first page is read.</summary>
    private static async Task PrintToEndAsync(
        MessageClient client, MessagePrinter printer, Dictionary<int, string> positions, Dictionary<int, long>? ends, CancellationToken ct)
    {
        foreach (var partitions in positions.Keys.ToList().Chunk(ConcurrentReads))
        {
            var firstPages = await Task.WhenAll(partitions.Select(p => client.ReadAsync(p, positions[p], PageSize, ct)));
            foreach (var (partition, first) in partitions.Zip(firstPages))
            {
                var page = first;
                var limit = ends?[partition] ?? long.MaxValue;
                while (page.NextOffset < Math.Min(ends?[partition] ?? first.EndOffset, page.EndOffset))
                {
                    var next = client.ReadAsync(partition, Lines.Number(page.NextOffset), PageSize, ct);
                    printer.Print(partition, [.. page.Messages.Where(message => message.Offset < limit)]);
                    page = await next;
                }

                printer.Print(partition, [.. page.Messages.Where(message => message.Offset < limit)]);
                printer.Reached(partition, page);
                positions[partition] = Lines.Number(page.NextOffset);
            }
        }
    }

    private static async Task FollowAsync(
        Asked asked, TopicView topic, MessageClient client, MessagePrinter printer, Dictionary<int, string> positions, CancellationToken ct)
    {
        while (true)
        {
            asked.Output.Flush();
            var interval = PollTimePerPartition * positions.Count;
            await Task.Delay(interval > MinPollInterval ? interval : MinPollInterval, Machine.Time, ct);
            var now = await client.DescribeAsync(ct);
            if (now.TopicId != topic.TopicId)
            {
                throw new RefusedException($"topic {KafkaNames.Of(topic)} was deleted and created again. Run the command again.");
            }

            foreach (var partition in PartitionsOf(asked, now))
            {
                positions.TryAdd(partition, "earliest");
            }

            await PrintToEndAsync(client, printer, positions, ends: null, ct);
        }
    }
}
