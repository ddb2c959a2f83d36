using System.Collections.Concurrent;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Monitoring.Status;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Store;
using Baton.Node.Metadata.Topics;
using Baton.Node.Runtime;

namespace Baton.Node.Restore;

/// <summary>What holds a restore up.</summary>
/// <param name="Reason">As a sentence.</param>
/// <param name="NeedsOperator">It lasts until somebody stops an application.</param>
internal sealed record RestoreWait(string Reason, bool NeedsOperator);

/// <summary>
/// The metadata leader's job that carries out what <see cref="RestorePlanner"/> decides. It needs no operation, so a new leader or a new
/// primary ends every restore that it finds. Each write is decided again under the log's lock.
/// <para>
/// Closed topics without a record come from an earlier version or a repair. They are opened if their configs show a swap or a cutover, and
/// deleted otherwise. Their named groups are not known.
/// </para>
/// </summary>
internal sealed class RestoreRunner(
    MetadataStore store,
    CommandWriter commands,
    TopicInitializer initializer,
    OffsetSkipper skipper,
    RestoreFence fence,
    RestoreSecondaries secondaries,
    GroupAdmin groups,
    TopicRestorer restorer,
    MirrorRole role,
    AuditTrail audit,
    TimeProvider time)
{
    /// <summary>While a restore waits. Clients may be waiting too.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>Finds a copy that was deleted, and closed topics without a record.</summary>
    private static readonly TimeSpan IdleFor = TimeSpan.FromSeconds(5);

    /// <summary>Of one attempt to give the swapped topics leaders.</summary>
    private static readonly TimeSpan PlacementWait = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, RestoreWait> _waits = new(StringComparer.Ordinal);
    private readonly Signal _changed = new();

    /// <summary>The ids of the closed topics that have skipped their used offsets.</summary>
    private readonly HashSet<long> _skipped = [];

    /// <summary>Completes when a restore's record changes.</summary>
    public Task Changed => _changed.Moved;

    public void Wake() => _changed.Pulse();

    public RestoreWait? WaitOf(string id) => _waits.GetValueOrDefault(id);

    public IEnumerable<ServiceProblem> Problems() =>
        new RestoreViews(store.Cached, role.ClusterId).Problems(id => WaitOf(id)?.Reason, id => WaitOf(id)?.NeedsOperator == true);

    /// <summary>Takes one step of each restore, and then waits for more work.</summary>
    public async Task RunAsync(JobRun run)
    {
        Task[] signals = [Changed, role.Changed];
        var running = new RestoreTable(store.Cached, role.ClusterId).Running();
        ForgetEnded(running);
        if (running.Count > 0 && store.CheckRole() is null && store.Cached.IsRecovered())
        {
            foreach (var restore in running)
            {
                await TryAdvanceAsync(restore, run.Token);
                run.Progress();
            }
        }

        await run.IdleAsync(Waits.ForAnyAsync(signals, running.Count > 0 ? RetryAfter : IdleFor, time, run.Token));
    }

    /// <summary>Writes what <paramref name="decide"/> makes of the restore's latest record, if it still has one.</summary>
    public Task WriteAsync(string id, Func<RestorePlanner, RestoreRecord, IReadOnlyList<MetadataCommand>> decide, CancellationToken ct) =>
        WriteAsync(head => head.FindRestore(id) is { } restore ? decide(PlannerOf(head, restore), restore) : [], ct);

    private void ForgetEnded(IReadOnlyList<RestoreRecord> running)
    {
        foreach (var id in _waits.Keys.Except(running.Select(restore => restore.Id), StringComparer.Ordinal))
        {
            _waits.TryRemove(id, out _);
        }

        secondaries.Keep(running);
        _skipped.IntersectWith(running.SelectMany(restore => PlannerOf(store.Cached, restore).Closed()).Select(topic => topic.TopicId));
    }

    private async Task TryAdvanceAsync(RestoreRecord restore, CancellationToken ct)
    {
        RestoreWait? wait;
        try
        {
            wait = await AdvanceAsync(restore, ct);
        }
        catch (ApiException e)
        {
            wait = new RestoreWait(e.Error.Detail, NeedsOperator: false);
        }
        catch (ControlPlaneException e)
        {
            wait = new RestoreWait(e.Message, NeedsOperator: false);
        }

        if (wait is null)
        {
            _waits.TryRemove(restore.Id, out _);
        }
        else
        {
            _waits[restore.Id] = wait;
        }
    }

    private async Task<RestoreWait?> AdvanceAsync(RestoreRecord restore, CancellationToken ct)
    {
        var state = store.Cached;
        switch (NextOf(state, restore))
        {
            case RestoreAction.Wait wait:
                return new RestoreWait(wait.Reason, NeedsOperator: true);
            case RestoreAction.Abandon end:
                await AbandonAsync(restore, end, ct);
                break;
            case RestoreAction.Grow grow:
                await commands.WriteAsync(grow.Commands, producer: null, author: null, ct);
                break;
            case RestoreAction.Swap:
                await SwapAsync(state, restore, ct);
                break;
            case RestoreAction.Open:
                await OpenAsync(restore, ct);
                break;
        }

        return null;
    }

    private async Task AbandonAsync(RestoreRecord restore, RestoreAction.Abandon end, CancellationToken ct)
    {
        await WriteAsync(head => IsUnchanged(head, restore) ? PlannerOf(head, restore).Abandon(end) : [], ct);
        ReportIfInherited(restore, "Abandoned", $"{end.Problem} Nothing was changed");
    }

    private async Task SwapAsync(MetadataState state, RestoreRecord restore, CancellationToken ct)
    {
        var planner = PlannerOf(state, restore);
        var unconfirmed = await secondaries.WaitBeforeSwapAsync(state, restore, planner.Closed(), ct);
        var swap = planner.Swap(unconfirmed);
        try
        {
            await restorer.PrepareAsync(state, swap, ct);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            await AbandonAsync(restore, new RestoreAction.Abandon(RestoreState.Failed, e.Error.Detail), ct);
            return;
        }

        await fence.RemoveMembersAsync(swap, ct);
        var append = await WriteAsync(Decide, ct);
        if (append.Commands > 0)
        {
            AuditGroups(append.Before, restore, append.At);
        }

        IReadOnlyList<MetadataCommand> Decide(MetadataState head)
        {
            if (!IsUnchanged(head, restore) || NextOf(head, restore) is not RestoreAction.Swap || !secondaries.HaveGroups(head, restore))
            {
                return [];
            }

            var latest = PlannerOf(head, restore).Swap(unconfirmed);
            return fence.Check(head, latest) is { } refusal ? throw refusal.ToException() : latest;
        }
    }

    private async Task OpenAsync(RestoreRecord restore, CancellationToken ct)
    {
        var names = restore.Topics.Select(member => KafkaNames.TopicOf(member.Name)).ToList();
        await initializer.InitializeAsync(names, PlacementWait, ct);
        await skipper.ClosePredecessorsAsync(names, ct);
        var planner = PlannerOf(store.Cached, restore);
        foreach (var topic in planner.Closed().Where(topic => !_skipped.Contains(topic.TopicId)))
        {
            await skipper.SkipAsync(topic, RestoreTarget.Predecessors(store.Cached, topic));
            _skipped.Add(topic.TopicId);
        }

        var unconfirmed = await secondaries.WaitBeforeOpenAsync(restore, planner.Closed(), ct);
        await WriteAsync(head => IsUnchanged(head, restore) ? PlannerOf(head, restore).Open(unconfirmed) : [], ct);
        ReportIfInherited(restore, "Completed", "Its topics are open");
    }

    private async Task<MetadataAppend> WriteAsync(Func<MetadataState, IReadOnlyList<MetadataCommand>> decide, CancellationToken ct)
    {
        // No client is told of these writes before the topics open, and that waits for the secondaries by itself.
        var write = MetadataWrite.Decided(decide) with { Level = WriteLevel.Durable, Check = _ => store.CheckRole() };
        var append = await store.WriteAsync(write, ct);
        if (append.Commands > 0)
        {
            Wake();
        }

        return append;
    }

    private static bool IsUnchanged(MetadataState head, RestoreRecord restore) =>
        restore.Owner is null || ReferenceEquals(head.FindRestore(restore.Id), restore);

    private RestorePlanner PlannerOf(MetadataState state, RestoreRecord restore) => new(state, restore, role.ClusterId, time.GetUtcNow());

    private RestoreAction NextOf(MetadataState state, RestoreRecord restore) =>
        PlannerOf(state, restore).Next(groupId => groups.CountMembers(state, groupId));

    private void AuditGroups(MetadataState before, RestoreRecord restore, DateTimeOffset at)
    {
        var resets = from positions in restore.Positions.GroupBy(position => position.Group, StringComparer.Ordinal)
                     let reset = GroupChanges.Reset(before, positions.Key, positions.SelectMany(position => position.Commits(before)), at)
                     select reset with { Undo = [UndoCommands.UndoRestore(restore.Id)] };
        audit.Record([.. resets], new Author("a restore", RestoreLines.Of(restore.Request)));
    }

    /// <summary>Its operation writes the timeline's entries, but only on the cluster that has begun it.</summary>
    private void ReportIfInherited(RestoreRecord restore, string verb, string detail)
    {
        if (restore.Owner is null || restore.Owner.ClusterId == role.ClusterId)
        {
            return;
        }

        var topics = InWords.Few([.. restore.Topics.Select(member => member.Name)]);
        var change = new MetadataChange(verb, "restore", $"{restore.Id} of {topics} ({detail})")
        {
            Undo = restore.IsBeforeSwap ? [] : [UndoCommands.UndoRestore(restore.Id)],
        };
        audit.Record([change], new Author("the new primary", RestoreLines.Of(restore.Request)));
    }
}
