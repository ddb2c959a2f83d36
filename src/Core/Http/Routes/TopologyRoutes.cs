using Baton.Core.Failover;
using Baton.Core.Http.Messages;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for nodes, channels and their leaders.</summary>
public static class TopologyRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string ReadTopologyPath = "topology";
    public const string ReadRoutePath = "route";
    public const string ReadRouteAsGatewayPath = "gateway/route";
    public const string CreateChannelPath = "channels/{name}";
    public const string MoveChannelPath = "channels/{name}/move";
    public const string RebalancePath = "rebalance";
    public const string CancelRebalancePath = "rebalance";
    public const string PauseFailoverPath = "pause";
    public const string ResumeFailoverPath = "pause";
    public const string CreateTopicChannelsPath = "topics/channels";
    public const string DeleteTopicChannelsPath = "topics/channels";
    public const string JoinNodePath = "nodes/{nodeId}";
    public const string RemoveNodePath = "nodes/{nodeId}";
    public const string LeavePath = "nodes/{nodeId}/heartbeat";
    public const string ReportNodePath = "nodes/{nodeId}/failed";
    public const string ReportNodeAsGatewayPath = "gateway/nodes/{nodeId}/failed";
    public const string DrainNodePath = "nodes/{nodeId}/drain";
    public const string UndrainNodePath = "nodes/{nodeId}/drain";

    /// <summary>Returns the cluster's nodes, channels, leaders and replicas.</summary>
    /// <response code="200">The cluster's state.</response>
    /// <response code="304">The wait expired without a version above <c>since</c>.</response>
    public static HttpRoute<TopologyView> ReadTopology { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadTopologyPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.Since, InQuery.WaitMs],
        Responses = [RouteResponse.Json<TopologyView>(200), new(304)],
    };

    /// <summary>Returns the leader of each channel, in the compact form that gateways poll.</summary>
    /// <response code="200">The route.</response>
    /// <response code="304">The wait expired without a version above <c>since</c>.</response>
    public static HttpRoute<RouteView> ReadRoute { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRoutePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.Since, InQuery.WaitMs],
        Responses = [RouteResponse.Json<RouteView>(200), new(304)],
    };

    /// <summary>The same for a gateway.</summary>
    /// <response code="200">The route.</response>
    /// <response code="304">The wait expired without a version above <c>since</c>.</response>
    public static HttpRoute<RouteView> ReadRouteAsGateway { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRouteAsGatewayPath, TokenRight.None), Caller.Gateway, RouteTag.Clusters)
    {
        Parameters = [InQuery.Since, InQuery.WaitMs],
        Responses = [RouteResponse.Json<RouteView>(200), new(304)],
    };

    /// <summary>Creates a channel and assigns its first leader.</summary>
    /// <remarks>Idempotent. 409 for a name that a topic's partition has.</remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The channel already existed.</response>
    /// <response code="201">The channel was created.</response>
    public static HttpRoute<CreateChannelRequest, ChannelView> CreateChannel { get; } = new(
        HttpMethod.Put, HttpRoute.Api(CreateChannelPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Name with { Description = "A channel.", Schema = "$ref: Channel" }],
        Responses = [RouteResponse.Json<ChannelView>(200), RouteResponse.Json<ChannelView>(201)],
    };

    /// <summary>Moves a channel's leadership to another node.</summary>
    /// <remarks>404 for an unknown channel or node. 409 for a node that has failed, has missed its heartbeats or is draining.</remarks>
    /// <request>Up to 16 KiB.</request>
    public static HttpRoute<MoveChannelRequest, OperationAccepted> MoveChannel { get; } = new(
        HttpMethod.Post, HttpRoute.Api(MoveChannelPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Name with { Description = "A channel.", Schema = "$ref: Channel" }],
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Rebalances replicas and leaderships, or reports what would move.</summary>
    /// <remarks>Only one rebalance runs at a time. A request while one is running returns that one.</remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">With <c>dryRun</c>, what would move.</response>
    public static HttpRoute<RebalanceRequest, RebalanceView> Rebalance { get; } = new(
        HttpMethod.Post, HttpRoute.Api(RebalancePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.DryRun],
        IsBodyOptional = true,
        Responses = [RouteResponse.Json<RebalanceView>(200), RouteResponse.Accepted],
    };

    /// <summary>Cancels the running rebalance. Completed moves are not undone.</summary>
    /// <remarks>404 if no rebalance is running.</remarks>
    public static HttpRoute<OperationAccepted> CancelRebalance { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(CancelRebalancePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Pauses automatic failover for a given time.</summary>
    /// <remarks>A second request replaces the first.</remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The pause is in effect.</response>
    public static HttpRoute<PauseRequest, PauseView> PauseFailover { get; } =
        new(HttpMethod.Put, HttpRoute.Api(PauseFailoverPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters);

    /// <summary>Ends the pause.</summary>
    /// <response code="200">The pause that ended.</response>
    public static HttpRoute<PauseView> ResumeFailover { get; } =
        new(HttpMethod.Delete, HttpRoute.Api(ResumeFailoverPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters);

    /// <summary>Creates the channels of partitions. For the metadata leader.</summary>
    /// <remarks>
    /// One atomic write creates all channels. 409 for a term other than that in the cluster state, or a name that has another owner. A
    /// channel that exists gets the given replication factor.
    /// </remarks>
    /// <request>Up to 256 KiB.</request>
    /// <response code="200">All requested channels, including those that already existed.</response>
    public static HttpRoute<CreateTopicChannelsRequest, TopicChannelsResponse> CreateTopicChannels { get; } =
        new(HttpMethod.Post, HttpRoute.Api(CreateTopicChannelsPath, TokenRight.None), Caller.FunctionKey, RouteTag.Nodes);

    /// <summary>Deletes the channels of deleted topics. For the metadata leader.</summary>
    /// <remarks>Channels named in the replicate configuration are not deleted.</remarks>
    /// <request>Up to 256 KiB.</request>
    /// <response code="200">The deleted channels.</response>
    public static HttpRoute<DeleteTopicChannelsRequest, DeletedTopicChannels> DeleteTopicChannels { get; } =
        new(HttpMethod.Delete, HttpRoute.Api(DeleteTopicChannelsPath, TokenRight.None), Caller.FunctionKey, RouteTag.Nodes);

    /// <summary>Joins a node to the cluster.</summary>
    /// <remarks>
    /// 503 if the process is unreachable at <c>endpoint</c>. 409 with <c>heldBy</c> if another live process has the id, and 409 for a
    /// process that was removed.
    /// </remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The node's assignments.</response>
    public static HttpRoute<JoinNodeRequest, JoinNodeResponse> JoinNode { get; } = new(
        HttpMethod.Put, HttpRoute.Api(JoinNodePath, TokenRight.None), Caller.FunctionKey, RouteTag.Nodes)
    {
        Parameters = [InPath.NodeId],
    };

    /// <summary>Moves everything off a node and removes it from the cluster.</summary>
    public static HttpRoute<OperationAccepted> RemoveNode { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(RemoveNodePath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InPath.NodeId],
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Moves the channels of a node that is stopping.</summary>
    /// <request>Up to 8 MiB.</request>
    /// <response code="200">The channels that other nodes have taken over.</response>
    public static HttpRoute<HeartbeatRequest, HeartbeatResponse> Leave { get; } = new(
        HttpMethod.Post, HttpRoute.Api(LeavePath, TokenRight.None), Caller.FunctionKey, RouteTag.Nodes)
    {
        Parameters = [InPath.NodeId],
    };

    /// <summary>Reports that a node is down, or that it cannot lead some channels.</summary>
    /// <request>Up to 32 KiB.</request>
    /// <response code="202">The report is queued, or with <c>direct</c> handled.</response>
    public static HttpRoute<NodeFailedRequest, NodeFailedAccepted> ReportNode { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ReportNodePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Nodes)
    {
        Parameters = [InPath.NodeId, InQuery.Direct],
        Responses = [RouteResponse.Json<NodeFailedAccepted>(202)],
    };

    /// <summary>A gateway reports that it cannot reach a node.</summary>
    /// <remarks>400 with <c>leaderships</c>, or if <c>observedBy</c> is <c>operator</c> or <c>heartbeat-sweep</c>.</remarks>
    /// <request>Up to 32 KiB.</request>
    /// <response code="202">The report is queued, or with <c>direct</c> handled.</response>
    public static HttpRoute<NodeFailedRequest, NodeFailedAccepted> ReportNodeAsGateway { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ReportNodeAsGatewayPath, TokenRight.None), Caller.Gateway, RouteTag.Nodes)
    {
        Parameters = [InPath.NodeId, InQuery.Direct],
        Responses = [RouteResponse.Json<NodeFailedAccepted>(202)],
    };

    /// <summary>Moves a node's leaderships to other nodes. The node stays a member.</summary>
    public static HttpRoute<OperationAccepted> DrainNode { get; } = new(
        HttpMethod.Post, HttpRoute.Api(DrainNodePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.NodeId],
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Lets a drained node lead again.</summary>
    /// <response code="200">Whether the node was drained.</response>
    public static HttpRoute<NodeUndrained> UndrainNode { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(UndrainNodePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.NodeId],
    };
}
