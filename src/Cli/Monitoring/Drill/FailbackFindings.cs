using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>What a healthy pair does not use until its clusters change roles.</summary>
internal static class FailbackFindings
{
    /// <summary>The name of a check.</summary>
    public const string Configuration = "configuration";

    /// <summary>Whether both clusters have the same one, and whether an operator could change the primary's for a failback.</summary>
    public static async Task<IEnumerable<Finding>> OfConfigurationAsync(DrilledPair pair, DrilledCluster primary, CancellationToken ct)
    {
        // A promotion goes by the secondary's, and the former primary reverses its own.
        Finding same = ReplicateEquality.Same(primary.View.Configuration, pair.Secondary.View.Configuration)
            ? new(Configuration, Verdict.Ok, $"{primary.Id} and {pair.Secondary.Id} have the same")
            : new(Configuration, Verdict.Wrong, $"the last change on {primary.Id} has not reached {pair.Secondary.Id}.", primary.SeeStatus);
        if (pair.HasWitness)
        {
            return [same];
        }

        var what = pair.NameOf("admin key", primary);
        if (primary.Api.Cluster.Secrets.AdminKey is null)
        {
            return [same, new(what, Verdict.Note, "it is not on this machine.", "`baton attach` needs it for a failback.")];
        }

        await primary.Api.ConfigureAsync(new UpdateReplicateConfigurationRequest(primary.View.Configuration, DryRun: true), ct);
        return [same, new(what, Verdict.Ok, $"{primary.Id} accepts it")];
    }

    /// <summary>Whether every node of a cluster can call the other cluster with the token in the configuration.</summary>
    public static Finding OfToken(DrilledPair pair, ProbedCluster cluster)
    {
        var (what, id, peer) = (pair.NameOf("replication token", cluster.Cluster), cluster.Id, cluster.Peer);
        if (cluster.IsTokenRejected)
        {
            return new(what, Verdict.Wrong, $"{peer} rejects its token in the configuration.",
                $"Update its secrets file, and run `{pair.AttachCommand} --rotate-tokens`.");
        }

        if (cluster.Probe.Nodes.FirstOrDefault(n => n.Failure is not null) is { } silent)
        {
            return new(what, Verdict.Wrong, $"node {silent.NodeId} did not run the probe: {silent.Failure}.", cluster.Cluster.SeeStatus);
        }

        if (cluster.Nodes.FirstOrDefault(n => n.PeerProblem is not null) is { } node)
        {
            return pair.IsPrimaryDown
                ? new(what, Verdict.Note, $"not checked: {peer} is down.")
                : new(what, Verdict.Wrong, $"node {node.NodeId} of {id} cannot call {peer}: {node.PeerProblem!.TrimEnd('.')}.",
                    "The nodes of each cluster must reach the other's control plane and nodes, and trust their certificates.");
        }

        return cluster.NotChecked is { } reason
            ? new(what, Verdict.Note, $"not checked: {reason}.")
            : new(what, Verdict.Ok, $"{peer} accepts it from {Lines.Count(cluster.Nodes.Count, "node")} of {id}");
    }

    /// <summary>Whether every node can wake its control plane, which neither promotes nor goes on alone without a report.</summary>
    public static Finding OfReports(DrilledPair pair, ProbedCluster cluster)
    {
        var what = pair.NameOf("witness reports", cluster.Cluster);
        if (cluster.Nodes.FirstOrDefault(n => n.ReportProblem is not null) is { } node)
        {
            return new(what, Verdict.Wrong, $"node {node.NodeId} cannot report a lost cluster: {node.ReportProblem!.TrimEnd('.')}.",
                "Check its right to send to both Service Bus queues or, if it has no connection to them, its ControlPlane settings.");
        }

        return cluster.NotChecked is { } reason
            ? new(what, Verdict.Note, $"not checked: {reason}.")
            : new(what, Verdict.Ok, $"{Lines.Count(cluster.Nodes.Count, "node")} of {cluster.Id} can send them");
    }

    /// <summary>Whether a cluster would accept the configuration that a pair with a witness applies after a promotion.</summary>
    public static Finding OfUpdate(DrilledPair pair, ProbedCluster cluster)
    {
        var what = pair.NameOf("failback", cluster.Cluster);
        return cluster.Probe switch
        {
            { FailbackProblem: { } problem } => new(
                what,
                Verdict.Wrong,
                $"{cluster.Id} would reject the automatic update after a promotion: {problem.TrimEnd('.')}.",
                $"`{pair.AttachCommand}` adds new channels to the configuration."),
            _ => new(what, Verdict.Ok, $"{cluster.Id} would accept the automatic update after a promotion"),
        };
    }
}
