using Baton.Core.Mirror;
using Baton.Core.Witness;

namespace Baton.Simulation.Tests.Witness;

/// <summary>What clients were told, and the invariants of a pair with a witness. It sees all regions at once.</summary>
internal sealed class WitnessChecks(WitnessWorld world, LogRecord first)
{
    private readonly LogRecord[] _acknowledged = [first, first, first];

    /// <summary>Every channel has acknowledged a record that was written after this tick.</summary>
    public long WrittenSince => Math.Min(_acknowledged[0].WrittenAt, Math.Min(_acknowledged[1].WrittenAt, _acknowledged[2].WrittenAt));

    /// <summary>The primary, if its row and the witness both say that the other cluster is its listed secondary.</summary>
    public PairedCluster? ProtectedPrimary => Array.Find(world.Clusters, cluster =>
        cluster.Row is { Role: PairRole.Primary, Witness.Phase: WitnessPhase.Protected }
        && cluster.Peer.Row is { IsPrimary: false, Witness: not null }
        && world.Blob.Record is { InSync.Count: 1 } record && record.Primary == cluster.Id);

    /// <summary>Whether the primary, or a listed secondary, reaches a witness that both clusters have.</summary>
    public bool MustWrite => world.Blob.Record is { } record && Array.Exists(world.Clusters, cluster =>
        cluster is { IsUp: true, Row.Witness.IsShared: true } && world.ReachesWitness(cluster)
        && (cluster.Row.Role is PairRole.Secondary { Source.ClusterId: var source }
            ? record.ClaimedBy(cluster.Id, source, 0)
            : WitnessRules.OwnedBy(record, cluster.Id, 0)) is not null);

    public void Acknowledged(PairedCluster cluster, int channel, LogRecord record)
    {
        world.Note("acknowledged")?.Add($"channel {channel} {record}");
        var latest = _acknowledged[channel];
        if (record.Contains(latest))
        {
            _acknowledged[channel] = record;
        }
        else if (!latest.Contains(record))
        {
            // A former primary may still deliver a response for a record that its successor has. Any other one forks the log.
            var invariant = record.Epoch.Number <= latest.Epoch.Number ? Invariant.OneClusterAcknowledges : Invariant.WriteIsKept;
            world.Check(invariant, holds: false, () => $"{cluster.Id} acknowledges {record} on channel {channel}, and lacks {latest}");
        }

        CheckListed(channel);
    }

    /// <summary>A successor that removes the witness before it has taken it leaves a listing, which no cluster reads.</summary>
    public void CheckListed(int channel)
    {
        if (world.Blob.Record is { InSync: [var id] } && world.Clusters[id[0] - 'a'] is { Row.Witness: not null } listed
            && !listed.Logs[channel].Contains(_acknowledged[channel]))
        {
            world.Check(
                Invariant.ListedSecondaryHasEveryWrite, holds: false, () => $"{id} lacks {_acknowledged[channel]} of channel {channel}");
        }
    }

    /// <summary>At the end, both clusters have every acknowledged record.</summary>
    public void CheckKept()
    {
        foreach (var cluster in world.Clusters)
        {
            var isKept = cluster.Logs.Zip(_acknowledged).All(pair => pair.First.Contains(pair.Second));
            world.Check(Invariant.WriteIsKept, isKept, () => $"{cluster.Id} lacks an acknowledged record");
        }
    }
}
