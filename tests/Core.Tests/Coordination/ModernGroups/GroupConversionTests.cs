using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>Upgrades, downgrades, and the classic members in between. Topic t has four partitions.</summary>
public sealed class GroupConversionTests
{
    private const int Generation = 7;

    private static readonly Guid TopicId = new(1, 0, 0, new byte[8]);
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(10), RebalanceTimeout = TimeSpan.FromSeconds(30);

    private TopicCatalog _catalog = new([new("t", TopicId, 4)], UserDirectory.Empty);
    private ModernGroup _group = ModernGroup.Empty;

    private Reconciler Rules => new(_catalog, 100);

    private ClassicReconciler ClassicRules => new(Rules, _catalog);

    [Fact]
    public void An_eager_member_releases_with_its_join()
    {
        Upgrade(Kept("a", [0, 1, 2, 3]));
        Assert.Empty(JoinModern("m").Assignment!);
        Assert.Equal(GroupError.RebalanceInProgress, Heartbeat("a", Generation));
        Assert.Equal(GroupError.None, Commit("a", Generation, 3));

        var joined = Join("a");

        Assert.Equal(("consumer", "range", "", null), (joined.ProtocolType, joined.Protocol, joined.Leader, joined.Members));
        Assert.Equal([0, 1], Sync("a", joined.Generation));
        Assert.Equal([2, 3], JoinModern("m").Assignment![0].Partitions);
        Assert.Equal(GroupError.None, Heartbeat("a", joined.Generation));
        Assert.Equal(GroupError.IllegalGeneration, Heartbeat("a", Generation));
        Assert.Equal(GroupError.None, Commit("a", Generation, 0));
        Assert.Equal(GroupError.IllegalGeneration, Commit("a", Generation, 3));
        Assert.Equal(GroupError.IllegalGeneration, Commit("a", _group.Epoch, 0));
    }

    [Fact]
    public void A_cooperative_member_releases_with_the_join_after_its_revocation()
    {
        Upgrade(Kept("a", [0, 1, 2, 3]));
        JoinModern("m");

        Assert.Equal([0, 1], Sync("a", Join("a", owned: [0, 1, 2, 3]).Generation));
        Assert.Empty(JoinModern("m").Assignment!);
        Assert.Equal(GroupError.RebalanceInProgress, Heartbeat("a", Generation));

        Assert.Equal([0, 1], Sync("a", Join("a", owned: [0, 1]).Generation));
        Assert.Equal([2, 3], JoinModern("m").Assignment![0].Partitions);
    }

    [Fact]
    public void What_a_cooperative_member_was_revoking_at_the_upgrade_waits_for_its_join()
    {
        Upgrade(Kept("a", [0, 1], owned: [0, 1, 2, 3]));

        Assert.Empty(JoinModern("m").Assignment!);
        Join("a", owned: [0, 1]);
        Assert.Equal([2, 3], JoinModern("m").Assignment![0].Partitions);
    }

    [Fact]
    public void A_classic_member_is_called_when_all_that_it_waits_for_is_free_and_when_its_topic_grows()
    {
        var modern = JoinModern("m");
        var generation = Join("a").Generation;
        Assert.Empty(Sync("a", generation));
        Assert.Equal(GroupError.None, Heartbeat("a", generation));

        Apply(Rules.Heartbeat(_group, new("m", modern.Epoch) { Owned = new HashSet<PartitionId>() }));
        Assert.Equal(GroupError.RebalanceInProgress, Heartbeat("a", generation));
        Assert.Equal(GroupError.RebalanceInProgress, ClassicRules.Sync(_group, SyncOf("a", generation)).Error);
        generation = Join("a").Generation;
        Assert.Equal([2, 3], Sync("a", generation));
        Assert.Null(ClassicRules.Join(_group, JoinOf("a"), "unused").Result.Next);

        _catalog = new([new("t", TopicId, 6)], UserDirectory.Empty);
        Assert.Equal(GroupError.RebalanceInProgress, Heartbeat("a", generation));
        Assert.Equal(3, Sync("a", Join("a").Generation).Length);
    }

