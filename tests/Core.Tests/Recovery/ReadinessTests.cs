using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Recovery;

/// <summary>
/// When the cluster's state says that a replica is in sync, and when no longer: n1 leads ch0 at term 4, n2 has completed a session at it.
/// </summary>
public sealed class ReadinessTests
{
    private const long ReadyLag = 10;
    private const long Timeout = 3_000;

    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);

    private static ReplicaSender InSync { get; } =
        new(new ReplicaKey("ch0", "n2"), ReplicaEndpoint.Of(States.Of(["n2"]).Nodes["n2"]), 4, ReplicaProgress.InSync);

    [Theory]
    [InlineData(FollowState.Following, null, 100, ReplicaProgress.InSync)]
    [InlineData(FollowState.Following, null, 90, ReplicaProgress.InSync)]
    [InlineData(FollowState.Following, null, 89, ReplicaProgress.CatchingUp)]
    [InlineData(FollowState.CatchingUp, Timeout, 90, ReplicaProgress.InSync)]
    [InlineData(FollowState.CatchingUp, Timeout + 1, 90, ReplicaProgress.CatchingUp)]
    [InlineData(FollowState.CatchingUp, 10L, 89, ReplicaProgress.CatchingUp)]
    [InlineData(FollowState.Disconnected, Timeout, 100, ReplicaProgress.InSync)]
    [InlineData(FollowState.Disconnected, Timeout + 1, 100, ReplicaProgress.Disconnected)]
    [InlineData(FollowState.Diverged, 10L, 100, ReplicaProgress.Disconnected)]
    [InlineData(FollowState.NeedsRebuild, 10L, 100, ReplicaProgress.NeedsRebuild)]
    public void One_that_was_in_sync_is_so_while_it_keeps_up(FollowState says, long? awayMs, long flushed, ReplicaProgress becomes)
    {
        var (state, reports) = (Cluster(ReplicaProgress.InSync), Reports(says, awayMs, flushed));

        Assert.Equal(becomes, After(state, reports, InSync));
        Assert.Equal(becomes != ReplicaProgress.InSync, reports.NeedPlan(state));
    }

    /// <summary>A storm of short breaks then writes it once at most.</summary>
    [Theory]
    [InlineData(FollowState.Following, null, ReplicaProgress.InSync)]
    [InlineData(FollowState.CatchingUp, 10L, ReplicaProgress.CatchingUp)]
    [InlineData(FollowState.Disconnected, 10L, ReplicaProgress.Disconnected)]
    public void One_that_was_not_is_so_again_only_once_it_follows(FollowState says, long? awayMs, ReplicaProgress becomes) =>
        Assert.Equal(becomes, After(Cluster(ReplicaProgress.Disconnected), Reports(says, awayMs, 100), InSync));

    [Theory]
    [InlineData(ReplicaProgress.InSync)]
    [InlineData(ReplicaProgress.Disconnected)]
    public void While_its_leader_is_silent_one_that_waits_for_it_is_what_it_was(ReplicaProgress was) =>
        Assert.Equal(was, After(Cluster(was), Reports(FollowState.Disconnected, 60_000, 50, led: false), InSync));

    /// <summary>Nodes of earlier versions do not say for how long.</summary>
    [Fact]
    public void Who_does_not_say_for_how_long_it_is_away_is_what_it_was() =>
        Assert.Equal(ReplicaProgress.InSync, After(Cluster(ReplicaProgress.InSync), Reports(FollowState.Disconnected, null, 100), InSync));

    /// <summary>What it does by itself no session could do for it.</summary>
    [Theory]
    [InlineData(FollowState.Disconnected, 60_000L, 95, null)]
    [InlineData(FollowState.CatchingUp, 60_000L, 95, null)]
    [InlineData(FollowState.CatchingUp, 60_000L, 50, SessionKind.Catchup)]
    [InlineData(FollowState.Diverged, 60_000L, 100, SessionKind.Catchup)]
    [InlineData(FollowState.NeedsRebuild, 60_000L, 100, SessionKind.Rebuild)]
    public void A_session_is_made_for_what_a_replica_cannot_mend_by_itself(FollowState says, long? awayMs, long flushed, SessionKind? kind)
    {
        var intents = Decide(Cluster(ReplicaProgress.Disconnected), Reports(says, awayMs, flushed), InSync).Intents;

        Assert.Equal(kind is { } some ? [some] : [], intents.SelectMany(i => i.RecoveryTargets.Values));
    }

    [Theory]
    [InlineData(ReplicaProgress.NeedsRebuild, SessionKind.Rebuild)]
    [InlineData(ReplicaProgress.Disconnected, SessionKind.Catchup)]
    public void A_copy_whose_ordered_session_has_failed_is_not_in_sync_and_gets_another_however_well_it_follows(
        ReplicaProgress left, SessionKind next)
    {
        var (state, reports) = (Cluster(ReplicaProgress.InSync), Reports(FollowState.Following, null, 100));
        var failed = InSync.Attach(1, 4, next).Sender.Invalidate(1, RecoveryEvents.Cancelled).Sender with { State = left };

        Assert.NotEqual(ReplicaProgress.InSync, After(state, reports, failed));
        Assert.Equal([next], Decide(state, reports, failed).Intents.SelectMany(i => i.RecoveryTargets.Values));
    }

    [Fact]
    public void Before_a_copy_is_dropped_it_is_taken_out_of_sync_and_nothing_else_changes()
    {
        var state = Cluster(ReplicaProgress.InSync);

        var after = ReplicaReadiness.Revoke(state, InSync.Replica);

        Assert.Equal((state.Version + 1, ReplicaProgress.CatchingUp), (after.Version, after.Channels["ch0"].Replicas.Single().State));
        Assert.Same(after, ReplicaReadiness.Revoke(after, InSync.Replica));
        Assert.Same(state, ReplicaReadiness.Revoke(state, new ReplicaKey("ch0", "n1")));
        Assert.Same(state, ReplicaReadiness.Revoke(state, new ReplicaKey("gone", "n2")));
    }

    [Theory]
    [InlineData(4, true, true)]
    [InlineData(3, true, false)]
    [InlineData(5, true, false)]
    [InlineData(4, false, false)]
    public void A_replica_qualifies_without_a_session_if_it_follows_an_open_leader_at_its_term(long term, bool led, bool qualifies)
    {
        var plan = Decide(Cluster(ReplicaProgress.Disconnected), Reports(FollowState.Following, null, 100, led, term), null);

        Assert.Equal(qualifies ? [InSync.Replica] : [], plan.Qualified);
        Assert.Equal(qualifies, plan.Wait is null);
        Assert.Empty(plan.Intents);
    }

    [Fact]
    public void After_a_failover_a_replica_stays_electable_but_is_not_reported_as_recovered_until_it_follows()
    {
        var (state, reports) = (Cluster(ReplicaProgress.InSync), Reports(FollowState.Disconnected, 60_000, 100, term: 3));

        Assert.Same(state, Decide(state, reports, null).State);
        Assert.NotNull(Decide(state, reports, null).Wait);
        Assert.False(new ReplicaReadiness(reports, Known(null)).StatusOf(state, InSync.Replica).IsInSync);
    }

    [Theory]
    [InlineData(ReplicaProgress.InSync, null)]
    [InlineData(ReplicaProgress.NeedsRebuild, SessionKind.Rebuild)]
    public void A_recovery_of_an_earlier_term_is_deleted_unless_a_rebuild_is_pending(ReplicaProgress stored, SessionKind? next)
    {
        var old = InSync with { Epoch = 3, State = stored };

        var plan = Decide(Cluster(ReplicaProgress.InSync), Reports(FollowState.Following, null, 100), old);

        Assert.Equal(next is null ? ["ch0"] : [], plan.Obsolete);
        Assert.Equal(next, plan.Intents.SingleOrDefault()?.RecoveryTargets["n2"]);
    }

    [Fact]
    public void No_session_begins_without_an_open_leader_or_from_a_state_older_than_the_stored_recovery()
    {
        var (state, diverged) = (Cluster(ReplicaProgress.Disconnected), Reports(FollowState.Diverged, 10, 100));
        var offline = States.Of(["n1", "n2"], ("ch0", state.Channels["ch0"] with { Leader = null }));

        Assert.Single(Decide(state, diverged, null).Intents);
        Assert.Empty(Decide(offline, diverged, null).Intents);
        Assert.Empty(Decide(state, Reports(FollowState.Diverged, 10, 100, led: false), null).Intents);
        Assert.Empty(Decide(state, diverged, InSync with { Epoch = 5 }).Intents);
    }

    [Theory]
    [InlineData(FollowState.Diverged, 9, null)]
    [InlineData(FollowState.Diverged, 10, SessionKind.Catchup)]
    [InlineData(FollowState.NeedsRebuild, 0, SessionKind.Rebuild)]
    public void Only_the_repetition_of_a_failed_session_waits(FollowState says, int secondsAgo, SessionKind? next)
    {
        var attached = InSync.Attach(1, 4, SessionKind.Catchup).Sender;
        var failed = attached.Invalidate(1, "failed").Sender;
        var readiness = new ReplicaReadiness(Reports(says, 10, 100), Known(failed));
        var planner = new ReplicaPlanner(readiness, RecoveryBudget.Unlimited, 10, _ => Now.AddSeconds(-secondsAgo));

        var plan = planner.Plan(Cluster(ReplicaProgress.Disconnected));

        Assert.Equal(next, plan.Intents.SingleOrDefault()?.RecoveryTargets["n2"]);
    }

    [Theory]
    [InlineData(ReplicaProgress.Disconnected, null, true)]
    [InlineData(ReplicaProgress.Disconnected, 3L, true)]
    [InlineData(ReplicaProgress.Disconnected, 4L, false)]
    [InlineData(ReplicaProgress.InSync, null, false)]
    public void A_plan_names_a_replica_that_comes_in_sync_without_a_session_of_this_term(ReplicaProgress was, long? epoch, bool isNamed)
    {
        var completed = epoch is null ? null : InSync with { Epoch = epoch.Value };

        var plan = Decide(Cluster(was), Reports(FollowState.Following, null, 100), completed);

        Assert.Equal(isNamed, plan.Qualified.Contains(InSync.Replica));
    }

    [Fact]
    public void A_recovery_is_not_deleted_while_it_is_unfinished_or_gets_a_new_session()
    {
        var (state, old) = (Cluster(ReplicaProgress.InSync), InSync with { Epoch = 3 });

        Assert.False(ReplicaPlanner.IsObsolete(state, Known(old with { State = ReplicaProgress.NeedsRebuild })["ch0"]));
        Assert.Empty(Decide(state, Reports(FollowState.Diverged, 10, 100), old).Obsolete);
    }

    [Fact]
    public void A_recovery_of_this_term_is_obsolete_once_its_sender_has_stopped()
    {
        var state = Cluster(ReplicaProgress.InSync);

        Assert.False(ReplicaPlanner.IsObsolete(state, Known(InSync)["ch0"]));
        Assert.True(ReplicaPlanner.IsObsolete(state, Known(InSync with { Stopped = true })["ch0"]));
    }

    [Fact]
    public void Many_obsolete_recoveries_are_deleted_over_several_plans()
    {
        var names = Enumerable.Range(0, 1_000).Select(n => $"gone{n}");
        var stored = names.ToDictionary(name => name, name => new ChannelReplicas(name, 1, []), StringComparer.Ordinal);
        var readiness = new ReplicaReadiness(Reports(FollowState.Following, null, 100), stored);

        var plan = new ReplicaPlanner(readiness, RecoveryBudget.Unlimited, 10, _ => null).Plan(Cluster(ReplicaProgress.InSync));

        Assert.InRange(plan.Obsolete.Count, 1, stored.Count - 1);
        Assert.Equal(ReplicaPlanner.Backoff, plan.Wait);
    }

    [Fact]
    public void Another_plan_follows_while_a_replica_waits_for_its_leader_or_is_missing()
    {
        var (state, following) = (Cluster(ReplicaProgress.InSync), Reports(FollowState.Following, null, 100));
        var channel = state.Channels["ch0"];
        var lacking = States.Of(["n1", "n2", "silent"], ("ch0", channel with { ReplicationFactor = 3 }));

        Assert.Null(Decide(state, following, null).Wait);
        Assert.NotNull(Decide(state, Reports(FollowState.Following, null, 100, led: false), null).Wait);
        Assert.NotNull(Decide(lacking, following, null).Wait);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Another_plan_follows_for_an_offline_channel_only_if_a_replica_is_leaving(bool isLeaving)
    {
        var channel = Cluster(ReplicaProgress.InSync).Channels["ch0"];
        var offline = channel with { Leader = null, Replicas = [channel.Replicas[0] with { Leaving = isLeaving }] };

        var plan = Decide(States.Of(["n1", "n2"], ("ch0", offline)), Reports(FollowState.Following, null, 100), null);

        Assert.Equal(isLeaving, plan.Wait is not null);
    }

    [Fact]
    public void A_plan_drops_the_expired_row_of_a_removed_node_even_if_no_replica_changes()
    {
        var state = Cluster(ReplicaProgress.InSync);
        var nodes = state.Nodes.ToDictionary(StringComparer.Ordinal);
        nodes["removed"] = nodes["n2"] with { RemovedAt = Now - ReplicaSets.RemovedRowsStayFor };

        var plan = Decide(state with { Nodes = nodes }, Reports(FollowState.Following, null, 100), null);

        Assert.Equal(state.Nodes.Keys, plan.State.Nodes.Keys);
    }

    private static ClusterState Cluster(ReplicaProgress progress) => States.Of(
        ["n1", "n2"],
        ("ch0",
            States.Led("n1", term: 4) with { ReplicationFactor = 2, Replicas = [new ReplicaState("n2", ReplicaMode.Sync, progress, 7)] }));

    private static ReplicaReports Reports(FollowState says, long? awayMs, long flushed, bool led = true, long term = 4) => new(
        new Dictionary<string, NodeBeat>(StringComparer.Ordinal)
        {
            ["n1"] = new(Now, led ? [new HeartbeatChannel("ch0", 4, Assignments.Leader, 100, 100)] : []),
            ["n2"] = new(Now, [new HeartbeatChannel("ch0", term, Assignments.Replica, flushed, flushed, State: says) { AwayMs = awayMs }]),
        },
        TimeSpan.FromMilliseconds(Timeout),
        ReadyLag,
        Now);

    private static Dictionary<string, ChannelReplicas> Known(ReplicaSender? sender) =>
        sender is null ? [] : new(StringComparer.Ordinal) { ["ch0"] = new("ch0", sender.Epoch, [sender]) };

    private static ReplicaPlan Decide(ClusterState state, ReplicaReports reports, ReplicaSender? sender) =>
        new ReplicaPlanner(new ReplicaReadiness(reports, Known(sender)), RecoveryBudget.Unlimited, 10, _ => null).Plan(state);

    private static ReplicaProgress After(ClusterState state, ReplicaReports reports, ReplicaSender sender) =>
        Decide(state, reports, sender).State.Channels["ch0"].Replicas.Single().State;
}
