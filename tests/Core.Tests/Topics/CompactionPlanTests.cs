using Baton.Core.Topics;

namespace Baton.Core.Tests.Topics;

public sealed class CompactionPlanTests
{
    private const long Now = 1_000_000_000;
    private const long Megabyte = 1 << 20;

    private static readonly TopicPolicy Policy =
        TopicPolicy.Of(new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, TopicDefaults.Standard);

    [Theory]
    [InlineData(Megabyte - 1, 0, false)]
    [InlineData(Megabyte, 0, true)]
    [InlineData(1, 5_000, true)]
    public void A_pass_waits_for_the_dirty_ratio_or_the_maximum_lag(long dirtyBytes, long ageMs, bool isDue)
    {
        var state = new CompactionState(10, Megabyte, [], [new(20, dirtyBytes, Now)], Now - ageMs, 21);

        Assert.Equal(new CompactionPlan(false, isDue ? 20 : 0), Plan(state, Policy with { MaxCompactionLagMs = 5_000 }));
    }

    [Theory]
    [InlineData(999, false)]
    [InlineData(1_000, true)]
    public void A_small_open_segment_is_rolled_after_segment_ms(long ageMs, bool rolls)
    {
        var state = new CompactionState(0, 0, [], [new(20, 500, null)], Now - ageMs, 21);

        Assert.Equal(new CompactionPlan(rolls, 0), Plan(state, Policy with { SegmentMs = 1_000 }));
    }

    [Fact]
    public void While_a_secondary_lacks_a_sealed_segment_nothing_is_compacted_or_rolled_and_no_tombstone_that_it_lacks_goes()
    {
        var state = new CompactionState(10, 100, [], [new(20, Megabyte, Now), new(30, Megabyte, null)], 0, 20);

        Assert.Equal(new CompactionPlan(false, 0), Plan(state, Policy));
        Assert.Equal(new CompactionPlan(false, 10), Plan(state with { Tombstones = [new(1, 0)] }, Policy));
        Assert.Equal(new CompactionPlan(false, 0), Plan(state with { Tombstones = [new(1, 0)], NeededFromLsn = 10 }, Policy));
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
        Assert.All(
            Enumerable.Range(1, 500), lsn => Assert.InRange((marks.Last(m => m.FirstLsn <= lsn).CompactedAtMs / 1_000) - lsn, 0, 125));
    }

    private static CompactionPlan Plan(CompactionState state, TopicPolicy policy) =>
        CompactionPlan.Of(state, policy, CompactionPlan.MinDirtyBytes, Now);
}
