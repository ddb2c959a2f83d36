using System.Text.Json;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Restore;

/// <summary><c>topics restore</c> without <c>--at</c>.</summary>
/// <param name="asked">The command.</param>
/// <param name="name">The name that the topic had.</param>
/// <param name="id">Its id; null for the one that was deleted last.</param>
/// <param name="newName">Another name for it.</param>
/// <param name="replaces">A topic that has the name may be deleted.</param>
internal sealed class DeletedTopicRestore(Asked asked, string name, long? id, string? newName, bool replaces)
{
    public static string StateOf(DeletedTopicView topic) => topic.WasRetired ? "retired" : "deleted";

    /// <summary>The topics that can be restored: all, or those of one name.</summary>
    public static async Task<List<DeletedTopicView>> ReadAsync(Asked asked, string? name, CancellationToken ct)
    {
        var response = await MetadataClient.AskAsync(asked.Cluster, MetadataRoutes.ListDeletedTopics, ct);
        var deleted = response.DeletedTopics ?? [];
        return [.. deleted.Where(t => name is null || t.Name == name || t.KafkaName == name)];
    }

    public async Task<int> RunAsync(bool isDryRun, CancellationToken ct)
    {
        var candidates = await ReadAsync(asked, name, ct);
        var topic = candidates.FindLast(t => id is null || t.TopicId == id);
        var target = newName ?? topic?.KafkaName ?? name;
        var present = (await TopicListing.FindAsync(asked.Cluster, target, ct))?.Topics[0];
        if (present is not null && present.Lifecycle().RestoredFrom is { } source && IsDone(source, present, topic))
        {
            var another = candidates.Count == 0 ? "" : $" To restore another one, give --id: see `baton topics {source.Topic} --deleted`.";
            asked.Print(present, () => asked.Say($"Topic {target} was restored from the deleted topic {source.Topic} with id "
                + $"{source.TopicId} already, at {InWords.Time(present.CreatedAt)}. Nothing was changed.{another}"));
            return ExitCode.Clean;
        }

        if (topic is null)
        {
            throw new RefusedException(Printable.Plain(
                $"there is no deleted topic {name}{(id is null ? "" : $" with id {id}")}. `baton topics --deleted` lists them."));
        }

        if (present is not null && !replaces)
        {
            var taken = $"topic {target} exists since {InWords.Time(present.CreatedAt)}";
            throw new RefusedException(Printable.Plain($"{taken}. Give --as OTHER to keep both, or --replace to delete it."));
        }

        var warnings = await ReadWarningsAsync(topic, target, present, ct);
        var loss = present is null ? null : await DescribeLossAsync(present, ct);
        if (isDryRun)
        {
            asked.Print(new { DryRun = true, Topic = topic, Replaces = present is not null, Loss = loss, Warnings = warnings }, () =>
            {
                asked.Say($"Would restore {Describe(topic)}");
                warnings.ForEach(asked.Say);
                asked.Say($"{loss} Nothing was changed.".TrimStart());
            });
            return ExitCode.Clean;
        }

        if (!await RestorePlanText.ConfirmAsync(asked, warnings, loss is null ? [] : [loss], target, ct))
        {
            return ExitCode.Wrong;
        }

        // In one request, so that no producer can auto-create the name in between.
        var restore = new RestoreTopic(topic.Name, topic.TopicId, newName);
        List<MetadataCommand> commands = present is null ? [restore] : [new DeleteTopic(present.Name, present.TopicId), restore];
        var written = await TopicChangeCommands.WriteAsync(asked, commands, [topic.KafkaName, target], ct);
        asked.Say($"Restored {Describe(topic)}");
        if (id is null && candidates.Count > 1)
        {
            asked.Say($"Earlier topics of that name can be restored with --id: see `baton topics {topic.KafkaName} --deleted`.");
        }

        var restoreId = written.Restores![0];
        await PrintAsync(restore.Target(), restoreId, ct);

        // Not on standard output, whose lines scripts read.
        asked.Output.Flush();
        var undo = UndoCommands.UndoRestore(restoreId) + asked.Cluster.Cluster.Argument;
        var limit = asked.Cluster.Cluster.Profile.ControlPlane is null ? " That needs the control plane, which this login lacks." : "";
        await ExitCode.SayAsync(Printable.Plain($"`{undo}` takes it back.{limit}"));
        return ExitCode.Clean;
    }