    [Fact]
    public void A_rolling_restart_of_static_members_moves_no_partition_in_either_direction()
    {
        Upgrade(Kept("a", [0, 1, 3], "pod0"), Kept("b", [2], "pod1"));
        Assert.Equal([0, 1, 3], JoinModern("m", "pod0").Assignment![0].Partitions);
        Assert.Equal(GroupError.FencedInstanceId, Heartbeat("a", Generation, "pod0"));
        Assert.Equal(GroupError.None, Heartbeat("b", Generation, "pod1"));
        Assert.Equal(GroupError.UnknownMember, Heartbeat("", Generation, "pod1"));
        Assert.Equal([2], JoinModern("n", "pod1").Assignment![0].Partitions);

        var first = Join("", "pod0", newId: "c");
        Assert.Equal([0, 1, 3], Sync("c", first.Generation));
        Join("", "pod1", newId: "d");
        var classic = Restore(GroupConversion.Downgrade(_group, ClassicRules.LeaderAfter(_group, "d")));

        Assert.Equal((GroupState.Stable, "d"), (classic.State, classic.Leader));
        Assert.Equal(GroupError.None, classic.Heartbeat("c", "pod0", first.Generation, TimeSpan.Zero));
        Assert.Equal([2], PartitionsOf(classic.Sync(SyncOf("d", classic.Generation), TimeSpan.Zero)!));
    }

    [Fact]
    public void A_downgraded_group_rebalances_and_its_members_commit_with_their_own_generations_until_then()
    {
        Upgrade(Kept("a", [0, 1, 2, 3]));
        JoinModern("m");
        var generation = Join("a").Generation;
        JoinModern("m");

        var classic = Restore(GroupConversion.Downgrade(Rules.Remove(_group, ["m"]), leader: null));

        Assert.Equal(GroupError.RebalanceInProgress, classic.Heartbeat("a", null, generation, TimeSpan.Zero));
        Assert.Equal(GroupError.None, classic.CheckCommit("a", null, generation, TimeSpan.Zero));
        Assert.Equal(GroupError.IllegalGeneration, classic.CheckCommit("a", null, Generation, TimeSpan.Zero));
        classic.Join(JoinOf("a"), "unused", TimeSpan.Zero);
        Assert.Equal("a", Assert.Single(classic.TakeJoined()).Leader);
        Assert.Equal(GroupError.IllegalGeneration, classic.Heartbeat("a", null, generation, TimeSpan.Zero));
    }

    [Theory]
    [InlineData("connect", "range", "0000 00000000 FFFFFFFF", "protocol type is 'connect'")]
    [InlineData("consumer", "range", "0000 00000001 0001", "malformed")]
    [InlineData("consumer", "stream", "0000 00000000 00000001 2A", "custom assignor 'stream' sends user data")]
    [InlineData("consumer", "cooperative-sticky", "0000 00000000 00000001 2A", null)]
    [InlineData("consumer", "range", "0000 00000000 00000000", null)]
    [InlineData("consumer", "range", "", null)]
    public void Only_consumers_whose_assignments_are_just_partitions_are_upgraded(string type, string protocol, string hex, string? reason)
    {
        var member = Kept("a", []) with { Protocols = [new(protocol, Metadata([]))], Assignment = Bytes(hex) };

        var (group, refusal) = GroupConversion.Upgrade(new(Generation, type, protocol, "a", [member]), isStable: true, _catalog);

        Assert.Equal(reason is null, group is not null);
        Assert.Contains(reason ?? "", refusal ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void A_classic_request_that_does_not_fit_the_group_is_refused()
    {
        Upgrade(Kept("a", [0, 1, 2, 3], "pod0"));
        JoinModern("m");
        (GroupJoin Join, GroupError Error)[] joins =
        [
            (JoinOf(""), GroupError.MemberIdRequired),
            (JoinOf("") with { ProtocolType = "connect" }, GroupError.InconsistentProtocol),
            (JoinOf("") with { Protocols = [] }, GroupError.InconsistentProtocol),
            (JoinOf("") with { Protocols = [new("range", new byte[3])] }, GroupError.InconsistentProtocol),
            (JoinOf("") with { Protocols = [new("roundrobin", Metadata([]))] }, GroupError.InconsistentProtocol),
            (JoinOf("") with { SessionTimeout = TimeSpan.FromSeconds(1) }, GroupError.InvalidSessionTimeout),
            (JoinOf("m"), GroupError.UnknownMember),
            (JoinOf("x") with { InstanceId = "pod0" }, GroupError.FencedInstanceId),
            (JoinOf("x") with { InstanceId = "pod9" }, GroupError.UnknownMember),
        ];

        Assert.Equal(joins.Select(j => j.Error), joins.Select(j => ClassicRules.Join(_group, j.Join, "new").Response.Error));
        var full = new ClassicReconciler(new(_catalog, maxMembers: 2), _catalog);
        Assert.Equal(GroupError.GroupMaxSizeReached, full.Join(_group, JoinOf("x"), "").Result.Error);
        Assert.Equal(GroupError.InconsistentProtocol, ClassicRules.Sync(_group, SyncOf("a", Generation) with { Protocol = "other" }).Error);
        Assert.Equal(GroupError.UnknownMember, Heartbeat("m", _group.Epoch));
        Assert.Equal(GroupError.UnknownMember, Rules.Heartbeat(_group, new("a", Generation)).Error);
    }

    [Fact]
    public void A_classic_member_expires_by_its_own_session_and_when_it_does_not_join_as_asked()
    {
        Upgrade(Kept("silent", [0, 1]), Kept("stuck", [2, 3]));
        var deadlines = new MemberDeadlines(TimeSpan.FromSeconds(45));
        deadlines.Heard("stuck", TimeSpan.Zero, mustRejoin: true);
        Assert.Empty(deadlines.Expired(_group, TimeSpan.Zero));

        deadlines.Heard("stuck", Session, mustRejoin: true);
        Assert.Equal(["silent"], deadlines.Expired(_group, Session).Select(e => e.MemberId));
        deadlines.Heard("stuck", RebalanceTimeout, mustRejoin: true);
        Assert.Equal(["silent", "stuck"], deadlines.Expired(_group, RebalanceTimeout).Select(e => e.MemberId));
    }

    [Theory]
    [InlineData("0000 00000001 000174 FFFFFFFF")]
    [InlineData("0001 00000001 000174 FFFFFFFF 00000001 000174 00000001 00000002")]
    [InlineData("0002 00000001 000174 FFFFFFFF 00000000 00000007")]
    [InlineData("0003 00000001 000174 FFFFFFFF 00000000 00000007 000172")]
    public void A_subscription_is_written_as_it_was_read_and_is_malformed_if_it_is_cut(string hex)
    {
        var bytes = Bytes(hex);

        Assert.Equal(bytes, ConsumerProtocol.WriteSubscription(ConsumerProtocol.ReadSubscription(bytes)!));
        Every.Item(Enumerable.Range(0, bytes.Length), length => Assert.Null(ConsumerProtocol.ReadSubscription(bytes.AsMemory(0, length))));
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));

    private static byte[] Metadata(int[] owned) => ConsumerProtocol.WriteSubscription(new(1, ["t"], [new("t", owned)]));

    private static KeptMember Kept(string id, int[] assigned, string? instanceId = null, int[]? owned = null) => new(
        id,
        instanceId,
        "client",
        "host",
        (long)Session.TotalMilliseconds,
        (long)RebalanceTimeout.TotalMilliseconds,
        [new("range", Metadata(owned ?? []))],
        ConsumerProtocol.WriteAssignment(1, [new("t", assigned)]));

    private static GroupJoin JoinOf(string id, int[]? owned = null) =>
        new(id, null, "client", "host", Session, RebalanceTimeout, "consumer", [new("range", Metadata(owned ?? []))], KnowsItsId: true);

    private static GroupSync SyncOf(string id, int generation) =>
        new(id, null, generation, "consumer", "range", new Dictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal));

