namespace Baton.Gateway.Pairs;

/// <summary>The kind of a request, or the part of its response, that <see cref="PairRouting"/> decides.</summary>
internal enum Ask
{
    Produce,

    /// <summary>A request that changes or describes a topic, such as AlterConfigs or DeleteRecords.</summary>
    TopicAdmin,

    /// <summary>A fetch before it is read, and one that has not reached the end.</summary>
    Fetch,

    /// <summary>A fetch that has found nothing more.</summary>
    FetchAtEnd,

    /// <summary>A fetch that is out of range above this cluster's log.</summary>
    FetchBeyondEnd,

    /// <summary>A fetch that is out of range below this cluster's log.</summary>
    FetchBeforeStart,

    /// <summary>Whether a fetch response may name the other cluster as the preferred read replica (KIP-392).</summary>
    ReadReplica,

    /// <summary>ListOffsets for what later records cannot change: the start, or a message that was found for a time.</summary>
    ListFixedOffset,

    /// <summary>ListOffsets for anything else.</summary>
    ListEndOffset,

    /// <summary>Metadata: the list of topics, their ids and their partition counts.</summary>
    Topics,

    /// <summary>Metadata for a topic that this cluster lacks.</summary>
    UnknownTopic,

    /// <summary>Metadata for a topic that this cluster cannot describe or create now.</summary>
    UnavailableTopic,

    /// <summary>The next Metadata request of a connection that has asked only for mirrored topics.</summary>
    NextMetadata,

    /// <summary>A partition's leader in Metadata.</summary>
    Leader,

    /// <summary>The controller in Metadata and DescribeCluster.</summary>
    Controller,

    /// <summary>A request of a group's member, or for its offsets.</summary>
    Group,

    /// <summary>DescribeGroups and ConsumerGroupDescribe.</summary>
    DescribeGroups,

    DescribeTransactions,

    /// <summary>ListGroups and ListTransactions.</summary>
    ListGroups,

    /// <summary>A read by anyone but the superuser, before its ACLs are checked.</summary>
    UserRead,

    /// <summary>The same for ListGroups.</summary>
    UserListGroups,

    /// <summary>Which cluster takes a topic's writes. Only that one's gateway waits for its leaders, and records their outages.</summary>
    Writer,

    /// <summary>Whether a topic that the gateway has cached is looked up again for Metadata.</summary>
    TopicLookup,

    /// <summary>The brokers in a response.</summary>
    Brokers,

    /// <summary>Any request that has come by the pair's name.</summary>
    Name,

    /// <summary><c>/health/primary</c>, which decides where the name leads.</summary>
    Probe,

    /// <summary>Whether the Kafka listener keeps any connection.</summary>
    Listener,

    /// <summary>Whether it keeps one that is open.</summary>
    OpenConnection,
}

/// <summary>What a handler does with an <see cref="Ask"/>.</summary>
internal enum Verdict
{
    /// <summary>Respond as the primary.</summary>
    Serve,

    /// <summary>Respond from this cluster's copy, which may lack acknowledged writes. In Metadata, name this cluster.</summary>
    ServeCopy,

    /// <summary>Respond to a fetch with the records that are here, and with -1 as the high watermark and the last stable offset.</summary>
    ServeWithoutEnd,

    /// <summary>Respond with an empty list, because clients add up the lists of all brokers.</summary>
    ServeNothing,

    /// <summary>Pass it to this cluster's nodes, which check their role. They hold it, reject it, or relay it to the primary.</summary>
    LeaveToNodes,

    /// <summary>Respond with what the primary says.</summary>
    Relay,

    /// <summary>Respond with the retriable error that makes a client look for the primary. In Metadata, name the primary.</summary>
    Redirect,

    /// <summary>Name the other cluster as the preferred read replica.</summary>
    Refer,

    /// <summary>Close the connection, so that the client asks another broker.</summary>
    Refuse,

    /// <summary>Show the primary alone, at the pair's name.</summary>
    ServeAtName,

    /// <summary>Show this cluster alone: a reader of its copy that knew the primary would be led there.</summary>
    ServeCopyAlone,

    /// <summary>Keep the connection.</summary>
    Keep,
}
