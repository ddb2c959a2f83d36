using System.Collections;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Recovery;

/// <summary>n1 leads 300 channels, and n2 has a replica of each.</summary>
public sealed class ManyReplicasTests
{
    private const int Channels = 300;

    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);
    private static readonly ReplicaState Replica = new("n2", ReplicaMode.Sync, ReplicaProgress.Disconnected, 0);
    private static readonly ClusterState State = States.Of(
        ["n1", "n2"],
        [.. Enumerable.Range(0, Channels).Select(
            i => ($"ch{i}", States.Led("n1", 1) with { ReplicationFactor = 2, Replicas = [Replica] }))]);

    [Theory]
    [InlineData(false, 100, 1)]
    [InlineData(true, 25, 4)]
    public void Sessions_yield_to_clients_and_keep_no_other_replica_from_qualifying(bool clientsWait, int sessions, int waitSeconds)
    {
        var beats = Beats(Said(Assignments.Replica, i => i < 200 ? 0 : 100));
        beats["n1"] = beats["n1"] with { ClientsWait = clientsWait };
        var readiness = new ReplicaReadiness(new(beats, TimeSpan.FromSeconds(3), 10, Now), new Dictionary<string, ChannelReplicas>());

        var plan = new ReplicaPlanner(readiness, RecoveryBudget.Unlimited, 100, _ => null).Plan(State);

        Assert.Equal(Enumerable.Range(0, sessions).Select(i => $"ch{i}"), plan.Intents.Select(i => i.Channel));
        Assert.Equal(Enumerable.Range(200, 100).Select(i => $"ch{i}"), plan.Qualified.Select(r => r.Channel));
        Assert.Equal(TimeSpan.FromSeconds(waitSeconds), plan.Wait);
    }

    [Fact]
    public void The_topology_reads_a_heartbeat_once_and_not_once_for_each_channel()
    {
        var said = new CountedList(Said(Assignments.Replica, _ => 7));

        var topology = Topologies.Of(State, default, Beats(said));

        Every.Item(topology.Channels, c => Assert.Equal(7, c.Replicas.Single().FlushedLsn));
        Assert.Equal(1, said.Enumerations);
    }

    private static List<HeartbeatChannel> Said(string role, Func<int, long> lsn) =>
        [.. Enumerable.Range(0, Channels).Select(
            i => new HeartbeatChannel($"ch{i}", 1, role, lsn(i), lsn(i), State: FollowState.Following))];

    private static Dictionary<string, NodeBeat> Beats(IReadOnlyList<HeartbeatChannel> ofReplicas) =>
        new() { ["n1"] = new(Now, Said(Assignments.Leader, _ => 100)), ["n2"] = new(Now, ofReplicas) };

    private sealed class CountedList(List<HeartbeatChannel> items) : IReadOnlyList<HeartbeatChannel>
    {
        public int Enumerations { get; private set; }

        public int Count => items.Count;

        public HeartbeatChannel this[int index] => items[index];

        public IEnumerator<HeartbeatChannel> GetEnumerator()
        {
            Enumerations++;
            return items.GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
