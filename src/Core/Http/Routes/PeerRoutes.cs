using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Repair;

namespace Baton.Core.Http.Routes;

/// <summary>A node's routes for leadership, links and probes.</summary>
public static class PeerRoutes
{
    /// <summary>Returns the leader of each channel, for gateways.</summary>
    /// <remarks>503 while the node cannot determine the route.</remarks>
    /// <response code="200">The route.</response>
    /// <response code="304">The wait expired without a version above <c>since</c>.</response>
    public static HttpRoute<RouteView> ReadRouteAtNode { get; } = new(
        HttpMethod.Get, "/route", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Since, InQuery.WaitMs, InQuery.Look],
        Responses = [RouteResponse.Json<RouteView>(200), new(304)],
    };

    /// <summary>Pings another node, as a gateway's witness.</summary>
    /// <response code="200">What the witness found.</response>
    public static HttpRoute<ProbeResponse> ProbeNode { get; } = new(
        HttpMethod.Get, "/probe", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Node, InQuery.Incarnation, InQuery.TimeoutMs],
    };

    /// <summary>Upgrades the connection to a link, for gateways and other nodes.</summary>
    /// <remarks>
    /// Requires an HTTP/1.1 upgrade to <c>baton-link/1</c> or <c>baton-link/2</c>. Replication on it requires the control secret.
    /// </remarks>
    /// <response code="101">The connection carries binary frames from here on.</response>
    public static HttpRoute<NoBody> OpenLink { get; } = new(
        HttpMethod.Get, "/link", Caller.Client, RouteTag.BetweenNodes)
    {
        Responses = [new(101)],
    };

    /// <summary>Tells a node to lead up to 20,000 channels.</summary>
    /// <remarks>Responds at once and opens the channels in the background.</remarks>
    /// <response code="202">The request is accepted.</response>
    public static HttpRoute<OpenChannelsRequest, OpenChannelsResponse> OpenChannels { get; } = new(
        HttpMethod.Post, "/channels/open", Caller.Control, RouteTag.BetweenNodes)
    {
        Responses = [RouteResponse.Json<OpenChannelsResponse>(202)],
    };

    /// <summary>Tells a node to lead a channel.</summary>
    /// <remarks>409 for an equal or older term.</remarks>
    /// <response code="200">The node leads the channel.</response>
    public static HttpRoute<OpenChannelRequest, ChannelStatus> OpenChannel { get; } = new(
        HttpMethod.Post, "/channels/{channel}/open", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Tells a node to stop leading a channel.</summary>
    /// <remarks>409 for an older term.</remarks>
    /// <response code="200">The node does not lead the channel.</response>
    public static HttpRoute<CloseChannelRequest, ChannelStatus> CloseChannel { get; } = new(
        HttpMethod.Post, "/channels/{channel}/close", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Appends a broadcast's record to one vchannel.</summary>
    /// <response code="200">The record is durable.</response>
    public static HttpRoute<ControlRequest, ControlResponse> AppendControl { get; } = new(
        HttpMethod.Post, "/channels/{channel}/control", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Appends records replicated from another cluster's channel.</summary>
    /// <remarks>
    /// A request without records only returns what the channel has. A former source gets 409 with <c>departure</c> after a forced
    /// promotion.
    /// </remarks>
    /// <response code="200">All records are durable or were duplicates.</response>
    public static HttpRoute<ReplicateRequest, ReplicateResponse> Replicate { get; } = new(
        HttpMethod.Post, "/channels/{channel}/replicate", Caller.Replication, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Searches a channel without a topic for what it has received, for a repair in its source cluster.</summary>
    /// <response code="200">What about 1 MiB of the log has of the range.</response>
    public static HttpRoute<ReplicatedRecordsRequest, ReplicatedRecordsPage> ReadReplicated { get; } = new(
        HttpMethod.Post, "/channels/{channel}/replicated", Caller.Replication, RouteTag.Replication)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Simulates an outage of the node.</summary>
    /// <request>The duration.</request>
    /// <response code="202">The outage is starting.</response>
    public static HttpRoute<OutageRequest, NoBody> BeginOutage { get; } = new(
        HttpMethod.Post, "/outage", Caller.Control, RouteTag.BetweenNodes)
    {
        Responses = [new(202)],
    };
}
