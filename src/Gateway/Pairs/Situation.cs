namespace Baton.Gateway.Pairs;

/// <summary>What this cluster is for a topic. Every cluster is the primary of the topics that it does not mirror.</summary>
internal enum ClusterRole
{
    Primary,
    Secondary,

    /// <summary>A promotion has replaced it, so its logs may end with records that the primary lacks.</summary>
    Superseded,

    /// <summary>It was detached as read-only, and gets no more changes.</summary>
    ReadOnlyCopy,
}

/// <summary>What this cluster knows of the primary.</summary>
internal enum PrimaryState
{
    Reachable,

    /// <summary>The primary is down, or only the link to it is. A secondary cannot tell which.</summary>
    Unreachable,

    /// <summary>Its Kafka address is not configured, or is hidden from a reader of the copy. No client can be sent there.</summary>
    Unlisted,

    /// <summary>A new secondary has no metadata yet, or a returning primary cannot tell yet whether it was replaced.</summary>
    Unknown,
}

/// <summary>The state of a partition's copy, or of the metadata's. The last that applies counts.</summary>
internal enum CopyState
{
    Current,

    /// <summary>The cut stands still, so <c>read_committed</c> readers may wait.</summary>
    CutStalled,

    /// <summary>It was attached without its older records.</summary>
    Partial,

    /// <summary>The pair's patterns leave it out. A topic of that name here is not the primary's.</summary>
    Unmirrored,

    /// <summary>It lags or has no leader that responds, or the metadata lags.</summary>
    Lagging,

    /// <summary>The metadata has no leader that responds.</summary>
    NoMetadataLeader,
}

/// <summary>Where a request asks to be served.</summary>
internal enum ReaderChoice
{
    None,

    /// <summary>Its <c>client.rack</c> is this cluster's id.</summary>
    ThisRack,

    /// <summary>At the primary: its <c>client.rack</c> is the id of a secondary that keeps up with the partition.</summary>
    SecondaryRack,

    /// <summary>It asks for a follower's own offsets, with replica id -2.</summary>
    Follower,

    /// <summary>Its client id asks for this cluster's own copy, whatever the cluster's role.</summary>
    OwnCopy,
}

/// <summary>The other clusters that have a Kafka address.</summary>
internal enum PeerState
{
    None,

    /// <summary>All are secondaries that serve no clients.</summary>
    Down,
    Up,
}

/// <summary>Whether this cluster's nodes serve.</summary>
internal enum ServiceState
{
    /// <summary>They do, or have failed for less than a failover takes.</summary>
    Serving,
    Failing,

    /// <summary>They have failed for <c>Kafka:IsolationTimeoutMs</c>.</summary>
    Isolated,
}

/// <summary>All that <see cref="PairRouting"/> decides by, apart from the request's kind.</summary>
internal readonly record struct Situation(ClusterRole Role, PrimaryState Primary = PrimaryState.Reachable)
{
    public CopyState Copy { get; init; }

    public ReaderChoice Choice { get; init; }

    /// <summary>The connection has carried a request that only a primary takes.</summary>
    public bool HasWritten { get; init; }

    /// <summary>A few seconds ago, the connection was refused an end offset, or a fetch at this partition's end.</summary>
    public bool WasRefusedEnd { get; init; }

    /// <summary>The connection is idle, and it is time for idle readers to try a primary that this cluster cannot reach.</summary>
    public bool IsDueForTrial { get; init; }

    /// <summary>The connection came by the pair's name.</summary>
    public bool IsAtName { get; init; }

    /// <summary>The pair and its name go on without this cluster, or the gateway cannot tell yet that they do not.</summary>
    public bool HasLeftPair { get; init; }

    public PeerState Peers { get; init; }

    public ServiceState Service { get; init; }

    /// <summary>The pair's name has led the connection to another cluster than the primary, and it has had time to ask for that.</summary>
    public bool WasRedirected { get; init; }

    /// <summary>The client knows no other cluster, and would not look for one in its bootstrap servers.</summary>
    public bool MissesPeer { get; init; }

    /// <summary>The client has listed groups, and has the other cluster among its brokers.</summary>
    public bool ListsAtPeer { get; init; }
}
