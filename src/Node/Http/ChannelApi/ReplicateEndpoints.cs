using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.ChannelApi;

/// <summary>Records that CDC brings from the source cluster, in its order and its names.</summary>
internal static class ReplicateEndpoints
{
    public static void MapReplicate(this IEndpointRouteBuilder routes) => routes.For(PeerRoutes.Replicate).Map("", ReplicateAsync);

    private static async Task<IResult> ReplicateAsync(string channel, HttpRequest request, ChannelTable channels)
    {
        ChannelNames.Check(channel);
        var records = await JsonBody.ReadAsync<ReplicateRequest>(request);
        return Results.Json(await channels.PChannel(channel).ReplicateAsync(records), BatonJson.Options);
    }
}