    private static int[] PartitionsOf(GroupSynced synced)
    {
        Assert.Equal(GroupError.None, synced.Error);
        return [.. ConsumerProtocol.ReadAssignment(synced.Assignment)!.Partitions.SelectMany(t => t.Partitions)];
    }

    private static GroupCoordination Restore(GroupMembership stored) =>
        GroupCoordination.Restore("g", new(TimeSpan.Zero), stored, TimeSpan.Zero);

    private void Upgrade(params KeptMember[] members) =>
        _group = GroupConversion.Upgrade(new(Generation, "consumer", "range", members[0].MemberId, members), true, _catalog).Group!;

    private HeartbeatResult Apply(HeartbeatResult result)
    {
        Assert.Equal(GroupError.None, result.Error);
        _group = result.Next ?? _group;
        return result;
    }

    // A member that owns nothing may repeat its join, which then does what a heartbeat does.
    private HeartbeatResult JoinModern(string id, string? instanceId = null)
    {
        var join = new MemberHeartbeat(id, MemberHeartbeat.Join) { InstanceId = instanceId, Names = ["t"], RebalanceTimeoutMs = 60_000 };
        return Apply(Rules.Heartbeat(_group, join with { Owned = new HashSet<PartitionId>() }));
    }

    private GroupJoined Join(string id, string? instanceId = null, int[]? owned = null, string newId = "unused")
    {
        var (response, result) = ClassicRules.Join(_group, JoinOf(id, owned) with { InstanceId = instanceId }, newId);
        Apply(result);
        return response;
    }

    private int[] Sync(string id, int generation) => PartitionsOf(ClassicRules.Sync(_group, SyncOf(id, generation)));

    private GroupError Heartbeat(string id, int generation, string? instanceId = null) =>
        ClassicRules.Heartbeat(_group, id, instanceId, generation);

    private GroupError Commit(string id, int generation, int partition) => _group.CheckCommit(id, generation, [new(TopicId, partition)]);
}
