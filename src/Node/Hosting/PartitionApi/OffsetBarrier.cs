using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Node.Channels;
using Baton.Node.Cluster;

namespace Baton.Node.Hosting.PartitionApi;

/// <summary>
/// Shows that a log has every write that was acknowledged before a lookup arrived. Clients read up to the end offset, and then take their
/// state for complete. Each check begins after the arrival, and the log is read after the checks.
/// <code>
/// who else may have acknowledged     is ruled out by                                  otherwise
/// another cluster, as the primary    the role, which must accept writes               ReplicateViolation; Unavailable while it changes
/// another leader of this cluster     the cluster state, where a leader is elected     NotLeader
/// a secondary promoted under RPO 0   asking it                                        Unavailable
/// </code>
/// An asynchronous primary must serve without its secondary, so it cannot rule out a promotion that it has not heard of.
/// </summary>
internal sealed class OffsetBarrier(ChannelTable channels, ICluster cluster, MirrorRole role, ILogger<OffsetBarrier> log)
{
    /// <summary>For each lookup its error, or null if it may go ahead. All share one table read, and one call to each secondary.</summary>
    public Task<ApiErrorCode?[]> CheckAsync(IReadOnlyList<ChannelTime> lookups, CancellationToken ct)
    {
        var state = new Lazy<Task<ClusterState?>>(() => ReadStateAsync(ct));
        return Task.WhenAll(lookups.Select(lookup => CheckAsync(lookup, state)));
    }

    private async Task<ApiErrorCode?> CheckAsync(ChannelTime lookup, Lazy<Task<ClusterState?>> state)
    {
        if (lookup.Timestamp == ChannelTime.Earliest)
        {
            return null;
        }

        if (channels.FindPartition(lookup.Channel, lookup.Term) is not { } led)
        {
            return ApiErrorCode.NotLeader;
        }

        var before = role.Snapshot();
        if (led.Mirror.CheckRole() is { } refusal)
        {
            return refusal.Primary is null ? ApiErrorCode.Unavailable : ApiErrorCode.ReplicateViolation;
        }

        try
        {
            await Task.WhenAll(state.Value, led.Mirror.Secondaries.ConfirmPrimaryAsync(before));
        }
        catch (ApiException e)
        {
            return e.Error.Code;
        }

        if (await state.Value is not { } stored)
        {
            return ApiErrorCode.Unavailable;
        }

        return stored.Channels.GetValueOrDefault(lookup.Channel)?.Term <= led.Log.Term ? null : ApiErrorCode.NotLeader;
    }

    private async Task<ClusterState?> ReadStateAsync(CancellationToken ct)
    {
        try
        {
            return await cluster.StateAsync(ct);
        }
        catch (ControlPlaneException e)
        {
            // The heartbeat reads the same row, and warns of this.
            log.LogDebug("Failed to read the cluster state; the gateway retries its offset lookup: {Reason}", e.Message);
            return null;
        }
    }
}
