using Baton.Core.Cluster;
using Baton.Node.Channels;
using Baton.Node.Replicas.Feed;

namespace Baton.Node.Replicas.Links;

/// <summary>One channel's feed on a link. It ends when the link's queue is full; the replica then fetches what it missed.</summary>
internal sealed class LinkSubscriber(LinkSocket socket, long call, LedChannel led, string nodeId, ReplicaMode mode, long maxQueuedBytes)
    : IFeedSubscriber
{
    private long _trimmedLsn = 1;
    private volatile bool _hasEnded;

    /// <inheritdoc/>
    public string NodeId { get; } = nodeId;

    /// <inheritdoc/>
    public ReplicaMode Mode { get; } = mode;

    /// <summary>The channel.</summary>
    public LedChannel Led { get; } = led;

    /// <inheritdoc/>
    public void Begin(long nextLsn, long durableLsn) =>
        socket.Send(new LinkFrame(LinkFrameKind.Result, call, Led.Term, nextLsn, durableLsn));

    /// <inheritdoc/>
    public bool TryPush(FeedPush push)
    {
        if (socket.QueuedBytes > maxQueuedBytes)
        {
            End("this node reads its feeds too slowly");
            return false;
        }

        socket.Send(push.Batch is { } batch
            ? new LinkFrame(LinkFrameKind.Batch, call, Led.Term, Body: batch)
            : new LinkFrame(LinkFrameKind.Durable, call, Lsn: push.DurableLsn));
        return true;
    }

    /// <inheritdoc/>
    public void Complete() => End("the leader ended the feed");

    /// <summary>Tells the replica if the log's first LSN has moved. One caller at a time.</summary>
    public void SendTrim()
    {
        if (!_hasEnded && Led.History.ErasedBelowLsn is var lsn && lsn > _trimmedLsn)
        {
            socket.Send(new LinkFrame(LinkFrameKind.Trimmed, call, Lsn: _trimmedLsn = lsn));
        }
    }

    private void End(string reason)
    {
        if (!_hasEnded)
        {
            _hasEnded = true;
            socket.Send(LinkFrame.Failure(call, reason));
        }
    }
}
