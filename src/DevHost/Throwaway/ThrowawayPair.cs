using System.Diagnostics;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Protection;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Throwaway;

/// <summary>A primary and its secondary, and the steps by which a test loses the primary's region. One step runs at a time.</summary>
internal sealed class ThrowawayPair(LocalCluster primary, LocalCluster secondary, RegionLink link)
{
    private volatile bool _isPrimaryKilled;
    private bool _isPromoted;

    public LocalCluster Secondary => secondary;

    /// <summary>The cluster that accepts writes.</summary>
    public LocalCluster FindWritable()
    {
        RefuseIf(_isPrimaryKilled && !_isPromoted, "The primary has been killed. Promote the secondary first.");
        return _isPromoted ? secondary : primary;
    }

    /// <summary>Mirrors all topics, and waits until a promotion would be consistent, or lossless under RPO 0.</summary>
    public async Task AttachAsync(bool isRpoZero, CancellationToken ct)
    {
        link.RelayControlPlane(primary);
        link.RelayControlPlane(secondary);
        await Mirroring.AttachAsync(primary, secondary, ct);
        if (isRpoZero)
        {
            await TwoClusters.AppliedAsync(primary, Mirroring.Update(primary, secondary, maxLagMs: 0), ct);
            await Mirroring.UntilAsync(primary, "has RPO 0", s => s.Sync == SyncPhase.On, ct);
        }

        await WaitForSecondaryAsync(ct);
    }

    /// <summary>Waits until a promotion would keep all that was acknowledged before this call.</summary>
    public async Task WaitForSecondaryAsync(CancellationToken ct)
    {
        RefuseIf(_isPromoted, "The secondary has been promoted, and mirrors nothing. Wait for it before the promotion.");
        RefuseIf(_isPrimaryKilled, "The secondary cannot catch up with a killed primary. Wait for it before the kill.");
        RefuseIf(link.IsCut, "The secondary cannot catch up while the link is cut. Restore the link first.");
        var clock = Stopwatch.StartNew();
        await ClusterClient.UntilAsync("the secondary has caught up", FindLagAsync, TwoClusters.Patience, ct);

        // A busy pair is never equal. It is enough that whatever the secondary lacks is younger than this call.
        async Task<string?> FindLagAsync()
        {
            var waitedMs = clock.ElapsedMilliseconds;
            var status = (await primary.Client.CallAsync(PairRoutes.ReadMirror, ct)).Value;
            var isCaughtUp = status.Links is [{ IsConnected: true, CutAgeMs: not null } mirror]
                && (mirror.IsEqual || (mirror.LagMs > 0 && mirror.LagMs < waitedMs));
            return isCaughtUp ? null : string.Join(' ', status.Problems);
        }
    }

    public void CutLink() => link.Cut();

    public void RestoreLink() => link.Restore();

    public Task KillPrimaryAsync()
    {
        _isPrimaryKilled = true;
        return primary.KillEverythingAsync();
    }

    /// <summary>A forced promotion, as by <c>baton promote</c>. Returns when the secondary accepts writes.</summary>
    public async Task PromoteAsync(CancellationToken ct)
    {
        // The promotion goes on if its request is cancelled.
        _isPromoted = true;
        await TwoClusters.AppliedAsync(secondary, TwoClusters.ForceUpdate(secondary), ct);
        await Mirroring.UntilAsync(secondary, "accepts writes", s => s.TakesWrites, ct);
    }

    /// <summary>Completes when a control plane exits that the test has not killed.</summary>
    public async Task WaitForControlPlaneExitAsync(CancellationToken ct)
    {
        var secondaryExit = secondary.WaitForControlPlaneExitAsync(ct);
        await Task.WhenAny(primary.WaitForControlPlaneExitAsync(ct), secondaryExit);
        if (_isPrimaryKilled)
        {
            await secondaryExit;
        }
    }

    private static void RefuseIf(bool condition, string reason)
    {
        if (condition)
        {
            throw new ControlException(StatusCodes.Status409Conflict, reason);
        }
    }
}
