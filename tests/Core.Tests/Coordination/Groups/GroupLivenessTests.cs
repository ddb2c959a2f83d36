using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using static Baton.Core.Tests.Coordination.Groups.Consumers;

namespace Baton.Core.Tests.Coordination.Groups;

/// <summary>Who stays in a classic group through waits, retries and failovers.</summary>
public sealed class GroupLivenessTests
{
    private readonly Consumers _all = new();

    [Fact]
    public void A_member_that_waits_for_a_dead_leaders_assignment_stays_and_has_a_whole_session_from_the_response()
    {
        _all.Two();
        _all.Join(Says("m1"));
        _all.Sync("m2", _all.Join(Says("m2"))!.Generation);

        _all.Pass(10 + 9.9);

        Assert.Equal(GroupError.RebalanceInProgress, _all.Synced("m2")!.Error);
        Assert.Equal(["m2"], _all.Group.Membership().Members.Select(m => m.MemberId));
        _all.Pass(0.1);
        Assert.Equal(GroupState.Empty, _all.Group.State);
    }

    [Fact]
    public void A_follower_that_sends_heartbeats_and_no_SyncGroup_is_removed_from_a_stable_group()
    {
        _all.Two();
        _all.Join(Says("m1", rebalance: 8));
        _all.Sync("m1", _all.Join(Says("m2", rebalance: 8))!.Generation);
        _all.Keep();

        _all.Pass(7);
        Assert.Equal(GroupError.None, _all.Beat("m2"));
        _all.Pass(1);

        Assert.Equal((GroupError.RebalanceInProgress, GroupError.UnknownMember), (_all.Beat("m1"), _all.Beat("m2")));
    }

    [Fact]
    public void A_new_member_waits_five_minutes_at_most()
    {
        _all.Join(Says(rebalance: 600) with { SessionTimeout = TimeSpan.FromMinutes(10) });
        _all.Join(Says());

        _all.Pass(299);
        Assert.Null(_all.Joined("m2"));
        _all.Pass(1);

        Assert.Equal(GroupError.UnknownMember, _all.Joined("m2")!.Error);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 3)]
    public void An_abandoned_join_counts_for_a_known_member_and_for_a_new_one_only_if_it_asks_again(bool asksAgain, int members)
    {
        _all.Two();
        _all.Join(Says(), newId: "new");
        _all.Join(Says("m2"));
        _all.Group.AbandonJoin("new");
        _all.Group.AbandonJoin("m2");
        if (asksAgain)
        {
            _all.Join(Says("new"));
        }

        var leader = _all.Join(Says("m1"))!;

        Assert.Equal(members, leader.Members!.Count);
        Assert.Equal(leader.Generation, _all.Join(Says("m2"))!.Generation);
    }

    [Fact]
    public void A_group_above_a_lowered_limit_rebalances_and_loses_the_last_to_join()
    {
        var two = _all.Two();
        _all.MoveTo(two with { Members = [.. Enumerable.Range(1, 6).Select(i => two.Members[0] with { MemberId = $"m{i}" })] });
        Assert.Equal(GroupError.RebalanceInProgress, _all.Beat("m1"));

        var joins = Enumerable.Range(1, 6).Select(i => _all.Join(Says($"m{i}"))).ToList();

        Assert.Equal(GroupError.GroupMaxSizeReached, joins[^1]!.Error);
        Assert.Equal(5, _all.Joined("m1")!.Members!.Count);
    }

    [Fact]
    public void A_static_member_waits_for_its_stored_id_beyond_its_session_and_is_fenced_if_it_restarts_again()
    {
        OnePod();
        _all.Join(Says(instance: "pod"), "first");
        _all.Pass(20);

        _all.Join(Says(instance: "pod"), "second");
        _all.Keep();

        Assert.Equal((GroupError.FencedInstanceId, GroupError.None), (_all.Joined("first")!.Error, _all.Joined("second")!.Error));
    }

    [Fact]
    public void A_repeated_join_of_a_restarted_leader_gets_the_same_response_also_from_the_next_coordinator()
    {
        var (generation, join) = (OnePod().Generation, Says(instance: "pod") with { CanSkipAssignment = true });
        _all.Join(join, "back");
        Assert.Null(_all.Join(join, "back"));
        var kept = _all.Keep();
        List<GroupJoined> responses = [_all.Joined("back")!, _all.Join(join, "back")!];

        _all.MoveTo(kept);
        responses.Add(_all.Join(join, "back")!);

        Every.Item(responses, r => Assert.Equal((generation, "back", true), (r.Generation, r.Leader, r.SkipAssignment)));
    }

    [Fact]
    public void A_late_join_of_a_replaced_process_does_not_fence_its_successor()
    {
        OnePod();
        _all.Join(Says(instance: "pod"), "back");
        _all.Keep();

        Assert.Equal(GroupError.FencedInstanceId, _all.Join(Says(instance: "pod"), "m1")!.Error);
        Assert.Equal(GroupError.None, _all.Beat("back", "pod"));
    }

    [Theory]
    [InlineData(false, false, GroupError.FencedInstanceId, GroupError.UnknownMember)]
    [InlineData(true, false, GroupError.UnknownMember, GroupError.UnknownMember)]
    [InlineData(true, true, GroupError.FencedInstanceId, GroupError.FencedInstanceId)]
    public void A_new_coordinator_fences_an_id_only_if_it_cannot_be_newer_than_the_stored_one(
        bool isPromoted, bool isStoredHeard, GroupError heartbeat, GroupError join)
    {
        _all.MoveTo(OnePod(), isPromoted ? TimeSpan.FromSeconds(2) : null);
        if (isStoredHeard)
        {
            _all.Beat("m1", "pod");
        }

        Assert.Equal((heartbeat, join), (_all.Beat("other", "pod"), _all.Join(Says("other", "pod"))!.Error));
    }

    private GroupMembership OnePod()
    {
        _all.Sync("m1", _all.Join(Says(instance: "pod"))!.Generation);
        return _all.Keep()!;
    }
}
