using Baton.Core.Monitoring.Status;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Status;

/// <summary>Reports that writes queue for storage or a secondary. Unlike a gateway, a leader sees the load of all clients.</summary>
internal sealed class WriteBacklog(ChannelTable channels, MirrorRole role, IOptions<NodeSettings> node) : IProblemSource
{
    /// <summary>Above the slowest pace and a full block's write.</summary>
    private static readonly TimeSpan OverloadedFrom = TimeSpan.FromSeconds(2);

    /// <summary>How long the oldest queued write has waited.</summary>
    public TimeSpan Oldest => channels.Held().Select(led => led.Log.Backlog).DefaultIfEmpty().Max();

    public IEnumerable<ServiceProblem> Problems()
    {
        var (id, oldest) = (node.Value.Id, Oldest);
        if (oldest >= OverloadedFrom)
        {
            yield return new ServiceProblem(
                ServiceProblem.Overloaded,
                id,
                FormattableString.Invariant($"Node {id} is overloaded: writes have waited {oldest.TotalSeconds:0} s for storage."),
                "Check the storage account's latency. If that is normal, compress, or spread the leaders over more nodes: "
                + "`baton doctor` compares the load with the cluster's size.");
        }

        foreach (var secondary in role.Mirror is { MaxLagMs: 0 } mirror ? mirror.Secondaries.Select(s => s.ClusterId) : [])
        {
            if (WaitFor(secondary) is var wait && wait >= OverloadedFrom)
            {
                yield return new ServiceProblem(
                    ServiceProblem.Overloaded,
                    id,
                    FormattableString.Invariant(
                        $"Node {id} is overloaded: under RPO 0, writes have waited {wait.TotalSeconds:0} s for cluster {secondary}."),
                    $"Check the status of {secondary} and the network between the regions. If both are well, compress, or add nodes.");
            }
        }
    }

    // A secondary that does not fetch is not overloaded, and has a problem of its own in the status.
    private TimeSpan WaitFor(string secondary) => channels.Held().Where(led => !role.Snapshot().IsCopying(led.Name))
        .Select(led => led.Mirror.Secondaries)
        .Where(progress => progress.ProblemOf(secondary) is null)
        .Select(progress => progress.LagOf(secondary)).DefaultIfEmpty().Max();
}
