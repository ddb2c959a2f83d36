using Baton.Cli.Clusters;
using Baton.Core.Api;

namespace Baton.Cli.Catalogue;

/// <summary>Reads a cluster's metadata with the client secret.</summary>
internal static class MetadataClient
{
    /// <summary>Every page of a list.</summary>
    public static async Task<IReadOnlyList<T>> AllAsync<T>(
        ClusterApi cluster, string kind, Func<MetadataAnswer, IReadOnlyList<T>?> page, CancellationToken cancellationToken)
    {
        var all = new List<T>();
        string? after = null;
        do
        {
            var answer = await AskAsync(
                cluster, $"{kind}?max=1000{(after is null ? "" : $"&after={Uri.EscapeDataString(after)}")}", cancellationToken);
            all.AddRange(page(answer) ?? []);
            after = answer.Next;
        }
        while (after is not null);

        return all;
    }

    /// <summary>One read. The gateway finds a node by itself; without it, the nodes are asked until one responds.</summary>
    public static async Task<MetadataAnswer> AskAsync(ClusterApi cluster, string path, CancellationToken cancellationToken)
    {
        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            return await cluster.NodeAsync<MetadataAnswer>(gateway, $"metadata/{path}", cancellationToken);
        }

        var nodes = (await cluster.GetAsync<TopologyView>("api/topology", cancellationToken)).Nodes.Where(n => !n.Failed).ToList();
        for (var i = 0; i < nodes.Count; i++)
        {
            try
            {
                return await cluster.NodeAsync<MetadataAnswer>(nodes[i].Endpoint, $"metadata/{path}", cancellationToken);
            }
            catch (NoAnswerException) when (i + 1 < nodes.Count)
            {
                // The next one may.
            }
        }

        throw new CannotLookException("No node lives that could be asked.", "Start one.");
    }
}
