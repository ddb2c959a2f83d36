using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Tests.Log.Retention;

public sealed class TimeIndexTests
{
    [Theory]
    [InlineData(-1, 2)]
    [InlineData(0, 3)]
    public void Behind_an_overdue_record_the_next_is_kept_to_its_last_millisecond(long excessMs, long startLsn)
    {
        const long Day = 86_400_000;
        var week = TopicPolicy.Of(new Dictionary<string, string>(), TopicDefaults.Standard);
        var index = new TimeIndex();
        index.Add(new TimeRange(1, 1, 100, Day, Day, Day));
        index.Add(new TimeRange(2, 2, 100, 3 * Day, 3 * Day, 3 * Day));

        Assert.Equal(startLsn, RetentionPlan.Of(index, week, 1, long.MaxValue, 0, (10 * Day) + excessMs).StartLsn);
    }

    [Fact]
    public void A_gap_expires_with_the_message_after_it()
    {
        const long GapLsn = 1 + (1L << 31), Day = 86_400_000;
        var (index, week) = (new TimeIndex(), TopicPolicy.Of(new Dictionary<string, string>(), TopicDefaults.Standard));
        index.Add(new TimeRange(1, 1, 100, Day, Day, Day));
        index.Add(new TimeRange(2, GapLsn, 100, Day, Day, TimeIndex.NoTimestamp));
        Assert.Equal(2, StartOn(day: 30));

        index.Add(new TimeRange(GapLsn + 1, GapLsn + 1, 100, 30 * Day, 30 * Day, 0));

        Assert.Equal((2, GapLsn + 2), (StartOn(day: 36), StartOn(day: 38)));

        long StartOn(int day) => RetentionPlan.Of(index, week, 1, long.MaxValue, 0, day * Day).StartLsn;
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(100, 2_000)]
    [InlineData(16_000, 1)]
    [InlineData(1_000_000, 10)]
    public void The_index_of_a_long_log_is_bounded_covers_every_record_and_has_no_large_range(int recordBytes, int intervalMs)
    {
        const int Records = 200_000;
        var (index, random, timestamps) = (new TimeIndex(), new Random(recordBytes), new long[Records + 1]);
        for (var lsn = 1; lsn <= Records; lsn++)
        {
            timestamps[lsn] = random.NextInt64(-1, long.MaxValue);
            index.Add(new TimeRange(lsn, lsn, recordBytes, (long)lsn * intervalMs, (long)lsn * intervalMs, timestamps[lsn]));
        }

        Assert.Equal((long)Records * recordBytes, index.Bytes);
        Assert.InRange(index.Ranges.Count, 64, 160 + (index.Bytes >> 22));
        Assert.Equal(index.Ranges.Select(r => r.LastLsn + 1).Prepend(1), index.Ranges.Select(r => r.FirstLsn).Append(Records + 1));
        Every.Item(index.Ranges, r =>
        {
            Assert.Equal(timestamps.Take((int)r.FirstLsn..((int)r.LastLsn + 1)).Max(), r.MaxTimestamp);
            Assert.InRange(r.Bytes, 1, Math.Min(index.Bytes / 64, 8 << 20));
        });
    }

    [Fact]
    public void Ranges_that_the_manifest_has_are_left_out_of_the_state_also_when_they_are_refined()
    {
        var index = new TimeIndex();
        var page = new TimeRange(1, 1_000, 1_000, 0, 1_000, 0) { IsCoarse = true };
        index.Add(new TimeRange(1, 2_000, 2_000, 0, 2_000, 0));

        index.FollowManifest([page]);
        index.Refine(page, [.. Enumerable.Range(1, 1_000).Select(lsn => new TimeRange(lsn, lsn, 1, lsn, lsn, 0))]);

        Assert.Equal((1_001, 2_000), (index.Ranges.Count, index.Bytes));
        Assert.Equal([new TimeRange(1_001, 2_000, 1_000, 0, 2_000, 0)], TimeIndex.TryDecode(index.Encode())!.Ranges);
    }

    [Fact]
    public void An_index_is_decoded_as_it_was_and_a_cut_one_is_refused()
    {
        var index = new TimeIndex();
        index.ReplaceBeginning([new TimeRange(5, 9, 70, 0, 1_000, long.MaxValue) { IsCoarse = true }]);
        index.Add(new TimeRange(10, 1L << 40, 13, 2_000, 2_000, TimeIndex.NoTimestamp));
        index.Add(new TimeRange((1L << 40) + 1, (1L << 40) + 1, 80, 9_000, 9_000, -1));
        index.Locate(lsn => (lsn - 1, 4_096));
        var bytes = index.Encode();

        Assert.Equal(index.Ranges, TimeIndex.TryDecode(bytes)!.Ranges);
        Assert.Null(TimeIndex.TryDecode(bytes[..^1]));
    }
}
