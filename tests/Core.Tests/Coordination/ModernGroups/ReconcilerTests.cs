using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>Group g of a <see cref="TestCoordinator"/>, whose members subscribe to topic t.</summary>
public sealed class ReconcilerTests
{
    private static readonly CatalogTopic Topic = new("t", new Guid(1, 0, 0, new byte[8]), 4);

    private readonly TestCoordinator _a = new();
    private readonly Dictionary<string, (int Epoch, HashSet<PartitionId> Owned)> _told = new(StringComparer.Ordinal);
    private Reconciler _rules = new(new([Topic], UserDirectory.Empty), maxMembers: 2);
    private (int Records, long Bytes) _written;

    public static TheoryData<MemberHeartbeat, GroupError> Malformed { get; } = new()
    {
        { Join(" "), GroupError.InvalidRequest },
        { Join("a") with { InstanceId = "" }, GroupError.InvalidRequest },
        { Join("a") with { RebalanceTimeoutMs = null }, GroupError.InvalidRequest },
        { Join("a") with { Owned = null }, GroupError.InvalidRequest },
        { Join("a") with { Names = null }, GroupError.InvalidRequest },
        { Join("a") with { Names = [new('x', 500_001)] }, GroupError.InvalidRequest },
        { new("a", -2), GroupError.InvalidRequest },
        { new("a", -3), GroupError.InvalidRequest },
        { Join("a") with { Assignor = "sticky" }, GroupError.UnsupportedAssignor },
        { Join("a") with { Pattern = "[" }, GroupError.InvalidRegularExpression },
        { Join("a") with { Pattern = new('x', 4_097) }, GroupError.InvalidRegularExpression },
        { new("a", 1), GroupError.UnknownMember },
        { new("a", -1), GroupError.UnknownMember },
    };

    private ModernGroup Group => _a.State.Groups["g"].Modern ?? ModernGroup.Empty;

    [Theory]
    [MemberData(nameof(Malformed), DisableDiscoveryEnumeration = true)]
    public void A_bad_request_gets_Kafkas_error_and_changes_nothing(MemberHeartbeat request, GroupError error) =>
        Assert.Equal((error, 0), (Send(request).Error, _written.Records));

    [Fact]
    public void A_full_group_rejects_new_members_only()
    {
        Settle("a", "b");

        Assert.Equal(GroupError.GroupMaxSizeReached, Send(Join("c")).Error);
        Assert.Equal(GroupError.None, Send(Join("a")).Error);
    }

    [Fact]
    public void A_lost_response_is_repeated_and_any_other_wrong_epoch_is_fenced()
    {
        var all = Send(Join("a"));
        Send(Join("b"));
        Heartbeat("a");
        var confirmation = new MemberHeartbeat("a", all.Epoch) { Owned = _told["a"].Owned };
        var (first, records) = (Send(confirmation), _written.Records);

        var again = Send(confirmation with { Owned = null });

        Assert.Equal((first.Epoch, records), (again.Epoch, _written.Records));
        Assert.Equal([0, 1], again.Assignment!.Single().Partitions);
        var stillAll = confirmation with { Owned = TopicAssignment.Flatten(all.Assignment!).ToHashSet() };
        Assert.Equal(GroupError.FencedMemberEpoch, Send(stillAll).Error);
        Assert.Equal(GroupError.FencedMemberEpoch, Send(new("a", first.Epoch + 1)).Error);
    }

    [Fact]
    public void A_static_member_gets_its_partitions_back_and_its_former_self_is_fenced()
    {
        Send(Join("a") with { InstanceId = "pod" });
        Settle("b");
        var (ofA, ofB) = (_told["a"], Group.Members["b"]);
        Assert.Equal(GroupError.UnreleasedInstanceId, Send(Join("a2") with { InstanceId = "pod" }).Error);

        Assert.Equal(-2, Send(new("a", -2) { InstanceId = "pod" }).Epoch);
        Assert.Equal(GroupError.StaleMemberEpoch, Group.CheckCommit("a", ofA.Epoch, ofA.Owned));
        Heartbeat("b");
        Send(Join("a2") with { InstanceId = "pod" });

        Assert.Equal(ofA.Owned, _told["a2"].Owned);
        Assert.Same(ofB, Group.Members["b"]);
        Assert.Equal(GroupError.FencedInstanceId, Send(new("a", ofA.Epoch) { InstanceId = "pod" }).Error);
    }

