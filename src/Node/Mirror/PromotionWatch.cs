using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Time;
using Baton.Core.Witness;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.PChannels.Cdc;

namespace Baton.Node.Mirror;

/// <summary>
/// On a primary, asks a secondary that has stopped fetching whether it was promoted. A promotion does not contact the old primary, so one
/// that lives on, or comes back, would otherwise acknowledge writes that no other cluster gets. A node that has just started or resumed
/// takes no write to a mirrored topic before it has asked once. A promoted cluster asks its former primary in the same way: that may have
/// been promoted in turn, while this one was away.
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

    private (long Version, string? Successor) _reconnected;

    public IEnumerable<Job> Jobs() =>
    [
        new("promotion-check", "Run `baton doctor`: the control plane must record that another cluster was promoted.", RunAsync)
        {
            Interval = Every,
            Signals = () => [role.Changed],
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (role.Standing is { Mirror: not { IsRedacted: true } } standing)
        {
            await CheckAsync(standing, run.Token);
            await ReconnectSendersAsync(standing);
            await ReportAsync(standing, run.Token);
        }

        run.NextAfter = role.Mirror is { Candidates.Count: > 0 } ? Every : Timeout.InfiniteTimeSpan;
    }

    private async Task CheckAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        var watched = (standing.Superseded is null ? standing.Mirror?.Candidates : null) ?? [];
        var silent = watched.Where(peer => !(fetches.SilenceOf(peer.ClusterId) < Every));

        // Writes that wait for a secondary need no check: a promoted one confirms nothing.
        TimeSpan? expiresAt = watched.Count > 0 && standing.Mirror!.MaxLagMs is null ? time.GetElapsedTime(0) + ValidFor : null;
        var asking = Task.WhenAll(silent.Select(peer => AskAsync(peer, standing, stopping)));
        var hasLostWitness = expiresAt is not null && !role.IsChecked && await HasLostWitnessAsync(standing, stopping);
        var promoted = (await asking).Where(view => view?.PromotedFrom == role.ClusterId).MaxBy(view => view!.Epoch);

        // Writes then wait until the control plane has noted the loss.
        role.Checked(standing.Version, promoted, hasLostWitness ? TimeSpan.Zero : expiresAt);
    }

    // The other cluster may have been promoted by the override, and be unreachable from here.
    private async Task<bool> HasLostWitnessAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        try
        {
            return standing.Mirror!.Witness is { HasLost: false } && await controlPlane.WitnessAsync(AskWithin, stopping) is { } record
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
        using var limit = new Deadline(AskWithin, time, stopping);
        try
        {
            return await peers.AskAnyNodeAsync<MirrorRoleView>(peer, "mirror/role", limit.Token);
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !stopping.IsCancellationRequested)
        {
            // The status names a secondary that does not fetch.
            log.LogDebug("Failed to ask cluster {Peer} for its role, retrying: {Reason}", peer.ClusterId, e.Message);
            return role.PromotionUnder(standing) is { } known && known.ClusterId == peer.ClusterId ? known : null;
        }
    }

    // Without a broadcast id the cluster is older than 0.5.0, and only the senders' reports record its promotion.
    private async Task ReportAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        if (role.PromotionUnder(standing) is { PromotionBroadcastId: { } broadcastId, ClusterId: var successor })
        {
            await controlPlane.ReportSupersessionAsync(new SupersessionReport(standing.Version, successor, broadcastId), stopping);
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
}
