using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Restore;

/// <summary><c>topics restore</c> and <c>topics --deleted</c>.</summary>
internal static class RestoreCommand
{
    private const string Notes = """
        Every restore has an id. One with --at is one operation for all its topics and groups. The same request
        again follows it, or changes nothing. Warnings go to standard error, also with --yes and --json.

        An undo is a restore too, so its id can be undone. --cancel also accepts a restore that status
        reports as incomplete.
        """;

    private static readonly Argument<string> Topic = new("topic") { Description = "The name that the topic had." };

    private static readonly Argument<string[]> OtherTopics = new("more")
    {
        Description = "With --at: further topics of an application. All return to one moment, at which every transaction is whole.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private static readonly Option<string?> NewName = new("--as")
    {
        Description = "Restore it under another name. With --at, * stands for each topic's name, as in 'before-*'.",
        HelpName = "name",
    };

    private static readonly Option<string[]> Groups = new("--group")
    {
        Description = "With --at: also return this group to that moment in the topics that are not restored. May be repeated.",
        HelpName = "name",
    };

    private static readonly Option<bool> WithGroups =
        new("--with-groups") { Description = "With --at and --as: give the copy the groups' offsets. They lag there until they read it." };

    private static readonly Option<long?> Id =
        new("--id") { Description = "Which of several deleted topics of that name. Default: the one deleted last." };

    private static readonly Option<bool> Replace =
        new("--replace") { Description = "Delete the topic that has the name now, in the same step. It can be restored too." };

    private static readonly Option<string?> At = new("--at")
    {
        Description = $"Copy the topic as it was at this time, {TimeText.Examples}",
        HelpName = "time",
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would return, and what would leave." };

    private static readonly Option<bool> List = new("--list") { Description = "List the running and the latest restores, with their ids." };

    private static readonly Option<string?> Follow =
        new("--follow") { Description = "Show the restore with this id, and wait for its end.", HelpName = "id" };

    private static readonly Option<string?> Cancel =
        new("--cancel") { Description = "End the restore with this id, if it has not replaced its topics yet.", HelpName = "id" };

    private static readonly Option<string?> Undo =
        new("--undo") { Description = "Return all topics and groups of that restore to the moment before it.", HelpName = "id" };

    /// <summary>The options that concern whole restores, and take no topic.</summary>
    public static Option[] ById { get; } = [List, Follow, Cancel, Undo];

    public static Command Create() => ClusterCommand.Create(
        "restore",
        "Restore a topic with its records, configs and group offsets: to a point in time, or one that `baton topics --deleted` lists.",
        RunAsync,
        Topic,
        OtherTopics,
        At,
        NewName,
        Id,
        Replace,
        Groups,
        WithGroups,
        List,
        Follow,
        Cancel,
        Undo,
        DryRun,
        PartitionNamesReader.Internals,
        Confirmation.Yes,
        ClusterCommand.Reason,
        OperationCommands.Wait).WithNotes(Notes);

    /// <summary>Lists the topics that can be restored: all, or those of one name.</summary>
    public static async Task<int> ListAsync(Asked asked, string? name, CancellationToken ct)
    {
        var topics = await DeletedTopicRestore.ReadAsync(asked, name, ct);
        if (topics.Count == 0 && ResourceCommand.IsList(asked))
        {
            topics = await DeletedTopicRestore.ReadAsync(asked, null, ct);
        }

        asked.Print(topics, () =>
        {
            var table = Lines.Columns("TOPIC", "ID", "PARTITIONS", "STATE", "SINCE", "RESTORABLE UNTIL");
            foreach (var topic in topics)
            {
                table.AddRow(
                    Printable.Cell(topic.KafkaName),
                    Lines.Number(topic.TopicId),
                    Lines.Number(topic.Partitions),
                    DeletedTopicRestore.StateOf(topic),
                    InWords.Time(topic.DeletedAt),
                    InWords.Time(topic.RestorableUntil));
            }

            asked.Output.Rows(table, "deleted topic");
        });
        return ExitCode.Clean;
    }

    private static Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var parsed = asked.Parsed;
        var byId = Given(parsed, ById);
        if (byId.Count == 0)
        {
            return RestoreTopicsAsync(asked, ct);
        }

        List<string> others = [.. byId.Skip(1), .. Given(parsed, At, NewName, Id, Replace, Groups, WithGroups)];
        others.AddRange(parsed.GetValue(Topic) is null ? [] : ["a topic"]);
        others.AddRange(parsed.GetValue(Undo) is null ? Given(parsed, DryRun) : []);
        if (others.Count > 0)
        {
            throw new CannotLookException($"{byId[0]} concerns whole restores.", $"Leave {InWords.Few(others)} out.");
        }

        return RunByIdAsync(asked, ct);
    }

    private static List<string> Given(ParseResult parsed, params Option[] options) =>
        [.. options.Where(option => parsed.GetResult(option) is { Implicit: false }).Select(option => option.Name)];

    private static Task<int> RunByIdAsync(Asked asked, CancellationToken ct)
    {
        var restores = new RestoreById(asked);
        if (asked.Parsed.GetValue(Follow) is { } followed)
        {
            return restores.FollowAsync(followed, ct);
        }

        if (asked.Parsed.GetValue(Cancel) is { } cancelled)
        {
            return restores.CancelAsync(cancelled, ct);
        }

        return asked.Parsed.GetValue(Undo) is { } undone
            ? restores.UndoAsync(undone, asked.Parsed.GetValue(DryRun), ct)
            : restores.ListAsync(ct);
    }

    private static Task<int> RestoreTopicsAsync(Asked asked, CancellationToken ct)
    {
        var parsed = asked.Parsed;
        var others = parsed.GetValue(OtherTopics) is [_, ..] more ? more : null;
        var groups = parsed.GetValue(Groups) is [_, ..] named ? named : null;
        if (parsed.GetValue(At) is null && (others ?? groups) is not null)
        {
            throw new CannotLookException("Several topics and --group need --at.", "Restore deleted topics one at a time.");
        }

        if (parsed.GetValue(At) is not { } at)
        {
            return new DeletedTopicRestore(
                    asked, parsed.GetValue(Topic)!, parsed.GetValue(Id), parsed.GetValue(NewName), parsed.GetValue(Replace))
                .RunAsync(parsed.GetValue(DryRun), ct);
        }

        var request = new TopicRestoreRequest(
            parsed.GetValue(Topic)!, TimeText.Parse(At.Name, at), parsed.GetValue(NewName), parsed.GetValue(Replace));
        var isCopy = request.NewName is not (null or RestoreRequest.Wildcard) && request.NewName != request.Topic;
        request = request with
        {
            OtherTopics = others,
            Groups = groups,
            WithoutGroups = isCopy && !parsed.GetValue(WithGroups),
            DryRun = parsed.GetValue(DryRun),
        };
        return parsed.GetValue(Id) is null
            ? new PointInTimeRestore(asked, request).RunAsync(ct)
            : throw new CannotLookException("--at chooses the topic that had the name at that time.", "Leave --id out.");
    }
}
