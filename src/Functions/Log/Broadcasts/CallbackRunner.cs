using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>What a broadcast does in the control plane once every vchannel has it. Runs at least once, perhaps concurrently.</summary>
internal interface IBroadcastCallback
{
    public Task RunAsync(StoredBroadcast broadcast, CancellationToken cancellationToken);
}

/// <summary>A kind of operation that holds the exclusive cluster lock under its own id, and sends a broadcast.</summary>
internal interface IExclusiveBroadcaster
{
    /// <summary>The id, which the operation stores before the task. Null until then, and for an operation of another kind.</summary>
    public Task<long?> ReadBroadcastIdAsync(string operationId, CancellationToken cancellationToken);
}

/// <summary>
/// Runs callbacks in their <see cref="CallbackOrder"/>. A task runs the callbacks of earlier complete tasks itself, and waits only for
/// incomplete ones. So if thousands complete at once, a few operations finish them all.
/// The reads come after the task is complete, places first and locks second. By then every earlier record of the control vchannel has a
/// place, and a local task that has lost its locks is finished or abandoned.
/// </summary>
internal sealed class CallbackRunner(
    BroadcastStore broadcasts,
    LockStore locks,
    ReplicateConfigurationStore configurations,
    IBroadcastCallback callback,
    IEnumerable<IExclusiveBroadcaster> broadcasters,
    ClusterOptions cluster,
    TimeProvider time)
{
    // Keeps a round short. The next round continues.
    private const int MaxAhead = 100;

    /// <summary>Runs a complete task's callback and writes its tombstone. Returns null, or the broadcast it must wait for.</summary>
    public async Task<long?> RunAsync(StoredBroadcast complete, CancellationToken cancellationToken)
    {
        if (CallbackOrder.PlaceOf(complete.Task) is { } own && await RunAheadAsync(own, cancellationToken) is { } waitsFor)
        {
            return waitsFor;
        }

        await FinishAsync(complete, cancellationToken);
        return null;
    }

    private async Task<long?> RunAheadAsync(CallbackPlace own, CancellationToken cancellationToken)
    {
        var places = await broadcasts.ListPlacesBeforeAsync(own, MaxAhead + 1, cancellationToken);
        if (places.Count == 0)
        {
            return null;
        }

        var held = await locks.ListAsync(cancellationToken);
        var change = await RunningChangeAsync(held, cancellationToken);
        var configuration = (await configurations.ReadAsync(cancellationToken)).Meta.Configuration;
        var secondary = ReplicateRoles.RoleOf(configuration, cluster.Id) == ClusterRole.Secondary;
        var known = 0;
        foreach (var place in places)
        {
            if (place.ControlTick > 0 && ++known > MaxAhead)
            {
                return place.BroadcastId;
            }

            // Most local tasks without an ack are waiting for their locks, and need not be read.
            if (place.ControlTick == 0 && !HoldsLocks(place.BroadcastId, held, change))
            {
                continue;
            }

            if (await broadcasts.ReadAsync(place.BroadcastId, cancellationToken) is not { } ahead)
            {
                continue;
            }

            switch (CallbackOrder.Of(own, place, ahead.Task, HoldsLocks(place.BroadcastId, held, change), secondary))
            {
                case CallbackAhead.WaitFor:
                    return place.BroadcastId;
                case CallbackAhead.RunFirst:
                    await FinishAsync(ahead, cancellationToken);
                    break;
                case CallbackAhead.PassBy when IsAbandoned(place, ahead, secondary):
                    // A promotion or an abandoned operation left it incomplete. Later tasks need not skip it again.
                    await broadcasts.RemovePlaceAsync(ahead, cancellationToken);
                    break;
            }
        }

        return null;
    }

    // A task whose place has changed is active. One that has not taken its locks yet has no tick.
    private static bool IsAbandoned(CallbackPlace place, StoredBroadcast ahead, bool secondary) =>
        CallbackOrder.PlaceOf(ahead.Task) == place
        && ahead.Task.State switch
        {
            BroadcastState.Replicated => !secondary,
            BroadcastState.Pending => place.ControlTick > 0,
            _ => false,
        };

    private static bool HoldsLocks(long broadcastId, IReadOnlyList<HeldLock> held, long? change) =>
        broadcastId == change || held.Any(h => h.Owner == BroadcastViews.OperationId(broadcastId));

    // Any other configuration change was abandoned half delivered. Waiting for it would hold the lock that its completion needs.
    private async Task<long?> RunningChangeAsync(IReadOnlyList<HeldLock> held, CancellationToken cancellationToken)
    {
        long? broadcastId = null;
        if (held.FirstOrDefault(h => h is { Domain: ResourceDomain.Cluster, Shared: false })?.Owner is { } owner)
        {
            foreach (var broadcaster in broadcasters)
            {
                broadcastId ??= await broadcaster.ReadBroadcastIdAsync(owner, cancellationToken);
            }
        }

        return broadcastId;
    }

    private async Task FinishAsync(StoredBroadcast complete, CancellationToken cancellationToken)
    {
        await callback.RunAsync(complete, cancellationToken);
        await broadcasts.UpdateAsync(complete.Task.BroadcastId, t => BroadcastRules.Tombstone(t, time.GetUtcNow()), cancellationToken);
    }
}
