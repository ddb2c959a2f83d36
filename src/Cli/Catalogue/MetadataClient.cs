using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Cli.Catalogue;

/// <summary>Reads and changes a cluster's metadata with the client secret.</summary>
internal static class MetadataClient
{
    /// <summary>Every page of a list.</summary>
    public static async Task<IReadOnlyList<T>> AllAsync<T>(
        ClusterApi cluster, string kind, Func<MetadataAnswer, IReadOnlyList<T>?> page, CancellationToken cancellationToken)
    {
        var all = new List<T>();
        string? after = null;
        var first = $"{kind}{(kind.Contains('?', StringComparison.Ordinal) ? '&' : '?')}max=1000";
        do
        {
            var answer = await AskAsync(
                cluster, $"{first}{(after is null ? "" : $"&after={Uri.EscapeDataString(after)}")}", cancellationToken);
            all.AddRange(page(answer) ?? []);
            after = answer.Next;
        }
        while (after is not null);

        return all;
    }

    /// <summary>One read. The gateway finds a node by itself; without it, the nodes are asked until one responds.</summary>
    public static Task<MetadataAnswer> AskAsync(ClusterApi cluster, string path, CancellationToken cancellationToken) =>
        AskAsync<MetadataAnswer>(cluster, path, cancellationToken);

    /// <summary>The same for a route that has a response of its own.</summary>
    public static async Task<T> AskAsync<T>(ClusterApi cluster, string path, CancellationToken cancellationToken) =>
        (await FirstResponseAsync<T>(cluster, $"metadata/{path}", cancellationToken)).Response;

    /// <summary>Writes commands, all or none. It warns on standard error of a removal that a secondary lacks.</summary>
    public static async Task<MetadataCommandsResponse> WriteAsync(
        ClusterApi cluster, IReadOnlyList<MetadataCommand> commands, CancellationToken cancellationToken)
    {
        var written = await PostAsync<MetadataCommandsResponse>(
            cluster, "commands", new MetadataCommandsRequest(commands), cancellationToken);
        foreach (var secondary in written.Unaware ?? [])
        {
            await Machine.Error.WriteLineAsync(Printable.Plain(
                $"Warning: the secondary {secondary} has not heard of this change, or has not confirmed it yet. "
                + "If it is promoted before it has caught up, repeat the command there."));
        }

        return written;
    }

    /// <summary>Sends a change once, to a server that has just responded.</summary>
    public static async Task<T> PostAsync<T>(ClusterApi cluster, string path, object body, CancellationToken cancellationToken)
    {
        var server = cluster.Cluster.Profile.Gateway
            ?? (await FirstResponseAsync<MetadataAnswer>(cluster, "metadata/nodes?max=1", cancellationToken)).Server;
        return await cluster.PostAsync<T>(server, $"metadata/{path}", body, cancellationToken);
    }

    /// <summary>Reads any route that every node serves, and says who responded.</summary>
    public static async Task<(Uri Server, T Response)> FirstResponseAsync<T>(
        ClusterApi cluster, string path, CancellationToken cancellationToken)
    {
        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            return (gateway, await cluster.NodeAsync<T>(gateway, path, cancellationToken));
        }

        var nodes = (await cluster.GetAsync<TopologyView>("api/topology", cancellationToken)).Nodes.Where(n => !n.Failed).ToList();
        for (var i = 0; i < nodes.Count; i++)
        {
            try
            {
                var node = nodes[i].Endpoint;
                return (node, await cluster.NodeAsync<T>(node, path, cancellationToken));
            }
            catch (NoAnswerException) when (i + 1 < nodes.Count)
            {
                // The next one may.
            }
        }

        throw new CannotLookException("There is no live node to query.", "Start one.");
    }
}