    [Fact]
    public void A_member_that_does_not_revoke_expires_although_it_sends_heartbeats()
    {
        var deadlines = new MemberDeadlines(TimeSpan.FromSeconds(45));
        Send(Join("a"));
        Send(Join("b"));
        Heartbeat("a");
        Assert.Empty(deadlines.Expired(Group, TimeSpan.Zero));
        deadlines.Heard("a", TimeSpan.FromSeconds(29));

        Assert.Empty(deadlines.Expired(Group, TimeSpan.FromSeconds(29)));
        Assert.Equal(["a"], deadlines.Expired(Group, TimeSpan.FromSeconds(30)).Select(e => e.MemberId));
        Assert.Equal(["a", "b"], deadlines.Expired(Group, TimeSpan.FromSeconds(45)).Select(e => e.MemberId));
    }

    [Fact]
    public void A_join_gets_its_named_topics_before_those_of_its_pattern()
    {
        _rules = new(new([Topic, new("matched", Guid.Empty, 3)], UserDirectory.Empty), 2);

        Assert.True(Send(Join("a") with { Pattern = "m.*" }).IsWaiting);
        Assert.Equal(4, _told["a"].Owned.Count);
        Heartbeat("a");
        Assert.Equal(7, _told["a"].Owned.Count);
    }

    [Fact]
    public void The_assignor_that_most_members_ask_for_is_used()
    {
        Settle("a");
        Send(Join("b") with { Assignor = "range" });
        Assert.Equal("range", Group.Assignor);

        Send(new("b", -1));
        Assert.Equal("uniform", Group.Assignor);
    }

    [Fact]
    public void When_RPO_0_ends_unconfirmed_members_get_epochs_that_the_secondary_fences()
    {
        Settle("a", "b");
        var (mirrored, owned) = (Group, _told["a"].Owned);
        _rules = new(new([Topic], UserDirectory.Empty), 2) { MinEpoch = 200_000_000 };

        Heartbeat("a");

        Assert.Equal(owned, _told["a"].Owned);
        Assert.Equal(GroupError.FencedMemberEpoch, _rules.Heartbeat(mirrored, new("a", _told["a"].Epoch)).Error);
    }

    [Fact, Tier(Tier.Gate)]
    public void A_hundred_members_that_join_one_by_one_write_in_proportion_to_what_moves()
    {
        _rules = new(new([Topic with { Partitions = 1_000 }], UserDirectory.Empty), 100) { SmallGroupSize = 100 };

        Settle([.. Enumerable.Range(0, 100).Select(i => $"m{i}")]);

        // The k-th member takes 1,000 / k partitions from as many members at most. Each of them writes twice.
        var moves = Enumerable.Range(1, 100).Sum(k => Math.Min(k - 1, 1_000 / k));
        Assert.InRange(_written.Records, 100, (2 * moves) + (2 * 100));
        Assert.InRange(_written.Bytes, 1, 3_000_000);
        Every.Item(_told.Values, told => Assert.Equal(10, told.Owned.Count));
    }

    [Fact]
    public void A_secondary_follows_a_change_of_protocol_without_seeing_the_group_empty()
    {
        var classic = new SetGroupMembership("g", "g", new(9, "consumer", "range", "c", [new("c", null, "", "", 1, 1, [], [])]));
        _a.Write(new CommitOffset("g", "in", 0, 7));
        var b = _a.Secondary().With(classic);
        Settle("a");
        Assert.NotNull(MetadataRules.Check(_a.State, classic));

        b = b.With(_a.SyncOf(b));
        Assert.Equal(["a"], b.Groups["g"].Modern!.Members.Keys);
        Assert.True(_a.SyncOf(b) is [SetCut { Staged: 0 }]);

        Send(new("a", -1));
        _a.Write(classic);
        b = b.With(_a.SyncOf(b));
        Assert.Equal((null, "c", 7), (b.Groups["g"].Modern, b.Groups["g"].Members[0].MemberId, TestCoordinator.OffsetOf(b)));
    }

    [Fact]
    public void A_group_above_the_size_of_one_write_is_mirrored_and_survives_a_snapshot()
    {
        _rules = new(new([Topic], UserDirectory.Empty), 100);
        for (var i = 0; i < 12; i++)
        {
            Send(Join($"m{i}") with { Names = ["t", .. Enumerable.Range(0, 2_000).Select(n => $"{i}-{n}".PadRight(200, 'x'))] });
        }

        var commands = _a.SyncOf(MetadataState.Empty);
        var b = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(Catalogue.Of(commands)), out _)!;

