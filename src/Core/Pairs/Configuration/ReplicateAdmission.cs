using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Configuration;

/// <summary>What a cluster takes from its own clients, by how it replicates.</summary>
public static class ReplicateAdmission
{
    /// <summary>Whether several clusters are configured, this one among them. One that the configuration has dropped replicates with nobody.</summary>
    public static bool Replicates(ReplicateConfiguration? configuration, string clusterId) =>
        configuration is { Clusters.Count: > 1 } && configuration.Find(clusterId) is not null;

    /// <summary>Null where a client may broadcast to <paramref name="vchannels"/>.</summary>
    public static ApiError? CheckBroadcast(ReplicateConfigurationMeta meta, string clusterId, Supersession? superseded, IReadOnlyList<string> vchannels)
    {
        ArgumentNullException.ThrowIfNull(meta);
        ArgumentNullException.ThrowIfNull(vchannels);
        if (ReplicateRoles.RoleOf(meta.Configuration, clusterId) == ClusterRole.Secondary)
        {
            return ApiError.ReplicateViolation("This cluster is a secondary: send broadcasts to its primary.");
        }

        if (superseded is not null)
        {
            return Refusal(superseded);
        }

        // Its other copies would reach the target naming a channel that corresponds to none there.
        var named = Replicates(meta.Configuration, clusterId) ? meta.Configuration!.Find(clusterId)!.PChannels : null;
        return named is not null && vchannels.FirstOrDefault(v => !named.Contains(VChannels.ChannelOf(v), StringComparer.Ordinal)) is { } unnamed
            ? ApiError.ReplicateViolation(
                $"Channel {VChannels.ChannelOf(unnamed)} is not in the replicate configuration yet: "
                + "send a configuration that lists it for every cluster.")
            : null;
    }

    /// <summary>
    /// Null unless a superseded cluster is asked to go on replicating to the cluster that replaced it. Any new configuration ends the
    /// supersession, so both clusters would accept writes.
    /// </summary>
    public static ApiError? CheckConfiguration(ReplicateConfiguration? incoming, string clusterId, Supersession? superseded) =>
        superseded is { By: var by } && CdcTaskRules.HasEdge(incoming, clusterId, by)
            ? ApiError.ReplicateViolation(
                $"Cluster {by} was promoted in place of this one and accepts no records from it. Attach this cluster to {by}, "
                + $"or send a configuration without {by} first.")
            : null;

    /// <summary>What a client is told by a cluster that was superseded.</summary>
    public static ApiError Refusal(Supersession superseded)
    {
        ArgumentNullException.ThrowIfNull(superseded);
        return ApiError.ReplicateViolation(
            $"Cluster {superseded.By} was promoted in place of this one: write there. `baton status` says how to restore the pair.");
    }
}
