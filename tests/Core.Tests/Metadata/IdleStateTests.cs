using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Tests.Coordination.Transactions;

namespace Baton.Core.Tests.Metadata;

public sealed class IdleStateTests
{
    private static readonly GroupMembership Nobody = new(2, "consumer", null, null, []);
    private static readonly GroupMembership One = new(1, "consumer", "range", "m", [new("m", null, "c", "h", 6_000, 6_000, [], [])]);

    private static readonly TimeSpan Week = IdleState.MinOffsetAge;
    private static readonly DateTimeOffset Later = Catalogue.At(0).AddYears(1);

    private readonly TestCoordinator _a = new();

    [Fact, Tier(Tier.Gate)]
    public void Offsets_make_room_only_after_a_week_and_a_group_without_any_at_once()
    {
        var state = _a.State.With([new DeleteConsumerGroup("g"), .. Group("billing", 3), .. Group("empty", 0)]);
        state = state.With(Enumerable.Range(0, MetadataLimits.MaxGroups - state.Groups.Count).SelectMany(i => Group($"joining{i}", 0)));
        var due = state.Groups["billing"].OffsetOf("in", 2)!.At + TimeSpan.FromDays(7);
        var late = due.AddSeconds(1);
        MetadataCommand[] two = [.. Group("a", 0), .. Group("b", 0)];

        Assert.Equal(["empty"], Idle(state).MakeRoom(GroupCaps.Groups, two[..1], due, Week)!.Select(e => e.Name));
        Assert.Null(Idle(state).MakeRoom(GroupCaps.Groups, two, due, Week));
        Assert.Equal(["empty", "billing"], Idle(state).MakeRoom(GroupCaps.Groups, two, late, Week)!.Select(e => e.Name));

        Assert.Equal(MetadataLimits.MaxGroups - 1, Idle(state).Kept(GroupCaps.Groups, due, Week));
        Assert.Equal(3, Idle(state).Kept(GroupCaps.Offsets, due, Week) - Idle(state).Kept(GroupCaps.Offsets, late, Week));
    }

    [Fact, Tier(Tier.Gate)]
    public void A_full_table_evicts_the_oldest_idle_groups_and_none_that_is_in_use()
    {
        _a.Begin(_a.Init(), 1, []);
        var ids = Enumerable.Range(0, 300).Select(i => $"pod-{999 - i}").Prepend("joining").Prepend("busy");
        var state = _a.State.With(ids.SelectMany(id => Group(id, 1)))
            .With(new SetGroupMembership("busy", "busy", One), new CreateConsumerGroup("without-offsets"));
        state = state.With(Enumerable.Range(1, MetadataLimits.MaxGroups - state.Groups.Count - 1).SelectMany(i => Group($"joining{i}", 0)));
        var (last, more) = (new CreateConsumerGroup("last"), new CreateConsumerGroup("more"));
        Assert.Null(MetadataRules.Check(state, last));
        Assert.Empty(Idle(state).MakeRoom(GroupCaps.Groups, [last], Later, Week)!);

        Assert.Equal(GroupCaps.Groups, MetadataRules.CheckAll(state, [last, more])?.Limit);
        var evicted = Idle(state).MakeRoom(GroupCaps.Groups, [last, more], Later, Week)!;
        Assert.Equal(["without-offsets", "pod-999", "pod-998"], evicted.Select(e => e.Name));
        Assert.Null(new IdleState(state, _ => true).MakeRoom(GroupCaps.Groups, [last, more], Later, Week));
        Assert.Null(MetadataRules.CheckAll(state.With(new SetMirrorState(state.Mirror! with { Source = "b" })), [last, more]));
    }

    [Fact, Tier(Tier.Nightly)]
    public void A_commit_evicts_as_many_offsets_as_it_needs_but_not_its_own_group_and_nothing_in_vain()
    {
        var state = _a.State.With([.. Group("own", 1), .. Group("z", 5), .. Group("y", 5), .. Group("x", 5)]);
        state = state.With(Enumerable.Range(0, 10_000).SelectMany(i => Group($"joining{i}", i == 0 ? 83 : 100)));
        Assert.Equal(MetadataLimits.MaxOffsets - 1, state.OffsetCount);

        Assert.Null(MetadataRules.CheckAll(state, Commit(2)));
        Assert.Equal(GroupCaps.Offsets, MetadataRules.CheckAll(state, Commit(3))?.Limit);
        Assert.Equal(["z", "y"], Idle(state).MakeRoom(GroupCaps.Offsets, Commit(12), Later, Week)!.Select(e => e.Name));
        Assert.Null(Idle(state).MakeRoom(GroupCaps.Offsets, Commit(18), Later, Week));
        Assert.Null(Idle(state).MakeRoom(GroupCaps.Offsets, Commit(3), Catalogue.At(0) + Week, Week));

        static MetadataCommand[] Commit(int offsets) => [.. Group("own", offsets).Skip(1)];
    }

    [Fact]
    public void A_group_that_was_used_after_it_was_chosen_is_no_longer_idle()
    {
        var state = _a.State.With(Group("old", 1));
        var chosen = Assert.Single(Idle(state).ExpiredGroups(Catalogue.At(100), TimeSpan.Zero));

        Assert.True(Idle(state).IsStillIdle(chosen));
        Assert.False(Idle(state.With(new CommitOffset("old", "in", 0, 7))).IsStillIdle(chosen));
        Assert.False(Idle(state.With(new SetGroupMembership("old", "old", One))).IsStillIdle(chosen));
    }

    [Fact]
    public void A_group_is_idle_since_its_last_member_left_on_the_secondary_too()
    {
        _a.Write(new SetGroupMembership("g", "g", One), new CommitOffset("g", "in", 3, 7, "note"));
        var b = new TestCoordinator { State = _a.Secondary(), Now = _a.Now += TimeSpan.FromDays(300) };

        _a.Write(IdleState.Dated(_a.State, new SetGroupMembership("g", "g", Nobody)));
        b.Write(_a.SyncOf(b.State));

        Every.Item([_a.State, b.State], state =>
        {
            Assert.Equal(new GroupOffset(7, "note", _a.Now), state.Groups["g"].OffsetOf("in", 3));
            Assert.Empty(Idle(state).ExpiredGroups(_a.Now.AddDays(7), TimeSpan.FromDays(7)));
            Assert.Single(Idle(state).ExpiredGroups(_a.Now.AddDays(8), TimeSpan.FromDays(7)));
        });
    }

    [Fact]
    public void A_secondary_gets_only_the_changed_offsets_unless_the_group_was_evicted_meanwhile()
    {
        var before = _a.State.With(Group("app", 5));
        var committed = before.With(new CommitOffset("app", "in", 2, 9));
        var recreated = before.With([new DeleteConsumerGroup("app"), .. Group("app", 2)]);

        Assert.True(PortableMetadata.Between(before, committed, "a").Groups is [{ IsPartial: true, Offsets: [{ Offset: 9 }] }]);
        Assert.True(PortableMetadata.Between(before, recreated, "a").Groups is [{ IsPartial: false, Offsets.Count: 2 }]);
    }

    private static IdleState Idle(MetadataState state) => new(state, id => id.StartsWith("joining", StringComparison.Ordinal));

    private static IEnumerable<MetadataCommand> Group(string id, int offsets) =>
        [new CreateConsumerGroup(id), .. Enumerable.Range(0, offsets).Select(p => new CommitOffset(id, "in", p, 7))];
}
