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

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stoppingToken.IsCancellationRequested)
        {
            var changed = role.Changed;
            if (role.Standing is { Mirror: not { IsRedacted: true } } standing)
            {
                var silent = (standing.Superseded is null ? standing.Mirror?.Secondaries : null)
                    ?.Where(s => !(fetches.SilenceOf(s.ClusterId) < Every));
                var said = await Task.WhenAll((silent ?? []).Select(s => PromotedAsync(s, standing, stoppingToken)));
                var promoted = said.FirstOrDefault(p => p is not null);
                role.Checked(standing.Version, promoted);

                // The senders of the channels without a topic then learn it too, and have the control plane record it.
                foreach (var led in promoted is null ? [] : channels.Held())
                {
                    await led.Cdc.ReconnectAsync(promoted!, cdc);
                }
            }

            await Waits.ForAnyAsync(
                [changed], role.Mirror is { Secondaries.Count: > 0 } ? Every : Timeout.InfiniteTimeSpan, time, stoppingToken);
        }
    }

    private async Task<string?> PromotedAsync(MirrorPeer secondary, ReplicateStanding standing, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(AskWithin);
        try
        {
            var view = await peers.AskAnyNodeAsync<MirrorRoleView>(secondary, "mirror/role", limit.Token);
            return view.HasReplaced(role.ClusterId, role.View().Epoch) ? secondary.ClusterId : null;
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !stopping.IsCancellationRequested)
        {
            // The status names a secondary that does not fetch.
            log.LogDebug("Failed to ask cluster {Secondary} for its role, retrying: {Reason}", secondary.ClusterId, e.Message);
            return role.PromotedUnder(standing) == secondary.ClusterId ? secondary.ClusterId : null;
        }
    }
}
