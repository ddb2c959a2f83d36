using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.ChannelApi;

/// <summary>The control plane's own records: broadcasts, and changes of the replicate configuration among them.</summary>
internal static class ControlEndpoints
{
    public static void MapControl(this IEndpointRouteBuilder routes) => routes.For(PeerRoutes.AppendControl).Map("", ControlAsync);

    private static async Task<IResult> ControlAsync(string channel, HttpRequest request, ChannelTable channels)
    {
        ChannelNames.Check(channel);
        var control = await JsonBody.ReadAsync<ControlRequest>(request);
        return Results.Json(await channels.PChannel(channel).ControlAsync(control), BatonJson.Options);
    }
}
