using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Metadata.Partitions;

/// <summary>
/// Takes the names from the topology, or else from the metadata leader, or else from any node's copy. It never fails: commands are needed
/// most in an outage, and then go on with stored names.
/// </summary>
internal static class PartitionNamesReader
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    /// <summary><c>--internals</c>.</summary>
    public static Option<bool> Internals { get; } = new("--internals") { Description = "Show stored channel names and LSNs." };

    /// <summary>With the names of deleted topics, for old texts and logs. The control plane may be down too.</summary>
    public static async Task<PartitionNames> ReadAsync(ClusterApi cluster, CancellationToken ct)
    {
        var (topology, _) = await TryAsync(end => GetAsync(limit => cluster.CallAsync(TopologyRoutes.ReadTopology, limit), end), ct);
        return await ReadMetadataAsync(cluster, topology, ct);
    }

    /// <summary>For the channels of a topology.</summary>
    public static async Task<PartitionNames> ReadAsync(ClusterApi cluster, TopologyView topology, CancellationToken ct) =>
        HasAllNames(topology) ? new(topology.Channels, [], []) : await ReadMetadataAsync(cluster, topology, ct);

    /// <summary>For servers' sentences. It reads nothing unless they have stored names, as old timeline entries do.</summary>
    public static async Task<PartitionNames> ForTextsAsync(ClusterApi cluster, IEnumerable<string?> texts, CancellationToken ct) =>
        texts.OfType<string>().Any(PartitionNames.HasStoredName) ? await ReadAsync(cluster, ct) : PartitionNames.None;

    /// <summary>One such sentence, with Kafka names.</summary>
    public static async Task<string> InTextAsync(ClusterApi cluster, string text, CancellationToken ct) =>
        (await ForTextsAsync(cluster, [text], ct)).InText(text);

    private static bool HasAllNames(TopologyView topology) => topology.Channels.All(c => c.TopicId is null || c.Topic is not null);

    private static async Task<PartitionNames> ReadMetadataAsync(ClusterApi cluster, TopologyView? topology, CancellationToken ct)
    {
        var channels = topology?.Channels ?? [];
        List<Uri> nodes = [.. (topology?.Nodes ?? []).OrderBy(n => n.Failed).Select(n => n.Endpoint)];
        if ((cluster.Cluster.Profile.Gateway ?? nodes.FirstOrDefault()) is not { } first)
        {
            return new(channels, [], []) { Failure = "There is no gateway or node to read the metadata from." };
        }

        var (names, failure) = await TryAsync(end => ReadFromAsync(cluster, first, isLocal: false, channels, end), ct);
        return names ?? await ReadAnyCopyAsync(cluster, nodes, channels, ct)
            ?? new(channels, [], []) { Failure = $"The metadata could not be read. {failure}" };
    }

    private static async Task<PartitionNames?> ReadAnyCopyAsync(
        ClusterApi cluster, List<Uri> nodes, IReadOnlyList<ChannelView> channels, CancellationToken ct)
    {
        using var found = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var copies = await Task.WhenAll(nodes.Select(async node =>
        {
            var (names, _) = await TryAsync(_ => ReadFromAsync(cluster, node, isLocal: true, channels, found.Token), ct);
            if (names is not null)
            {
                await found.CancelAsync();
            }

            return names;
        }));
        return copies.FirstOrDefault(names => names is not null);
    }

    private static async Task<PartitionNames> ReadFromAsync(
        ClusterApi cluster, Uri server, bool isLocal, IReadOnlyList<ChannelView> channels, CancellationToken ct)
    {
        Task<MetadataAnswer> PageAsync(HttpRoute<MetadataAnswer> route, CancellationToken end) =>
            GetAsync(limit => cluster.NodeAsync(server, route, limit), end);

        var list = MetadataRoutes.ListTopics.With(InQuery.Local, isLocal);
        var page = await PageAsync(list, ct);
        List<TopicView> topics = [.. page.Topics ?? []];
        while (page.Next is { } after)
        {
            page = await PageAsync(list.With(InQuery.After, after), ct);
            topics.AddRange(page.Topics ?? []);
        }

        // If this fails, only the names of deleted topics stay as they are stored.
        var (deleted, _) = await TryAsync(end => PageAsync(MetadataRoutes.ListDeletedTopics.With(InQuery.Local, isLocal), end), ct);
        return new(channels, topics, deleted?.DeletedTopics ?? []);
    }

    private static async Task<T> GetAsync<T>(Func<CancellationToken, Task<T>> get, CancellationToken ct)
    {
        using var limit = new Deadline(RequestTimeout, Machine.Time, ct);
        return await get(limit.Token);
    }

    private static async Task<(T? Result, string? Failure)> TryAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken ct)
        where T : class
    {
        try
        {
            return (await read(ct), null);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return (null, e.Message);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return (null, $"There was no response within {Lines.Span(RequestTimeout.TotalMilliseconds)}.");
        }
    }
}
