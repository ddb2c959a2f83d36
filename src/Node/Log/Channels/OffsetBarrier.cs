using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Runtime;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Log.Channels;

/// <summary>
/// Shows that a log has every write that was acknowledged before a lookup arrived. Clients read up to the end offset, and then take their
/// state for complete. Each check begins after the arrival, or has a <see cref="ReadLease"/> that covers it. The log is read afterwards.
/// <code>
/// who else may have acknowledged     is ruled out by                                     otherwise
/// another cluster, as the primary    the role, which must accept writes                  ReplicateViolation; Unavailable while it changes
/// another leader of this cluster     the cluster state, or else an unsealed journal      NotLeader; Unavailable without both
/// a promoted secondary               asking it, if the whole pair has RPO 0              Unavailable
/// </code>
/// Any other primary must serve without its secondary, so it cannot rule out a promotion that it has not heard of. Without the last check,
/// a Streams task that the promoted cluster has assigned could restore its store up to the old primary's end, and then commit from a store
/// that lacks an update.
/// <para>
/// Under RPO 0, a new leader also needs the secondary to confirm its log, unless the metadata has its end. Suppose that the last leader has
/// acknowledged offset 7 and stored 8, and the metadata knows of 5. An end of 6 lacks acknowledged writes, and 9 shows one that a promotion
/// may take back.
/// </para>
/// </summary>
internal sealed class OffsetBarrier(
    ChannelTable channels, ICluster cluster, WalStore store, MirrorRole role, TimeProvider time, ILogger<OffsetBarrier> log)
{
    private readonly LeasedCheck<ClusterState> _state =
        new(() => cluster.StateAsync(CancellationToken.None), _ => ReadLease.OfTerm.Duration, time);

    private readonly TermCheck _terms = new(time);

    /// <summary>For each lookup its error, or null if it may go ahead. All share the calls to storage and to each secondary.</summary>
    public Task<ApiErrorCode?[]> CheckAsync(IReadOnlyList<ChannelTime> lookups, CancellationToken ct)
    {
        var reads = new RequestReads(_state, store);
        return Task.WhenAll(lookups.Select(lookup => CheckAsync(lookup, reads))).WaitAsync(ct);
    }

    private async Task<ApiErrorCode?> CheckAsync(ChannelTime lookup, RequestReads reads)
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
            var leads = _terms.RunAsync(() => reads.HasNoLaterTermAsync(led.Log), () => reads.HasOpenSegmentAsync(led.Log));
            await Task.WhenAll(leads, led.Mirror.Secondaries.ConfirmPrimaryAsync(before, r => r.IsSynchronous && r.HasRpoZero(led.Name)));
            return await leads ? null : ApiErrorCode.NotLeader;
        }
        catch (ApiException e)
        {
            return e.Error.Code;
        }
        catch (ControlPlaneException e)
        {
            // The heartbeat reads the same row, and warns of this.
            log.LogDebug("Failed to confirm the term of channel {Channel}; the gateway retries its lookup: {Reason}", led.Name, e.Message);
            return ApiErrorCode.Unavailable;
        }
    }

    /// <summary>The storage calls of one request. Each is made once, whatever the number of partitions.</summary>
    private sealed class RequestReads(LeasedCheck<ClusterState> state, WalStore store)
    {
        private readonly Lazy<Task<ClusterState>> _state = new(state.ReadAsync);
        private readonly ConcurrentDictionary<string, Lazy<Task<bool>>> _isOpen = new(StringComparer.Ordinal);

        public async Task<bool> HasNoLaterTermAsync(ChannelLog log) =>
            (await _state.Value).Channels.GetValueOrDefault(log.Name)?.Term <= log.Term;

        public async Task<bool> HasOpenSegmentAsync(ChannelLog log) => log.Storage.AppendBlob is { } blob
            && await _isOpen.GetOrAdd(blob, name => new(() => store.IsOpenAsync(name, CancellationToken.None))).Value;
    }
}
