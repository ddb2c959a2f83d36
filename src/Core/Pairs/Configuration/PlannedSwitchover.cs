using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Configuration;

/// <summary>
/// A primary and its secondary change places while both live. Nothing that was acknowledged is lost, because the secondary gets all of it
/// before the configuration that turns the replication round.
/// </summary>
public static class PlannedSwitchover
{
    /// <summary>The secondary may lack records that are at most so old (milliseconds): clients wait until it has them.</summary>
    public const long MostLagMs = 10_000;

    /// <summary>The same clusters, with <paramref name="to"/> as the source of all others.</summary>
    public static ReplicateConfiguration Turned(ReplicateConfiguration configuration, string to)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var others = (configuration.Clusters ?? []).Where(c => !string.Equals(c?.ClusterId, to, StringComparison.Ordinal));
        return configuration with { Topology = new ReplicateTopology([.. others.Select(c => new ReplicateEdge(to, c?.ClusterId))]) };
    }

    /// <summary>Whether one cluster is the primary, and the other its secondary.</summary>
    /// <param name="id">This cluster.</param>
    /// <param name="configuration">How it replicates.</param>
    /// <param name="superseded">Which cluster was promoted in its place.</param>
    /// <param name="to">The secondary that is to be the primary.</param>
    public static IReadOnlyList<Precondition> CheckRoles(
        string id, ReplicateConfiguration? configuration, Supersession? superseded, string to)
    {
        var role = ReplicateRoles.RoleOf(configuration, id);
        var targets = ReplicateRoles.TargetsOf(configuration, id);
        Precondition isPrimary = new(
            $"{id} is the primary",
            role == ClusterRole.Primary && superseded is null,
            role == ClusterRole.Secondary ? $"it is a secondary of {ReplicateRoles.SourceOf(configuration, id)}: send the request there"
                : superseded is not null ? $"{superseded.By} was promoted in its place"
                : role.ToString().ToLowerInvariant());
        Precondition follows = new(
            $"{to} is its secondary",
            targets.Contains(to, StringComparer.Ordinal),
            targets.Count == 0 ? "it has no secondary" : $"its secondaries: {InWords.Few(targets)}");
        return [isPrimary, follows];
    }

    /// <summary>Whether <paramref name="to"/> mirrors every topic closely enough for writes to pause until it has the rest.</summary>
    public static Precondition CheckTopics(MirrorStatus status, string to)
    {
        ArgumentNullException.ThrowIfNull(status);
        var link = status.Links.FirstOrDefault(l => l.ClusterId == to);
        var isClose = link is { IsConnected: true, LagMs: < MostLagMs, AddedTopics: null };
        var unmirrored = UnmirroredTopics.DescribeSwitchover(status);
        var detail = isClose
            ? string.Create(CultureInfo.InvariantCulture, $"{status.PartitionCount} partitions, {link!.LagMs} ms behind")
            : status.Problems.ElementAtOrDefault(0) ?? "it has not reported its lag yet";
        return new Precondition(
            $"{to} mirrors {(unmirrored is null ? "every topic" : "the chosen topics")}, and is less than {MostLagMs / 1_000} s behind",
            isClose,
            unmirrored is null ? detail : $"{detail.TrimEnd('.')}. {unmirrored}");
    }

    /// <summary>Everything that must hold; where the clusters are not primary and secondary, only that.</summary>
    /// <param name="state">This cluster.</param>
    /// <param name="configuration">How it replicates.</param>
    /// <param name="superseded">Which cluster was promoted in its place.</param>
    /// <param name="target">How the secondary stands; null where it does not replicate from here.</param>
    /// <param name="to">The secondary that is to be the primary.</param>
    public static IReadOnlyList<Precondition> Check(
        ClusterState state, ReplicateConfiguration? configuration, Supersession? superseded, TargetStanding? target, string to)
    {
        ArgumentNullException.ThrowIfNull(state);
        var id = state.ClusterId;
        var roles = CheckRoles(id, configuration, superseded, to);
        if (!roles.All(r => r.Passed))
        {
            return roles;
        }

        var channels = MirrorConfiguration.ChannelsToList(state, configuration);
        var turned = Turned(configuration!, to);
        var refusal = MirrorConfiguration.CheckPartitions(turned, configuration, state)
            ?? ReplicateConfigurationValidator.Validate(turned, configuration, id, channels);
        List<string> offline =
            [.. state.Channels.Where(c => c.Value.Offline).Select(c => state.NameOf(c.Key)).Order(StringComparer.Ordinal)];
        return
        [
            .. roles,
            new("the replication direction can be reversed", refusal is null, refusal?.Detail ?? $"{to} becomes the source of all others"),
            new(
                "every channel has a leader",
                offline.Count == 0,
                offline.Count == 0 ? $"{state.Channels.Count} channels" : $"not {InWords.Few(offline)}"),
            new(
                $"{to} is replicating, and is less than {MostLagMs / 1_000} s behind",
                target is { Phase: CdcPhase.Shipping, LagMs: < MostLagMs },
                target is { Phase: CdcPhase.Shipping }
                    ? string.Create(CultureInfo.InvariantCulture, $"{target.LagMs} ms behind")
                    : target?.Reason ?? "it has not reported its lag yet"),
        ];
    }
}
