using System.Diagnostics.Metrics;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>Records that another cluster was promoted in this one's place: in the configuration's row, then on the timeline.</summary>
internal sealed class Supersessions(
    ReplicateConfigurationStore configurations,
    TimelineStore timeline,
    ReplicationOptions replication,
    TimeProvider time,
    ILogger<Supersessions> logger)
{
    private static readonly Meter Meter = new("Baton.Cdc");
    private static readonly Counter<long> Count = Meter.CreateCounter<long>(
        "baton_superseded_total", description: "Times that this cluster learned that another was promoted in its place.");

    /// <summary>
    /// Records it, if the row is still <paramref name="stored"/>. Of several promotions the first stays. A repeat writes only a higher
    /// <paramref name="epoch"/>, and the same timeline entry, which a crash may have left out.
    /// </summary>
    /// <exception cref="Azure.RequestFailedException">The row has changed: see <see cref="Hosting.ConditionalWrite"/>.</exception>
    public async Task RecordAsync(StoredConfiguration stored, string by, long broadcastId, long epoch, CancellationToken ct)
    {
        if (stored.Superseded is not { } superseded)
        {
            superseded = new Supersession(by, broadcastId, time.GetUtcNow(), replication.RefuseWritesWhenSuperseded);
            await configurations.ApplyAsync(stored, new PairEvent.Superseded(superseded, epoch), ct);
            Count.Add(1);
            logger.LogWarning(
                "Cluster {By} was promoted in place of this one (broadcast {BroadcastId}); rejecting client writes: {RefusesWrites}",
                superseded.By, superseded.BroadcastId, superseded.RefusesWrites);
        }
        else if (epoch > stored.Role?.Basis.SuccessorEpoch)
        {
            await configurations.ApplyAsync(stored, new PairEvent.Superseded(superseded, epoch), ct);
        }

        await timeline.AddAsync(
            new TimelineEntry(
                $"{TimelineKinds.Superseded}-{superseded.By}-{superseded.BroadcastId}",
                TimelineKinds.Superseded,
                superseded.At,
                $"Cluster {superseded.By} was promoted in place of this one. Replication to it has stopped"
                + $"{(superseded.RefusesWrites ? ", and client writes are rejected," : ", and client writes continue,")} "
                + "until an operator attaches or detaches this cluster. GET /api/salvage lists the unreplicated records."),
            ct);
    }
}
