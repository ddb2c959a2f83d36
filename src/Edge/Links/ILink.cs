using Baton.Core.Runtime.Errors;

namespace Baton.Edge.Links;

/// <summary>What a call on a link is for. Each API has its own send queue, so that none waits behind the bytes of another.</summary>
public enum LinkApi : byte
{
    /// <summary>The link's own pings.</summary>
    None = 0,

    /// <summary>A Kafka record batch.</summary>
    Produce = 1,

    /// <summary>A consumer's fetch.</summary>
    Fetch = 2,

    /// <summary>A request to one of the node's routes, such as a coordinator's: see <see cref="HttpCalls"/>.</summary>
    Http = 3,

    /// <summary>A follower's calls for its replicas.</summary>
    Replicate = 4,

    /// <summary>A node's calls for the metadata log.</summary>
    Metadata = 5,
}

/// <summary>Calls to one node. The node sends only responses, so a caller bounds what it receives by what it asks for.</summary>
public interface ILink
{
    /// <summary>Queues a request before it returns. The requests of one API and flow reach their handler in that order.</summary>
    /// <param name="api">Selects the handler.</param>
    /// <param name="request">Its bytes, in pieces, or a <see cref="FlowRequest"/>. They are not read after the task has ended.</param>
    /// <param name="ct">Ends the call at once, and cancels its handler. The request may have taken effect.</param>
    /// <returns>The response, in an array of its own.</returns>
    /// <exception cref="ApiException">The handler failed, or the node rejected the request.</exception>
    /// <exception cref="LinkException">The link has ended.</exception>
    public Task<ReadOnlyMemory<byte>> CallAsync(LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct);
}

/// <summary>A process' links.</summary>
public interface ILinks
{
    /// <summary>The link to a node. It accepts calls while it connects. After it has ended, this returns a new one.</summary>
    public ILink To(LinkPeer node);
}

/// <summary>Serves one API on one link. If it is <see cref="IDisposable"/>, it is disposed of after the link's last call.</summary>
public interface ILinkHandler
{
    /// <summary>Starts on the link's read loop, in the order of arrival. It must not block or compute for long before it awaits.</summary>
    /// <param name="request">Valid until the task ends.</param>
    /// <param name="ct">The caller has cancelled, the link has ended, or the node is stopping.</param>
    /// <returns>The response, in pieces that nobody changes afterwards.</returns>
    /// <exception cref="ApiException">Is sent to the caller.</exception>
    public Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct);

    /// <summary>A request that begins with <paramref name="start"/> was rejected, because the node had no memory for it.</summary>
    public void OnOverloaded(ReadOnlySpan<byte> start, ApiError error)
    {
    }
}

/// <summary>A node to link to.</summary>
/// <param name="NodeId">Its id, or empty for any node of the cluster. Another server at its address gets no call.</param>
/// <param name="Endpoint">Its address.</param>
/// <param name="Incarnation">If known. A higher one replaces the link, whose host may have died without closing it.</param>
public sealed record LinkPeer(string NodeId, Uri Endpoint, long? Incarnation = null);
