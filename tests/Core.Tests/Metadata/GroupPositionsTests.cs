using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Metadata;

public sealed class GroupPositionsTests
{
    [Fact, Tier(Tier.Gate)]
    public void Partitions_are_not_added_if_one_append_cannot_give_their_groups_offsets()
    {
        var groups = Enumerable.Range(0, 200)
            .SelectMany(n => new MetadataCommand[] { new CreateConsumerGroup($"g{n}"), new CommitOffset($"g{n}", "t", 0, 1) });
        var state = groups.Prepend(new CreateTopic("t", 1, 1))
            .Aggregate(MetadataState.Empty, (next, command) => next.Apply(next.LastLsn + 1, DateTimeOffset.UnixEpoch, command));

        var most = GroupPositions.ImpliedBy(state, [new GrowTopic("t", 501)]);
        var refusal = Assert.Throws<ApiException>(() => GroupPositions.ImpliedBy(state, [new GrowTopic("t", 502)]));

        Assert.Equal(100_000, most.Count);
        Assert.Contains("baton groups delete", refusal.Message, StringComparison.Ordinal);
    }
}
