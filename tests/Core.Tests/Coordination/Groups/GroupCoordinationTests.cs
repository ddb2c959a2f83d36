using System.Text;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using static Baton.Core.Tests.Coordination.Groups.Consumers;

namespace Baton.Core.Tests.Coordination.Groups;

/// <summary>How the members of a Kafka group share partitions.</summary>
public sealed class GroupCoordinationTests
{
    private readonly Consumers _all = new();

    [Fact]
    public void The_first_member_leads_and_each_gets_the_share_that_it_gives()
    {
        var first = _all.Join(Says(topic: "a"))!;
        Assert.Equal((GroupError.None, 1, "m1", "range"), (first.Error, first.Generation, first.Leader, first.Protocol));
        Assert.Null(_all.Join(Says(topic: "b")));

        var again = _all.Join(Says("m1", topic: "a"))!;
        var second = _all.Joined("m2")!;
        Assert.Equal(["m1", "m2"], again.Members!.Select(m => m.MemberId));
        Assert.Equal(["a", "b"], again.Members!.Select(m => Text(m.Metadata)));
        Assert.Equal((2, "m1", null), (second.Generation, second.Leader, second.Members));

        Assert.Null(_all.Sync("m2", 2));
        Assert.Null(_all.Sync("m1", 2, null, ("m1", "x"), ("m2", "y")));
        Assert.Equal((GroupState.CompletingRebalance, GroupError.None), (_all.Group.State, _all.Beat("m2")));
        _all.Keep();
        Assert.Equal(("x", "y"), (Text(_all.Synced("m1")!.Assignment), Text(_all.Synced("m2")!.Assignment)));
        Assert.Equal("y", Text(_all.Sync("m2", 2)!.Assignment));
        Assert.Null(_all.Keep());
    }

    [Fact]
    public void Mirrored_members_keep_their_whole_session_until_a_new_member_waits_for_them()
    {
        _all.MoveTo(_all.Two(), firstSession: TimeSpan.FromSeconds(2));

        _all.Pass(5);
        Assert.Equal(GroupError.None, _all.Beat("m1"));
        _all.Join(Says());
        _all.Pass(3);

        Assert.Equal((GroupError.RebalanceInProgress, GroupError.UnknownMember), (_all.Beat("m1"), _all.Beat("m2")));
    }

