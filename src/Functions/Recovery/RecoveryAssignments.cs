using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>
/// Applies intents: writes the channels' rows, then starts the operations that run the new sessions. After a crash in between, the next
/// sweep starts them. A running session learns from its row that it has been ended.
/// </summary>
internal sealed class RecoveryAssignments(RecoveryStore recoveries, OperationStarter starter, OperationStore operations)
{
    /// <summary>Applies at most one intent per channel. Returns their results in the same order.</summary>
    public async Task<IReadOnlyList<AssignmentResult>> ApplyAsync(
        DurableTaskClient client, ClusterState state, IReadOnlyList<AssignmentIntent> intents, CancellationToken cancellationToken)
    {
        var results = new AssignmentResult[intents.Count];
        var changes = intents.Select((intent, i) =>
            new RowChange(intent.Channel, edit => results[i] = Apply(edit, state, intent), intent.RecoveryTargets.Count));
        await recoveries.ChangeAsync([.. changes], cancellationToken);
        var pairs = intents.SelectMany((intent, i) =>
            results[i].SessionsCreated.Concat(results[i].SessionsSuperseded).Select(id => RecoveryPair.Of(state, intent.Channel, id)));
        await ForEachAsync(pairs, (pair, ct) => RequestAsync(client, pair, ct), cancellationToken);
        return results;
    }

    /// <summary>Starts the operations of those pairs that do not run: whoever created their sessions may have died before that.</summary>
    public Task EnsureRunningAsync(DurableTaskClient client, IEnumerable<RecoveryPair> pairs, CancellationToken cancellationToken) =>
        ForEachAsync(
            pairs,
            async (pair, ct) =>
            {
                if (await operations.ReadHeadAsync(pair.OperationId, ct) is not { Running: true })
                {
                    await RequestAsync(client, pair, ct);
                }
            },
            cancellationToken);

    /// <summary>Ends a replica's session. False if it has none.</summary>
    public Task<bool> CancelAsync(ReplicaKey replica, CancellationToken cancellationToken) => recoveries.ChangeAsync(
        replica.Channel,
        0,
        registry => registry.Find(replica) is { HasActiveSession: true, Session.Id: var id }
            && registry.Invalidate(replica, id, RecoveryEvents.Cancelled) is { Refused: null },
        cancellationToken);

    private static AssignmentResult Apply(RecoveryEdit edit, ClusterState state, AssignmentIntent intent)
    {
        // The row rejects a stale epoch, but hears of a new term only when a session needs it.
        if (state.Channels.GetValueOrDefault(intent.Channel) is { } channel && intent.Epoch < channel.Term)
        {
            edit.Registry.InvalidateEpoch(intent.Channel, channel.Term);
        }

        return edit.Registry.Apply(intent);
    }

    private static Task ForEachAsync(
        IEnumerable<RecoveryPair> pairs, Func<RecoveryPair, CancellationToken, Task> run, CancellationToken ct) =>
        Parallel.ForEachAsync(
            pairs.Distinct(),
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = ct },
            async (pair, token) => await run(pair, token));

    private async Task RequestAsync(DurableTaskClient client, RecoveryPair pair, CancellationToken ct) => await starter.RequestAsync(
        client, pair.OperationId, RecoveryPairOrchestration.Name, new RecoveryPairInput(pair), OperationStarter.Always, ct);
}
