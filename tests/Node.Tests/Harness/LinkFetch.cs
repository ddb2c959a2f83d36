using Baton.Core.Http.Messages;
using Baton.Edge.Fetch;
using Baton.Edge.Links;

namespace Baton.Node.Tests.Harness;

/// <summary>Reads a node's partitions as a gateway does.</summary>
internal static class LinkFetch
{
    private const int RoomBytes = 32 * 1024 * 1024;

    /// <summary>One read of each channel, without a wait.</summary>
    public static async Task<(FetchedChannel Head, byte[] Batches)[]> FetchAsync(this TestNode node, FetchRequest request)
    {
        var call = FetchMessages.Write(new SessionRequest(default, request, RoomBytes));
        var response = FetchMessages.ReadResponse(await node.Link.CallAsync(LinkApi.Fetch, call, default));
        return [.. response.Reads.Select(read => (read.Found, read.Batches[0].ToArray()))];
    }
}
