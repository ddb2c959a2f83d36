using System.Collections.Immutable;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Tests.Pairs.Protection;

public sealed class UnconfirmedSyncTests
{
    private static readonly DateTimeOffset Fence = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("an old topic", SyncPhase.Unconfirmed, false, -1, false, false, false)]
    [InlineData("an old topic that has jumped", SyncPhase.Unconfirmed, false, -1, false, true, true)]
    [InlineData("a new topic", SyncPhase.Unconfirmed, false, 1, false, false, true)]
    [InlineData("a topic that was restored since", SyncPhase.Unconfirmed, false, 1, true, false, false)]
    [InlineData("a secondary that is still attached", SyncPhase.Unconfirmed, true, 1, false, true, false)]
    [InlineData("RPO 0 is on", SyncPhase.On, false, 1, false, true, false)]
    public void A_detached_secondary_can_use_the_offsets_of_a_topic_that_it_has_until_that_has_jumped(
        string situation, SyncPhase phase, bool isAttached, int createdAfterSeconds, bool isRestored, bool hasJumped, bool isOutOfReach)
    {
        var sync = new SyncState(phase, TransactionIds.Next(0, Fence));
        var mirror = new StoredRole(TopicFilter.All, Source: null, isAttached ? [new("b", "http://b", null, null)] : []);
        var topic = new TopicState(
            "t", 1, Fence.AddSeconds(createdAfterSeconds), 1, 1, 1,
            ImmutableSortedDictionary<string, string>.Empty, ImmutableSortedDictionary<int, PartitionState>.Empty)
        {
            Restored = isRestored ? new(Fence, new("t", 1), From: null, []) : null,
        };

        Assert.True(isOutOfReach == UnconfirmedSync.IsOutOfReach(sync, mirror.ToRole(), topic, hasJumped), situation);
    }
}
