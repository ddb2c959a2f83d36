using System.CommandLine;
using Baton.Cli.Access;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;
using Spectre.Console;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>groups</c>: shows consumer groups.</summary>
internal static class GroupsCommand
{
    private const string Notes = """
        With --json, an offset's topic is the stored name and its offset an LSN: read kafkaTopic,
        kafkaOffset, endOffset and lag. A group may be named like a subcommand, so use `baton groups
        describe GROUP` in scripts.
        """;

    public static Command Create() => new ResourceCommand("group", ShowAsync).Create(
        "Show consumer groups and their lag, or the members and offsets of one. Reset their offsets, or delete them.",
        ResetCommand.Create(),
        DeleteCommand.Create(),
        DeleteOffsetsCommand.Create(),
        AlterCommand.Create()).WithNotes(Notes);

    /// <summary>Prints one row for each group.</summary>
    public static void Print(Output output, IEnumerable<GroupView> groups)
    {
        var table = Lines.Columns("GROUP", "STATE", "MEMBERS", "GENERATION", "LEADER", "PROTOCOL");
        foreach (var group in groups.OrderBy(g => g.KafkaName(), StringComparer.Ordinal))
        {
            table.AddRow(
                Printable.Cell(group.KafkaName()),
                StateOf(group),
                Lines.Number(group.Members.Count),
                Lines.Number(group.Generation),
                Printable.Cell(group.Leader ?? "-"),
                Printable.Cell(group.Type ?? "classic"));
        }

        output.Rows(table, "group");
    }

    /// <summary>Prints a group with its members.</summary>
    public static void Print(Output output, GroupView group)
    {
        var protocol = group.Type is null ? "" : $", {group.Type} protocol{(group.Assignor is { } name ? $", {name} assignor" : "")}";
        output.Line(Printable.Plain($"{group.KafkaName()}  {StateOf(group)}, generation {group.Generation}{protocol}"));
        foreach (var member in group.Members)
        {
            output.Line(Printable.Plain($"  member {member.MemberId}  {member.ClientId}  {member.Assignment}").TrimEnd());
        }
    }

    private static Task<int> ShowAsync(Asked asked, string? name, CancellationToken ct) =>
        name is null ? ListAsync(asked, ct) : DescribeAsync(asked, name, ct);

    private static async Task<int> ListAsync(Asked asked, CancellationToken ct)
    {
        var groups = await GroupListing.ReadAllAsync(asked.Cluster, ct);
        var lag = await GroupLag.ReadAsync(asked.Cluster, null, ct);
        var throttled = await ThrottleReport.ReadAsync(asked.Cluster, ct);
        asked.Print(groups.Select(group => ThrottleReport.Add(lag.ToJson(group), throttled.In(group))), () =>
        {
            Print(asked.Output, groups);
            lag.Print(asked.Output);
            throttled.Print(asked.Output, groups.Select(group => (group.KafkaName(), group)));
            NoteStoredState(asked.Output, groups);
        });
        return ExitCode.Clean;
    }

    private static async Task<int> DescribeAsync(Asked asked, string name, CancellationToken ct)
    {
        var group = await GroupListing.ReadAsync(asked.Cluster, name, ct);
        var lag = await GroupLag.ReadAsync(asked.Cluster, group, ct);
        group = lag.AsMeasured(group);
        var offsets = await GroupOffsets.ReadAsync(asked.Cluster, group, lag, ct);
        var throttled = await ThrottleReport.ReadAsync(asked.Cluster, ct);
        asked.Print(offsets.AddTo(ThrottleReport.Add(lag.ToJson(group), throttled.In(group))), () =>
        {
            Print(asked.Output, group);
            offsets.Print(asked.Output);
            lag.Print(asked.Output);
            throttled.Print(asked.Output, [(group.KafkaName(), group)]);
            NoteStoredState(asked.Output, [group]);
        });
        return ExitCode.Clean;
    }

    private static void NoteStoredState(Output output, IEnumerable<GroupView> groups)
    {
        if (groups.Any(group => group.IsLive == false))
        {
            output.Line("State and members are as last stored: no coordinator serves groups here now. In a pair, ask the primary.");
        }
    }

    // The API has only the classic protocol's states, since earlier releases cannot read others.
    private static string StateOf(GroupView group) =>
        group is { Type: not null, State: GroupState.CompletingRebalance } ? "Reconciling" : $"{group.State}";
}
