using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Promotion;

/// <summary>The preconditions of a forced promotion that <c>promote</c> and the region drill share.</summary>
internal static class PromotionChecks
{
    /// <summary>The name of the witness's precondition.</summary>
    public const string WitnessAllows = "the witness allows it";

    /// <summary>The request that promotes the cluster.</summary>
    public static UpdateReplicateConfigurationRequest Request(ReplicateConfigurationView view) => new(
        new ReplicateConfiguration([view.Configuration?.Find(view.ClusterId) ?? new ReplicateCluster(view.ClusterId, null, null)]),
        ForceUpdate: true);

    /// <summary>Whether the cluster accepts a dry run, and whether its witness does; that is null if the witness was not asked.</summary>
    public static async Task<(Precondition Accepted, Precondition? Witness, PromotionReport? Expected)> DryRunAsync(
        ClusterApi cluster, ReplicateConfigurationView view, UpdateReplicateConfigurationRequest request, CancellationToken ct)
    {
        var asksWitness = view.Configuration?.Witness is not null && !request.IgnoreWitness;
        string refusal;
        try
        {
            var (accepted, expected) = await Preconditions.OfDryRunAsync(cluster, request, ct);
            if (accepted.Passed || !asksWitness)
            {
                return (accepted, asksWitness ? new(WitnessAllows, true, $"it lists {view.ClusterId} as in sync") : null, expected);
            }

            refusal = accepted.Detail;
        }
        catch (NoAnswerException e) when (asksWitness && e.Detail is not null)
        {
            refusal = e.Detail;
        }

        // The refusal is the witness's if the override ends it. That dry run also tells what the override would lose.
        var (overridden, loss) = await Preconditions.OfDryRunAsync(cluster, request with { IgnoreWitness = true }, ct);
        return (overridden, overridden.Passed ? new(WitnessAllows, false, refusal) : null, loss);
    }

    /// <summary>Whether every channel has a leader.</summary>
    public static async Task<Precondition> LeadersAsync(ClusterApi cluster, TopologyView topology, CancellationToken ct)
    {
        const string what = "every channel has a leader";
        var offline = topology.Channels.Where(c => c.Status == ChannelAvailability.Offline).Select(c => c.Name).ToList();
        if (offline.Count == 0)
        {
            var used = topology.Channels.Where(c => c.IsUnused != true).Select(c => c.Name);
            var count = new PartitionNames(topology.Channels, [], []).Count(used);
            return new(what, true, count, Forcible: true);
        }

        var names = await PartitionNamesReader.ReadAsync(cluster, topology, ct);
        return new(what, false, $"no leader for {names.Few(offline)}: the promotion would wait for a node", Forcible: true);
    }
}
