using System.Globalization;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>Describes restores to operators.</summary>
/// <param name="state">The metadata.</param>
/// <param name="clusterId">Its cluster.</param>
public sealed class RestoreViews(MetadataState state, string clusterId)
{
    private readonly RestoreTable _table = new(state, clusterId);

    /// <summary>The error for an id without a record.</summary>
    public static ApiError Unknown(string id) => new(
        ApiErrorCode.NotFound,
        $"There is no restore {Names.Shown(id)}. `{RestoreLines.List}` shows the last {RestoreTable.MaxRecords}.");

    /// <summary>The groups that a restore names, or that an undo moves.</summary>
    public static IReadOnlyList<string> GroupsOf(RestoreRecord restore) =>
        [.. restore.Request.Groups.Union(restore.Positions.Select(position => position.Group), StringComparer.Ordinal)];

    /// <summary>The view of a restore.</summary>
    /// <param name="restore">The restore.</param>
    /// <param name="waitsFor">What holds it up.</param>
    public RestoreView Of(RestoreRecord restore, string? waitsFor)
    {
        var names = restore.Topics.Select(member => member.Name).ToList();
        var command = RestoreLines.Of(restore.IsOfDeletedTopic ? restore.Request with { At = null } : restore.Request);
        var view = new RestoreView(
            restore.Id, restore.State, command, names, GroupsOf(restore), restore.Moment, restore.StartedAt, Summary(restore))
        {
            Undoes = restore.Request.Undoes,
            WaitsFor = restore.IsRunning ? waitsFor : null,
            Problem = restore.Problem,
        };
        return _table.Stands(restore) ? WithUndo(view with { Warning = WarningOf(restore) }, restore) : view;
    }

    /// <summary>The restores that wait, and the results that may lack records. A secondary leaves them to its primary.</summary>
    /// <param name="waitsFor">What holds a restore up, by its id.</param>
    /// <param name="needsOperator">Whether only an operator can end that wait.</param>
    public IEnumerable<ServiceProblem> Problems(Func<string, string?> waitsFor, Func<string, bool> needsOperator)
    {
        if (state.Mirror is { IsCopy: true })
        {
            yield break;
        }

        foreach (var restore in _table.Running().Where(restore => restore.State >= RestoreState.Ready))
        {
            var kind = needsOperator(restore.Id) ? ServiceProblem.Restore : ServiceProblem.Pending;
            var what = $"Restore {restore.Id} of {NamesOf(restore)}";
            yield return restore.IsBeforeSwap
                ? new ServiceProblem(
                    kind,
                    restore.Topics[0].Name,
                    $"{what} waits, and then returns them to {InWords.Time(restore.Moment)}. {waitsFor(restore.Id)}".TrimEnd(),
                    $"If it is no longer wanted, cancel it: `{RestoreLines.Cancel(restore.Id)}`.")
                : new ServiceProblem(
                    kind,
                    restore.Topics[0].Name,
                    $"{what} has not finished, so their clients wait. {waitsFor(restore.Id)}".TrimEnd(),
                    "It finishes by itself once the cause is removed.");
        }

        foreach (var restore in state.Restores.Where(restore => restore.Problem is not null && _table.Stands(restore)))
        {
            yield return new ServiceProblem(
                ServiceProblem.Restore,
                restore.Topics[0].Name,
                $"Restore {restore.Id} of {NamesOf(restore)} is incomplete. {restore.Problem}",
                $"Stop the application, and run `{UndoCommands.UndoRestore(restore.Id)}`. To accept the topics as they are, run "
                    + $"`{RestoreLines.Cancel(restore.Id)}`.");
        }
    }

    private static string NamesOf(RestoreRecord restore) => InWords.Few([.. restore.Topics.Select(member => member.Name)]);

    private static List<string> Summary(RestoreRecord restore)
    {
        if (restore.State == RestoreState.Done)
        {
            return [.. restore.Topics.Select(member => Result(restore, member))];
        }

        var what = restore.Request.Undoes is { } undone
            ? $"undo restore {undone}"
            : $"restore topic {NamesOf(restore)} to {InWords.Time(restore.Moment)}";
        return restore.State switch
        {
            RestoreState.Cancelled => [$"The request to {what} was cancelled. {restore.Problem}".TrimEnd() + " Nothing was changed."],
            RestoreState.Failed =>
                [$"Failed to {what}. {restore.Problem} Nothing was changed. To try again, run `{RestoreLines.Of(restore.Request)}`."],
            _ => [$"It is going to {what}."],
        };
    }

    private static string Result(RestoreRecord restore, RestoreMember member)
    {
        if (restore.Request.Undoes is not { } undone)
        {
            var newName = member.Name == member.Source ? "" : $" as {member.Name}";
            return restore.IsOfDeletedTopic
                ? $"Restored topic {member.Source}{newName}. It was deleted at {InWords.Time(restore.Moment)}."
                : $"Restored topic {member.Source}{newName} to {InWords.Time(restore.Moment)}.";
        }

        return member.Result is null
            ? $"Deleted topic {member.Name}, which restore {undone} had made."
            : $"Restored topic {member.Name} as it was before restore {undone}.";
    }

    private static string? WarningOf(RestoreRecord restore) => restore.Unconfirmed.Count == 0 || restore.Problem is not null
        ? null
        : $"Cluster {InWords.Few(restore.Unconfirmed)} is not mirroring. "
            + "If it is promoted before it has caught up, restore the topic there too.";

    private static string CommandToRestore(string name, RestorableTopic replaced)
    {
        var options = string.Create(CultureInfo.InvariantCulture, $"--id {replaced.TopicId} --replace");
        return CommandLines.Of("topics restore", name, options);
    }

    private RestoreView WithUndo(RestoreView view, RestoreRecord restore)
    {
        var undo = UndoCommands.UndoRestore(restore.Id);
        if (restore is { IsOneTopic: true, Request.Undoes: null, IsOfDeletedTopic: false }
            && _table.FindDeleted(restore.Topics[0].Replaced) is { } replaced)
        {
            // Scripts read this line, and for one topic it is the whole undo.
            var command = CommandToRestore(restore.Topics[0].Name, replaced);
            return view with { Undo = command, UndoAdvice = $"`{command}` brings the replaced topic back." };
        }

        var hasReplaced = restore.Positions.Count > 0 || restore.Topics.Any(member => member.Replaced is not null);
        return view with { Undo = undo, UndoAdvice = hasReplaced ? $"`{undo}` takes all of it back." : null };
    }
}
