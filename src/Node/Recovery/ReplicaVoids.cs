using System.Runtime.CompilerServices;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Node.Recovery;

/// <summary>
/// Both sides of <see cref="VoidsRequest"/>. A replica cannot tell what is void: the gap that says so follows the tail, and may not have
/// reached it. So its first read in each epoch asks the leader.
/// </summary>
internal sealed class ReplicaVoids(MirrorRole role, ChannelTable channels, ICluster cluster, StatusCalls nodes)
{
    private readonly ConditionalWeakTable<Follower, Known> _known = [];

    /// <summary>What readers of <paramref name="replica"/> must not see. Call it after reading the LSN at which they stop.</summary>
    /// <exception cref="ApiException">Unavailable: that is not known yet. NotFound: the topic is retired.</exception>
    public async Task<IReadOnlyList<LsnRange>> OfAsync(Follower replica, CancellationToken ct)
    {
        var (mirror, place) = (role.Mirror, role.PlaceOf(replica.Channel));
        if (place.Kind == ChannelKind.Retired)
        {
            throw PartitionRefusals.Retired(replica.Channel).ToException();
        }

        var wasSecondary = mirror is PairRole.Secondary or { Basis.PrimarySince: > 0 };
        if ((place.Kind == ChannelKind.Unknown && wasSecondary) || MirrorAccess.AwaitedSuccessor(mirror, place.State) is not null)
        {
            throw NotKnown(replica.Channel, "this node lacks the current metadata");
        }

        if (place.Epoch == 0)
        {
            return [];
        }

        var epoch = place.State!.Epoch;
        if (!_known.TryGetValue(replica, out var known) || known.Epoch != epoch)
        {
            var response = await AskLeaderAsync(new VoidsRequest(replica.Channel, epoch), ct);
            known = new Known(epoch, response.Voids);
            _known.AddOrUpdate(replica, known);
        }

        return known.Voids;
    }

    /// <summary>Responds once the epoch can void nothing more.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable until then.</exception>
    public VoidsResponse Serve(VoidsRequest request)
    {
        var led = channels.Led(request.Channel);
        var place = role.PlaceOf(led.Name);
        var awaitsCut = role.Metadata.IsCutting() && led.Mirror.DurableEnd.Epoch < place.Epoch;
        if (place.State?.Epoch != request.Epoch || awaitsCut || led.Mirror.MayHaveTail(place))
        {
            throw NotKnown(led.Name, $"it has no gap for epoch {request.Epoch} yet");
        }

        return new VoidsResponse(led.Log.Voids);
    }

    private static ApiException NotKnown(string channel, string why) =>
        new(ApiErrorCode.Unavailable, $"cannot tell which records of channel {channel} a promotion has voided: {why}")
        {
            RetryAfterSeconds = 1,
        };

    private async Task<VoidsResponse> AskLeaderAsync(VoidsRequest request, CancellationToken ct)
    {
        if (cluster.Known is not { } state || state.Channels.GetValueOrDefault(request.Channel)?.Leader is not { } leader)
        {
            throw NotKnown(request.Channel, "it has no leader");
        }

        var route = MirrorRoutes.MirrorVoids.Sending(request);
        var (response, failure) = await nodes.CallAsync(leader, state.Nodes[leader].Endpoint, route, ct);
        return response ?? throw NotKnown(request.Channel, $"the call to node {leader} failed. {failure}");
    }

    private sealed record Known(long Epoch, IReadOnlyList<LsnRange> Voids);
}
