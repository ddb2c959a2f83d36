using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Pairs.Cdc;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Runtime;

namespace Baton.Node.Promotion;

/// <summary>
/// Exchanges roles with a cluster that does not mirror as it should. A promotion does not contact the old primary, so one that lives on, or
/// comes back, would otherwise acknowledge writes that no other cluster gets. A node that has just started or resumed takes no write to a
/// mirrored topic before it has asked once. On a primary it also needs an answer: see <see cref="ReturningPrimary"/>.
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
    RunningNodes others,
    MirrorFetchHandler fetches,
    ChannelTable channels,
    CdcSurroundings cdc,
    ControlPlaneClient controlPlane,
    TimeProvider time,
    ILogger<PromotionWatch> log) : IJobSource
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of one check. A promoted cluster then goes on without a response.</summary>
    private static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(4);

    /// <summary>More than two checks and the time between them. So only a process that was suspended has no valid check.</summary>
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(12);

    /// <summary>A cluster repeats its role with each check, so an older one may no longer be true.</summary>
    private static readonly TimeSpan ToldValidFor = AskWithin + (2 * Every);

    private readonly Signal _wasTold = new();
    private readonly Lock _gate = new();
    private PromotionCheck? _last;
    private TimeSpan _confirmedUntil;
    private TimeSpan _fetchesCountFrom;
    private ToldRole? _told;
    private (long Version, string? Successor) _reconnected;

    private TimeSpan Uptime => time.GetElapsedTime(0);

    /// <summary>Another cluster has sent its role. The next check uses it if that cluster cannot be asked.</summary>
    public void Told(MirrorRoleView view)
    {
        Volatile.Write(ref _told, new ToldRole(view, time.GetTimestamp()));
        _wasTold.Pulse();
    }

    /// <summary>An operator says that no secondary was promoted. That also covers the check in flight.</summary>
    public void Confirm()
    {
        lock (_gate)
        {
            _confirmedUntil = Uptime + ValidFor;
            if (_last is { } last)
            {
                Publish(last);
            }
        }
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
        if (_last?.ExpiresAt <= Uptime)
        {
            // Fetches from before a suspension may still be in the sockets.
            _fetchesCountFrom = Uptime + AskWithin;
        }

        // Writes under RPO 0 need no further check: a promoted secondary confirms nothing.
        var mayBeReplaced = standing.Role is { Candidates.Count: > 0 } and not PairRole.Replaced { Notice: not null };
        var check = new PromotionCheck(standing.Version, null, mayBeReplaced && standing.Role!.MaxLagMs != 0 ? Uptime + ValidFor : null);
        var asking = AskAllAsync(standing, stopping);
        if (mayBeReplaced && !role.IsChecked)
        {
            check = await CheckReturnAsync(check, standing, asking, stopping);
        }

        var views = await asking;
        Publish(check with { Views = views });
        if (views.Count == 0)
        {
            return;
        }

        var own = role.View();
        await Task.WhenAll(views.Where(own.MustTell).Select(view => TellAsync(standing.Role!.Candidate(view.ClusterId), own, stopping)));
    }

    /// <summary>Completes the check of a node that has started or resumed.</summary>
    private async Task<PromotionCheck> CheckReturnAsync(
        PromotionCheck check, ReplicateStanding standing, Task<List<MirrorRoleView>> asking, CancellationToken stopping)
    {
        var (id, vouching) = (role.ClusterId, others.VouchAsync(stopping));
        var record = await ReadWitnessAsync(standing, stopping);
        if (record is not null && WitnessRules.OwnedBy(record, id, standing.Version) is null)
        {
            // Writes wait until the control plane has noted the loss.
            return check with { ExpiresAt = TimeSpan.Zero };
        }

        await Task.WhenAny(vouching, asking);
        if (!asking.IsCompleted && await vouching)
        {
            // At once: in a rolling restart the next node asks this one.
            Publish(check with { Views = _last?.Version == check.Version ? _last.Views : null });
            return check;
        }

        var views = await asking;
        if (!ReturningPrimary.Waits(standing.Role) || standing.Role!.Candidates.All(Follows)
            || ReturningPrimary.IsWitnessed(id, standing, record))
        {
            return check;
        }

        // The news of a promotion does not wait for nodes that are down.
        return check with { IsInconclusive = views.Exists(view => view.PromotedFrom == id) || !await vouching };

        // A link or a token may work in one direction only.
        bool Follows(MirrorPeer peer) => views.Find(view => view.ClusterId == peer.ClusterId) is { } said
            ? ReturningPrimary.IsFollowed(id, said)
            : IsRecent(fetches.SilenceOf(peer.ClusterId), 2 * Every) || IsRecent(MetadataSilenceOf(peer), 2 * Every);
    }

    private void Publish(PromotionCheck check)
    {
        lock (_gate)
        {
            var wasWaiting = role.AwaitsPeer;
            _last = check with { IsInconclusive = check.IsInconclusive && Uptime >= _confirmedUntil };
            role.Checked(_last);
            if (role.AwaitsPeer && !wasWaiting)
            {
                log.LogWarning("Rejecting writes to mirrored topics: {Reason}", ReturningPrimary.Refusal.Detail);
            }
        }
    }

    private bool IsRecent(TimeSpan? fetchedAgo, TimeSpan within) => fetchedAgo < within && Uptime >= _fetchesCountFrom;

    private TimeSpan? MetadataSilenceOf(MirrorPeer peer) =>
        channels.Find(MetadataChannel.Name)?.Mirror.Secondaries.Of(peer.ClusterId) is { } ack ? time.GetElapsedTime(ack.HeardAt) : null;

    private async Task<List<MirrorRoleView>> AskAllAsync(ReplicateStanding standing, CancellationToken stopping) =>
        [.. (await Task.WhenAll(PeersToAsk(standing.Role).Select(peer => AskAsync(peer, standing, stopping)))).OfType<MirrorRoleView>()];

    // A cluster that accepts no writes does not hold up its first check, for which gateways wait.
    private IEnumerable<MirrorPeer> PeersToAsk(PairRole? pair) => pair switch
    {
        null => [],
        PairRole.Secondary or PairRole.Replaced { Notice: not null } when !role.IsChecked => [],
        PairRole.Secondary secondary => IsUnserved(secondary.Source) ? [secondary.Source] : [],
        _ => pair.Candidates.Where(peer => !IsRecent(fetches.SilenceOf(peer.ClusterId), Every)),
    };

    private bool IsUnserved(MirrorPeer primary) => channels.Find(MetadataChannel.Name)?.Mirror.Copy is { } copy
        && !(copy.ServedAgo(primary.ClusterId) < PeerSilence.HealthyWithin);

    // The other cluster may have been promoted, and be unreachable from here. A take-back would keep what is appended meanwhile.
    private async Task<WitnessRecord?> ReadWitnessAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        try
        {
            return standing.Role!.Witness is { HasLost: false } ? await controlPlane.WitnessAsync(AskWithin, stopping) : null;
        }
        catch (ControlPlaneException e)
        {
            log.LogWarning("Failed to read the witness before the first write; the other cluster is asked too: {Reason}", e.Message);
            return null;
        }
    }

    private async Task<MirrorRoleView?> AskAsync(MirrorPeer peer, ReplicateStanding standing, CancellationToken stopping)
    {
        var (began, wasTold) = (time.GetTimestamp(), _wasTold.Moved);
        using var limit = new Deadline(AskWithin, time, stopping);
        try
        {
            var view = await peers.AskAnyNodeAsync(peer, MirrorRoutes.MirrorRole, limit.Token);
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
                    node => peers.CallAsync(peer, node, MirrorRoutes.TellMirrorRole.Sending(own), PeerClusters.ShortTimeout, limit.Token)));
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
