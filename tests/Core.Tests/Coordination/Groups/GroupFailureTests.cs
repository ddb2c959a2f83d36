using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Groups.Consumers;

namespace Baton.Core.Tests.Coordination.Groups;

public sealed class GroupFailureTests
{
    private readonly Consumers _group = new();

    private GroupFailure? Diagnosis => _group.Group.Diagnose(_group.Now);

    [Fact]
    public void A_full_group_rejects_a_new_member_and_takes_a_static_one_back()
    {
        for (var i = 0; i < 5; i++)
        {
            _group.Join(Says(instance: $"pod-{i}"));
        }

        _group.Sync("m1", _group.Join(Says("m1", "pod-0"))!.Generation);
        _group.Keep();
        _group.Join(Says(instance: "pod-3"));
        Assert.Null(Diagnosis);

        Assert.Equal(GroupError.GroupMaxSizeReached, _group.Join(Says(instance: "pod-5"))?.Error);
        Assert.Equal(GroupCaps.Members(5), Diagnosis?.Limit);
    }

    [Fact]
    public void The_metadata_of_all_members_is_bounded()
    {
        var quarter = Says() with { Protocols = [new("range", new byte[GroupCaps.MetadataBytes.Max / 4])] };
        for (var i = 0; i < 4; i++)
        {
            _group.Join(quarter);
        }

        Assert.Null(Diagnosis);
        Assert.Equal(GroupError.GroupMaxSizeReached, _group.Join(Says())?.Error);
        Assert.Equal(GroupCaps.MetadataBytes, Diagnosis?.Limit);
    }

    [Fact]
    public void A_member_without_a_common_protocol_is_reported_for_five_minutes()
    {
        _group.Two();
        _group.Join(Says(protocol: "sticky"));

        _group.Pass(299);
        Assert.Contains("consumer: sticky", Diagnosis?.Cause, StringComparison.Ordinal);
        _group.Pass(1);
        Assert.Null(Diagnosis);
    }

    [Fact]
    public void A_rebalance_is_reported_after_two_minutes_with_the_member_that_it_waits_for()
    {
        _group.Join(Says(rebalance: 600) with { ClientId = "stuck", SessionTimeout = TimeSpan.FromMinutes(10) });
        _group.Join(Says());

        _group.Pass(119);
        Assert.Null(Diagnosis);
        _group.Pass(1);
        Assert.Contains("waits for client 'stuck'", Diagnosis?.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ApiErrorCode.Unavailable, GroupError.RebalanceInProgress, GroupError.None)]
    [InlineData(ApiErrorCode.PayloadTooLarge, GroupError.GroupMaxSizeReached, GroupError.GroupMaxSizeReached)]
    [InlineData(ApiErrorCode.InvalidArgument, GroupError.PolicyViolation, GroupError.PolicyViolation)]
    public void An_assignment_that_cannot_be_persisted_is_reported_until_one_is(ApiErrorCode code, GroupError sync, GroupError rejoin)
    {
        var join = Says("m1") with { SessionTimeout = TimeSpan.FromMinutes(1) };
        _group.Sync("m1", _group.Join(join with { MemberId = "" })!.Generation);

        _group.Group.NotKept(_group.Group.ToKeep!.Value.Change, new ApiError(code, "the reason"), _group.Now);

        Assert.Equal((rejoin, sync), (_group.Join(join)!.Error, _group.Synced("m1")!.Error));
        Assert.EndsWith("the reason", Diagnosis?.Cause, StringComparison.Ordinal);
        _group.Pass(10);
        _group.Sync("m1", _group.Join(join)!.Generation);
        _group.Keep();
        Assert.Equal(GroupState.Stable, _group.Group.State);
        Assert.Null(Diagnosis);
    }

    [Fact]
    public void Only_a_group_that_is_large_is_compressed()
    {
        var small = _group.Two();
        var large = small with { Members = [small.Members[0] with { Assignment = new byte[1 << 20] }, small.Members[1]] };
        var state = new TestCoordinator().State.With(new SetGroupMembership("g", "g", large.CompressIfLarge()));
        var restored = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(state), out _)!.Groups["g"].Membership!.Expand();

        Assert.Same(small, small.CompressIfLarge());
        Assert.Equal([1 << 20, 1], restored.Members.Select(m => m.Assignment.Length));
    }
}
