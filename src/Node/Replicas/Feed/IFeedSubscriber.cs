using Baton.Core.Cluster;

namespace Baton.Node.Replicas.Feed;

/// <summary>A replica as its leader's feed sees it. It is called under a lock on the log's write path, so nothing may wait.</summary>
internal interface IFeedSubscriber
{
    /// <summary>The replica's node.</summary>
    public string NodeId { get; }

    /// <summary>When it gets a batch.</summary>
    public ReplicaMode Mode { get; }

    /// <summary>Comes before the first push: the LSN at which pushes begin, and the last durable one.</summary>
    public void Begin(long nextLsn, long durableLsn);

    /// <summary>Queues a push. False if the replica is too slow, which ends its feed.</summary>
    public bool TryPush(FeedPush push);

    /// <summary>Nothing more will be pushed.</summary>
    public void Complete();
}
