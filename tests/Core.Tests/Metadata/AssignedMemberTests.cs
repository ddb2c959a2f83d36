using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Metadata;

public sealed class AssignedMemberTests
{
    private static readonly byte[] Assignment = ConsumerProtocol.WriteAssignment(0, [new("b", [2, 0]), new("Orders", [1]), new("c", [])]);

    [Theory]
    [InlineData(0)]
    [InlineData(2_000_000)]
    public void A_classic_consumer_shows_its_partitions_in_order_also_if_its_group_is_compressed(int metadataBytes) =>
        Assert.Equal("Orders:1 b:0,2", Shown("consumer", Assignment, metadataBytes));

    [Fact]
    public void An_assignment_that_is_not_a_consumers_is_left_out()
    {
        Assert.Null(Shown("connect", Assignment));
        Assert.Null(Shown("consumer", Assignment[..9]));
    }

    private static string? Shown(string protocolType, byte[] assignment, int metadataBytes = 0)
    {
        var member = new KeptMember("m", null, "app", "/10.0.0.1", 10_000, 10_000, [new("range", new byte[metadataBytes])], assignment);
        var membership = new GroupMembership(1, protocolType, "range", "m", [member]).CompressIfLarge();
        var state = Catalogue.Of(new SetGroupMembership("g", "g", membership));
        return Assert.Single(MetadataViews.Group(state, "g")!.Members).Assignment;
    }
}