        Every.Item(commands, c => Assert.InRange(MetadataCodec.Encode(c).Length, 1, 1024 * 1024));
        Assert.Equal(new(Group.Epoch, Group.Assignor), ModernGroupChange.Between(b.Groups["g"].Modern, Group));
    }

    [Fact]
    public void A_group_is_idle_from_when_its_last_member_leaves()
    {
        Settle("a");
        _a.Write(new CommitOffset("g", "in", 0, 7));
        _a.Now += TimeSpan.FromDays(9);
        Assert.Empty(ExpiredAfter(0));

        Send(new("a", -1));

        Assert.Empty(ExpiredAfter(1));
        Assert.Single(ExpiredAfter(3));

        IEnumerable<IdleEntry> ExpiredAfter(int days) =>
            new IdleState(_a.State, _ => false).ExpiredGroups(_a.Now.AddDays(days), TimeSpan.FromDays(2));
    }

    [Fact]
    public void A_large_group_changes_no_other_members_target_until_it_is_assigned()
    {
        _rules = new(new([Topic], UserDirectory.Empty), 100) { SmallGroupSize = 2 };
        Settle("a", "b");
        var target = Group.TargetOf("b");

        Every.Item(["c", "d", "e", "f"], id => Assert.True(Send(Join(id)).IsWaiting));
        Send(new("f", MemberHeartbeat.Leave));
        var unsubscribed = Send(new("a", _told["a"].Epoch) { Names = [] });

        Assert.Empty(unsubscribed.Assignment!);
        Assert.Same(target, Group.TargetOf("b"));
        Assert.Null(Send(new("b", _told["b"].Epoch)).Next);
        var assigned = _rules.Assign(Group);
        Assert.Equal(("Assigning", "Reconciling"), (Group.State, assigned.State));
        Assert.Equal([0, 1, 1, 1, 1], assigned.Targets.Values.Select(t => TopicAssignment.Flatten(t).Count()));
    }

    [Fact]
    public void A_session_does_not_count_the_time_in_which_the_coordinator_has_a_request()
    {
        Settle("a");
        var deadlines = new MemberDeadlines(TimeSpan.FromSeconds(10));
        deadlines.Heard("a", TimeSpan.Zero);

        deadlines.Pause("a", TimeSpan.FromSeconds(4));
        deadlines.Pause("a", TimeSpan.FromSeconds(5));
        deadlines.Resume("a", TimeSpan.FromSeconds(6));
        Assert.Empty(deadlines.Expired(Group, TimeSpan.FromSeconds(29)));
        deadlines.Resume("a", TimeSpan.FromSeconds(30));

        Assert.Empty(deadlines.Expired(Group, TimeSpan.FromSeconds(35)));
        Assert.Single(deadlines.Expired(Group, TimeSpan.FromSeconds(36)));
    }

    private static MemberHeartbeat Join(string id) =>
        new(id, 0) { RebalanceTimeoutMs = 30_000, Names = ["t"], Owned = new HashSet<PartitionId>() };

    private void Settle(params string[] joining)
    {
        foreach (var id in joining)
        {
            Send(Join(id));
            var members = Group.Members.Keys.ToList();
            foreach (var member in members.Concat(members).Where(m => m != id).Append(id))
            {
                Heartbeat(member);
            }

            Assert.Equal("Stable", Group.State);
        }
    }

    private void Heartbeat(string id) => Assert.Equal(GroupError.None, Send(new(id, _told[id].Epoch) { Owned = _told[id].Owned }).Error);

    private HeartbeatResult Send(MemberHeartbeat request)
    {
        var result = request.Validate() ?? _rules.Heartbeat(Group, request);
        foreach (var command in result.Next is { } next ? IdleState.Dated(_a.State, "g", "g", next) : [])
        {
            _a.Write(command);
            _written = (_written.Records + 1, _written.Bytes + MetadataCodec.Encode(command).Length);
        }

        if (result.Error == GroupError.None)
        {
            _told[request.MemberId] =
                (result.Epoch, result.Assignment is { } told ? [.. TopicAssignment.Flatten(told)] : _told[request.MemberId].Owned);
        }

        return result;
    }
}
