using System.Text.Json.Nodes;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Coordination.Groups;

/// <summary>A group's offsets beside the end and the lag, for every partition of the topics that it reads or has read.</summary>
internal sealed class GroupOffsets(GroupView group, Dictionary<string, TopicView> topics, PartitionLogs ends, GroupLag lag)
{
    public static async Task<GroupOffsets> ReadAsync(ClusterApi cluster, GroupView group, GroupLag lag, CancellationToken ct)
    {
        var stored = (group.Offsets ?? []).Select(o => o.Topic).ToHashSet(StringComparer.Ordinal);
        var all = (await TopicListing.ReadAsync(cluster, ct)).Topics;
        var topics = all.Where(t => stored.Contains(t.Name) || lag.Reads(KafkaNames.Of(t)))
            .ToDictionary(t => t.Name, StringComparer.Ordinal);
        var unmeasured = topics.Values.SelectMany(t => t.Partitions.Where(p => lag.FindEnd(KafkaNames.Of(t), p.Partition) is null));
        var ends = await PartitionLogs.ReadAsync(cluster, unmeasured, ChannelTime.Latest, ct);
        return new(group, topics, ends, lag);
    }

    /// <summary>Adds Kafka's names and offsets to the group's JSON, whose <c>topic</c> is a stored name and <c>offset</c> an LSN.</summary>
    public JsonNode AddTo(JsonNode json)
    {
        foreach (var (offset, member) in (group.Offsets ?? []).Zip(json["offsets"]?.AsArray() ?? []))
        {
            member!["kafkaOffset"] = offset.Committed();
            if (topics.GetValueOrDefault(offset.Topic) is { } topic && topic.Partitions.ElementAtOrDefault(offset.Partition) is { } log)
            {
                member["kafkaTopic"] = KafkaNames.Of(topic);
                member["endOffset"] = lag.FindEnd(KafkaNames.Of(topic), offset.Partition) ?? ends.OffsetOf(log);
                member["lag"] = lag.Find(KafkaNames.Of(topic), offset.Partition)?.Messages;
            }
        }

        return json;
    }

    public void Print(Output output)
    {
        var committed = group.CommittedOffsets();
        var table = Lines.Columns("TOPIC", "PARTITION", "OFFSET", "END", "LAG", "OLDEST", "COMMITTED", "NOTE");
        var inUse = committed.Keys.Select(key => topics.GetValueOrDefault(key.Topic)).OfType<TopicView>()
            .UnionBy(topics.Values.Where(t => lag.Reads(KafkaNames.Of(t))), t => t.TopicId);
        foreach (var topic in inUse.OrderBy(KafkaNames.Of, StringComparer.Ordinal))
        {
            var name = KafkaNames.Of(topic);
            foreach (var partition in topic.Partitions)
            {
                var offset = committed.GetValueOrDefault((topic.Name, partition.Partition));
                var behind = lag.Find(name, partition.Partition);
                table.AddRow(
                    Printable.Cell(name),
                    Lines.Number(partition.Partition),
                    offset is null ? "-" : GroupListing.Show(offset.Committed()),
                    lag.FindEnd(name, partition.Partition) is { } end ? Lines.Number(end) : ends.Show(partition),
                    lag.HasLeft(name) ? "-" : GroupLag.Messages(behind),
                    lag.HasLeft(name) ? "-" : GroupLag.Age(behind),
                    offset is null ? "-" : InWords.Time(offset.At),
                    Printable.Cell(offset?.Note ?? ""));
            }
        }

        output.Rows(table, "offset");
        if (group.HidesOffsets)
        {
            output.Line("The group also has offsets in topics that you may not describe.");
        }
    }
}
