using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion.Witness;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Finds out on a primary's metadata leader whether the secondary may be listed in the witness. The order is the proof, and no clock takes
/// part: first every leader has heard that writes wait again, and then the secondary has all that is durable.
/// </summary>
internal sealed class SyncProver(
    MirrorRole role, MirrorSurveyor surveyor, MirrorMetadataHandler secondaries, Barriers barriers, ChannelTable channels, ICluster cluster,
    TimeProvider time)
{
    /// <summary>Less than a write waits for its confirmation, so that no client gets an error when the waiting resumes.</summary>
    private const long CloseWithinMs = 1_000;

    /// <summary>Each takes up to a second.</summary>
    private const int BarrierRounds = 3;

    private readonly ListingBackoff _backoff = new();

    /// <summary>Checks under configuration <paramref name="version"/>.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">As <see cref="MirrorSurveyor.OfClusterAsync"/>.</exception>
    public async Task<SyncProof> ProveAsync(long version, CancellationToken ct)
    {
        var status = await surveyor.OfClusterAsync(version, withPartitions: false, ct);
        var (standing, state) = (role.Standing!, role.Metadata);

        // While it is alone, a primary waits until the secondary has heard that, so that no cut from before counts as synchronous.
        if (standing.Version != version || standing.Role?.Witness is not { } witness
            || !_backoff.Allows(witness.Phase, status.Links.Min(l => l.TimeoutAgeMs), time.GetElapsedTime(0))
            || status.Links is not [{ LagMs: < CloseWithinMs } link] || !(link.IsConnected || link.LacksOnlyAddedTopics)
            || state.Mirror?.Sync?.Phase != (witness.Phase == WitnessPhase.Alone ? SyncPhase.Off : SyncPhase.On)
            || secondaries.RequestUnder(channels.Led(MetadataChannel.Name).Metadata!, link.ClusterId, state.Mirror!) is not { } request
            || request.WitnessUri != witness.Uri)
        {
            return new SyncProof(standing.Version, IsClose: false, IsInSync: false);
        }

        var isInSync = witness.Phase == WitnessPhase.Joining && state.IsRecovered() && request.Cut is { IsSynchronous: true }
            && await PassesAsync(CutBarrier.OfAll(state, cluster.Known!), link.ClusterId);
        return new SyncProof(version, IsClose: true, isInSync);
    }

    private async Task<bool> PassesAsync(CutBarrier barrier, string secondary)
    {
        for (var round = 0; round < BarrierRounds; round++)
        {
            if (await barriers.TryPassAsync(barrier, secondary))
            {
                return true;
            }
        }

        return false;
    }
}
