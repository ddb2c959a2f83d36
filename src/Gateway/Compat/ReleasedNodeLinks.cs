using System.Runtime.CompilerServices;
using Baton.Core.Ids;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Compat;

/// <summary>The gateway's links. Calls to a node before 0.5.0, which declines the link, are translated to that node's routes.</summary>
internal sealed class ReleasedNodeLinks(NodeConnections nodes, TimeProvider time, IdSource ids) : ILinks
{
    private readonly Dictionary<LinkPeer, ProduceStream> _streams = [];
    private readonly ConditionalWeakTable<ILink, HttpFetchSession> _fetches = [];
    private readonly Lock _gate = new();

    public ILink To(LinkPeer node) => new Link(this, node, nodes.Links.To(node));

    private async Task<ReadOnlyMemory<byte>> CallAsync(
        LinkPeer node, ILink link, LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        try
        {
            return await link.CallAsync(api, request, ct);
        }
        catch (LinkException e) when (e.Fault == LinkFault.Declined && api == LinkApi.Produce)
        {
            return await StreamTo(node).SendAsync(request, ct);
        }
        catch (LinkException e) when (e.Fault == LinkFault.Declined && api == LinkApi.Fetch)
        {
            // As on a node, a session lasts as long as its link.
            return await _fetches.GetValue(link, _ => new HttpFetchSession(node, nodes, time, ids)).SendAsync(request, ct);
        }
    }

    private ProduceStream StreamTo(LinkPeer node)
    {
        lock (_gate)
        {
            foreach (var (closed, _) in _streams.Where(s => s.Value.IsClosed))
            {
                _streams.Remove(closed);
            }

            return _streams.GetValueOrDefault(node) ?? (_streams[node] = new ProduceStream(node, nodes));
        }
    }

    private sealed class Link(ReleasedNodeLinks links, LinkPeer node, ILink link) : ILink
    {
        public bool ReadsSenders => link.ReadsSenders;

        public Task<ReadOnlyMemory<byte>> CallAsync(LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct) =>
            links.CallAsync(node, link, api, request, ct);
    }
}
