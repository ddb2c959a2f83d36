using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Both sides of <see cref="BarrierRequest"/>. No client's write waits for it, and it writes nothing.</summary>
internal sealed class Barriers(
    ChannelTable channels,
    MetadataCopy copy,
    ICluster cluster,
    StatusCalls nodes,
    IOptions<NodeSettings> self,
    TimeProvider time,
    ILogger<Barriers> log)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    /// <summary>Between two rounds, and between two checks of the time.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>One round, with a call to each leader and one read of the cluster's state. Returns whether the barrier is passed.</summary>
    /// <param name="barrier">The barrier, which keeps the progress for the next round.</param>
    /// <param name="secondary">The secondary.</param>
    /// <param name="metadataLsn">Unless 0, every live node must have this much of the metadata, since any may come to lead.</param>
    /// <param name="needsNewAcks">See <see cref="BarrierRequest.NeedsNewAcks"/>.</param>
    public async Task<bool> TryPassAsync(CutBarrier barrier, string secondary, long metadataLsn = 0, bool needsNewAcks = false)
    {
        try
        {
            var known = cluster.Known ?? await ReadStateAsync();
            var byLeader = barrier.Left.ToLookup(c => known.Channels.GetValueOrDefault(c.Key)?.Leader, StringComparer.Ordinal);
            var responses = await Task.WhenAll(
                from node in known.Nodes
                where byLeader.Contains(node.Key) || (metadataLsn > 0 && node.Value.IsLive)
                let led = byLeader[node.Key].ToDictionary(StringComparer.Ordinal)
                select CallAsync(node.Key, node.Value.Endpoint, new BarrierRequest(secondary, led, metadataLsn, needsNewAcks)));
            if (metadataLsn == 0 || !responses.Contains(null))
            {
                barrier.Take(responses.SelectMany(r => r?.Parts ?? []), await ReadStateAsync());
                if (barrier.Left.Count == 0)
                {
                    return true;
                }
            }
        }
        catch (Exception e) when (e is ControlPlaneException or ApiException)
        {
            log.LogDebug("A barrier for cluster {Secondary} failed, retrying: {Reason}", secondary, e.Message);
        }

        await Task.Delay(Backoff, time);
        return false;
    }

    /// <exception cref="ApiException">Unavailable: this node's metadata is behind.</exception>
    public async Task<BarrierResponse> ServeAsync(BarrierRequest request, CancellationToken ct)
    {
        if (!await copy.WaitAsync(state => state.LastLsn >= request.MetadataLsn, LongestWait, ct))
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"this node's metadata has not reached LSN {request.MetadataLsn}");
        }

        var began = time.GetTimestamp();

        // A restored partition is left out until it has skipped the used offsets, so that every cut with it has that gap.
        var targets = (from channel in request.Channels
                       let led = channels.Find(channel.Key)
                       where led is not null && !copy.State.AwaitsSkip(channel.Key)
                       select (Led: led, Lsn: channel.Value ?? led.Log.LastDurableLsn)).ToList();
        foreach (var (led, lsn) in targets)
        {
            while (led.Mirror.Secondaries.Moved is var moved && !IsReached(led, lsn) && time.GetElapsedTime(began) < LongestWait)
            {
                await Waits.ForAnyAsync([moved], Backoff, time, ct);
            }
        }

        return new([.. targets.Select(t => new BarrierPart(t.Led.Name, t.Led.Term, t.Lsn, IsReached(t.Led, t.Lsn)))]);

        bool IsReached(LedChannel led, long lsn) => lsn == 0
            || (led.Mirror.Secondaries.Of(request.ClusterId) is { Problem: null } ack && ack.Lsn >= lsn
                && (!request.NeedsNewAcks || ack.HeardAt >= began));
    }

    private async Task<BarrierResponse?> CallAsync(string nodeId, Uri endpoint, BarrierRequest request)
    {
        var (response, failure) = nodeId == self.Value.Id
            ? (await ServeAsync(request, CancellationToken.None), null)
            : await nodes.CallAsync(nodeId, endpoint, MirrorRoutes.MirrorBarrier.Sending(request), CancellationToken.None);
        if (response is null)
        {
            // The mirror status names the node's channels, and the cut's age.
            log.LogDebug("Node {NodeId} did not serve a barrier, retrying: {Reason}", nodeId, failure);
        }

        return response;
    }

    private async Task<ClusterState> ReadStateAsync()
    {
        await cluster.RouteAsync(CancellationToken.None);
        return cluster.Known ?? throw MirrorAccess.Changing.ToException();
    }
}
