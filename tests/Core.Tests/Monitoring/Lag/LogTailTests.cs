using Baton.Core.Log.Retention;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Monitoring.Lag;

public sealed class LogTailTests
{
    private const long Gap = LogGap.LsnsPerEpoch;

    [Theory]
    [InlineData(3)]
    [InlineData(1_000)]
    public void A_promotion_gap_adds_neither_messages_nor_age(int written)
    {
        var gaps = LogGaps.Of([new(1, 10, 10 + Gap)], []);
        var end = 11 + Gap + written;
        TimeRange[] index = [new(1, 10, 0, 1_000, 1_000, 1), new(11 + Gap, end - 1, 0, 8_000, 8_000, 1)];
        var tail = Read([new(10, 10, 1_000), new(end - 1, written, 8_000)], end, gaps);

        Assert.Equal(new ConsumerLag(written + 4, 9_000), tail.LagAt(7, gaps, index, 10_000));
        Assert.Equal(new ConsumerLag(written, 2_000), tail.LagAt(11, gaps, index, 10_000));
        Assert.Equal(new ConsumerLag(written, 2_000), tail.LagAt(500, gaps, index, 10_000));
        Assert.Equal(new ConsumerLag(0, 0), tail.LagAt(end + 5, gaps, index, 10_000));
    }

    [Fact]
    public void A_group_that_stands_on_a_marker_before_a_gap_lags_by_the_new_messages_only()
    {
        var gaps = LogGaps.Of([new(1, 7, 7 + Gap)], []);

        Assert.Equal(1, Read([new(6, 1, 1), new(8 + Gap, 1, 1)], 9 + Gap, gaps).LagAt(7, gaps, [], 1).Messages);
    }

    [Fact]
    public void A_repaired_range_that_overlaps_a_promotion_gap_is_subtracted_once()
    {
        var gaps = LogGaps.Of([new(1, 10, 10 + Gap)], [new(6, 20 + Gap)]);

        Assert.Equal(1_005, Read([new(5, 5, 1), new(1_020 + Gap, 1_000, 1)], 1_021 + Gap, gaps).LagAt(1, gaps, [], 1).Messages);
    }

    [Fact]
    public void The_age_before_the_tail_is_interpolated_and_never_negative()
    {
        var tail = Read([new(1_001, 1_001, 3_000)], 1_002, []);
        TimeRange[] index = [new(1, 1_001, 0, 1_000, 3_000, 1)];

        Assert.Equal(new ConsumerLag(501, 8_000), tail.LagAt(501, [], index, 10_000));
        Assert.Equal(new ConsumerLag(501, 0), tail.LagAt(501, [], index, 0));
    }

    [Fact, Tier(Tier.Gate)]
    public void Lag_is_exact_at_zero_and_near_the_end_and_never_too_low()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var (random, runs, end) = (new Random(seed), new List<MessageRun>(), 1L);
            for (var records = random.Next(200); records > 0; records--)
            {
                var count = random.Next(1, 4);
                runs.Add(new MessageRun(end + count - 1, count, 1));
                end += count + random.Next(records == 1 && seed % 2 == 0 ? 1_000 : 2);
            }

            var tail = Read(runs, end, []);
            var messages = runs.SelectMany(r => Enumerable.Range(0, (int)r.Count).Select(i => r.LastLsn - i)).ToList();
            Assert.InRange(tail.Runs.Count, 0, LogTail.MaxRuns);
            for (var lsn = 1L; lsn <= end; lsn++)
            {
                long unread = messages.Count(m => m >= lsn);
                var isExact = unread == 0 || end - lsn <= LogTail.MaxRuns;
                Assert.InRange(tail.LagAt(lsn, [], [], 1).Messages, unread, isExact ? unread : end - lsn);
            }
        }
    }

    private static LogTail Read(List<MessageRun> log, long end, IReadOnlyList<LsnRange> gaps)
    {
        var tail = LogTail.At(end);
        while ((tail = tail.Over(gaps)).ReadBackFrom(1, gaps) is { } from)
        {
            var to = tail.FromLsn;
            tail = new LogTail(from, to, log.FindAll(r => r.LastLsn >= from && r.LastLsn - r.Count + 1 < to)).Join(tail);
        }

        return tail;
    }
}
