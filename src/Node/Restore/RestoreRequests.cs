using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Metadata.Topics;
using Baton.Node.Runtime;

namespace Baton.Node.Restore;

/// <summary>What the control plane asks of the metadata leader about restores. Each request can be repeated.</summary>
internal sealed class RestoreRequests(
    MetadataStore store,
    CommandWriter commands,
    RestoreRunner runner,
    RestorePlans plans,
    MirrorRole role,
    TimeProvider time)
{
    /// <summary>How long <see cref="WatchAsync"/> waits for the end.</summary>
    private static readonly TimeSpan WatchFor = TimeSpan.FromSeconds(1);

    private string ClusterId => role.ClusterId;

    /// <summary>Makes the checks of <see cref="BeginAsync"/>, and changes nothing.</summary>
    public async Task<RestorePreview> PreviewAsync(RestorePreviewStep step, CancellationToken ct)
    {
        var request = step.Request;
        RestoreRequestRules.ThrowIfInvalid(request);
        var state = await ReadAtPrimaryAsync(request, ct);
        var table = new RestoreTable(state, ClusterId);
        var begin = new RestoreBeginStep(table.NextId(request), request, time.GetUtcNow());
        var existing = table.FindRunning(request) ?? table.FindDone(request);
        if (existing is not null)
        {
            return RestorePreviews.OfExisting(existing);
        }

        var plan = await plans.MakeAsync(state, begin, ct);
        return (await plans.ExamineAsync(plan, ct)).ToPreview();
    }

    /// <summary>Returns once the restore has its record, and is past <see cref="RestoreState.Creating"/>.</summary>
    public async Task<RestoreStatus> BeginAsync(RestoreBeginStep step, CancellationToken ct)
    {
        RestoreRequestRules.ThrowIfInvalid(step.Request);
        var state = await ReadAtPrimaryAsync(step.Request, ct);
        if (state.FindRestore(step.Id) is null)
        {
            if (FindDone(new RestoreTable(state, ClusterId), step) is { } done)
            {
                return StatusOf(state, done) with { IsRepeat = done.StartedAt != step.StartedAt };
            }

            var plan = await plans.MakeAsync(state, step, ct);
            plan = (await plans.ExamineAsync(plan, ct)).ToStore();
            await commands.WriteAsync(plan.Commands(ClusterId), producer: null, author: null, ct, CheckUnchanged);
            runner.Wake();
        }

        if (Require(store.Cached, step.Id) is { State: RestoreState.Creating } creating)
        {
            await CommitOffsetsAsync(creating, ct);
        }

        return StatusOf(store.Cached, Require(store.Cached, step.Id));

        // Since the plan, another restore may have taken one of its topics or groups, or this one may have been cancelled.
        ApiError? CheckUnchanged(MetadataState head) => head.Restores.TrueForAll(restore => state.FindRestore(restore.Id) is not null)
            ? null
            : new ApiError(ApiErrorCode.Unavailable, "Another restore has just begun: retry.");
    }

    /// <summary>The control plane has copied all records.</summary>
    public async Task<RestoreStatus> CopiedAsync(string id, CancellationToken ct)
    {
        await runner.WriteAsync(id, (_, restore) => Advance(restore, RestoreState.Copying, RestoreState.Ready), ct);
        return await WatchAsync(id, ct);
    }

    /// <summary>Ends a restore before its swap, or accepts the result of an incomplete one.</summary>
    /// <exception cref="ApiException">Conflict: an operator cancels one that has swapped.</exception>
    public async Task<RestoreStatus> EndAsync(RestoreIdStep step, CancellationToken ct)
    {
        var command = step.Problem is null ? RestoreLines.Cancel(step.Id) : RestoreLines.List;
        var state = await ReadAtPrimaryAsync(command, ct);
        if (state.FindRestore(step.Id) is null && step.Request is { } request)
        {
            RestoreRequestRules.ThrowIfInvalid(request);
            await CancelEarlyAsync(RestoreRecord.CancelledEarly(step.Id, request, time.GetUtcNow()), ct);
        }

        var before = Require(store.Cached, step.Id);
        var end = step.Problem is null
            ? new RestoreAction.Abandon(RestoreState.Cancelled, "An operator has ended it.")
            : new RestoreAction.Abandon(RestoreState.Failed, step.Problem);
        await runner.WriteAsync(step.Id, (planner, restore) => restore.IsBeforeSwap ? planner.Abandon(end) : Accept(restore), ct);
        var after = Require(store.Cached, step.Id);
        if (step.Problem is null && after.State is RestoreState.Swapped or RestoreState.Done && before.Problem == after.Problem)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"Restore {step.Id} has put its topics in place, so it cannot be cancelled. "
                + $"`{UndoCommands.UndoRestore(step.Id)}` takes it back.");
        }

        return StatusOf(store.Cached, after);

        IReadOnlyList<MetadataCommand> Accept(RestoreRecord restore) =>
            step.Problem is null && restore is { State: RestoreState.Done, Problem: not null }
                ? [new PutRestore(restore with { Problem = null })]
                : [];
    }

    /// <summary>The restore, after a short wait for its end if only the metadata leader has work left.</summary>
    public async Task<RestoreStatus> WatchAsync(string id, CancellationToken ct)
    {
        var changed = runner.Changed;
        if (Require(await ReadAtPrimaryAsync(RestoreLines.List, ct), id).State is RestoreState.Ready or RestoreState.Swapped)
        {
            await Waits.ForAnyAsync([changed], WatchFor, time, ct);
        }

        var state = store.Cached;
        return StatusOf(state, Require(state, id));
    }

    /// <summary>All records. A secondary lists those of its primary.</summary>
    public async Task<RestoreList> ListAsync(CancellationToken ct)
    {
        var state = await store.ReadConfirmedAsync(Confirmation.Leader, ct);
        return new RestoreList([.. state.Restores.Select(restore => StatusOf(state, restore).View)]);
    }

    private static RestoreRecord Require(MetadataState state, string id) =>
        state.FindRestore(id) ?? throw RestoreViews.Unknown(id).ToException();

    private static RestoreRecord? FindDone(RestoreTable table, RestoreBeginStep step)
    {
        var request = step.Request;
        var done = table.FindDone(request);
        if (done is not null || !table.HasResultsOf(request, step.StartedAt))
        {
            return done;
        }

        var members = request.Topics.Select(topic => new RestoreMember(topic, request.TargetOf(topic)));
        return new RestoreRecord(step.Id, request, step.StartedAt, request.At!.Value, [.. members]) { State = RestoreState.Done };
    }

    private async Task CancelEarlyAsync(RestoreRecord cancelled, CancellationToken ct)
    {
        var write = MetadataWrite.Decided(head => head.FindRestore(cancelled.Id) is null
            ? [.. new RestoreTable(head, ClusterId).RoomFor(cancelled), new PutRestore(cancelled)]
            : []);
        await store.WriteAsync(write with { Level = WriteLevel.Durable }, ct);
    }

    private IReadOnlyList<MetadataCommand> Advance(RestoreRecord restore, RestoreState from, RestoreState to) =>
        restore.State == from ? [new PutRestore(restore.In(to, time.GetUtcNow()))] : [];

    /// <summary>Before the records, because the metadata of that time may leave the window during a long copy.</summary>
    private async Task CommitOffsetsAsync(RestoreRecord restore, CancellationToken ct)
    {
        var sources = restore.Request.WithoutGroups ? [] : await plans.FindSourcesAsync(store.Cached, restore.Request, ct);
        foreach (var (past, member) in sources.Zip(restore.Topics))
        {
            while (Missing(store.Cached).Any())
            {
                var commits = MetadataWrite.Decided(head => MetadataBatches.Of(Missing(head)).FirstOrDefault() ?? []);
                await store.WriteAsync(commits with { Level = WriteLevel.Durable, RoomFor = [.. Missing(store.Cached)] }, ct);
            }

            IEnumerable<MetadataCommand> Missing(MetadataState state) =>
                RestoreTarget.FindCopy(state, restore.RunOf(member)) is { } copy ? past.Commits(state, copy) : [];
        }

        await runner.WriteAsync(restore.Id, (_, latest) => Advance(latest, RestoreState.Creating, RestoreState.Copying), ct);
    }

    private RestoreStatus StatusOf(MetadataState state, RestoreRecord restore)
    {
        var copies = from member in restore.State == RestoreState.Copying ? restore.Topics : []
                     let copy = RestoreTarget.FindCopy(state, restore.RunOf(member))
                     where copy is not null
                     select new RestoreCopy(copy.TopicId, copy.Logs, member.Logs!);
        return new RestoreStatus(new RestoreViews(state, ClusterId).Of(restore, runner.WaitOf(restore.Id)?.Reason), [.. copies]);
    }

    /// <summary>The primary's topic of a name that is not mirrored is another one, so no command for the primary is advised.</summary>
    private Task<MetadataState> ReadAtPrimaryAsync(RestoreRequest request, CancellationToken ct)
    {
        var own = request.Topics.FirstOrDefault(
            name => role.Mirror?.Topics?.Matches(name) == false && store.Cached.Topics.ContainsKey(KafkaNames.TopicOf(name)));
        if (own is not null && store.CheckRole() is { Primary: not null } refusal)
        {
            var detail = $"Topic {own} is not mirrored, and is read-only until cluster {ClusterId} is the primary again.";
            throw (refusal with { Detail = detail }).ToException();
        }

        return ReadAtPrimaryAsync(RestoreLines.Of(request), ct);
    }

    /// <summary>A secondary refuses, and advises running <paramref name="command"/> at the primary.</summary>
    private async Task<MetadataState> ReadAtPrimaryAsync(string command, CancellationToken ct)
    {
        if (store.CheckRole() is { } refusal)
        {
            var advice = refusal.Primary is { } primary ? $" Run `{UndoCommands.With(command, $"-c {primary}")}`." : "";
            throw (refusal with { Detail = refusal.Detail + advice }).ToExceptionWithRetryAfter();
        }

        await store.FlushAsync();
        return await store.ReadConfirmedAsync(Confirmation.Leader, ct);
    }
}
