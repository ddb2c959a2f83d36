using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Tests.Log.Retention;

public sealed class ErasureRuleTests
{
    [Theory]
    [InlineData(KeepReason.Transaction, 5, 5L, 5, 5)]
    [InlineData(KeepReason.Secondary, 5, 5L, 5, 5)]
    [InlineData(KeepReason.Cut, 25, 25L, 25, 20)]
    [InlineData(KeepReason.Salvage, 5, long.MaxValue, 31, 5)]
    [InlineData(KeepReason.Salvage, 0, null, 0, 0)]
    [InlineData(KeepReason.Pin, 5, long.MaxValue, 5, 20)]
    public void Each_hold_keeps_only_what_it_needs(KeepReason reason, long fromLsn, long? needed, long written, long compacted)
    {
        var rule = new ErasureRule(StartLsn: 20, CompactedLsn: 30, [new(reason, fromLsn)]);

        Assert.Equal(needed, ErasureRule.NeededFromLsn(rule.Holds));
        Assert.Equal((written, compacted), (rule.ErasableBelowLsn(isCompacted: false), rule.ErasableBelowLsn(isCompacted: true)));
    }

    [Fact]
    public void Every_blob_with_a_removed_record_has_one_reason()
    {
        var until = DateTimeOffset.UnixEpoch;
        var rule = new ErasureRule(StartLsn: 35, CompactedLsn: 0, [new(KeepReason.Pin, 25), new(KeepReason.Salvage, 20, until)]);
        var blobs = Enumerable.Range(0, 5).Select(n => new StoredBlobs((n * 10) + 1, (n * 10) + 10, 100, IsCompacted: false));
        KeptBytes[] expected =
        [
            new(KeepReason.Salvage, 200, until), new(KeepReason.LiveRecords, 100), new(KeepReason.RestoreWindow, 7, until),
            new(KeepReason.Cleanup, 100),
        ];

        Assert.Equal(expected, rule.Explain(blobs, (7, until)));
    }

    [Fact]
    public void Retention_reads_a_page_of_which_only_the_end_is_needed()
    {
        var (index, page) = (new TimeIndex(), new TimeRange(1, 100, 1_000, 0, 10, 10) { IsCoarse = true });
        index.FollowManifest([page]);

        Assert.Equal(new RetentionPlan(1, page), RetentionPlan.Of(index, new TopicPolicy { RetentionMs = 10 }, 1, 90, 0, 1_000));
    }
}
