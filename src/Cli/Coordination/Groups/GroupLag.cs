using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Spectre.Console;

namespace Baton.Cli.Coordination.Groups;

/// <summary>The part of <c>groups</c> that shows lag. The groups are listed even if it cannot be read.</summary>
internal sealed class GroupLag(IReadOnlyList<TopicLag> topics, string? note)
{
    /// <summary>Younger transactions are routine, and get no line.</summary>
    private static readonly TimeSpan NotableAge = TimeSpan.FromSeconds(5);

    private readonly ILookup<string, TopicLag> _byGroup = topics.ToLookup(t => t.GroupId, StringComparer.Ordinal);

    private readonly Dictionary<(string Topic, int Partition), PartitionLag> _byPartition =
        topics.SelectMany(t => (t.Partitions ?? []).Select(p => KeyValuePair.Create((t.Topic, p.Partition), p))).ToDictionary();

    public static string Messages(ConsumerLag? lag) => lag is null ? "?" : Lines.Number(lag.Messages);

    public static string Age(ConsumerLag? lag) => lag switch { null => "?", { Messages: 0 } => "-", _ => Lines.Span(lag.AgeMs) };

    public static async Task<GroupLag> ReadAsync(ClusterApi cluster, GroupView? group, CancellationToken ct)
    {
        try
        {
            var route = cluster.Cluster.Profile.Login is null ? StatusRoutes.ReadLag : MetadataRoutes.ReadVisibleLag;
            var report = await MetadataClient.AskAsync(cluster, route.With(InQuery.Group, group?.GroupId), ct);
            return new(
                report.Topics,
                report.OmittedGroups > 0 ? $"The lag of {Lines.Count(report.OmittedGroups, "group")} is left out: name one to see it."
                : report.Topics.Any(t => t.UnknownPartitions > 0) ? "Some partitions could not be measured. Retry, or run `baton status`."
                : null);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound) && group?.Offsets is [])
        {
            // The group is in its first rebalance, and not stored yet.
            return new([], note: null);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return new([], $"The lag is unknown. {e.Message}");
        }
    }

    /// <summary>In a report on one group, whether it reads the topic.</summary>
    public bool Reads(string topic) => _byPartition.ContainsKey((topic, 0));

    /// <summary>Whether the report is complete, and lacks the topic.</summary>
    public bool HasLeft(string topic) => note is null && !Reads(topic);

    /// <summary>In a report on one group, its lag on a partition; null if that is unknown.</summary>
    public ConsumerLag? Find(string topic, int partition) => _byPartition.GetValueOrDefault((topic, partition))?.Lag;

    /// <summary>The end up to which that lag was measured; null if its leader did not say.</summary>
    public long? FindEnd(string topic, int partition) => _byPartition.GetValueOrDefault((topic, partition))?.EndOffset;

    /// <summary>The group with the commits from which its lag was measured. It may have committed since it was read.</summary>
    public GroupView AsMeasured(GroupView group)
    {
        var offsets = _byPartition.Values.Select(p => p.Committed).OfType<GroupOffsetView>().Concat(group.Offsets ?? [])
            .DistinctBy(o => (o.Topic, o.Partition));
        return group with { Offsets = [.. offsets.OrderBy(o => o.Topic, StringComparer.Ordinal).ThenBy(o => o.Partition)] };
    }

    /// <summary>The group's JSON, with <c>kafkaName</c>, and <c>lag</c> if it was measured.</summary>
    public JsonNode ToJson(GroupView group)
    {
        var json = JsonSerializer.SerializeToNode(group, BatonJson.Options)!;
        json["kafkaName"] = group.KafkaName();
        if (_byGroup.Contains(group.GroupId))
        {
            json["lag"] = JsonSerializer.SerializeToNode(_byGroup[group.GroupId], BatonJson.Options);
        }

        return json;
    }

    // The lag comes first in a row, so that a script that finds a group or topic at the start of a line still gets one table.
    public void Print(Output output)
    {
        var isOfOneGroup = topics.Any(t => t.Partitions is not null);
        var table = isOfOneGroup ? Lines.Columns("LAG", "OLDEST", "TOPIC", "PARTITION") : Lines.Columns("LAG", "OLDEST", "GROUP", "TOPIC");
        foreach (var topic in topics)
        {
            var (first, second) = isOfOneGroup ? (topic.Topic, "all") : (topic.Group, topic.Topic);
            var atLeast = topic is { Lag: not null, UnknownPartitions: > 0 } ? "+" : "";
            table.AddRow(Messages(topic.Lag) + atLeast, Age(topic.Lag), Printable.Cell(first), Printable.Cell(second));
        }

        if (topics.Count > 0)
        {
            output.Line("");
            output.Console.Write(table);
        }

        PrintTransactions(output);
        if (note is not null)
        {
            output.Line(Printable.Plain(note));
        }
    }

    private void PrintTransactions(Output output)
    {
        var now = Machine.Time.GetUtcNow();
        foreach (var waiting in topics.Where(t => now - t.Transaction?.StartedAt >= NotableAge).GroupBy(t => t.Transaction!))
        {
            output.Line("");
            output.Line(Printable.Plain($"Waiting for {waiting.Key.Describe()}, which began {Lines.Ago(waiting.Key.StartedAt, now)}:"));
            foreach (var topic in waiting)
            {
                var what = topic.Lag switch { { Held: { } held } => Lines.Count(held, "message"), null => "?", _ => "offsets" };
                output.Line(Printable.Plain($"  held: {what} of {topic.Topic} for group {topic.Group}"));
            }

            output.Line(Printable.Plain(waiting.Key.Fix()));
        }
    }
}
