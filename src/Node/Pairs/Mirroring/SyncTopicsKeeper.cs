using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Changes and confirms the <see cref="SyncTopics"/> on a primary's metadata leader. The order is the proof, and no clock takes part:
/// <code>
/// step                                                                  after it
/// every live node has heard the configuration                           each knows the secondaries
/// each has the choice, and then the secondaries have the chosen topics  every record has arrived, or its write waits
/// their cuts have all of the metadata                                   no promotion voids those records, or aborts their commits
/// </code>
/// <see cref="AddedTopicsKeeper"/> takes the same steps for a chosen topic that is still being copied.
/// <para>
/// Each new configuration needs a new confirmation, while writes go on waiting. The command waits 30 s for it, and the choice stays if that
/// fails. A topic that is not mirrored cannot be chosen; one that is left out later does not wait, and is listed as not safe. Ending a
/// choice acknowledges the waiting writes, and a secondary that misses it still calls the topic safe. A choice does not change the mode of
/// a promotion.
/// </para>
/// </summary>
internal sealed class SyncTopicsKeeper(
    Coordinators coordinators,
    MirrorRole role,
    MirrorSurveyor surveyor,
    MirrorMetadataHandler secondaries,
    Barriers barriers,
    TimeProvider time) : IJobSource
{
    /// <summary>How long a request waits for the secondaries to have the mirror state, before its change and after it.</summary>
    private static readonly TimeSpan TellWithin = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly Signal _changed = new();

    public IEnumerable<Job> Jobs() =>
    [
        coordinators.JobOfTerm("sync-topics", "Try another metadata leader with `baton move __metadata`.", RunAsync) with
        {
            Signals = () => [role.Changed, _changed.Moved],
            Backoff = new(RetryAfter.TotalMilliseconds, RetryAfter.TotalMilliseconds),
        },
    ];

    /// <summary>Stores an operator's change. A removal needs no secondary.</summary>
    /// <exception cref="ApiException">It is rejected; or as a metadata write.</exception>
    public async Task<SyncTopicsChanged> ChangeAsync(SyncTopicsChange change, CancellationToken ct)
    {
        var coordinator = coordinators.Require();
        if ((change.Check() ?? CheckRole(role.Metadata) ?? change.Check(role.Metadata)) is { } refusal)
        {
            throw refusal.ToException();
        }

        var current = role.Metadata.Mirror!.SyncTopics;
        if (change.IsChosen && change.ApplyTo(current) != current && await CheckSecondariesAsync(coordinator, ct) is { } unready)
        {
            throw unready.ToException();
        }

        await WriteAsync(
            coordinator, head => change.Check(head) is { } error ? throw error.ToException() : change.ApplyTo(head.Mirror!.SyncTopics));
        _changed.Pulse();

        // A change that writes nothing would not tell a replaced leader that its state is old.
        var stored = (await coordinator.Store.ReadConfirmedAsync(Confirmation.Leader, ct)).Mirror!.SyncTopics;
        return new SyncTopicsChanged(stored?.Patterns ?? [], await TellAsync(coordinator, ct));
    }

    private async Task RunAsync(Coordinator coordinator, JobRun run)
    {
        var state = role.Metadata;
        if (state.Mirror?.SyncTopics is not { } chosen
            || role.Standing is not { Role: { CopiedPrimary: null } primary, Version: var version })
        {
            return;
        }

        // First, because a former primary's confirmation may have the same version: each cluster counts its own.
        if (CheckRole(state) is not null)
        {
            run.NextAfter = RetryAfter;
            return;
        }

        if (chosen.Under(version).Confirmed.Count == chosen.Patterns.Count)
        {
            return;
        }

        run.NextAfter = RetryAfter;
        if (chosen.Under(version) != chosen)
        {
            await WriteAsync(coordinator, head => head.Mirror!.SyncTopics?.Under(version));
            run.NextAfter = TimeSpan.Zero;
        }
        else if (primary is { Secondaries.Count: > 0, Witness: not { Phase: WitnessPhase.Alone } }
            && await ProveAsync(state, version, run))
        {
            // By reference: a pattern that was removed and added again has had writes that did not wait.
            var confirmed = chosen with { Confirmed = chosen.Patterns, ConfirmedUnder = version };
            await WriteAsync(coordinator, head => IsUnchanged(head, chosen, version) ? confirmed : head.Mirror!.SyncTopics);
        }
    }

    private bool IsUnchanged(MetadataState state, SyncTopics? chosen, long version) =>
        ReferenceEquals(state.Mirror!.SyncTopics, chosen) && role.Standing!.Version == version;

    private async Task<bool> ProveAsync(MetadataState state, long version, JobRun run)
    {
        var chosen = state.Mirror!.SyncTopics!;
        var links = (await surveyor.OfClusterAsync(version, withPartitions: false, run.Token)).Links;
        foreach (var link in links)
        {
            if (!(link.IsConnected || link.LacksOnlyAddedTopics) || !await PassAsync(CutBarrier.Of(state, IsAwaited), link.ClusterId)
                || !await PassAsync(new CutBarrier([MetadataChannel.Name], []), link.ClusterId))
            {
                return false;
            }
        }

        return true;

        bool IsAwaited(TopicState topic) => chosen.Matches(topic) && !state.Mirror.IsCopying(topic);

        async Task<bool> PassAsync(CutBarrier barrier, string secondary)
        {
            while (!run.Token.IsCancellationRequested && IsUnchanged(role.Metadata, chosen, version)
                && CutBarrier.CanPass(state, role.Metadata))
            {
                // An earlier acknowledgement may be of a shortened copy, which the secondary is about to give up.
                if (await barriers.TryPassAsync(barrier, secondary, state.LastLsn, needsNewAcks: links.Any(l => l.PartialPartitions > 0)))
                {
                    return true;
                }

                run.Progress();
            }

            return false;
        }
    }

    private ApiError? CheckRole(MetadataState state)
    {
        if (role.Mirror is not { } mirror)
        {
            return ApiError.Conflict(
                $"No replicate configuration of {role.ClusterId} has named topics yet. Use `baton rpo 0 --topic`, which stores one.");
        }

        // MetadataMirror is about to replace a state that the role has outdated, and would overwrite a change.
        var isCurrent = mirror.StateToLead(state.Mirror, role.ClusterId, Guid.Empty) == state.Mirror;
        return role.CheckWrite(state.Mirror) ?? (isCurrent ? null : MirrorAccess.Changing);
    }

    private async Task<ApiError?> CheckSecondariesAsync(Coordinator coordinator, CancellationToken ct)
    {
        await TellAsync(coordinator, ct);
        foreach (var id in role.Mirror!.Secondaries.Select(s => s.ClusterId))
        {
            if (secondaries.RequestUnder(coordinator.Log, id, role.Metadata.Mirror!) is null
                || coordinator.Log.Mirror.Secondaries.ProblemOf(id) is not null)
            {
                return ApiError.Conflict(
                    $"Nothing was changed, since writes would stop at once: cluster {id} is not fetching. `baton status` says why.");
            }
        }

        return null;
    }

    /// <returns>The secondaries that still lack the mirror state.</returns>
    private async Task<IReadOnlyList<string>> TellAsync(Coordinator coordinator, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var heard = coordinator.Log.Mirror.Secondaries.Moved;
            var unaware = secondaries.Unaware(coordinator.Log, role.Metadata.Mirror);
            if (unaware.Count == 0 || TellWithin - time.GetElapsedTime(began) is not { Ticks: > 0 } left)
            {
                return unaware;
            }

            await Waits.ForAnyAsync([heard], left, time, ct);
        }
    }

    private async Task WriteAsync(Coordinator coordinator, Func<MetadataState, SyncTopics?> decide)
    {
        var write = MetadataWrite.Decided(head => decide(head) is var next && next != head.Mirror!.SyncTopics
            ? [new SetMirrorState(head.Mirror with { SyncTopics = next })]
            : []);
        await coordinator.Store.WriteAsync(write with { Level = WriteLevel.Durable, Check = CheckRole }, CancellationToken.None);
    }
}
