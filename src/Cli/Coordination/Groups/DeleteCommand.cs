using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>groups delete</c>. The coordinator refuses it if a group has members.</summary>
internal static class DeleteCommand
{
    private const string Notes = """
        The groups' configs stay.
        """;

    private static readonly Argument<string[]> Groups = new("group") { Description = "One or more groups. All are deleted, or none." };

    public static Command Create() => ClusterCommand.Create(
        "delete", "Delete groups that have no members, with their offsets.", DeleteAsync, Groups, Confirmation.Yes, ClusterCommand.Reason)
        .WithNotes(Notes);

    private static async Task<int> DeleteAsync(Asked asked, CancellationToken ct)
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var name in asked.Parsed.GetValue(Groups)!)
        {
            var group = await GroupListing.ReadAsync(asked.Cluster, name, ct);
            groups[group.GroupId] = group.KafkaName();
        }

        var subject = $"{(groups.Count == 1 ? "group" : "groups")} {string.Join(", ", groups.Values)}";
        var answer = groups.Count == 1 ? groups.Values.Single() : Lines.Count(groups.Count, "group");
        var what = $"This deletes {subject} with all committed offsets, here and on every secondary.";
        if (!await Confirmation.AskAsync(asked, answer, what, ct))
        {
            return ExitCode.Wrong;
        }

        MetadataCommandsResponse written;
        try
        {
            written = await MetadataClient.WriteAsync(asked.Cluster, [.. groups.Keys.Select(id => new DeleteConsumerGroup(id))], ct);
        }
        catch (NoAnswerException e)
        {
            throw new CannotLookException(e.Message, "The change may have been made: check with `baton groups` before you retry.");
        }

        asked.Print(written, () => asked.Say($"Deleted {subject}."));
        return ExitCode.Clean;
    }
}