    [Fact]
    public void A_required_generation_costs_one_rebalance_whichever_coordinator_completes_it_and_a_secondary_rejects_it()
    {
        var (mirrored, since) = (_all.Two(), new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        Assert.True(_all.Group.RequireGenerationSince(since, _all.Now));
        _all.MoveTo(mirrored);
        Assert.True(_all.Group.RequireGenerationSince(since, _all.Now));
        Assert.Equal(GroupError.RebalanceInProgress, _all.Beat("m1"));
        Assert.Equal(GroupError.None, _all.Group.CheckCommit("m1", null, mirrored.Generation, _all.Now));

        _all.Join(Says("m2"));
        var generation = _all.Join(Says("m1"))!.Generation;
        _all.Sync("m1", generation);
        _all.MoveTo(_all.Keep());

        Assert.False(_all.Group.RequireGenerationSince(since, _all.Now));
        Assert.True(_all.Group.RequireGenerationSince(since.AddSeconds(2), _all.Now));
        _all.MoveTo(mirrored with { Generation = mirrored.Generation + 1 });
        Assert.Equal(GroupError.IllegalGeneration, _all.Group.CheckCommit("m1", null, generation, _all.Now));
    }

    [Fact]
    public void A_static_member_from_a_generation_that_was_never_mirrored_rejoins_and_is_not_fenced()
    {
        var generation = _all.Join(Says(instance: "pod"))!.Generation;

        Assert.Equal(GroupError.UnknownMember, _all.Group.Heartbeat("later", "pod", generation + 1, _all.Now));
        Assert.Equal(GroupError.FencedInstanceId, _all.Group.Heartbeat("earlier", "pod", generation, _all.Now));
    }

    [Fact]
    public void A_client_that_bears_it_comes_back_with_the_id_that_it_is_given()
    {
        var given = _all.Join(Says(knows: true))!;

        Assert.Equal((GroupError.MemberIdRequired, "m1"), (given.Error, given.MemberId));
        Assert.Equal(0, _all.Group.Count);
        Assert.Equal(GroupError.None, _all.Join(Says("m1", knows: true))!.Error);
    }

    [Fact]
    public void One_that_was_given_an_id_and_never_comes_holds_the_others_up_no_longer_than_its_session()
    {
        _all.Join(Says());
        _all.Join(Says(knows: true));
        Assert.Null(_all.Join(Says("m1", topic: "other")));

        _all.Pass(10);

        Assert.Equal(GroupError.None, _all.Joined("m1")!.Error);
    }

    [Fact]
    public void Members_learn_of_a_newcomer_by_their_heartbeats_and_who_does_not_join_again_in_time_is_dropped()
    {
        _all.Two();
        Assert.Null(_all.Join(Says(rebalance: 5)));

        Assert.Equal(GroupError.RebalanceInProgress, _all.Beat("m1"));
        Assert.Null(_all.Join(Says("m1", rebalance: 5)));
        for (var second = 0; second < 60; second += 5)
        {
            _all.Beat("m2");
            _all.Pass(5);
        }

        Assert.Equal(["m1", "m4"], _all.Joined("m1")!.Members!.Select(m => m.MemberId));
        Assert.Equal(GroupError.UnknownMember, _all.Beat("m2"));
    }

    [Fact]
    public void A_silent_member_is_dropped_after_its_session_and_not_before()
    {
        _all.Two();
        _all.Pass(9);
        Assert.Equal(GroupError.None, _all.Beat("m1"));
        _all.Pass(0.9);
        Assert.Equal((2, GroupState.Stable), (_all.Group.Count, _all.Group.State));

        _all.Pass(0.1);

        Assert.Equal((1, GroupError.RebalanceInProgress), (_all.Group.Count, _all.Beat("m1")));
    }

    [Fact]
    public void Who_leaves_is_waited_for_no_longer()
    {
        _all.Two();
        Assert.Equal(GroupError.None, _all.Group.Leave("m2", null, _all.Now));
        Assert.Equal(["m1"], _all.Join(Says("m1"))!.Members!.Select(m => m.MemberId));
        Assert.Equal(GroupError.UnknownMember, _all.Group.Leave("m2", null, _all.Now));

        _all.Group.Leave("m1", null, _all.Now);

        Assert.Equal(GroupState.Empty, _all.Group.State);
        Assert.Empty(_all.Keep()!.Members);
    }

    [Fact]
    public void A_static_member_that_restarts_gets_its_share_back_and_nobody_joins_again()
    {
        _all.Join(Says(instance: "one"));
        _all.Join(Says(instance: "two"));
        _all.Join(Says("m1", "one"));
        var generation = _all.Joined("m2")!.Generation;
        _all.Sync("m1", generation, "one", ("m1", "x"), ("m2", "y"));
        _all.Keep();

        // It is told its new id only when the next coordinator would know it.
        Assert.Null(_all.Join(Says(instance: "one")));
        var kept = _all.Keep()!;
        var back = _all.Joined("m4")!;

        Assert.Equal((GroupError.None, generation, "m1", null), (back.Error, back.Generation, back.Leader, back.Members));
        Assert.Equal("x", Text(_all.Sync(back.MemberId, generation, "one")!.Assignment));
        Assert.Equal(GroupError.None, _all.Beat("m2", "two"));
        Assert.Equal(GroupError.FencedInstanceId, _all.Beat("m1", "one"));
        Assert.Equal(GroupError.FencedInstanceId, _all.Join(Says("m1", "one"))!.Error);
        Assert.Equal([back.MemberId, "m2"], kept.Members.Select(m => m.MemberId).OrderDescending());
    }

    [Fact]
    public void A_static_member_that_is_back_while_another_joins_takes_part_in_that_rebalance()
    {
        _all.Join(Says(instance: "one"));
        _all.Sync("m1", _all.Group.Generation, "one", ("m1", "x"));
        _all.Keep();
        Assert.Null(_all.Join(Says(instance: "one")));

        _all.Join(Says());

        var back = _all.Joined("m2")!;
        Assert.Equal((GroupError.None, 2, 2), (back.Error, back.Generation, back.Members!.Count));
    }

    [Fact]
    public void Who_shares_in_another_way_is_refused_and_the_others_go_on()
    {
        _all.Two();

        Assert.Equal(GroupError.InconsistentProtocol, _all.Join(Says(protocol: "RoundRobinAssigner"))!.Error);
        Assert.Equal(GroupError.InconsistentProtocol, _all.Join(Says() with { ProtocolType = "connect" })!.Error);
        Assert.Equal(GroupError.None, _all.Beat("m1"));
    }

    [Fact]
    public void Another_coordinator_goes_on_where_the_catalogue_says_and_nobody_joins_again()
    {
        var kept = _all.Two();
        _all.Pass(9.9);
        _all.MoveTo(kept);

        _all.Pass(9.9);

        Assert.Equal((GroupError.None, GroupError.None), (_all.Beat("m1"), _all.Beat("m2")));
        Assert.Equal("1", Text(_all.Sync("m2", kept.Generation)!.Assignment));
        Assert.Null(_all.Keep());
    }

    [Fact]
    public void A_sharing_that_the_catalogue_does_not_have_counts_nowhere()
    {
        var kept = _all.Two();
        _all.Join(Says("m1"));
        _all.Join(Says("m2"));
        Assert.Null(_all.Sync("m1", kept.Generation + 1, null, ("m1", "all")));

        _all.MoveTo(kept);

        Assert.Equal(GroupError.IllegalGeneration, _all.Sync("m1", kept.Generation + 1)!.Error);
        Assert.Equal(kept.Generation, _all.Group.Generation);
    }

    [Fact]
    public void A_new_group_waits_for_one_more_delay_if_a_member_came_during_the_last()
    {
        var all = new Consumers(TimeSpan.FromSeconds(3));
        Assert.Null(all.Join(Says()));
        all.Pass(2);
        Assert.Null(all.Join(Says()));
        all.Pass(3.9);
        Assert.Null(all.Joined("m1"));

        all.Pass(0.1);

        Assert.Equal((1, 2), (all.Joined("m1")!.Generation, all.Group.Count));
    }

    [Fact]
    public void Offsets_are_taken_of_members_of_the_present_generation_or_of_anybody_while_there_are_none()
    {
        Assert.Equal(GroupError.None, _all.Group.CheckCommit("", null, -1, _all.Now));
        _all.Two();

        Assert.Equal(GroupError.UnknownMember, _all.Group.CheckCommit("", null, -1, _all.Now));
        Assert.Equal(GroupError.IllegalGeneration, _all.Group.CheckCommit("m1", null, 1, _all.Now));
        Assert.Equal(GroupError.None, _all.Group.CheckCommit("m1", null, _all.Group.Generation, _all.Now));
        _all.Join(Says());
        Assert.Equal(GroupError.None, _all.Group.CheckCommit("m1", null, _all.Group.Generation, _all.Now));
    }

    [Fact]
    public void No_more_members_than_may_be()
    {
        for (var i = 0; i < 5; i++)
        {
            _all.Join(Says());
        }

        _all.Join(Says("m1"));

        Assert.Equal(GroupError.GroupMaxSizeReached, _all.Join(Says())!.Error);
        Assert.Equal(5, _all.Group.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Whatever_members_do_each_is_answered_in_the_end_and_all_who_live_share_one_generation(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 300; round++)
        {
            var all = new Consumers(TimeSpan.FromSeconds(random.Next(2)));
            for (var step = 0; step < 40; step++)
            {
                var id = $"m{random.Next(1, 12)}";
                switch (random.Next(8))
                {
                    case 0 or 1:
                        all.Join(Says(instance: random.Next(3) == 0 ? $"i{random.Next(3)}" : null, knows: random.Next(2) == 0));
                        break;
                    case 2 or 3:
                        all.Join(Says(id));
                        break;
                    case 4:
                        all.Sync(id, all.Group.Generation);
                        break;
                    case 5:
                        all.Group.Leave(id, null, all.Now);
                        break;
                    case 6:
                        all.Keep();
                        break;
                    default:
                        all.Pass(random.Next(1, 8));
                        break;
                }

                Assert.True(all.Group.State != GroupState.Stable || all.Group.Count > 0);
                Assert.True(all.Group.State is GroupState.Empty or GroupState.PreparingRebalance || all.Group.Leader is not null);
            }

            all.Pass(200);
            all.Keep();
            Assert.Equal((GroupState.Empty, 0, null), (all.Group.State, all.Group.Count, all.Group.NextTick));
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
