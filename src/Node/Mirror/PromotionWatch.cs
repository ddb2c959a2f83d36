using Baton.Core.Cluster;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Time;
using Baton.Core.Witness;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.PChannels.Cdc;
using Baton.Node.Runtime;

namespace Baton.Node.Mirror;

/// <summary>
/// Exchanges roles with a cluster that does not mirror as it should. A promotion does not contact the old primary, so one that lives on, or
/// comes back, would otherwise acknowledge writes that no other cluster gets. A node that has just started or resumed takes no write to a
/// mirrored topic before it has asked once.
/// <code>
/// node                           asks                                      and learns
/// of a primary                   a secondary that has stopped fetching     that this cluster was replaced
/// of a promoted cluster          its former primary                        the same; or that it must tell that one
/// of a replaced primary          its successor                             the epoch that a take-back must skip
/// a secondary's metadata leader  a primary that does not serve it          that it was disowned
/// </code>
/// </summary>
internal sealed class PromotionWatch(
    MirrorRole role,
    PeerClusters peers,
    MirrorFetchHandler fetches,
    ChannelTable channels,
    CdcSurroundings cdc,
    ControlPlaneClient controlPlane,
    TimeProvider time,
    ILogger<PromotionWatch> log) : IJobSource
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>A secondary that is away must not keep a starting node from taking writes for longer.</summary>
    private static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(4);

    /// <summary>More than two checks and the time between them. So only a process that was suspended has no valid check.</summary>
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(12);

    /// <summary>A cluster repeats its role with each check, so an older one may no longer be true.</summary>
    private static readonly TimeSpan ToldValidFor = AskWithin + (2 * Every);

    private readonly Signal _wasTold = new();
    private ToldRole? _told;
    private (long Version, string? Successor) _reconnected;

    /// <summary>Another cluster has sent its role. The next check uses it if that cluster cannot be asked.</summary>
    public void Told(MirrorRoleView view)
    {
        Volatile.Write(ref _told, new ToldRole(view, time.GetTimestamp()));
        _wasTold.Pulse();
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("promotion-check", "Run `baton doctor`: the control plane must record that another cluster was promoted.", RunAsync)
        {
            Interval = Every,
            Signals = () => [role.Changed, _wasTold.Moved],
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (role.Standing is { Role: not { Basis.IsRedacted: true } } standing)
        {
            await CheckAsync(standing, run.Token);
            await ReconnectSendersAsync(standing);
            if (role.UnrecordedPromotion() is { } report)
            {
                await controlPlane.ReportSupersessionAsync(report, run.Token);
            }
        }

        run.NextAfter = role.Mirror is PairRole.Secondary or { Candidates.Count: > 0 } ? Every : Timeout.InfiniteTimeSpan;
    }

    private async Task CheckAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        // Writes that wait for a secondary need no further check: a promoted one confirms nothing.
        var mayBeReplaced = standing.Role is { Candidates.Count: > 0 } and not PairRole.Replaced { Notice: not null };
        TimeSpan? expiresAt = mayBeReplaced && standing.Role!.MaxLagMs is null ? time.GetElapsedTime(0) + ValidFor : null;
        var asking = Task.WhenAll(PeersToAsk(standing.Role).Select(peer => AskAsync(peer, standing, stopping)));
        var hasLostWitness = mayBeReplaced && !role.IsChecked && await HasLostWitnessAsync(standing, stopping);
        List<MirrorRoleView> views = [.. (await asking).OfType<MirrorRoleView>()];

        // Writes then wait until the control plane has noted the loss.
        role.Checked(new PromotionCheck(standing.Version, views, hasLostWitness ? TimeSpan.Zero : expiresAt));
        if (views.Count == 0)
        {
            return;
        }

        var own = role.View();
        await Task.WhenAll(views.Where(own.MustTell).Select(view => TellAsync(standing.Role!.Candidate(view.ClusterId), own, stopping)));
    }

    // A cluster that accepts no writes does not hold up its first check, for which gateways wait.
    private IEnumerable<MirrorPeer> PeersToAsk(PairRole? pair) => pair switch
    {
        null => [],
        PairRole.Secondary or PairRole.Replaced { Notice: not null } when !role.IsChecked => [],
        PairRole.Secondary secondary => IsUnserved(secondary.Source) ? [secondary.Source] : [],
        _ => pair.Candidates.Where(peer => !(fetches.SilenceOf(peer.ClusterId) < Every)),
    };

    private bool IsUnserved(MirrorPeer primary) => channels.Find(MetadataChannel.Name)?.Mirror.Copy is { } copy
        && !(copy.ServedAgo(primary.ClusterId) < PeerSilence.HealthyWithin);

    // The other cluster may have been promoted, and be unreachable from here. A take-back would keep what is appended meanwhile.
    private async Task<bool> HasLostWitnessAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        try
        {
            return standing.Role!.Witness is { HasLost: false } && await controlPlane.WitnessAsync(AskWithin, stopping) is { } record
                && WitnessRules.OwnedBy(record, role.ClusterId, standing.Version) is null;
        }
        catch (ControlPlaneException e)
        {
            log.LogWarning("Failed to read the witness before the first write, going on without it: {Reason}", e.Message);
            return false;
        }
    }

    private async Task<MirrorRoleView?> AskAsync(MirrorPeer peer, ReplicateStanding standing, CancellationToken stopping)
    {
        var (began, wasTold) = (time.GetTimestamp(), _wasTold.Moved);
        using var limit = new Deadline(AskWithin, time, stopping);
        try
        {
            var view = await peers.AskAnyNodeAsync<MirrorRoleView>(peer, "mirror/role", limit.Token);
            TakeTold(peer);
            return view;
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !stopping.IsCancellationRequested)
        {
            // The status names a secondary that does not fetch, and a cluster that rejects its token.
            log.LogDebug("Failed to ask cluster {Peer} for its role, retrying: {Reason}", peer.ClusterId, e.Message);
        }

        // A cluster that rejects the token is running, and says so within this time if it was promoted.
        if (!role.IsChecked && peers.RejectsToken(peer) && ToldBy(peer) is null
            && AskWithin - time.GetElapsedTime(began) is { Ticks: > 0 } left)
        {
            await Waits.ForAnyAsync([wasTold], left, time, stopping);
        }

        return TakeTold(peer) ?? (role.PromotionUnder(standing) is { } known && known.ClusterId == peer.ClusterId ? known : null);
    }

    private ToldRole? ToldBy(MirrorPeer peer) =>
        Volatile.Read(ref _told) is { } told && told.View.ClusterId == peer.ClusterId && time.GetElapsedTime(told.At) < ToldValidFor
            ? told
            : null;

    private MirrorRoleView? TakeTold(MirrorPeer peer)
    {
        var told = ToldBy(peer);
        Interlocked.CompareExchange(ref _told, null, told);
        return told?.View;
    }

    // Any node reports a promotion, and only a secondary's metadata leader can record that it was disowned. All are told, because the route
    // of a cluster that is just returning still has old addresses.
    private async Task TellAsync(MirrorPeer? peer, MirrorRoleView own, CancellationToken stopping)
    {
        using var limit = new Deadline(AskWithin, time, stopping);
        try
        {
            if (peer is not null)
            {
                var route = await peers.RouteAsync(peer, look: false, limit.Token);
                await Task.WhenAll(route.Nodes.Select(
                    node => peers.CallAsync<MirrorRoleView>(peer, node, "mirror/role", own, PeerClusters.ShortTimeout, limit.Token)));
            }
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !stopping.IsCancellationRequested)
        {
            log.LogWarning("Failed to tell cluster {Peer} that it was replaced, retrying: {Reason}", peer!.ClusterId, e.Message);
        }
    }

    // An idle sender of a channel without a topic would never learn where the promotion left it. Another node may have seen it first.
    private async Task ReconnectSendersAsync(ReplicateStanding standing)
    {
        if ((standing.Superseded?.By ?? role.PromotionUnder(standing)?.ClusterId) is not { } successor
            || _reconnected == (standing.Version, successor))
        {
            return;
        }

        _reconnected = (standing.Version, successor);
        foreach (var led in channels.PChannels())
        {
            await led.Cdc.ReconnectAsync(successor, cdc);
        }
    }

    private sealed record ToldRole(MirrorRoleView View, long At);
}
