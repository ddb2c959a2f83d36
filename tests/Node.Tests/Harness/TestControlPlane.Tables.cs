using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Storage.Cluster;

namespace Baton.Node.Tests.Harness;

/// <content>Writes to the cluster's tables what failovers and operations would. Nodes learn of it by their own reads.</content>
internal sealed partial class TestControlPlane
{
    // It leads what the test has given to nobody. The next node to join would get a channel without a leader.
    private const string AbsentNode = "absent";

    private ReplicateStanding? _replication;

    public ClusterState State => ReadState().State;

    public LeaderPolicy Policy => Service<PlacementOptions>().LeaderPolicy;

    public TableClient StateTable => Tables.ClusterState;

    public TableClient NodeTable => Tables.Nodes;

    /// <summary>The last heartbeat of each node. A join counts as one without channels.</summary>
    public IReadOnlyDictionary<string, NodeBeat> Heartbeats => NodeTable.Query<TableEntity>(row => row.PartitionKey == NodeRow.Partition)
        .ToDictionary(row => row.RowKey, NodeRow.BeatOf, StringComparer.Ordinal);

    /// <summary>How the cluster replicates, as it was last set.</summary>
    public ReplicateStanding? Replication
    {
        get => _replication;
        set => WriteConfiguration(_replication = value ?? new(0, Replicates: false), configuration: null);
    }

    /// <summary>Writes the next version of the state. The rule runs again if a function has written meanwhile.</summary>
    public void Change(Func<ClusterState, ClusterState> rule) => Write(state => rule(state) with { Version = state.Version + 1 });

    /// <summary>Writes a state with its own version, as a restore of the account would.</summary>
    public void Restore(ClusterState state) => Write(_ => state);

    /// <summary>
    /// Makes a node the leader of these channels too. One that has yet to join gets the term before, because its join raises that.
    /// </summary>
    public void Assign(string nodeId, long term, params string[] channels) => Change(state =>
    {
        var hasJoined = state.Nodes.TryGetValue(nodeId, out var node) && !HasEnded(node.Instance);
        return WithChannels(
            state, channels, channel => WithoutReplica(channel, nodeId) with { Leader = nodeId, Term = hasJoined ? term : term - 1 });
    });

    /// <summary>Gives a node a replica of these channels too.</summary>
    public void AssignReplicas(string nodeId, ReplicaMode mode, params string[] channels) => Change(state => WithChannels(
        state,
        channels,
        channel => channel with
        {
            ReplicationFactor = 2,
            Replicas = [.. WithoutReplica(channel, nodeId).Replicas, new(nodeId, mode, ReplicaProgress.Disconnected, FlushedLsn: 0)],
        }));

    /// <summary>Takes its channels and replicas from a node, but for those to <paramref name="keep"/>. They stay in the state.</summary>
    public void Unassign(string nodeId, params string[] keep) => Change(state => WithChannels(
        state,
        state.Channels.Keys.Except(keep, StringComparer.Ordinal),
        channel => WithoutReplica(channel, nodeId) with { Leader = channel.Leader == nodeId ? AbsentNode : channel.Leader }));

    /// <summary>Adds a member that has no process in the test.</summary>
    public void AddNode(string nodeId, Uri? endpoint = null) => Change(state => state with
    {
        Nodes = With(
            state.Nodes,
            nodeId,
            new NodeState(endpoint ?? ClosedPort.Address, Incarnation: 1)
            {
                Level = Releases.Current,
            }),
    });

    public void ChangeNode(string nodeId, Func<NodeState, NodeState> rule) =>
        Change(state => state with { Nodes = With(state.Nodes, nodeId, rule(state.Nodes[nodeId])) });

    /// <summary>Spares the next join of a stopped node the call to its old address.</summary>
    public void PrepareRestart(string nodeId)
    {
        if (State.Nodes.GetValueOrDefault(nodeId) is { Left: false } node && HasEnded(node.Instance))
        {
            ChangeNode(nodeId, stopped => stopped with { Left = true });
        }
    }

    /// <summary>Makes others reach a node through a proxy, once it has joined.</summary>
    public async Task AdvertiseAsync(TestNode node, Uri proxy)
    {
        await node.JoinedAsync();
        ChangeNode(node.Id, member => member with { Endpoint = proxy });
    }

    /// <summary>Fails a node over, by the real rule.</summary>
    public void Fail(string nodeId) => Change(state => FailoverPlanner.Plan(
        state, new FailureEvidence(nodeId, FailureEvidenceKind.Operator), TimeSpan.Zero, DateTimeOffset.UnixEpoch, Policy).State);

    /// <summary>Stores a replicate configuration, without a change of <see cref="Replication"/>.</summary>
    public void Configure(ReplicateConfiguration configuration) =>
        WriteConfiguration(_replication ?? new(0, Replicates: false), configuration);

    private static Dictionary<string, NodeState> With(IReadOnlyDictionary<string, NodeState> nodes, string nodeId, NodeState node) =>
        new(nodes, StringComparer.Ordinal) { [nodeId] = node };

    private static ChannelState WithoutReplica(ChannelState channel, string nodeId) =>
        channel with { Replicas = [.. channel.Replicas.Where(replica => replica.NodeId != nodeId)] };

    private static ClusterState WithChannels(ClusterState state, IEnumerable<string> names, Func<ChannelState, ChannelState> rule)
    {
        var channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal);
        foreach (var name in names)
        {
            channels[name] = rule(channels.GetValueOrDefault(name) ?? new(AbsentNode, Term: 1, ReplicationFactor: 1, [], channels.Count));
        }

        return state with { Channels = channels };
    }

    // The account is in memory, so these calls do not block.
    private StoredClusterState ReadState() =>
        StateTable.GetEntityIfExists<TableEntity>(ClusterStateRow.Partition, ClusterId) is { HasValue: true, Value: { } row }
            ? new(row.GetRequired<ClusterState>(), row.ETag)
            : new(ClusterState.Empty(ClusterId), default);

    private void Write(Func<ClusterState, ClusterState> rule)
    {
        while (true)
        {
            var (state, etag) = ReadState();
            var next = rule(state);
            var row = new TableEntity(ClusterStateRow.Partition, ClusterId) { [ClusterStateRow.VersionColumn] = next.Version };
            row.SetValue(next);
            try
            {
                using var response = etag == default
                    ? StateTable.AddEntity(row)
                    : StateTable.UpdateEntity(row, etag, TableUpdateMode.Replace);
                return;
            }
            catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
            {
                // A function has written since the read.
            }
        }
    }

    private void WriteConfiguration(ReplicateStanding standing, ReplicateConfiguration? configuration)
    {
        var row = new TableEntity(StandingRow.Partition, ClusterId)
        {
            ["Version"] = standing.Version,
            ["Replicates"] = standing.Replicates,
        };
        if (standing.Superseded is not null)
        {
            row["Superseded"] = JsonSerializer.Serialize(standing.Superseded, BatonJson.Options);
        }

        if (standing.Mirror is not null)
        {
            row[StandingRow.MirrorColumn] = JsonSerializer.Serialize(standing.Mirror, BatonJson.Options);
        }

        row.SetValue(ReplicateConfigurationMeta.Empty with { Configuration = configuration, Version = standing.Version });
        Tables.ReplicateConfig.UpsertEntity(row, TableUpdateMode.Replace);
    }
}
