using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Overload;

/// <summary>Counts the failovers and promotions since its start. The first cluster is the primary.</summary>
internal sealed class FailoverCount(LocalCluster[] clusters, TopologyView[] topologies, WitnessRecord? witness)
{
    private const int TimelineEntries = 1_000;

    private readonly DateTimeOffset _began = DateTimeOffset.UtcNow;

    public static async Task<FailoverCount> StartAsync(LocalCluster[] clusters, bool hasWitness, CancellationToken ct) => new(
        clusters,
        await Task.WhenAll(clusters.Select(c => c.Client.TopologyAsync(ct))),
        hasWitness ? await ReadWitnessAsync(clusters[0], ct) : null);

    /// <summary>The primary is allowed one failover for each of <paramref name="kills"/>.</summary>
    public async Task AddToAsync(Budgets budgets, int kills, CancellationToken ct)
    {
        foreach (var (cluster, before) in clusters.Zip(topologies))
        {
            var timeline = (await cluster.Client.TimelineAsync(TimelineEntries, ct)).Where(e => e.At >= _began).OrderBy(e => e.At).ToList();
            timeline.ForEach(e => Console.WriteLine($"{e.At:HH:mm:ss} cluster {cluster.ClusterId}, {e.Kind}: {e.Summary}"));
            var after = await cluster.Client.TopologyAsync(ct);
            var terms = before.Channels.Join(after.Channels, c => c.Name, c => c.Name, (b, a) => a.Term - b.Term, StringComparer.Ordinal);
            var allowed = cluster == clusters[0] ? kills : 0;
            budgets.AddCount($"cluster {cluster.ClusterId}: failovers", timeline.Count(e => e.Kind == "failover"), allowed);
            budgets.AddCount($"cluster {cluster.ClusterId}: most new terms of any channel", (int)terms.Max(), allowed);
        }

        if (witness is not null)
        {
            var now = await ReadWitnessAsync(clusters[0], ct);
            budgets.AddCount("promotions", (int)(now.Epoch - witness.Epoch), 0);

            // A primary that went on alone was not measured under RPO 0.
            budgets.AddCount("the witness's list of secondaries has changed", now.Version == witness.Version ? 0 : 1, 0);
        }
    }

    private static async Task<WitnessRecord> ReadWitnessAsync(LocalCluster cluster, CancellationToken ct)
    {
        var status = (await cluster.Client.GetAsync<MirrorStatus>("api/mirror", ct)).Value.Witness;
        return status?.Record ?? throw new InvalidOperationException($"The witness could not be read. {status?.Problem}");
    }
}
