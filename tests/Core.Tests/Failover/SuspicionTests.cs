using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Tests.Cluster;
using FsCheck;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Failover;

/// <summary>Nodes that somebody could not reach, although they live and have joined again.</summary>
public sealed class SuspicionTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);
    private static readonly TimeSpan Cooldown = FailoverPlanner.DefaultSuspicionCooldown;
    private static readonly string[] NodeIds = ["n1", "n2", "n3", "n4", "n5"];

    private static readonly Gen<ReplicaState> Replica =
        from node in Gen.Elements(NodeIds)
        from mode in Gen.Elements(ReplicaMode.Sync, ReplicaMode.Async)
        from progress in Gen.Elements(ReplicaProgress.Disconnected, ReplicaProgress.CatchingUp, ReplicaProgress.InSync)
        from flushed in Gen.Choose(0, 5)
        select new ReplicaState(node, mode, progress, flushed);

    private static readonly Gen<ChannelState> Channel =
        from leader in Gen.Elements(NodeIds)
        from replicas in Replica.ListOf()
        let others = replicas.DistinctBy(r => r.NodeId, StringComparer.Ordinal).Where(r => r.NodeId != leader)
        select new ChannelState(leader, 1, 3, [.. others.Take(3)], 0);

    // All live. Seconds since each was suspected; 0: never.
    private static readonly Gen<ClusterState> State =
        from channels in Channel.ListOf()
        from ages in Gen.Elements(0, 0, 1, 29, 31, -1).ListOf(NodeIds.Length)
        let state = States.Of(NodeIds, [.. channels.Select((c, i) => ($"ch{i}", c))])
        let suspectedAt = NodeIds.Zip(ages, (n, age) => (n, At: age == 0 ? default(DateTimeOffset?) : Now.AddSeconds(-age)))
        select Each(state, (n, node) => node with { LastSuspectedAt = suspectedAt.First(s => s.n == n).At });

    private static readonly Gen<(ClusterState State, string Failed, LeaderPolicy Policy)> Failure =
        from state in State
        from node in Gen.Elements(NodeIds)
        from policy in Gen.Elements(LeaderPolicy.PreferCoordinator, LeaderPolicy.Spread)
        select (state, node, policy);

    private static ClusterState Three { get; } = States.Of(["n1", "n2", "n3"], ("ch0", States.Led("n1", 4)));

    private static bool IsSuspected(ClusterState state, string node) => new Suspicions(Cooldown, Now).Include(state.Nodes[node]);

    private static ClusterState Each(ClusterState state, Func<string, NodeState, NodeState> change) => state with
    {
        Nodes = state.Nodes.ToDictionary(n => n.Key, n => change(n.Key, n.Value), StringComparer.Ordinal),
    };

    private static ClusterState Suspected(ClusterState state, params string[] nodes) =>
        Each(state, (n, node) => nodes.Contains(n) ? node with { LastSuspectedAt = Now.AddSeconds(-6) } : node);

    private static List<string> InSync(ClusterState state, string channel, string failed) =>
        [.. state.Channels[channel].Replicas.Where(r => r.State == ReplicaProgress.InSync && r.NodeId != failed).Select(r => r.NodeId)];

    private static ClusterState With(ClusterState state, params ReplicaState[] replicas) => state with
    {
        Channels = state.Channels.ToDictionary(c => c.Key, c => c.Value with { Replicas = replicas }, StringComparer.Ordinal),
    };

    private static FailoverPlan Plan(
        ClusterState state,
        string node,
        FailureEvidenceKind kind = FailureEvidenceKind.HeartbeatLost,
        LeaderPolicy policy = LeaderPolicy.Spread) =>
        FailoverPlanner.Plan(state, new FailureEvidence(node, kind), Cooldown, Now, policy);

    [Fact]
    public void A_node_that_was_just_suspected_leads_only_with_the_last_copy_in_sync_or_where_all_others_are_suspected_too() => Check(f =>
        Plan(f.State, f.Failed, policy: f.Policy).Moves.Where(m => IsSuspected(f.State, m.To!)).All(m =>
        {
            var trusted = NodeIds.Where(n => n != f.Failed && !IsSuspected(f.State, n)).ToList();
            var inSync = InSync(f.State, m.Channel, f.Failed);
            return trusted.Count == 0 || (inSync.Contains(m.To!) && !inSync.Any(trusted.Contains));
        }));

    [Fact]
    public void A_copy_in_sync_leads_before_all_that_are_not_suspected_or_not() => Check(f =>
        Plan(f.State, f.Failed, policy: f.Policy).Moves.All(m =>
            InSync(f.State, m.Channel, f.Failed) is var inSync && (inSync.Count == 0 || inSync.Contains(m.To!))));

    [Fact]
    public void A_suspicion_is_forgotten_after_the_cooldown() => Check(f =>
    {
        var forgotten = Each(f.State, (n, node) => IsSuspected(f.State, n) ? node : node with { LastSuspectedAt = null });
        return Plan(f.State, f.Failed, policy: f.Policy).Moves.SequenceEqual(Plan(forgotten, f.Failed, policy: f.Policy).Moves);
    });

    /// <summary>Somebody reaches no node at all, and says so again and again; each process lives, and joins again at once.</summary>
    [Fact]
    public void However_often_healthy_nodes_are_reported_their_channels_come_to_rest()
    {
        var series = from state in State
                     from reports in Gen.Elements(NodeIds).ListOf(60)
                     select (state, reports);
        Prop.ForAll(series.ToArbitrary(), s =>
        {
            var (state, moves) = (s.state, 0);
            foreach (var node in s.reports)
            {
                var plan = Plan(state, node, FailureEvidenceKind.Suspicion);
                if (plan.Outcome == FailoverOutcome.Planned)
                {
                    moves++;
                    state = ClusterMembership.Join(plan.State, node, new Uri("http://again"), null, null).State;
                }
            }

            return moves <= NodeIds.Length + s.state.Channels.Values.Sum(c => c.Replicas.Count);
        }).AssertHolds();
    }

    [Fact]
    public void Among_copies_in_sync_the_one_that_was_not_suspected_leads()
    {
        var state = With(
            Suspected(Three, "n2"),
            new ReplicaState("n2", ReplicaMode.Sync, ReplicaProgress.InSync, 9),
            new ReplicaState("n3", ReplicaMode.Async, ReplicaProgress.InSync, 5));

        Assert.Equal("n3", Assert.Single(Plan(state, "n1").Moves).To);
        Assert.Equal("n2", Assert.Single(Plan(Suspected(state, "n3"), "n1").Moves).To);
    }

    [Fact]
    public void One_that_came_to_lead_again_is_moved_away_from_again_if_that_leads_to_one_that_nobody_suspects()
    {
        var onlyCopy = With(Suspected(Three, "n2"), new ReplicaState("n2", ReplicaMode.Sync, ReplicaProgress.InSync, 9));
        var led = Plan(onlyCopy, "n1").State;
        Assert.Equal("n2", led.Channels["ch0"].Leader);

        Assert.Equal("n3", Assert.Single(Plan(led, "n2", FailureEvidenceKind.Suspicion).Moves).To);
        Assert.Equal(FailoverOutcome.InCooldown, Plan(Suspected(led, "n3"), "n2", FailureEvidenceKind.Suspicion).Outcome);
    }

    [Theory]
    [InlineData(FailureEvidenceKind.Suspicion)]
    [InlineData(FailureEvidenceKind.HeartbeatLost)]
    [InlineData(FailureEvidenceKind.Operator)]
    [InlineData(FailureEvidenceKind.Leaving)]
    [InlineData(FailureEvidenceKind.CannotLead)]
    public void A_report_that_names_an_incarnation_which_does_not_exist_yet_moves_nothing(FailureEvidenceKind kind)
    {
        var plan = FailoverPlanner.Plan(Three, new FailureEvidence("n1", kind, 2, [new ChannelAtTerm("ch0", 4)]), Cooldown, Now);

        Assert.Equal(FailoverOutcome.StaleEvidence, plan.Outcome);
        Assert.Same(Three, plan.State);
    }

    [Fact]
    public void What_one_cannot_lead_goes_to_a_node_that_was_not_suspected()
    {
        var said = new FailureEvidence("n1", FailureEvidenceKind.CannotLead, 1, [new ChannelAtTerm("ch0", 4)]);
        var plan = FailoverPlanner.Plan(Suspected(Three, "n2"), said, Cooldown, Now);

        Assert.Equal("n3", Assert.Single(plan.Moves).To);
    }

    [Fact]
    public void A_drained_nodes_channels_go_to_nodes_that_were_not_suspected()
    {
        var drained = Switchover.Drain(Suspected(Three, "n2"), "n1", LeaderPolicy.Spread, new Suspicions(Cooldown, Now));

        Assert.Equal("n3", Assert.Single(drained.Moves).To);
    }

    [Theory]
    [InlineData(1, LeaderPolicy.Spread)]
    [InlineData(3, LeaderPolicy.Spread)]
    [InlineData(1, LeaderPolicy.PreferCoordinator)]
    [InlineData(3, LeaderPolicy.PreferCoordinator)]
    public void New_channels_are_not_led_by_a_suspected_node_but_have_their_copies_there(int copies, LeaderPolicy policy)
    {
        var state = PartitionInitializer.InitializeMetadata(States.Of(["n1", "n2", "n3"]), LeaderPolicy.Spread).State;
        state = Suspected(state, state.Channels[MetadataChannel.Name].Leader!, "n3");
        IReadOnlyList<WantedChannel> wanted = [.. Enumerable.Range(0, 6).Select(i => new WantedChannel($"ch{i}", copies))];

        var created = PartitionInitializer.Initialize(state, wanted, policy, new Suspicions(Cooldown, Now)).State;
        var channels = created.PChannels.Select(c => c.Value).ToList();

        Every.Item(channels, c => Assert.False(IsSuspected(state, c.Leader!)));
        Every.Item(channels, c => Assert.Equal(copies - 1, c.Replicas.Count));
    }

    private static void Check(Func<(ClusterState State, string Failed, LeaderPolicy Policy), bool> property) =>
        Prop.ForAll(Failure.ToArbitrary(), property).AssertHolds();
}
