using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion.Witness;

/// <summary>
/// Applies <see cref="WitnessRules"/> on a node's report and on the timer. It has no state, and retries only lost races: nodes repeat their
/// reports while there is something to do.
/// </summary>
internal sealed class WitnessReconciler(
    WitnessStore store,
    AutomaticOperations automatic,
    ProtectionRestorer restorer,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    OperationStore operations,
    NodeClient nodes,
    TimelineStore timeline,
    ClusterOptions cluster,
    TimeProvider time,
    ConditionalWrite conditional,
    ILogger<WitnessReconciler> logger)
{
    /// <summary>More than the longest chain: a successor takes the witness, copies its pause, joins, lists and is protected.</summary>
    private const int MaxSteps = 8;

    // One run for each queue. While the witness hangs, the reports of all nodes must not take the slots that node failovers need.
    private readonly int[] _isRunning = new int[2];

    /// <summary>Runs the due steps. <paramref name="reportedBy"/> is the node that reported a loss; null for routine work.</summary>
    public async Task RunAsync(DurableTaskClient client, string? reportedBy, CancellationToken cancellationToken)
    {
        var queue = reportedBy is null ? 0 : 1;
        if (Interlocked.Exchange(ref _isRunning[queue], 1) == 1)
        {
            return;
        }

        try
        {
            for (var (step, goesOn) = (0, true); goesOn && step < MaxSteps; step++)
            {
                goesOn = await conditional.RunAsync("the witness", ct => StepAsync(client, reportedBy, ct), cancellationToken);
            }
        }
        catch (Exception e) when (e is ApiException or NodeCallException)
        {
            logger.LogWarning("Failed to reconcile with the witness; the next report or the timer retries: {Reason}", e.Message);
        }
        finally
        {
            Volatile.Write(ref _isRunning[queue], 0);
        }
    }

    private static string? Summary(WitnessPhase phase, string other, WitnessRecord record, WitnessEvidence evidence) => phase switch
    {
        WitnessPhase.Alone =>
            $"The pair is unprotected: {evidence.Peer!.Loss}. This cluster has removed it in the witness, and goes on alone.",
        WitnessPhase.Protected => $"The pair is protected: the witness lists {other} as in sync, in epoch {record.Epoch}.",
        WitnessPhase.Replaced => $"Cluster {other} has won the witness in epoch {record.Epoch}. This cluster will become its secondary.",
        WitnessPhase.Diverged => $"An operator has promoted {other} against the witness. This cluster rejects writes until it is attached.",
        _ => null,
    };

    /// <summary>Returns whether another step may follow.</summary>
    private async Task<bool> StepAsync(DurableTaskClient client, string? reportedBy, CancellationToken ct)
    {
        var stored = await configurations.ReadAsync(ct);
        if (stored.Role is not { WatchedWitness: { } witness } role)
        {
            await restorer.StepAsync(client, stored, ct);
            return false;
        }

        if (witness.PromotionId is not null && role.Witness is not null)
        {
            await automatic.RestorePairAsync(client, stored, ct);
            return false;
        }

        var snapshot = await store.ReadAsync(stored, witness, mayBeMissing: false, ct);
        var evidence = await CollectAsync(stored, reportedBy, ct);
        switch (WitnessRules.Next(cluster.Id, stored.Standing, snapshot.Record, evidence))
        {
            case WitnessStep.Write write:
                return await store.TryWriteAsync(snapshot, write, ct) is { } failure ? throw failure : true;
            case WitnessStep.Apply { Event: PairEvent.PhaseEntered entered }:
                await configurations.ApplyAsync(stored, entered, ct);
                if (Summary(entered.Phase, role.Peers[0].ClusterId, snapshot.Record, evidence) is { } summary)
                {
                    logger.LogWarning("{Summary}", summary);
                    var entry = new TimelineEntry($"witness-{snapshot.Version}", TimelineKinds.Witness, time.GetUtcNow(), summary);
                    await timeline.AddAsync(entry, ct);
                }

                return true;
            case WitnessStep.Promote:
                await automatic.PromoteAsync(client, snapshot, evidence.Peer, ct);
                return false;
            case WitnessStep.Refuse(var reason):
                await automatic.RefuseAsync(evidence.Peer!, reason, ct);
                return false;
            case WitnessStep.Follow:
                await automatic.FollowAsync(client, stored, ct);
                return false;
            default:
                return false;
        }
    }

    private async Task<WitnessEvidence> CollectAsync(StoredConfiguration stored, string? reportedBy, CancellationToken ct)
    {
        var (evidence, state) = (await store.ReadPauseAsync(ct), (await states.ReadAsync(ct)).State);
        var (witness, version) = (stored.Role!.WatchedWitness!, stored.Meta.Version);
        if (reportedBy is not null)
        {
            return state.Nodes.TryGetValue(reportedBy, out var node)
                ? evidence with { Peer = await nodes.CallAsync(node.Endpoint, MirrorRoutes.MirrorPeer.With(InQuery.Version, version), ct) }
                : evidence;
        }

        var isUnlisted = stored.Role is PairRole.Primary { WantsRpoZero: true } && witness.Phase != WitnessPhase.Protected;
        return !isUnlisted || MetadataChannel.LeaderIn(state) is not { } leader ? evidence : evidence with
        {
            IsHeld = witness.HeldBy is { } id && await operations.ReadHeadAsync(id, ct) is { Running: true },
            Proof = await nodes.CallAsync(leader.Endpoint, MirrorRoutes.MirrorInSync.With(InQuery.Version, version), ct),
        };
    }
}
