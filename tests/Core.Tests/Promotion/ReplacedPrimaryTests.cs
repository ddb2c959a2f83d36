using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Promotion;

/// <summary>Cluster a was replaced by b, and accepts writes again without having followed it.</summary>
public sealed class ReplacedPrimaryTests
{
    private static readonly MirrorState AsPrimary = new(Guid.Empty, "a", ["a", "b"], TopicFilter.All);
    private static readonly StoredRole Alone = new(TopicFilter.All, null, []);

    [Fact]
    public void It_returns_to_its_own_state_with_a_large_gap_and_its_groups_lose_their_members()
    {
        var state = new Coordination.Transactions.TestCoordinator().State;
        var membership = new GroupMembership(4, "consumer", "range", "m", [new("m", null, "client", "host", 10_000, 10_000, [], [])]);
        MetadataCommand[] history = [new SetMirrorState(AsPrimary), new SetGroupMembership("billing", "billing", membership)];
        state = history.Aggregate(state, (s, command) => s.Apply(s.LastLsn + 1, DateTimeOffset.UnixEpoch, command));
        var role = (Alone with { PrimarySince = 5, PromotedFrom = "b" }).ToRole();

        var commands = EpochChange.Commands(state, role.StateToLead(AsPrimary, "a", Guid.Empty)!, "a", role.Basis.Origin);

        var begun = Assert.IsType<SetMirrorState>(commands[^1]).State;
        Assert.Equal((8, new EpochPromotion(PromotionMode.Cut)), (begun.Epoch, begun.Promotion));
        Assert.Empty(Assert.Single(commands.OfType<SetGroupMembership>()).Membership.Members);
    }

    [Theory]
    [InlineData(null, null, false, "a-8")]
    [InlineData("b", null, false, "a-8")]
    [InlineData(null, "b", false, "a")]
    [InlineData("b", "b", false, "a")]
    [InlineData("b", null, true, "a")]
    public void Only_a_detached_cluster_takes_a_new_kafka_cluster_id(string? source, string? promotedFrom, bool tookOver, string id)
    {
        var standing = Alone with { PrimarySince = 5, PromotedFrom = promotedFrom, TookOver = tookOver };

        Assert.Equal(id, standing.ToRole().StateToLead(AsPrimary with { Source = source }, "a", Guid.Empty)!.KafkaClusterId);
    }
}
