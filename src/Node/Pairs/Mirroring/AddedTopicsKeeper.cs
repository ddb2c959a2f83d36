using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Moves the <see cref="AddedTopics"/> on, as the primary's metadata leader. A clock decides when a topic begins to join. That it has
/// joined follows from the order alone:
/// <code>
/// step                                                          after it
/// every live node has the topic as joining                      its writes follow the RPO
/// the secondaries have all that was durable in it by then       every record has arrived, or its write waits
/// their cuts have all of the metadata                           no promotion voids those records, or aborts their commits
/// </code>
/// <para>
/// Each topic moves by itself, and never back. One that is created under the new patterns is protected at once. A promotion during the copy
/// aborts the topic's records whose marker has not arrived, and every open transaction that includes it. A group's offset on it is kept,
/// and may lie inside the gap. The automatic failback then waits for an operator.
/// </para>
/// </summary>
internal sealed class AddedTopicsKeeper(Coordinators coordinators, MirrorRole role, Barriers barriers, TimeProvider time) : IJobSource
{
    /// <summary>A topic has caught up when it is no further behind than this, beyond the age of the cut.</summary>
    private static readonly TimeSpan CaughtUpWithin = TimeSpan.FromSeconds(5);

    /// <summary>An older cut is stalled, and does not show how slow the secondary is.</summary>
    private static readonly TimeSpan MaxCutAge = TimeSpan.FromSeconds(10);

    /// <summary>After this long the other topics get their turn.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    public IEnumerable<Job> Jobs() =>
    [
        coordinators.JobOfTerm("added-topics", "Try another metadata leader with `baton move __metadata`.", RunAsync) with
        {
            Signals = () => [role.Changed],
        },
    ];

    private async Task RunAsync(Coordinator coordinator, JobRun run)
    {
        if (role.Standing is not { Role: (PairRole.Primary or PairRole.HandingOver) and { Topics: not null } } standing)
        {
            return;
        }

        var state = role.Metadata;
        if (!IsCurrent(state, standing.Version))
        {
            run.NextAfter = Backoff;
            return;
        }

        if (state.Mirror?.Added is not { } added)
        {
            return;
        }

        run.NextAfter = Backoff;
        var step = new Step(coordinator, state, standing.Version, [.. standing.Role.Secondaries.Select(s => s.ClusterId)], run);
        var next = await NextAsync(added, step);
        if (next != added && IsUnchanged(role.Metadata, step))
        {
            var write = MetadataWrite.Decided(
                head => IsUnchanged(head, step) ? [new SetMirrorState(head.Mirror! with { Added = next })] : []);
            await coordinator.Store.WriteAsync(write with { Level = WriteLevel.Durable }, run.Token);
        }
    }

    private async Task<AddedTopics?> NextAsync(AddedTopics added, Step step)
    {
        var existing = added.WithoutDeleted(step.State);
        if (existing != added)
        {
            return existing;
        }

        if (added.Joining.Count > 0 && await HaveJoinedAsync(added, step))
        {
            return added.Joined();
        }

        return added.CaughtUp(await FindCaughtUpAsync(added, step));
    }

    private async Task<bool> HaveJoinedAsync(AddedTopics added, Step step)
    {
        foreach (var secondary in step.Secondaries)
        {
            if (!await PassAsync(CutBarrier.Of(step.State, added.IsJoining), secondary, step.State.LastLsn, JoinTimeout, step)
                || !await PassAsync(new CutBarrier([MetadataChannel.Name], []), secondary, metadataLsn: 0, JoinTimeout, step))
            {
                return false;
            }
        }

        return true;
    }

    // The age of a partition's oldest missing record would not do: a new leader counts it from when it opened the log.
    private async Task<IReadOnlyList<string>> FindCaughtUpAsync(AddedTopics added, Step step)
    {
        var topics = step.State.Topics.Values.Where(added.IsCopying).ToList();
        foreach (var secondary in step.Secondaries.TakeWhile(_ => topics.Count > 0))
        {
            var cutAge = step.Coordinator.Log.Mirror.Secondaries.LagOf(secondary);
            var barrier = CutBarrier.Of(step.State, added.IsCopying);
            await PassAsync(barrier, secondary, metadataLsn: 0, CaughtUpWithin + (cutAge < MaxCutAge ? cutAge : MaxCutAge), step);
            topics.RemoveAll(barrier.WaitsFor);
        }

        return [.. topics.Select(topic => topic.KafkaName)];
    }

    private async Task<bool> PassAsync(CutBarrier barrier, string secondary, long metadataLsn, TimeSpan timeout, Step step)
    {
        var began = time.GetTimestamp();
        while (time.GetElapsedTime(began) < timeout && !step.Run.Token.IsCancellationRequested && IsUnchanged(role.Metadata, step))
        {
            // An acknowledgement from when the topic was last mirrored may be of a copy that the secondary has given up.
            if (await barriers.TryPassAsync(barrier, secondary, metadataLsn, needsNewAcks: true))
            {
                return true;
            }

            step.Run.Progress();
        }

        return false;
    }

    // By reference: a topic that was left out and added again has had writes that did not wait.
    private bool IsUnchanged(MetadataState state, Step step) =>
        ReferenceEquals(state.Mirror!.Added, step.State.Mirror!.Added) && IsCurrent(state, step.Version);

    // MetadataMirror is about to replace a state that the role has outdated, and would overwrite a step.
    private bool IsCurrent(MetadataState state, long version) => role.Standing is { Role: { } primary } standing
        && standing.Version == version && primary.StateToLead(state.Mirror, role.ClusterId, Guid.Empty) == state.Mirror;

    /// <summary>What one step is decided on.</summary>
    private sealed record Step(Coordinator Coordinator, MetadataState State, long Version, IReadOnlyList<string> Secondaries, JobRun Run);
}