    // Without an id, the topic that was deleted last may be the one that this very restore has replaced.
    private bool IsDone(DeletedSource source, TopicView present, DeletedTopicView? chosen) =>
        (source.Topic == name || KafkaNames.TopicOf(source.Topic) == name)
        && (id is null ? chosen is null || chosen.DeletedAt <= present.CreatedAt : chosen is null && source.TopicId == id);

    private string Describe(DeletedTopicView topic) =>
        $"topic {topic.KafkaName}{(newName is null ? "" : $" as {newName}")}. It was {StateOf(topic)} at {InWords.Time(topic.DeletedAt)}.";

    private async Task<List<string>> ReadWarningsAsync(DeletedTopicView topic, string target, TopicView? present, CancellationToken ct)
    {
        var otherDeleted = (await ReadAsync(asked, target, ct)).Count(other => other.TopicId != topic.TopicId);
        List<string> warnings = [.. RestoreErasure.OfDeadlines(target, topic.DeadlineMs, present?.Config, otherDeleted)];
        if (topic.ReplacedBy is { } restore)
        {
            warnings.Add($"Restore {restore} has replaced this topic, which belongs with other topics or groups. Those stay as they "
                + $"are, so the application may skip input, or process it twice. `{UndoCommands.UndoRestore(restore)}` takes back "
                + "all of that restore, but only as long as this topic is deleted.");
        }

        if (target != topic.KafkaName)
        {
            warnings.Add(RestorePreviews.PatternWarning(target));
        }

        warnings.AddRange((await ReadRightsAsync(topic, target, ct))?.Warnings() ?? []);
        return warnings;
    }

    /// <summary>Null if the name stays, or if the caller may not list ACLs.</summary>
    private async Task<RestoreRights?> ReadRightsAsync(DeletedTopicView topic, string target, CancellationToken ct)
    {
        try
        {
            var view = target == topic.KafkaName ? null : await MetadataClient.AskAsync(asked.Cluster, MetadataRoutes.ReadUsers, ct);
            return view is null ? null : new RestoreRights(new UserDirectory(view.Users, view.Acls), topic.KafkaName, target);
        }
        catch (RefusedException e) when (e.Code is nameof(ApiErrorCode.Forbidden))
        {
            return null;
        }
    }

    private async Task<string> DescribeLossAsync(TopicView present, CancellationToken ct)
    {
        var messages = await PartitionLogs.CountAsync(asked.Cluster, present, fromOffsets: [], ct) switch
        {
            null => "with all its messages, which could not be counted",
            0 => "and has no messages",
            { } count => $"with about {Lines.Count(count, "message")}",
        };
        return $"Another topic {KafkaNames.Of(present)} exists since {InWords.Time(present.CreatedAt)}. It will be deleted, {messages}.";
    }

    private async Task PrintAsync(string stored, string restoreId, CancellationToken ct)
    {
        var (restored, defaults) = await TopicListing.FindStoredAsync(asked.Cluster, stored, ct)
            ?? throw new RefusedException("the restored topic has been deleted again. `baton timeline` shows by whom.");
        if (TopicPolicy.Of(restored[0].Config, defaults).RetentionMs is { } retentionMs)
        {
            asked.Say($"Its records expire in {Lines.Span(retentionMs)}: retention.ms counts from the restore.");
        }

        var json = JsonSerializer.SerializeToNode(restored[0], BatonJson.Options)!;
        json["restoreId"] = restoreId;
        asked.Print(json, () =>
        {
            if (asked.Parsed.GetValue(PartitionNamesReader.Internals))
            {
                asked.Say($"Channels: {InWords.Few([.. restored[0].Partitions.Select(p => p.Channel)])}.");
            }
        });
    }
}
