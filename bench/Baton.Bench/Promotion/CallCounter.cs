using System.Globalization;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Promotion;

/// <summary>What one cluster was asked while something ran.</summary>
/// <param name="Storage">Calls to its storage account as "METHOD address", without those of the Durable extension, which polls.</param>
/// <param name="Nodes">Requests that its nodes completed, by route.</param>
/// <param name="Elapsed">How long it ran.</param>
internal sealed record Calls(IReadOnlyList<string> Storage, IReadOnlyDictionary<string, int> Nodes, TimeSpan Elapsed)
{
    public int NodeRequests => Nodes.Values.Sum();

    /// <summary>Requests of the other cluster.</summary>
    public int MirrorRequests => Nodes.Where(r => r.Key.StartsWith("/mirror/", StringComparison.Ordinal)).Sum(r => r.Value);

    /// <summary>Storage calls for the log or the manifest of a channel whose name begins with <paramref name="prefix"/>.</summary>
    public IEnumerable<string> OfChannels(string prefix) =>
        Storage.Where(c => c.Contains($"/{prefix}", StringComparison.Ordinal) || c.Contains($"'{prefix}", StringComparison.Ordinal));
}

/// <summary>Counts a cluster's calls from outside: in Azurite's request log, and in the metrics of its nodes.</summary>
internal sealed class CallCounter(LocalCluster cluster, string storageLog)
{
    private const string Sample = "baton_node_requests_total{route=\"";

    public async Task<Calls> CountAsync(Func<Task> run, CancellationToken ct)
    {
        var before = await RequestsAsync(ct);
        var began = DateTimeOffset.UtcNow;
        await run();
        var ended = DateTimeOffset.UtcNow;
        var after = await RequestsAsync(ct);
        var nodes = after.ToDictionary(r => r.Key, r => r.Value - before.GetValueOrDefault(r.Key), StringComparer.Ordinal);
        return (await StorageCallsAsync(began, ended, ct)) with { Nodes = nodes };
    }

    /// <summary>Only the storage calls, which takes no CPU from the nodes.</summary>
    public async Task<Calls> StorageCallsAsync(DateTimeOffset began, DateTimeOffset ended, CancellationToken ct)
    {
        var storage = from line in await File.ReadAllLinesAsync(storageLog, ct)
                      let fields = line.Split(' ', 5)
                      let at = long.Parse(fields[0], CultureInfo.InvariantCulture)
                      where at >= began.ToUnixTimeMilliseconds() && at <= ended.ToUnixTimeMilliseconds()
                      where fields[4].StartsWith($"/{cluster.Secrets.Account.Name}/", StringComparison.Ordinal)
                      where !fields[4].Contains(Idle.StorageUse.Hub, StringComparison.OrdinalIgnoreCase)
                      select $"{fields[3]} {Uri.UnescapeDataString(fields[4])}";
        return new Calls([.. storage], new Dictionary<string, int>(StringComparer.Ordinal), ended - began);
    }

    private async Task<Dictionary<string, int>> RequestsAsync(CancellationToken ct)
    {
        var samples = from line in await NodeScraper.ScrapeAsync(cluster, ct)
                      where line.StartsWith(Sample, StringComparison.Ordinal)
                      let route = line.Split('"')[1]
                      where route != "/metrics"
                      select (Route: route, Count: int.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture));
        return samples.AggregateBy(s => s.Route, 0, (sum, s) => sum + s.Count, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
    }
}
