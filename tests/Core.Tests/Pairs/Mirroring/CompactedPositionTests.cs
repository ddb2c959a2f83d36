using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Tests.Pairs.Mirroring;

/// <summary>The primary starts at LSN 10, and has removed a tombstone at LSN 100.</summary>
public sealed class CompactedPositionTests
{
    [Theory]
    [InlineData("empty", 0, 0, 0, 0, false)]
    [InlineData("has only what the primary has deleted", 9, 9, 0, 0, false)]
    [InlineData("is being filled without that tombstone", 50, 50, 0, 100, false)]
    [InlineData("has that tombstone", 100, 100, 100, 0, false)]
    [InlineData("has an uncompacted tail", 130, 120, 120, 0, false)]
    [InlineData("was away while the tombstone came and went", 99, 99, 0, 0, true)]
    [InlineData("was being filled before it went", 50, 50, 0, 70, true)]
    [InlineData("has compacted its tail", 130, 120, 121, 0, true)]
    public void A_secondary_is_copied_anew_only_where_it_could_keep_a_deleted_value_or_has_lost_one(
        string secondary, long lastLsn, long keptLsn, long compactedLsn, long removedLsn, bool isLost)
    {
        var position = new PartitionPosition(0, new LogEnd(lastLsn, 0, []), lastLsn, 1, compactedLsn, removedLsn);

        Assert.Equal((secondary, isLost), (secondary, position.IsLostToCompaction(keptLsn, startLsn: 10, removedTombstoneLsn: 100)));
    }
}
