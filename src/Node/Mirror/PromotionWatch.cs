using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Node.Cdc;
using Baton.Node.Channels;

namespace Baton.Node.Mirror;

/// <summary>
/// On a primary, asks a secondary that has stopped fetching whether it was promoted. A promotion does not contact the old primary, so one
/// that lives on, or comes back, would otherwise acknowledge writes that no other cluster gets. A node that has just started takes no write
/// to a mirrored topic before it has asked once.
/// </summary>
internal sealed class PromotionWatch(
    MirrorRole role,
    PeerClusters peers,
    FetchHandler fetches,
    ChannelTable channels,
    CdcSurroundings cdc,
    TimeProvider time,
    ILogger<PromotionWatch> log) : BackgroundService
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>A secondary that is away must not keep a starting node from taking writes for longer.</summary>
    private static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(4);

    private (long Version, string? Successor) _reconnected;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stoppingToken.IsCancellationRequested)
        {
            var changed = role.Changed;
            if (role.Standing is { Mirror: not { IsRedacted: true } } standing)
            {
                await CheckAsync(standing, stoppingToken);
                await ReconnectSendersAsync(standing);
            }

            await Waits.ForAnyAsync(
                [changed], role.Mirror is { Secondaries.Count: > 0 } ? Every : Timeout.InfiniteTimeSpan, time, stoppingToken);
        }
    }

    private async Task CheckAsync(ReplicateStanding standing, CancellationToken stopping)
    {
        var watched = (standing.Superseded is null ? standing.Mirror?.Secondaries : null) ?? [];
        var silent = watched.Where(peer => !(fetches.SilenceOf(peer.ClusterId) < Every));
        var views = await Task.WhenAll(silent.Select(peer => AskAsync(peer, standing, stopping)));
        role.Checked(standing.Version, views.Where(view => view?.PromotedFrom == role.ClusterId).MaxBy(view => view!.Epoch));
    }

    private async Task<MirrorRoleView?> AskAsync(MirrorPeer peer, ReplicateStanding standing, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(AskWithin);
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

    // An idle sender of a channel without a topic would never learn where the promotion left it. Another node may have seen it first.
    private async Task ReconnectSendersAsync(ReplicateStanding standing)
    {
        if ((standing.Superseded?.By ?? role.PromotionUnder(standing)?.ClusterId) is not { } successor
            || _reconnected == (standing.Version, successor))
        {
            return;
        }

        _reconnected = (standing.Version, successor);
        foreach (var led in channels.Held())
        {
            await led.Cdc.ReconnectAsync(successor, cdc);
        }
    }
}
