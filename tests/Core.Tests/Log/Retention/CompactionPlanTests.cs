using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Tests.Log.Retention;

public sealed class CompactionPlanTests
{
    private const long Minute = 60_000, Week = 7 * 24 * 60 * Minute, Megabyte = 1 << 20;

    [Theory]
    [InlineData("", 9 * Minute, 0)]
    [InlineData("", Week - 1, 0)]
    [InlineData("", Week, 10)]
    [InlineData("segment.bytes=10485760", 9 * Minute, 0)]
    [InlineData("segment.bytes=10485759", 9 * Minute, 9)]
    [InlineData("segment.bytes=4194304", 9 * Minute, 8)]
    [InlineData("segment.bytes=4194304 internal.segment.bytes=7340032", 9 * Minute, 7)]
    [InlineData("segment.bytes=14", 9 * Minute, 10)]
    [InlineData("segment.ms=240000", 9 * Minute, 8)]
    [InlineData("segment.ms=240000", 12 * Minute, 10)]
    [InlineData("segment.ms=240000 min.compaction.lag.ms=120000", 9 * Minute, 8)]
    [InlineData("segment.ms=240000 min.compaction.lag.ms=120001", 9 * Minute, 4)]
    [InlineData("segment.ms=240000 min.cleanable.dirty.ratio=1", 9 * Minute, 0)]
    [InlineData("segment.ms=1 cleanup.policy=delete", Week, 0)]
    public void Only_closed_segments_are_compacted_however_often_the_leader_has_changed(string configs, long nowMs, long throughLsn)
    {
        Assert.Equal((false, throughLsn), Plan(Log(sealedAt: [10]), configs, nowMs));
        Assert.Equal((false, throughLsn), Plan(Log(sealedAt: [1, 2, 5, 9, 10]), configs, nowMs));
        Assert.Equal((throughLsn > 0, 0), Plan(Log(sealedAt: []), configs, nowMs));
    }

    [Theory]
    [InlineData((8 * Megabyte) - 1, 8)]
    [InlineData(8 * Megabyte, 0)]
    public void The_dirty_ratio_leaves_out_the_active_segment(long compactedBytes, long throughLsn) => Assert.Equal(
        (false, throughLsn), Plan(Log(sealedAt: [10]) with { CompactedBytes = compactedBytes }, "segment.bytes=4194304", 9 * Minute));

    [Theory]
    [InlineData(0, (20 * Minute) - 1, 0)]
    [InlineData(0, 20 * Minute, 10)]
    [InlineData(6, (20 * Minute) - 1, 0)]
    [InlineData(6, 20 * Minute, 10)]
    public void The_maximum_lag_counts_from_the_first_record_that_is_not_erased(long compactedLsn, long nowMs, long throughLsn)
    {
        const string Configs = "max.compaction.lag.ms=1200000 min.cleanable.dirty.ratio=1";
        var log = Log(sealedAt: [10], compactedLsn);

        Assert.Equal((false, throughLsn), Plan(log, Configs, nowMs));
        Assert.Equal(throughLsn > 0, CompactionPlan.Of(log, Policy(Configs), nowMs).IsOverdue);
    }

    [Theory]
    [InlineData(6, Week + (7 * Minute) - 1, 0)]
    [InlineData(6, Week + (7 * Minute), 8)]
    [InlineData(8, 9 * Week, 0)]
    public void A_partly_compacted_blob_is_finished_after_segment_ms_whatever_the_ratio(long compactedLsn, long nowMs, long throughLsn) =>
        Assert.Equal((false, throughLsn), Plan(Log(sealedAt: [8, 10], compactedLsn), "min.cleanable.dirty.ratio=1", nowMs));

    [Theory]
    [InlineData(0, (20 * Minute) - 1, 0)]
    [InlineData(0, 20 * Minute, 5)]
    [InlineData(5, (23 * Minute) - 1, 0)]
    [InlineData(5, 23 * Minute, 8)]
    [InlineData(8, 25 * Minute, 10)]
    public void An_overdue_blob_is_compacted_in_steps_as_far_as_the_minimum_lag_allows(long compactedLsn, long nowMs, long throughLsn) =>
        Assert.Equal(
            (false, throughLsn),
            Plan(Log(sealedAt: [10], compactedLsn), "min.compaction.lag.ms=960000 max.compaction.lag.ms=1200000", nowMs));

