using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Spectre.Console;

namespace Baton.Cli.Catalogue;

/// <summary><c>groups</c>: what the cluster's catalogue says.</summary>
internal static class CatalogueCommands
{
    private static readonly Argument<string?> Group =
        new("group") { Description = "Show only this group, with its offsets.", Arity = ArgumentArity.ZeroOrOne };

    /// <summary><c>groups</c>.</summary>
    public static Command Groups() =>
        ClusterCommand.Create("groups", "Show consumer groups and their lag, or the members and offsets of one.", GroupsAsync, Group);

    private static async Task<int> GroupsAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Group) is { } id)
        {
            // Metrics and alerts have a group's Kafka name, which need not be its id.
            var stored = Names.IsValidId(id) ? id : KafkaNames.GroupOf(id);
            var answer = await MetadataClient.AskAsync(asked.Cluster, $"groups/{Uri.EscapeDataString(stored)}", cancellationToken);
            var group = answer.Group ?? throw new RefusedException($"there is no group '{Printable.Plain(id)}'.");
            var ofGroup = await GroupLag.ReadAsync(asked.Cluster, group.GroupId, cancellationToken);
            asked.Print(ofGroup.AddTo(group), () => Print(asked.Output, group, ofGroup));
            return ExitCode.Clean;
        }

        var groups = await MetadataClient.AllAsync(asked.Cluster, "groups", a => a.Groups, cancellationToken);
        var lag = await GroupLag.ReadAsync(asked.Cluster, null, cancellationToken);
        asked.Print(groups.Select(lag.AddTo), () => Print(asked.Output, groups, lag));
        return ExitCode.Clean;
    }

    /// <summary>Prints one row for each group.</summary>
    public static void Print(Output output, IEnumerable<GroupView> groups, GroupLag lag)
    {
        var table = Lines.Columns("GROUP", "STATE", "MEMBERS", "GENERATION", "LEADER", "PROTOCOL");
        foreach (var group in groups)
        {
            table.AddRow(
                Printable.Cell(group.GroupId),
                StateOf(group),
                Lines.Number(group.Members.Count),
                Lines.Number(group.Generation),
                Printable.Cell(group.Leader ?? "-"),
                Printable.Cell(group.Type ?? "classic"));
        }

        output.Rows(table, "group");
        lag.Print(output);
    }

    // The API has only the classic protocol's states, since earlier releases cannot read others.
    private static string StateOf(GroupView group) =>
        group is { Type: not null, State: GroupState.CompletingRebalance } ? "Reconciling" : $"{group.State}";

    /// <summary>Prints a group with its members and offsets.</summary>
    public static void Print(Output output, GroupView group, GroupLag lag)
    {
        var protocol = group.Type is null ? "" : $", {group.Type} protocol{(group.Assignor is { } name ? $", {name} assignor" : "")}";
        output.Line(Printable.Plain($"{group.GroupId}  {StateOf(group)}, generation {group.Generation}{protocol}"));
        foreach (var member in group.Members)
        {
            // Only the consumer protocol has assignments that the cluster can read.
            var assignment = group.Type is null ? null : member.Assignment;
            output.Line(Printable.Plain($"  member {member.MemberId}  {member.ClientId}  {assignment}").TrimEnd());
        }

        var table = Lines.Columns("TOPIC", "PARTITION", "OFFSET", "COMMITTED", "NOTE");
        foreach (var offset in group.Offsets ?? [])
        {
            table.AddRow(
                Printable.Cell(offset.Topic),
                Lines.Number(offset.Partition),
                Lines.Number(offset.KafkaOffset ?? offset.Offset),
                InWords.Time(offset.At),
                Printable.Cell(offset.Note ?? ""));
        }

        output.Rows(table, "offset");
        lag.Print(output);
    }
}
