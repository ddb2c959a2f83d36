using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;

namespace Baton.Core.Pairs.Configuration;

/// <summary>What <c>baton</c> decides from the clusters' views, before it sends a request to <see cref="UpdateAdmission"/>.</summary>
public static class CommandRules
{
    /// <summary>How to promote a cluster that takes itself for the primary.</summary>
    public static string TakeBackAdvice(string other, bool hasWitness) =>
        $"If {other} was promoted in its place and is lost, run `baton promote --take-back{(hasWitness ? " --ignore-witness" : "")}` "
        + "(\"takeBack\": true).";

    /// <summary>The cluster whose place a promotion would take; null if there is none, or several.</summary>
    public static ReplicateCluster? ClusterToReplace(ReplicateConfigurationView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        return view switch
        {
            { Role: ClusterRole.Secondary, Configuration: { } all } => all.Find(ReplicateRoles.SourceOf(all, view.ClusterId)),
            { ReplacedBy: { } successor } => successor,
            { Role: ClusterRole.Primary, Configuration: { Topics: not null, Edges: [{ } edge] } pair } => pair.Find(edge.Target),
            _ => view.FormerPrimary,
        };
    }

    /// <summary>Why <c>baton attach</c> refuses to make <paramref name="target"/> a secondary; null if it does not.</summary>
    public static string? CheckAttach(ReplicateConfigurationView source, ReplicateConfigurationView target, bool discards)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        var from = source.ClusterId;
        var to = target.ClusterId;

        // The roles also show a promotion that the source has not heard of.
        var isPromoted = target.ForceUpdated && CdcTaskRules.HasEdge(source.Configuration, from, to);
        if ((source.Superseded?.By ?? (isPromoted ? to : null)) is { } successor && !(discards && successor == to))
        {
            return AttachRules.Superseded(from, successor).Detail;
        }

        if (source.Role == ClusterRole.Secondary)
        {
            return $"{from} is itself a secondary: run this on its primary, with --cluster.";
        }

        if (source.Configuration is { Witness: not null } pair && pair.Find(to) is null)
        {
            return $"{from} has a witness, which allows only one secondary. Run `baton witness remove` first.";
        }

        return ReplicateRoles.SourceOf(target.Configuration, to) is { } followed && followed != from
            ? $"{to} follows {followed}. `baton detach` it there first. If {followed} is gone, `baton promote` {to} first."
            : null;
    }
}
