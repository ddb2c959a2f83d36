using Baton.Core.Http.Messages;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for broadcasts.</summary>
public static class BroadcastRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string ListBroadcastsPath = "broadcasts";
    public const string CreateBroadcastPath = "broadcasts";
    public const string ReadBroadcastPath = "broadcasts/{id}";
    public const string AcknowledgeBroadcastPath = "broadcasts/{id}/acks";

    /// <summary>Lists up to 1,000 broadcasts, by id.</summary>
    /// <response code="200">The broadcasts.</response>
    public static HttpRoute<IReadOnlyList<BroadcastView>> ListBroadcasts { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ListBroadcastsPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Broadcasts)
    {
        Parameters = [InQuery.State with { Schema = "enum: [pending, replicated, tombstone, done]" }],
    };

    /// <summary>Sends one message to many vchannels. All of them eventually receive it.</summary>
    /// <remarks>Idempotent by <c>broadcastId</c>. 503 while the control plane stops.</remarks>
    /// <request>Up to 2 MiB.</request>
    /// <response code="200">The broadcast has finished.</response>
    /// <response code="202">The broadcast is in flight.</response>
    public static HttpRoute<CreateBroadcastRequest, BroadcastView> CreateBroadcast { get; } = new(
        HttpMethod.Post, HttpRoute.Api(CreateBroadcastPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Broadcasts)
    {
        Responses = [RouteResponse.Json<BroadcastView>(200), RouteResponse.Json<BroadcastView>(202)],
    };

    /// <summary>Returns the status of a broadcast.</summary>
    /// <response code="200">The broadcast.</response>
    public static HttpRoute<BroadcastView> ReadBroadcast { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadBroadcastPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Broadcasts)
    {
        Parameters = [InPath.IdNumber],
    };

    /// <summary>Acknowledges that a replicated broadcast's record is durable. For nodes.</summary>
    /// <request>Up to 4 MiB.</request>
    /// <response code="200">The broadcast.</response>
    public static HttpRoute<BroadcastAckRequest, BroadcastView> AcknowledgeBroadcast { get; } = new(
        HttpMethod.Post, HttpRoute.Api(AcknowledgeBroadcastPath, TokenRight.None), Caller.FunctionKey, RouteTag.Broadcasts)
    {
        Parameters = [InPath.IdNumber],
    };
}
