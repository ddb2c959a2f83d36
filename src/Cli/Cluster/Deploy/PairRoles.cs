using Baton.Cli.Runtime.Connections;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>
/// Finds the cluster whose data the pair keeps. Only the clusters' own roles decide, and the file's order only between two new ones.
/// <code>
/// one cluster       the other                                       result
/// new               new                                             the file's first is the primary
/// new, and runs     its secondary, without data                     the first attach was interrupted: repeat it
/// takes writes      its secondary                                   attached, or the attach is repeated
/// takes writes      new, or its read-only copy                      attach
/// takes writes      its former primary, with nothing to salvage     attach
/// anything else                                                     the operator decides
/// </code>
/// </summary>
internal sealed record PairRoles(ClusterFacts Primary, ClusterFacts Secondary)
{
    /// <summary>The secondary's entry in the primary's configuration; null if it has none.</summary>
    public ReplicateCluster? Listed => Primary.Running?.Secondaries.FirstOrDefault(Secondary.Is);

    /// <summary>Whether both clusters have the configuration, and the secondary fetches.</summary>
    public bool IsAttached => Listed is { } listed && Follows(Secondary, Primary)
        && Primary.Running!.Mirror?.Links.Any(link => link.ClusterId == listed.ClusterId && link.IsConnected) == true;

    /// <exception cref="RefusedException">Going on could change the primary, or discard data.</exception>
    public static PairRoles Of(PairFacts facts)
    {
        if (facts.Clusters.FirstOrDefault(cluster => cluster.Failure is not null) is { } silent)
        {
            throw Unresponsive(silent, facts.PeerOf(silent));
        }

        return facts.Clusters.Where(cluster => TakesWrites(cluster, facts.PeerOf(cluster))).ToList() switch
        {
            [] => WithoutPrimary(facts),
            [var primary] => WithPrimary(primary, facts.PeerOf(primary)),
            _ => throw new RefusedException(
                $"Both {facts.First.Name} and {facts.Second.Name} take writes, and an attach would replace the topics and users of one. "
                + $"To keep the data of {facts.First.Name}, run {Attach(facts.Second, facts.First)}, or else swap the names."),
        };
    }

    private static bool TakesWrites(ClusterFacts cluster, ClusterFacts other) => !cluster.IsNew
        && cluster.Running!.View is { Role: not ClusterRole.Secondary, ReadOnlyCopyOf: null, AwaitsAttach: false }
        && !WasReplaced(cluster, other);

    // A former primary may not have heard of the promotion yet.
    private static bool WasReplaced(ClusterFacts cluster, ClusterFacts other) => cluster.Running?.View is { } view
        && (view is { Superseded: not null } or { ReplacedBy: not null }
            || (view.Role == ClusterRole.Primary && cluster.Is(other.Running?.View.FormerPrimary)));

    private static bool Follows(ClusterFacts cluster, ClusterFacts primary) =>
        cluster.Running?.View is { Role: ClusterRole.Secondary } view && primary.Is(CommandRules.ClusterToReplace(view));

    private static PairRoles WithPrimary(ClusterFacts primary, ClusterFacts other)
    {
        var roles = new PairRoles(primary, other);
        var running = primary.Running!;

        // A cluster that is rebuilt under its environment's name gets its old address.
        if (roles.Listed is null && running.Secondaries.FirstOrDefault() is { } stranger
            && (other.Provisioned is not null || running.HasLiveSecondary))
        {
            throw new RefusedException(
                $"The secondary of {primary.Name} is {stranger.ClusterId} at {stranger.Uri}, which is not {other.Environment}. Name its "
                + $"environment in the file. If it is lost for good, run "
                + $"`baton detach {stranger.ClusterId} --gone --cluster {primary.Name}`.");
        }

        if (other.IsNew)
        {
            return running.Mirror?.AwaitsPeer != true ? roles : throw new RefusedException(
                $"{primary.Name} was down, and cannot tell whether its lost secondary was promoted meanwhile. If it was not, run "
                + $"`baton confirm-primary --cluster {primary.Name}`. Otherwise run {TakeBack(primary)}.");
        }

        if (WasReplaced(other, primary))
        {
            return other.Running!.HasNothingToSalvage ? roles : throw new RefusedException(
                $"{primary.Name} was promoted in place of {other.Name}, which may have records that {primary.Name} lacks. "
                + $"Save them with `baton salvage --cluster {other.Name}`, and then run {Attach(other, primary)}.");
        }

        var isItsCopy = Follows(other, primary)
            ? roles.Listed is not null || !other.Running!.HasData || other.Is(running.View.FormerPrimary)
            : other.Running!.View.ReadOnlyCopyOf == running.View.ClusterId;
        return isItsCopy ? roles : throw Unclear(primary, other);
    }

    private static PairRoles WithoutPrimary(PairFacts facts)
    {
        var used = facts.Clusters.Where(cluster => !cluster.IsNew).ToList();
        if (used is not [var survivor])
        {
            return used.Count == 0 ? new(facts.First, facts.Second) : throw Unclear(facts.First, facts.Second);
        }

        var empty = facts.PeerOf(survivor);
        if (empty.Running is not null && Follows(survivor, empty) && !survivor.Running!.HasData)
        {
            return new(empty, survivor);
        }

        var command = survivor.Running!.View switch
        {
            { Role: ClusterRole.Secondary } => $"`baton promote --cluster {survivor.Name}`, first with --dry-run",
            { Superseded: not null } or { ReplacedBy: not null } => TakeBack(survivor),
            _ => $"`baton detach --cluster {survivor.Name}`",
        };
        throw new RefusedException(
            $"{empty.Environment} is lost or empty, and {survivor.Name}, which has the data, is not the primary. "
            + $"Check that the file names the right environments. To make {survivor.Name} the primary, run {command}.");
    }

    private static RefusedException Unresponsive(ClusterFacts silent, ClusterFacts other) => new(
        $"{silent.Environment} exists, and may have data, but its role is unknown. {silent.Failure} "
        + $"Wait for it, or repair it with `azd up --environment {silent.Environment}`. "
        + (Follows(other, silent) ? $"To go on without it, see `baton promote --cluster {other.Name} --dry-run`. " : "")
        + $"To give up its data and have it rebuilt, run `azd down --purge --environment {silent.Environment}`.");

    private static RefusedException Unclear(ClusterFacts one, ClusterFacts other) => new(
        $"{one.Name} and {other.Name} do not agree on their roles. If a switchover or promotion is running, wait for it. "
        + $"Otherwise do what `baton status --cluster {one.Name}` and `baton status --cluster {other.Name}` say.");

    private static string Attach(ClusterFacts secondary, ClusterFacts primary) =>
        $"`baton attach {secondary.Name} --cluster {primary.Name}`";

    private static string TakeBack(ClusterFacts cluster) => $"`baton promote --take-back --cluster {cluster.Name}"
        + $"{(cluster.Running!.View.Configuration?.Witness is null ? "" : " --ignore-witness")}`";
}
