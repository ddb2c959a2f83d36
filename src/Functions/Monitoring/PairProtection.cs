using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Time;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary>Whether the pair would outlast the loss of its primary, as far as this cluster can tell.</summary>
internal sealed class PairProtection(
    ReplicateConfigurationStore configurations, MirrorNodes nodes, WitnessHealth witness, ClusterOptions cluster, TimeProvider time)
{
    /// <summary>Longer than the timeouts of the calls to a node and to the witness, whose errors say more.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>Why the pair is unprotected, in whole sentences. Null if it is protected, or if this is a single cluster.</summary>
    public async Task<string?> FindProblemAsync(CancellationToken ct) => await configurations.ReadAsync(ct) switch
    {
        { Superseded: not null } or { Role: PairRole.Replaced } => "Another cluster was promoted, and this one does not follow it yet.",
        { Role: PairRole.Promoted } or { Standing.Replicates: false, Meta.ForceUpdated: true } =>
            cluster.IsSingle ? null : "This cluster has had no secondary since its promotion.",
        { Standing.Replicates: false } => cluster.IsPaired ? "This cluster was deployed for a pair, and is not attached." : null,
        { Role.Topics: not null } => await CheckMirroringAsync(ct),

        // A pair that mirrors no topics has only replication tasks, which have their own metrics.
        _ => null,
    };

    private async Task<string?> CheckMirroringAsync(CancellationToken cancellationToken)
    {
        using var limit = new Deadline(Timeout, time, cancellationToken);
        try
        {
            var mirroring = nodes.StatusAsync(withPartitions: false, limit.Token);
            var checking = witness.CheckAsync(mirroring, limit.Token);
            await Task.WhenAll(mirroring, checking);
            var status = await mirroring;

            // Without a link, the nodes could not be checked. A topic that is being added leaves the others protected.
            var isMirroring = status.Links.Count > 0 && status.Links.All(link => link.IsConnected || link.LacksOnlyAddedTopics);
            return (await checking)?.Problem ?? (isMirroring ? null : string.Join(' ', status.Problems));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"The nodes or the witness did not respond within {Timeout.TotalSeconds} s.";
        }
    }
}
