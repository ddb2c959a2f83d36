using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Restore;

/// <summary>What one activity of a restore stores: the operation's steps, the progress of the copies, and the timeline's entries.</summary>
internal sealed class RestoreLog(OperationStore operations, TimelineStore timeline, OperationHead head, TimeProvider time)
{
    private readonly Dictionary<string, TopicProgress> _progress = new(StringComparer.Ordinal);
    private (Step Step, string Detail)? _shown;

    /// <summary>The numbers order the steps, also among those that an earlier version has recorded.</summary>
    private enum Step
    {
        Create = 0,
        Plan = 1,
        Copy = 2,
        Swap = 3,
        Finish = 5,
        Report = 7,
    }

    public Task BeginAsync(RestoreRequest request, CancellationToken ct)
    {
        var detail = request.Undoes is { } id ? $"Undoing restore {id}." : "Restoring the configs and group offsets.";
        _shown = (Step.Create, detail);
        return operations.RecordStepAsync(head.Id, (int)Step.Create, $"{Step.Create}", detail, ct);
    }

    /// <summary>Shows the copy of the topic at <paramref name="index"/>.</summary>
    public Task ShowAsync(RestoreView restore, int index, TopicProgress progress, CancellationToken ct)
    {
        var topic = restore.Topics.Count > 1 ? $"{restore.Topics[index]}: " : "";
        return progress.IsPlanned()
            ? RecordAsync(Step.Copy, topic + progress.Describe(), ct)
            : RecordAsync(Step.Plan, $"{topic}Finding the offsets of that time. `{RestoreLines.Cancel(head.Id)}` cancels the restore.", ct);
    }

    /// <summary>Shows what the metadata leader does.</summary>
    public Task ShowAsync(RestoreView restore, CancellationToken ct)
    {
        var topics = InWords.Few(restore.Topics);
        if (restore.State == RestoreState.Swapped)
        {
            return RecordAsync(Step.Finish, $"Opening topic {topics} to clients.{Waiting(restore.WaitsFor)}", ct);
        }

        var cancel = restore.WaitsFor is null ? "" : $" `{RestoreLines.Cancel(head.Id)}` cancels the restore.";
        return RecordAsync(Step.Swap, $"Putting topic {topics} in place.{Waiting(restore.WaitsFor)}{cancel}", ct);
    }

    /// <summary>Adds to the present step what it waits for. A node that is still working on the step is no problem.</summary>
    public Task WaitAsync(ApiError error, CancellationToken ct)
    {
        var problem = error.Reason?.Code == ErrorReason.StillWorking ? null : error.Detail;
        return _shown is var (step, detail) ? RecordAsync(step, detail + Waiting(problem), ct) : Task.CompletedTask;
    }

    public async Task<TopicProgress?> ReadProgressAsync(string note, CancellationToken ct)
    {
        if (!_progress.ContainsKey(note) && await operations.ReadNoteAsync<TopicProgress>(head.Id, note, ct) is { } stored)
        {
            _progress[note] = stored;
        }

        return _progress.GetValueOrDefault(note);
    }

    public async Task StoreProgressAsync(string note, TopicProgress next, CancellationToken ct) => _progress[note] =
        await operations.ChangeNoteAsync<TopicProgress>(head.Id, note, stored => stored?.Revision >= next.Revision ? stored : next, ct);

    /// <summary>Records how a restore has ended. Returns the operation's error, or null.</summary>
    public async Task<ApiError?> ReportAsync(RestoreStatus status, CancellationToken ct)
    {
        var restore = status.View;
        if (status.IsRepeat)
        {
            await RecordAsync(Step.Report, $"Topic {InWords.Few(restore.Topics)} was restored already.", ct);
            return null;
        }

        if (restore.State != RestoreState.Done || restore.Problem is not null)
        {
            var error = ApiError.Conflict(restore.State == RestoreState.Done ? restore.Problem! : string.Join(' ', restore.Summary));
            await ReportAsync(error, ct);
            return error;
        }

        // The undo stands first if the line may be cut.
        string?[] sentences = restore.Summary.Count > 1
            ? [restore.UndoAdvice, restore.Warning, .. restore.Summary]
            : [.. restore.Summary, restore.Warning, restore.UndoAdvice];
        await RecordAsync(Step.Report, string.Join(' ', sentences.OfType<string>()), ct);
        foreach (var (index, summary) in restore.Summary.Index())
        {
            var entry = await EntryAsync(index, TimelineKinds.TopicRestored, $"{summary} {restore.Warning}".TrimEnd(), ct);
            await timeline.AddAsync(entry with { Undo = restore.UndoAdvice is null ? null : [restore.Undo!] }, ct);
        }

        return null;
    }

    /// <summary>Records a failure.</summary>
    public async Task ReportAsync(ApiError error, CancellationToken ct)
    {
        await RecordAsync(Step.Report, error.Detail, ct);
        await timeline.AddAsync(await EntryAsync(0, TimelineKinds.OperationFailed, error.Detail, ct), ct);
    }

    private static string Waiting(string? problem) => problem is null ? "" : $" Waiting: {problem}";

    /// <summary>A repeat has the same id and time, and so writes the same row.</summary>
    private async Task<TimelineEntry> EntryAsync(int index, string kind, string summary, CancellationToken ct)
    {
        var note = FormattableString.Invariant($"end-{head.FirstAttempt}");
        var end = await operations.KeepNoteAsync(head.Id, note, new End(time.GetUtcNow()), ct);
        var id = FormattableString.Invariant($"{head.Id}-{head.FirstAttempt}-{index}");
        return new TimelineEntry(id, kind, end.At, summary, head.Id).RequestedBy(head.Order);
    }

    private async Task RecordAsync(Step step, string detail, CancellationToken ct)
    {
        if (_shown != (step, detail))
        {
            await operations.RecordStepAsync(head.Id, (int)step, $"{step}", detail, ct);
            _shown = (step, detail);
        }
    }

    private sealed record End(DateTimeOffset At);
}
