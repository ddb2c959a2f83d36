using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>What the metadata leader does next for a restore.</summary>
public closed record RestoreAction
{
    /// <summary>Nothing: it has ended, or the control plane is working on it.</summary>
    public sealed record None : RestoreAction;

    /// <summary>It is ready, but a named group's offsets cannot be changed yet.</summary>
    public sealed record Wait(string Reason) : RestoreAction;

    /// <summary>It ends without a swap, in <paramref name="State"/>.</summary>
    public sealed record Abandon(RestoreState State, string Problem) : RestoreAction;

    /// <summary>A topic got more partitions during the copy, and running clients expect no fewer.</summary>
    public sealed record Grow(IReadOnlyList<MetadataCommand> Commands) : RestoreAction;

    /// <summary>Once the secondaries have the copies: <see cref="RestorePlanner.Swap"/>.</summary>
    public sealed record Swap : RestoreAction;

    /// <summary>Once the topics have skipped the used offsets, and the secondaries have that: <see cref="RestorePlanner.Open"/>.</summary>
    public sealed record Open : RestoreAction;
}

/// <summary>
/// Decides the next step for all topics and groups of one restore, and makes that step's one write. It depends only on the metadata, so
/// every metadata leader and every primary continues the same way: docs/design/restore.md.
/// </summary>
/// <param name="state">The metadata of a cluster that is not a secondary.</param>
/// <param name="restore">The restore.</param>
/// <param name="clusterId">That cluster.</param>
/// <param name="now">The time.</param>
public sealed class RestorePlanner(MetadataState state, RestoreRecord restore, string clusterId, DateTimeOffset now)
{
    /// <summary>Long, because a secondary may need hours to mirror a large copy.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromHours(6);

    private readonly RestoreTable _table = new(state, clusterId);

    private bool IsUndo => restore.Request.Undoes is not null;

    /// <summary>Its topics that are not open yet.</summary>
    public IReadOnlyList<TopicState> Closed() => [.. restore.Topics.Select(CopyOf).OfType<TopicState>()];

    /// <summary>The next step.</summary>
    /// <param name="membersOf">How many members the group with this id has, also joining ones.</param>
    public RestoreAction Next(Func<string, int> membersOf)
    {
        if (!restore.IsBeforeSwap)
        {
            return restore.State == RestoreState.Swapped ? new RestoreAction.Open() : new RestoreAction.None();
        }

        if (restore.Owner?.Continues(RestoreOwner.Of(state, clusterId)) != true)
        {
            return Failure(restore.Owner is null ? "An earlier version began it." : "The primary has changed.");
        }

        if (!IsUndo && Closed().Count < restore.Topics.Count)
        {
            return new RestoreAction.Abandon(RestoreState.Cancelled, "Its unfinished topic was deleted.");
        }

        return restore.State == RestoreState.Ready ? NextWhenReady(membersOf) : new RestoreAction.None();
    }

    /// <summary>Deletes the copies. They stay among the deleted topics, where a deadline and <c>baton topics erase</c> find them.</summary>
    public IReadOnlyList<MetadataCommand> Abandon(RestoreAction.Abandon end)
    {
        var unswapped = restore.Topics.Where(member => CopyOf(member) is { } copy && !restore.RunOf(member).HasSwapped(copy));
        var deletions = unswapped.Select(member => Deletion(CopyOf(member)!));
        return [.. deletions, .. Store(restore.In(end.State, now) with { Problem = end.Problem })];
    }

    /// <summary>Gives all topics their names, and resets all groups. No producer can auto-create a name in between.</summary>
    /// <param name="unconfirmed">See <see cref="RestoreRecord.Unconfirmed"/>.</param>
    public IReadOnlyList<MetadataCommand> Swap(IReadOnlyList<string> unconfirmed)
    {
        var swapped = restore.In(RestoreState.Swapped, now) with
        {
            Topics = [.. restore.Topics.Select(member => member with { Replaced = ReplacedBy(member)?.OriginIn(clusterId) })],
            Positions = [.. restore.Positions.Select(position => position with { Was = position.OffsetsIn(state) })],
            SwappedAfter = DateTimeOffset.FromUnixTimeMilliseconds(now.ToUnixTimeMilliseconds() - 1),
            Unconfirmed = unconfirmed,
        };
        List<MetadataCommand> resets = [.. RestorePosition.Commands(state, restore.Positions)];

        // Pending offsets are replaced first: those commands have each transaction's header as of this state.
        return [.. PendingOffsets.SupersededBy(state, resets), .. restore.Topics.SelectMany(SwapOf), .. resets, new PutRestore(swapped)];
    }

