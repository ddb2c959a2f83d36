namespace Baton.Core.Http.Messages;

/// <summary>Headers of Baton's own between its processes.</summary>
public static class BatonHeaders
{
    /// <summary>The term of the route by which a request came. A node that has not seen it yet finds out at once what it should lead, and lets the request wait for that for a short while.</summary>
    public const string Term = "X-Baton-Term";

    /// <summary>
    /// The stamp <c>id;sequence</c> of an append whose body has none: a gateway's, so that it may send the append again. A stamp in the body wins. What a node does with it is the same as with one in the body.
    /// </summary>
    public const string Producer = "X-Baton-Producer";

    /// <summary>
    /// The id of the topic that a request is meant for; one for each of its channels, separated by commas. The channel's leader responds
    /// <c>NotFound</c> if the channel carries another topic, or none. 0 names no topic.
    /// </summary>
    public const string TopicId = "X-Baton-Topic-Id";

    /// <summary>
    /// With any value, an offset lookup must cover every write that was acknowledged before it, by any node of any cluster. A cluster that
    /// is not the primary responds <c>ReplicateViolation</c>.
    /// </summary>
    public const string Barrier = "X-Baton-Barrier";

    /// <summary>On a deletion of messages: the leader waits for no secondary, unless the partition has RPO 0.</summary>
    public const string NoWait = "X-Baton-No-Wait";

    /// <summary>The node that has sent a request on to the one that it takes for the leader. Whoever gets it answers it or says that it does not lead: one hop, never more.</summary>
    public const string Forwarded = "X-Baton-Forwarded";

    /// <summary>Who gives an order, for people (<see cref="HeaderText"/>). Any request that changes something may say so.</summary>
    public const string By = "X-Baton-By";

    /// <summary>Why, in the same way.</summary>
    public const string Reason = "X-Baton-Reason";

    /// <summary>
    /// The Kafka client for which a gateway changes the metadata. A gateway never passes it on from an HTTP client. A node believes it
    /// with a <see cref="PrincipalSignature"/>, or from a caller with the cluster or gateway secret.
    /// </summary>
    public const string Principal = "X-Baton-Principal";

    /// <summary>
    /// The HMAC of <see cref="Principal"/> under the gateway secret. A gateway's bearer token proves nothing: it is the client secret.
    /// </summary>
    public const string PrincipalSignature = "X-Baton-Principal-Signature";

    /// <summary>From a gateway: when the Kafka request began of which this one is a part, in ISO 8601.</summary>
    public const string RequestedAt = "X-Baton-Requested-At";

    /// <summary>Of an answer: the node that gives it, as <c>cluster/node</c>.</summary>
    public const string Node = "X-Baton-Node";

    /// <summary>In the answer to a read: names of its query that the path does not know, and that changed nothing.</summary>
    public const string IgnoredQuery = "X-Baton-Ignored-Query";
}
