using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cli.Log.Messages;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Restore;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Metadata.Topics;

/// <summary><c>topics</c>: shows topics with their size, retention and cleanup policy.</summary>
internal static class TopicsCommand
{
    private const string Notes = """
        SIZE is the stored bytes, and START and END are Kafka's earliest and latest offsets. They are
        unknown if a leader does not respond in 10 s. RETENTION is the limit in force by age, and by size
        per partition. It and CLEANUP are unknown without the right DescribeConfigs on the topic.

        With --json, name is the stored name and kafkaName the one that clients use. -1 means no limit, and
        null unknown.

        A topic may be named like a subcommand: `baton topics delete` alone shows the topic "delete". In
        scripts, use `baton topics` and `baton topics describe TOPIC`.
        """;

    private const string Unknown = "unknown";
    private const string Importing = "importing, and read-only until `baton import cutover`";

    private static readonly Option<bool> Deleted =
        new("--deleted") { Description = "Show the deleted and retired topics that can be restored, and until when." };

    private static ResourceCommand Resource => new("topic", RunAsync, Deleted, PartitionNamesReader.Internals)
    {
        InsteadOfName = RestoreCommand.ById,
        ReadsNames = ProduceCommand.ReadsRecords,
    };

    public static Command Create() => Resource.Create(
        "Show topics with their size, retention and cleanup policy, or the partitions of one. Create, alter, delete and restore them.",
        TopicChangeCommands.Create(),
        TopicChangeCommands.Alter(),
        TopicChangeCommands.Delete(),
        RestoreCommand.Create(),
        EraseCommand.Create(),
        ProduceCommand.Create(),
        TailCommand.Create()).WithNotes(Notes);

    /// <summary>Shows one topic.</summary>
    public static async Task<int> ShowAsync(Asked asked, string name, bool isNew, CancellationToken cancellationToken)
    {
        var (topics, defaults) = await TopicListing.ReadAsync(asked.Cluster, name, cancellationToken);
        var logs = await Task.WhenAll(
            PartitionLogs.ReadAsync(asked.Cluster, topics, cancellationToken),
            PartitionLogs.ReadAsync(asked.Cluster, topics[0].Partitions, ChannelTime.Latest, cancellationToken));
        asked.Print(Json(topics[0], defaults, logs[0], logs[1]), () => Print(asked, topics[0], defaults, logs[0], logs[1]));
        if (isNew && topics[0].Partitions.Any(p => p.Isr.Count < p.Replicas.Count))
        {
            asked.Say("A new topic's replicas take a few seconds to get in sync. You can write to it already.");
        }

        return ExitCode.Clean;
    }

