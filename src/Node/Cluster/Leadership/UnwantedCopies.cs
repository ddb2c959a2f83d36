using Baton.Core.Http.Messages;
using Baton.Edge.Jobs;
using Baton.Node.Recovery;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Replicas;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster.Leadership;

/// <summary>
/// Deletes the copies that this node was not asked to keep any more: of channels that are gone, and of those that others have now.
/// Assignments do not tell: they leave out as well what is offline, and all of it while the control plane takes this node for failed. So
/// the cluster's state is asked, and has to say so for
/// <c>Replicas:KeepUnwantedMs</c>, at every look; what cannot be read says nothing.
/// <code>
/// the state says of the channel                      its copy here
/// this node leads it or has a replica, leaving too   stays
/// nobody leads it                                    stays: it may be what is left of it
/// others have it, or there is no such channel        goes
/// nothing, or not that this node is a member         stays
/// </code>
/// </summary>
internal sealed partial class UnwantedCopies(
    ReplicaTable replicas,
    ICluster topologies,
    Membership membership,
    IOptions<NodeSettings> node,
    IOptions<ClusterSettings> cluster,
    IOptions<ReplicaLogOptions> options,
    TimeProvider time,
    ILogger<UnwantedCopies> log)
    : IJobSource
{
    private readonly TimeSpan _keep = TimeSpan.FromMilliseconds(options.Value.KeepUnwantedMs);
    private Dictionary<string, long> _unwantedSince = new(StringComparer.Ordinal);
    private long _version;

    public IEnumerable<Job> Jobs() =>
    [
        new("replica-deletion", "Check that the node can read the table ClusterState. Unassigned replicas stay on its disk.", RunAsync)
        {
            Interval = _keep / 2,
            DelaysFirstRun = true,
        },
    ];

    /// <summary>Whether the cluster's state wants this node to keep a copy, or leaves it open.</summary>
    internal static bool IsWanted(TopologyView topology, string nodeId, string channel) =>
        topology.Channels.FirstOrDefault(c => c.Name == channel) is { } known
            && (known.Leader is null || known.Leader == nodeId || known.Replicas.Any(r => r.NodeId == nodeId));

    private async Task RunAsync(JobRun run)
    {
        try
        {
            await LookAsync(run.Token);
        }
        catch (ControlPlaneException)
        {
            _unwantedSince.Clear();
            throw;
        }
    }

    private async Task LookAsync(CancellationToken ct)
    {
        var left = replicas.Left();
        var unwanted = left.Count == 0 ? [] : await UnwantedAsync(left, ct);
        var now = time.GetTimestamp();
        _unwantedSince = unwanted.ToDictionary(c => c, c => _unwantedSince.GetValueOrDefault(c, now), StringComparer.Ordinal);
        foreach (var (channel, _) in _unwantedSince.Where(c => time.GetElapsedTime(c.Value, now) >= _keep))
        {
            if (replicas.TryDelete(channel))
            {
                LogDropped(log, channel);
            }
        }
    }

    private async Task<IReadOnlyList<string>> UnwantedAsync(IReadOnlyList<string> left, CancellationToken ct)
    {
        var topology = await topologies.TopologyAsync(ct);
        var isMember = topology.ClusterId == cluster.Value.Id
            && topology.Nodes.Any(n => n.NodeId == node.Value.Id && n.Incarnation == membership.Incarnation && !n.Failed);

        // A state that was put back to an earlier one does not know of what has come since.
        var isLater = topology.Version >= _version;
        _version = Math.Max(_version, topology.Version);
        return isMember && isLater ? [.. left.Where(c => !IsWanted(topology, node.Value.Id, c))] : [];
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Deleted the replica of channel {Channel}: it is no longer assigned to this node")]
    private static partial void LogDropped(ILogger log, string channel);
}
