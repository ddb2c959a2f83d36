using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>
/// The undo of a restore is a restore too: it brings back the replaced topics and the groups' earlier offsets, and copies nothing. So it
/// has an id, and can be undone. Restores of the same topics are undone in reverse order, since each may have moved other groups.
/// </summary>
public static class RestoreUndo
{
    /// <summary>Why the restore with this id cannot be undone now; null if it can.</summary>
    public static ApiError? Check(MetadataState state, string id, string clusterId)
    {
        if (state.FindRestore(id) is not { } restore)
        {
            return RestoreViews.Unknown(id);
        }

        if (restore.State != RestoreState.Done)
        {
            return ApiError.Conflict(NotDone(restore));
        }

        var table = new RestoreTable(state, clusterId);
        foreach (var member in restore.Topics)
        {
            if (!table.HasResult(member) && CheckSuccessor(state, table, restore, member) is { } taken)
            {
                return ApiError.Conflict(taken);
            }

            // The topic has served again since, so this record's offsets no longer belong to it.
            if (member.Replaced is not null && state.FindReplacing(member.Replaced) is { } last && last.Id != id)
            {
                return ApiError.Conflict(
                    $"The topic {member.Name} that restore {id} has replaced was in use again, until restore {last.Id} replaced it. "
                    + $"Undo that one instead: `{UndoCommands.UndoRestore(last.Id)}`.");
            }

            if (member.Replaced is not null && CheckReturns(table.FindDeleted(member.Replaced), restore, member) is { } gone)
            {
                return ApiError.Conflict(gone);
            }
        }

        return null;
    }

    /// <summary>The topics of the undo.</summary>
    public static IReadOnlyList<RestoreMember> TopicsOf(RestoreRecord undone) =>
        [.. undone.Topics.Select(member => new RestoreMember(member.Name, member.Name) { Result = member.Replaced })];

    /// <summary>The positions before the swap.</summary>
    public static IEnumerable<RestorePosition> PositionsOf(RestoreRecord undone) =>
        undone.Positions.Select(position => position with { To = position.Was, Was = [] });

    private static string NotDone(RestoreRecord restore) => restore.State switch
    {
        RestoreState.Swapped => $"Restore {restore.Id} is opening its topics. Wait for it with `{RestoreLines.Follow(restore.Id)}`.",
        _ when restore.IsRunning => $"Restore {restore.Id} has changed nothing yet. `{RestoreLines.Cancel(restore.Id)}` cancels it.",
        _ => $"Restore {restore.Id} has ended before its swap, so there is nothing to undo.",
    };

    /// <summary>A result that was only deleted is no obstacle. Another topic with its name is.</summary>
    private static string? CheckSuccessor(MetadataState state, RestoreTable table, RestoreRecord restore, RestoreMember member)
    {
        var later = state.Restores.SkipWhile(other => other.Id != restore.Id).Skip(1).LastOrDefault(
            other => other.State == RestoreState.Done && other.Topics.Any(m => m.Name == member.Name && table.HasResult(m)));
        if (later is not null)
        {
            return $"Restore {later.Id} has changed topic {member.Name} since. Undo that one first: "
                + $"`{UndoCommands.UndoRestore(later.Id)}`.";
        }

        return member.PresentIn(state) is { } present
            ? $"Topic {member.Name} is not the result of restore {restore.Id}, but exists since {InWords.Time(present.CreatedAt)}. "
                + ReturnByTime(restore)
            : null;
    }

    private static string? CheckReturns(RestorableTopic? replaced, RestoreRecord restore, RestoreMember member)
    {
        if (replaced is null)
        {
            return $"The topic {member.Name} that restore {restore.Id} has replaced is no longer among the deleted topics: "
                + "it has expired, was erased, or was restored by itself. Nothing was changed.";
        }

        if (replaced.Lifecycle.Was is TopicLifecycle.Importing or TopicLifecycle.Restoring)
        {
            return $"The replaced topic {member.Name} was not open yet, so no undo brings it back.";
        }

        return TopicCodec.ForReturn(replaced.Config, restore.RunOf(member)).Count > MetadataLimits.MaxConfigEntries
            ? $"The replaced topic {member.Name} has too many configs for an undo. {ReturnByTime(restore)}"
            : null;
    }

    private static string ReturnByTime(RestoreRecord restore)
    {
        var replaced = restore.Topics.Where(member => member.Replaced is not null).Select(member => member.Name).ToList();
        var request = new RestoreRequest(replaced, restore.SwappedAfter)
        {
            Replaces = true,
            Groups = RestoreViews.GroupsOf(restore),
        };
        return replaced.Count == 0 ? "Nothing was changed." : $"`{RestoreLines.Of(request)}` returns to the moment before that restore.";
    }
}
