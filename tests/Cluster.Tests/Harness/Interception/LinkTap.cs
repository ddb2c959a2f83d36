using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>A batch as a gateway has sent it.</summary>
internal sealed record TappedBatch(BatchHeader Header, RecordBatch Batch);

/// <summary>Gets a request and the node's handler. It may delay either, respond itself, or throw an <c>ApiException</c>.</summary>
internal delegate Task<TResponse> LinkInterceptor<in TRequest, TResponse>(TRequest request, Func<Task<TResponse>> node);

/// <summary>A <see cref="Tap"/> for the batches and fetches on a node's links. A call that the gateway cancels ends at once.</summary>
internal static class LinkTap
{
    /// <summary>Records each batch. A delay before the node lets later batches overtake it, which a link never does.</summary>
    public static LinkTap<TappedBatch> Batches(Server node, LinkInterceptor<TappedBatch, BatchResponse>? handle = null) =>
        new(node, LinkApi.Produce, ReadBatch, handle is null ? null : async (batch, next) => ProduceMessages.Write(
            await handle(batch, async () => ProduceMessages.ReadResponse(LinkMessages.Join(await next())))));

    /// <summary>Records each read and each poll for changes. A poll names no channels.</summary>
    public static LinkTap<SessionRequest> Fetches(Server node, LinkInterceptor<SessionRequest, SessionResponse>? handle = null) =>
        new(node, LinkApi.Fetch, FetchMessages.ReadRequest, handle is null ? null : async (fetch, next) => FetchMessages.Write(
            await handle(fetch, async () => FetchMessages.ReadResponse(LinkMessages.Join(await next())))));

    // A probe has no batch, and passes untapped.
    private static TappedBatch? ReadBatch(ReadOnlyMemory<byte> request)
    {
        var (header, batchAt) = ProduceMessages.ReadHeader(request.Span);
        return batchAt == request.Length ? null : new TappedBatch(header, RecordBatch.First(request[batchAt..]));
    }
}

/// <summary>The calls of one API on a node's links. Newer taps come first.</summary>
internal sealed class LinkTap<TRequest>
{
    private readonly Server _node;
    private readonly LinkApi _api;
    private readonly Func<ReadOnlyMemory<byte>, TRequest?> _read;
    private readonly LinkInterceptor<TRequest, IReadOnlyList<ReadOnlyMemory<byte>>>? _handle;

    public LinkTap(
        Server node,
        LinkApi api,
        Func<ReadOnlyMemory<byte>, TRequest?> read,
        LinkInterceptor<TRequest, IReadOnlyList<ReadOnlyMemory<byte>>>? handle)
    {
        (_node, _api, _read, _handle) = (node, api, read, handle);
        node.Links.Middleware.Add(Intercept);
    }

    public List<TRequest> Requests { get; } = [];

    public int Count => Requests.Count;

    public void Remove() => _node.Links.Middleware.Remove(Intercept);

    private LinkCall Intercept(LinkApi api, LinkCall next) => api != _api ? next : (bytes, ct) =>
    {
        // The link reuses its buffer when the call has ended.
        var copy = bytes.ToArray();
        if (_read(copy) is not { } request)
        {
            return next(copy, ct);
        }

        Requests.Add(request);
        return _handle is null ? next(copy, ct) : _handle(request, () => next(copy, ct)).WaitAsync(ct);
    };
}
