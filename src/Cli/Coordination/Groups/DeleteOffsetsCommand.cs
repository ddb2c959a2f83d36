using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>groups delete-offsets</c>. The coordinator refuses it if a member subscribes to the topic.</summary>
internal static class DeleteOffsetsCommand
{
    private static readonly Argument<string> Group = new("group") { Description = "The group. It may have members." };

    private static readonly Option<string[]> Topic = new("--topic")
    {
        Description = "A topic to which no member subscribes, or some partitions of it. May be repeated.",
        HelpName = "topic[:partitions]",
        Required = true,
    };

    public static Command Create() => ClusterCommand.Create(
        "delete-offsets", "Delete a group's offsets in a topic.", DeleteAsync, Group, Topic, Confirmation.Yes, ClusterCommand.Reason);

    private static async Task<int> DeleteAsync(Asked asked, CancellationToken ct)
    {
        var group = await GroupListing.ReadAsync(asked.Cluster, asked.Parsed.GetValue(Group)!, ct);
        var named = asked.Parsed.GetValue(Topic)!;
        var offsets = ResetScope.Select(await ResetScope.ReadTopicsAsync(asked.Cluster, named, ct), named, group)
            .ConvertAll(p => new OffsetReset(p.TopicName, p.Number, CommittedOffset.None.Offset, TopicId: p.Topic.TopicId));
        var request = new OffsetResetRequest(group.KafkaName(), offsets) { Delete = true };
        var subject = $"the offsets of group {request.Group} in {string.Join(", ", named)}";
        if (!await Confirmation.AskAsync(asked, request.Group, $"This deletes {subject}, here and on every secondary.", ct))
        {
            return ExitCode.Wrong;
        }

        await ResetCommand.SendAsync(asked.Cluster, request, ct);
        asked.Print(
            new { request.Group, Partitions = offsets.Select(o => new { o.Topic, o.Partition }) }, () => asked.Say($"Deleted {subject}."));
        return ExitCode.Clean;
    }
}
