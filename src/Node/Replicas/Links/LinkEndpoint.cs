using Baton.Core.Api;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Channels;
using Baton.Node.Leadership;
using Baton.Node.Replicas.Feed;
using Microsoft.Extensions.Options;

namespace Baton.Node.Replicas.Links;

/// <summary><c>GET /feeds</c>: the WebSocket on which another node follows all of its channels that this node leads.</summary>
internal static partial class LinkEndpoint
{
    /// <summary>A follower sends nothing longer than a channel's name.</summary>
    private const int MaxBodyBytes = 1024;

    public static void MapLinks(this WebApplication app)
    {
        app.UseWebSockets();
        app.MapGet("/feeds", ServeAsync).Takes(Caller.Control).TakesQuery("replica");
    }

    private static async Task ServeAsync(
        HttpContext context,
        ChannelTable channels,
        IOptions<FollowSettings> settings,
        Drain drain,
        TimeProvider time,
        ILogger<LinkServer> log)
    {
        var nodeId = context.Request.Query["replica"].ToString();
        FeedEndpoints.CheckNodeId(nodeId);
        if (!context.WebSockets.IsWebSocketRequest)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires a WebSocket upgrade");
        }

        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        var link = new LinkSocket(socket, MaxBodyBytes, settings.Value, time);
        using var server = new LinkServer(link, nodeId, channels, settings.Value, log);
        var reason = await server.RunAsync(drain.Over);
        LogEnded(log, nodeId, reason);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The link from follower {NodeId} has ended: {Reason}")]
    private static partial void LogEnded(ILogger log, string nodeId, string reason);
}
