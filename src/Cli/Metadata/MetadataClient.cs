using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Metadata;

/// <summary>Reads and changes a cluster's metadata with the client secret.</summary>
internal static class MetadataClient
{
    /// <summary>Every page of a list.</summary>
    public static async Task<IReadOnlyList<T>> AllAsync<T>(
        ClusterApi cluster, HttpRoute<MetadataAnswer> list, Func<MetadataAnswer, IReadOnlyList<T>?> page,
        CancellationToken cancellationToken)
    {
        var all = new List<T>();
        string? after = null;
        var first = list.With(InQuery.Max, 1000);
        do
        {
            var answer = await AskAsync(cluster, first.With(InQuery.After, after), cancellationToken);
            all.AddRange(page(answer) ?? []);
            after = answer.Next;
        }
        while (after is not null);

        return all;
    }

    /// <summary>The same for a route that has a response of its own.</summary>
    public static async Task<T> AskAsync<T>(ClusterApi cluster, HttpRoute<T> route, CancellationToken cancellationToken) =>
        (await FirstResponseAsync(cluster, route, cancellationToken)).Response;

    /// <summary>Writes commands, all or none. It warns on standard error of a removal that a secondary lacks.</summary>
    public static async Task<MetadataCommandsResponse> WriteAsync(
        ClusterApi cluster, IReadOnlyList<MetadataCommand> commands, CancellationToken cancellationToken)
    {
        var route = MetadataRoutes.WriteCatalogue.Sending(new MetadataCommandsRequest(commands));
        var written = await PostAsync(cluster, route, cancellationToken);
        foreach (var secondary in written.Unaware ?? [])
        {
            await Machine.Error.WriteLineAsync(Printable.Plain(
                $"Warning: the secondary {secondary} has not heard of this change, or has not confirmed it yet. "
                + "If it is promoted before it has caught up, repeat the command there."), cancellationToken);
        }

        return written;
    }

    /// <summary>Sends a change once, to a server that has just responded.</summary>
    public static async Task<T> PostAsync<T>(ClusterApi cluster, HttpRoute<T> route, CancellationToken cancellationToken)
    {
        var server = cluster.Cluster.Profile.Gateway
            ?? (await FirstResponseAsync(cluster, MetadataRoutes.ListNodes.With(InQuery.Max, 1), cancellationToken)).Server;
        return await cluster.NodeAsync(server, route, cancellationToken);
    }

    /// <summary>Reads any route that every node serves, and says who responded.</summary>
    public static async Task<(Uri Server, T Response)> FirstResponseAsync<T>(
        ClusterApi cluster, HttpRoute<T> route, CancellationToken cancellationToken)
    {
        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            return (gateway, await cluster.NodeAsync(gateway, route, cancellationToken));
        }

        var topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var nodes = topology.Nodes.Where(n => !n.Failed).ToList();
        for (var i = 0; i < nodes.Count; i++)
        {
            try
            {
                var node = nodes[i].Endpoint;
                return (node, await cluster.NodeAsync(node, route, cancellationToken));
            }
            catch (NoAnswerException) when (i + 1 < nodes.Count)
            {
                // The next one may.
            }
        }

        throw new CannotLookException("There is no live node to query.", "Start one.");
    }
}