    private static Task<int> RunAsync(Asked asked, string? name, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Deleted))
        {
            return RestoreCommand.ListAsync(asked, name, cancellationToken);
        }

        return name is null ? ListAsync(asked, cancellationToken) : ShowAsync(asked, name, isNew: false, cancellationToken);
    }

    private static async Task<int> ListAsync(Asked asked, CancellationToken cancellationToken)
    {
        var (topics, defaults) = await TopicListing.ReadAsync(asked.Cluster, cancellationToken);
        var logs = await PartitionLogs.ReadAsync(asked.Cluster, topics, cancellationToken);
        asked.Print(topics.Select(t => Json(t, defaults, logs, ends: null)), () =>
        {
            var table = Lines.Columns("TOPIC", "PARTITIONS", "REPLICATION FACTOR", "WITHOUT LEADER", "SIZE", "RETENTION", "CLEANUP");
            foreach (var topic in topics.OrderBy(KafkaNames.Of, StringComparer.Ordinal))
            {
                table.AddRow(
                    Printable.Cell(KafkaNames.Of(topic)),
                    Lines.Number(topic.Partitions.Count),
                    Lines.Number(topic.ReplicationFactor),
                    Lines.Number(topic.Partitions.Count(p => p.Leader is null)),
                    Size(logs.SizeOf(topic)),
                    Retention(topic, defaults),
                    Cleanup(topic, defaults));
            }

            asked.Output.Rows(table, "topic");
            foreach (var same in topics.GroupBy(Filling, KafkaNames.Of, StringComparer.Ordinal).Where(g => g.Key is not null))
            {
                asked.Output.Line(Printable.Plain($"{same.Key}: {string.Join(", ", same.Order(StringComparer.Ordinal))}"));
            }
        });
        return ExitCode.Clean;
    }

    private static string? Filling(TopicView topic) => topic.Lifecycle() switch
    {
        TopicLifecycle.Restoring => $"being restored (see `{RestoreLines.List}`)",
        TopicLifecycle.Importing => Importing,
        _ => null,
    };

    private static void Print(Asked asked, TopicView topic, TopicDefaults defaults, PartitionLogs logs, PartitionLogs ends)
    {
        var (output, hasInternals) = (asked.Output, asked.Parsed.GetValue(PartitionNamesReader.Internals));
        output.Line(Printable.Plain($"{KafkaNames.Of(topic)}  id {topic.TopicId}, since {InWords.Time(topic.CreatedAt)}"));
        output.Line($"size {Size(logs.SizeOf(topic))}  retention {Retention(topic, defaults)}  cleanup {Cleanup(topic, defaults)}");
        if (Filling(topic) is { } filling)
        {
            output.Line(Printable.Plain(filling));
        }

        if (topic.HidesConfigs)
        {
            output.Line("Its configs need the right DescribeConfigs on it.");
        }

        var configs = hasInternals ? topic.Config : TopicCodec.ShownToOperators(topic.Properties());
        foreach (var (key, value) in configs)
        {
            var isInvalid = TopicConfigTable.Find(key)?.Accepts(value) == false;
            output.Line(Printable.Plain($"  {key} = {value}{(isInvalid ? "  (invalid, not in force)" : "")}"));
        }

        string[] headings = ["PARTITION", "LEADER", "IN SYNC", "START", "END", "SIZE"];
        var table = Lines.Columns(hasInternals ? [.. headings, "CHANNEL", "TERM"] : headings);
        foreach (var partition in topic.Partitions)
        {
            string[] cells =
            [
                Lines.Number(partition.Partition),
                partition.Leader is { } leader ? Printable.Cell(leader) : "[red]none[/]",
                $"{Lines.Number(partition.Isr.Count)} of {Lines.Number(partition.Replicas.Count)}",
                logs.Show(partition),
                ends.Show(partition),
                Size(logs.Find(partition)?.SizeBytes),
            ];
            table.AddRow(hasInternals ? [.. cells, Printable.Cell(partition.Channel), Lines.Number(partition.Term)] : cells);
        }

        output.Rows(table, "partition");
    }

    // The API's own body, with more members.
    private static JsonNode Json(TopicView topic, TopicDefaults defaults, PartitionLogs logs, PartitionLogs? ends)
    {
        var json = JsonSerializer.SerializeToNode(topic, BatonJson.Options)!;
        var policy = TopicPolicy.Of(topic.Config, defaults);
        json["kafkaName"] = KafkaNames.Of(topic);
        json["sizeBytes"] = logs.SizeOf(topic);
        json["retentionMs"] = topic.HidesConfigs ? null : policy.RetentionMs ?? -1;
        json["retentionBytes"] = topic.HidesConfigs ? null : policy.RetentionBytes ?? -1;
        json["cleanupPolicy"] = topic.HidesConfigs ? null : CleanupPolicy(topic, defaults);
        json["importing"] = topic.HidesConfigs ? null : topic.Lifecycle() is TopicLifecycle.Importing;
        foreach (var (partition, member) in topic.Partitions.Zip(json["partitions"]!.AsArray()))
        {
            member!["sizeBytes"] = logs.Find(partition)?.SizeBytes;
            if (ends is not null)
            {
                member["startOffset"] = logs.OffsetOf(partition);
                member["endOffset"] = ends.OffsetOf(partition);
            }
        }

        return json;
    }

    private static string Size(long? bytes) => bytes is { } known ? Lines.Bytes(known) : Unknown;

    private static string Retention(TopicView topic, TopicDefaults defaults) =>
        TopicPolicy.Of(topic.Config, defaults) switch
        {
            _ when topic.HidesConfigs => Unknown,
            { RetentionMs: { } ms, RetentionBytes: { } bytes } => $"{Lines.Span(ms)}, {Lines.Bytes(bytes)}",
            { RetentionMs: { } ms } => Lines.Span(ms),
            { RetentionBytes: { } bytes } => Lines.Bytes(bytes),
            _ => "unlimited",
        };

    private static string Cleanup(TopicView topic, TopicDefaults defaults) =>
        topic.HidesConfigs ? Unknown : CleanupPolicy(topic, defaults) switch { "" => "none", var policy => policy };

    private static string CleanupPolicy(TopicView topic, TopicDefaults defaults) =>
        TopicConfigTable.Find("cleanup.policy")!.InForce(topic.Config, defaults);
}
