using System.Globalization;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Cost;

/// <summary>The work of the disk replicas of all nodes. A count is null if no node exports it.</summary>
/// <param name="Messages">Messages with records, from leaders to followers.</param>
/// <param name="Fsyncs">Of the followers' files.</param>
internal sealed record ReplicationCounts(double? Messages, double? Fsyncs)
{
    /// <summary>The totals since the nodes started.</summary>
    public static async Task<ReplicationCounts> ReadAsync(LocalCluster cluster, CancellationToken ct)
    {
        var samples = (await NodeScraper.ScrapeAsync(cluster, ct)).ToLookup(line => line.Split(' ', '{')[0], StringComparer.Ordinal);
        return new ReplicationCounts(Total("baton_replica_messages_total"), Total("baton_replica_fsyncs_total"));

        double? Total(string name) => samples.Contains(name)
            ? samples[name].Sum(line => double.Parse(line.AsSpan(line.LastIndexOf(' ')), CultureInfo.InvariantCulture))
            : null;
    }

    public ReplicationCounts PerSecondSince(ReplicationCounts before, TimeSpan elapsed) =>
        new((Messages - (before.Messages ?? 0)) / elapsed.TotalSeconds, (Fsyncs - (before.Fsyncs ?? 0)) / elapsed.TotalSeconds);
}