    /// <summary>Opens all topics.</summary>
    /// <param name="unconfirmed">See <see cref="RestoreRecord.Unconfirmed"/>.</param>
    public IReadOnlyList<MetadataCommand> Open(IReadOnlyList<string> unconfirmed)
    {
        var members = IsUndo ? restore.Topics : [.. restore.Topics.Select(m => m with { Result = ResultOf(m)?.OriginIn(clusterId) })];
        var lost = members.Where(member => ResultOf(member) is null && (!IsUndo || member.Result is not null)).Select(m => m.Name).ToList();
        var done = restore.In(RestoreState.Done, now) with { Topics = members, Unconfirmed = unconfirmed };
        if (lost.Count > 0)
        {
            done = done with { Problem = $"Topic {InWords.Few(lost)} was deleted before it opened, or is not mirrored to this cluster." };
        }

        return [.. Closed().Select(topic => TopicImport.Finish(topic.Name, topic.TopicId)), .. Store(done)];
    }

    private static RestoreAction.Abandon Failure(string problem) => new(RestoreState.Failed, problem);

    private RestoreAction NextWhenReady(Func<string, int> membersOf)
    {
        if (FindObstacle() is { } obstacle)
        {
            return Failure(obstacle);
        }

        var groupInUse = restore.Positions.Select(position => CheckStopped(position, membersOf)).FirstOrDefault(why => why is not null);
        if (now - restore.ChangedAt >= MaxWait)
        {
            return Failure($"It has waited for {MaxWait.TotalHours:0} hours. {groupInUse ?? "A secondary has not confirmed the copy."}");
        }

        if (groupInUse is not null)
        {
            return new RestoreAction.Wait(groupInUse);
        }

        List<MetadataCommand> growth =
        [
            .. from member in restore.Topics
               let copy = CopyOf(member)
               let partitions = ReplacedBy(member)?.PartitionCount ?? 0
               where copy is not null && partitions > copy.PartitionCount
               select new GrowTopic(copy.Name, partitions) { ImportId = copy.TopicId },
        ];
        return growth.Count > 0 ? new RestoreAction.Grow(growth) : new RestoreAction.Swap();
    }

    /// <summary>What has changed since the plan, so that the swap would not do what the plan said.</summary>
    private string? FindObstacle()
    {
        if (restore.Positions.FirstOrDefault(p => state.Topics.GetValueOrDefault(p.Topic)?.OriginIn(clusterId) != p.Origin) is { } moved)
        {
            return $"A topic that group {Names.Shown(moved.Group)} reads was deleted or replaced meanwhile.";
        }

        if (!IsUndo)
        {
            return restore.Topics.Select(m => RestoreTarget.CheckNames(state, restore.RunOf(m))?.Detail).FirstOrDefault(d => d is not null);
        }

        return RestoreUndo.Check(state, restore.Request.Undoes!, clusterId)?.Detail;
    }

    private static string? CheckStopped(RestorePosition position, Func<string, int> membersOf) =>
        membersOf(position.GroupId) is > 0 and var members ? OffsetResetPlan.HasMembers(position.Group, members).Detail : null;

    private IEnumerable<MetadataCommand> SwapOf(RestoreMember member)
    {
        if (ReplacedBy(member) is { } replaced)
        {
            yield return Deletion(replaced);
        }

        var run = restore.RunOf(member);
        if (IsUndo && member.Result is not null)
        {
            var returning = _table.FindDeleted(member.Result)!;
            yield return new RestoreTopic(returning.Name, returning.TopicId);
            yield return new HoldTopic(returning.Name, run);
        }
        else if (!IsUndo && run.IsStaged())
        {
            var copy = CopyOf(member)!;
            yield return Deletion(copy);
            yield return new RestoreTopic(copy.Name, copy.TopicId, member.Name);
        }
    }

    private TopicState? CopyOf(RestoreMember member) => RestoreTarget.FindCopy(state, restore.RunOf(member));

    /// <summary>Before the swap: the topic that it deletes.</summary>
    private TopicState? ReplacedBy(RestoreMember member) => restore.Request.Replaces ? member.PresentIn(state) : null;

    /// <summary>After the swap. A secondary gets the topics open a moment before its primary opens them.</summary>
    private TopicState? ResultOf(RestoreMember member)
    {
        var present = member.PresentIn(state);
        var isOpen = present?.Lifecycle is TopicLifecycle.Restored restored && restored.Run == restore.RunOf(member);
        return isOpen ? present : CopyOf(member);
    }

    private SoftDeleteTopic Deletion(TopicState topic) => new(topic.Name, clusterId, topic.TopicId);

    private IEnumerable<MetadataCommand> Store(RestoreRecord next) => restore.Owner is null ? [] : [new PutRestore(next)];
}
