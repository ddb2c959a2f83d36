namespace Baton.Core.Http.Routes;

/// <summary>The sections of <c>docs/openapi.yaml</c>. Their comments describe them there.</summary>
public enum RouteTag
{
    /// <summary>The cluster, its channels and its replication.</summary>
    Clusters,

    /// <summary>Requests from nodes to the control plane.</summary>
    Nodes,

    /// <summary>Replication to other clusters.</summary>
    Replication,

    /// <summary>One message to many vchannels.</summary>
    Broadcasts,

    /// <summary>Replica recovery.</summary>
    Recovery,

    /// <summary>Writing to channels and reading them.</summary>
    Messages,

    /// <summary>Topics, nodes and consumer groups.</summary>
    Catalogue,

    /// <summary>Health, metrics and the status page.</summary>
    Status,

    /// <summary>Requests to a node from the control plane and other nodes. Not for clients.</summary>
    BetweenNodes,
}
