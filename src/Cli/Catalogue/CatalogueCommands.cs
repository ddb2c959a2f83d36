using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Spectre.Console;

namespace Baton.Cli.Catalogue;

/// <summary><c>topics</c> and <c>groups</c>: what the cluster's catalogue says.</summary>
internal static class CatalogueCommands
{
    private static readonly Argument<string?> Topic =
        new("topic") { Description = "Only this one, with its partitions.", Arity = ArgumentArity.ZeroOrOne };
    private static readonly Argument<string?> Group =
        new("group") { Description = "Only this one, with its offsets.", Arity = ArgumentArity.ZeroOrOne };

    /// <summary><c>topics</c>.</summary>
    public static Command Topics() => ClusterCommand.Create("topics", "Show topics, or the partitions of one.", TopicsAsync, Topic);

    /// <summary><c>groups</c>.</summary>
    public static Command Groups() =>
        ClusterCommand.Create("groups", "Show consumer groups, or the members and offsets of one.", GroupsAsync, Group);

    private static async Task<int> TopicsAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Topic) is { } name)
        {
            var topic = await TopicAsync(asked.Cluster, name, cancellationToken)
                ?? throw new RefusedException($"there is no topic '{Printable.Plain(name)}'.");
            asked.Print(topic, () => Print(asked.Output, topic));
            return ExitCode.Clean;
        }

        var topics = await MetadataClient.AllAsync(asked.Cluster, "topics", a => a.Topics, cancellationToken);
        asked.Print(topics, () =>
        {
            var table = Lines.Columns("TOPIC", "PARTITIONS", "COPIES", "WITHOUT LEADER");
            foreach (var topic in topics)
            {
                table.AddRow(
                    Printable.Cell(topic.Name),
                    Lines.Number(topic.Partitions.Count),
                    Lines.Number(topic.ReplicationFactor),
                    Lines.Number(topic.Partitions.Count(p => p.Leader is null)));
            }

            asked.Output.Rows(table, "topic");
        });
        return ExitCode.Clean;
    }

    private static void Print(Output output, TopicView topic)
    {
        output.Line(Printable.Plain($"{topic.Name}  id {topic.TopicId}, since {InWords.Time(topic.CreatedAt)}"));
        foreach (var (key, value) in topic.Config)
        {
            output.Line(Printable.Plain($"  {key} = {value}"));
        }

        var table = Lines.Columns("PARTITION", "CHANNEL", "LEADER", "TERM", "IN SYNC", "READABLE TO");
        foreach (var partition in topic.Partitions)
        {
            table.AddRow(
                Lines.Number(partition.Partition),
                Printable.Cell(partition.Channel),
                partition.Leader is { } leader ? Printable.Cell(leader) : "[red]none[/]",
                Lines.Number(partition.Term),
                $"{Lines.Number(partition.Isr.Count)} of {Lines.Number(partition.Replicas.Count)}",
                Lines.Number(partition.HighWatermark));
        }

        output.Console.Write(table);
    }

    private static async Task<int> GroupsAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Group) is { } id)
        {
            var answer = await MetadataClient.AskAsync(asked.Cluster, $"groups/{Uri.EscapeDataString(id)}", cancellationToken);
            var group = answer.Group ?? throw new RefusedException($"there is no group '{Printable.Plain(id)}'.");
            asked.Print(group, () => Print(asked.Output, group));
            return ExitCode.Clean;
        }

        var groups = await MetadataClient.AllAsync(asked.Cluster, "groups", a => a.Groups, cancellationToken);
        asked.Print(groups, () =>
        {
            var table = Lines.Columns("GROUP", "STATE", "MEMBERS", "GENERATION", "LEADER");
            foreach (var group in groups)
            {
                table.AddRow(
                    Printable.Cell(group.GroupId),
                    $"{group.State}",
                    Lines.Number(group.Members.Count),
                    Lines.Number(group.Generation),
                    Printable.Cell(group.Leader ?? "-"));
            }

            asked.Output.Rows(table, "group");
        });
        return ExitCode.Clean;
    }

    private static void Print(Output output, GroupView group)
    {
        output.Line(Printable.Plain($"{group.GroupId}  {group.State}, generation {group.Generation}"));
        foreach (var member in group.Members)
        {
            output.Line(Printable.Plain($"  member {member.MemberId}  {member.ClientId}").TrimEnd());
        }

        var table = Lines.Columns("TOPIC", "PARTITION", "OFFSET", "COMMITTED", "NOTE");
        foreach (var offset in group.Offsets ?? [])
        {
            table.AddRow(
                Printable.Cell(offset.Topic),
                Lines.Number(offset.Partition),
                Lines.Number(offset.Offset),
                InWords.Time(offset.At),
                Printable.Cell(offset.Note ?? ""));
        }

        output.Rows(table, "offset");
    }

    private static async Task<TopicView?> TopicAsync(ClusterApi cluster, string name, CancellationToken cancellationToken) =>
        (await MetadataClient.AskAsync(cluster, $"topics/{Uri.EscapeDataString(name)}", cancellationToken)).Topic;
}
