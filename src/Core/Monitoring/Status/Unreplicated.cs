using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Status;

/// <summary>Data that a replicating cluster's configuration does not protect. Nothing fails for it, so no task reports it.</summary>
/// <param name="What">What is not protected.</param>
/// <param name="Fix">The command that protects it.</param>
public sealed record Unreplicated(string What, string Fix)
{
    /// <summary>What <paramref name="configuration"/> leaves out of the cluster of <paramref name="state"/>.</summary>
    public static IReadOnlyList<Unreplicated> In(ReplicateConfiguration? configuration, ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return In(configuration, state.ClusterId, state.PChannels.Select(c => (c.Key, c.Value.TopicId is not null)), state.NameOf);
    }

    /// <summary>What <paramref name="configuration"/> leaves out of a cluster. Empty where the cluster stands alone.</summary>
    /// <param name="configuration">The configuration in force.</param>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="channels">Its channels but that of the metadata.</param>
    /// <param name="nameOf">What people call a partition's channel; by default its own name.</param>
    public static IReadOnlyList<Unreplicated> In(
        ReplicateConfiguration? configuration,
        string clusterId,
        IEnumerable<(string Name, bool IsPartition)> channels,
        Func<string, string>? nameOf = null)
    {
        var source = ReplicateRoles.SourceOf(configuration, clusterId);
        var secondary = source is null ? ReplicateRoles.TargetsOf(configuration, clusterId).ElementAtOrDefault(0) : clusterId;
        if (secondary is null)
        {
            return [];
        }

        var attach = $"baton attach {secondary} --cluster {source ?? clusterId}";
        var listed = (configuration!.Find(clusterId)?.PChannels ?? []).ToHashSet(StringComparer.Ordinal);
        var byKind = channels.ToLookup(c => c.IsPartition, c => c.Name);
        List<Unreplicated> found = [];
        if (byKind[false].Where(c => !listed.Contains(c)).ToList() is { Count: > 0 } unlisted)
        {
            found.Add(new($"Not replicated, because the configuration does not list it: {InWords.Few(unlisted)}.", $"Run `{attach}`."));
        }

        if (configuration.Topics is null && byKind[true].ToList() is { Count: > 0 } partitions)
        {
            var byListing = partitions.ToLookup(listed.Contains, nameOf ?? (channel => channel));
            found.Add(new(
                "Topics are not mirrored, so consumer groups do not follow."
                    + Sentence("Replicated with other offsets", byListing[true])
                    + Sentence("Not replicated at all", byListing[false]),
                $"Run `{attach}`."));
        }

        return found;
    }

    private static string Sentence(string state, IEnumerable<string> partitions) =>
        partitions.ToList() is { Count: > 0 } names ? $" {state}: {InWords.Few(names)}." : "";
}