    [Theory]
    [InlineData("min.compaction.lag.ms=0", 320 * Minute)]
    [InlineData("min.compaction.lag.ms=12000000", 60 * Minute)]
    [InlineData("min.compaction.lag.ms=19200000", 20 * Minute)]
    public void A_blob_is_sealed_in_time_for_its_erasure_but_not_at_every_check(string minimum, long rollMs)
    {
        var configs = $"{minimum} max.compaction.lag.ms=19200000";

        Assert.False(Plan(Log(sealedAt: []), configs, rollMs - 1).Rolls);
        Assert.True(Plan(Log(sealedAt: []), configs, rollMs).Rolls);
    }

    [Theory]
    [InlineData(9 * Minute, 0)]
    [InlineData(10 * Minute, 9)]
    public void An_overdue_blob_waits_only_briefly_for_a_transaction_at_its_end(long nowMs, long throughLsn) => Assert.Equal(
        (false, throughLsn),
        Plan(Log(sealedAt: [10]) with { NeededFromLsn = 10 }, "max.compaction.lag.ms=540000 min.cleanable.dirty.ratio=1", nowMs));

    [Fact]
    public void An_expired_tombstone_is_removed_without_touching_the_active_segment() => Assert.Equal(
        (false, 2), Plan(Log(sealedAt: [2, 10], compactedLsn: 2) with { Tombstones = [new(1, 0)] }, "delete.retention.ms=1", 9 * Minute));

    [Fact]
    public void Records_whose_times_a_repair_has_lost_count_as_young()
    {
        var log = Log(sealedAt: [10]) with { Dirty = [new(1, 10, Megabyte, 0, 9 * Week, long.MaxValue) { IsCoarse = true }] };

        Assert.Equal((false, 0), Plan(log, "", 9 * Week));
        Assert.Equal((false, 10), Plan(log, "", 10 * Week));
    }

    [Fact]
    public void While_a_secondary_lacks_a_sealed_blob_nothing_is_rolled_and_only_what_it_has_is_compacted()
    {
        const string Configs = "max.compaction.lag.ms=600000";
        var log = Log(sealedAt: [2, 6], compactedLsn: 2) with { NeededFromLsn = 6 };

        Assert.Equal((false, 5), Plan(log, Configs, Week));
        Assert.Equal((false, 0), Plan(log with { Tombstones = [new(1, 0)], NeededFromLsn = 2 }, Configs, Week));
    }

    [Fact]
    public void Marks_are_bounded_and_no_tombstone_gets_an_earlier_time_for_it()
    {
        IReadOnlyList<TombstoneMark> marks = [];
        for (var pass = 1; pass <= 500; pass++)
        {
            marks = new TombstoneMark(pass, pass * 1_000).AddTo(marks);
        }

        Assert.Equal(TombstoneMark.MaxCount, marks.Count);
        Every.Item(
            Enumerable.Range(1, 500), lsn => Assert.InRange((marks.Last(m => m.FirstLsn <= lsn).CompactedAtMs / 1_000) - lsn, 0, 125));
    }

    /// <summary>LSNs 1 to 10, of a megabyte each and a minute apart, in blobs that are sealed at these LSNs.</summary>
    private static CompactionState Log(long[] sealedAt, long compactedLsn = 0)
    {
        var records = Enumerable.Range(1, 10).Select(lsn => new TimeRange(lsn, lsn, Megabyte, AppendMs(lsn), AppendMs(lsn), 0));
        var blobs = sealedAt.Prepend(0).Zip(
            sealedAt.Union([10L]),
            (before, last) => new StoredSegment(before + 1, last, AppendMs(before + 1), AppendMs(last), sealedAt.Contains(last)));
        return new(compactedLsn, 0, [], records.Where(r => r.LastLsn > compactedLsn), [.. blobs.Where(b => b.LastLsn > compactedLsn)], 11);

        static long AppendMs(long lsn) => (lsn - 1) * Minute;
    }

    private static TopicPolicy Policy(string configs)
    {
        var config = configs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(c => c.Split('='))
            .ToDictionary(c => c[0], c => c[1], StringComparer.Ordinal);
        config.TryAdd("cleanup.policy", "compact");
        return TopicPolicy.Of(config, TopicDefaults.Standard);
    }

    private static (bool Rolls, long ThroughLsn) Plan(CompactionState log, string configs, long nowMs)
    {
        var plan = CompactionPlan.Of(log, Policy(configs), nowMs);
        return (plan.Rolls, plan.ThroughLsn);
    }
}
