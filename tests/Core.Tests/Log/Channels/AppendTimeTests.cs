using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>Many offsets do not take a log's time ahead. Applying a record checks the rule of all released versions.</summary>
public sealed class AppendTimeTests
{
    private const long Batches = 100;

    private readonly ListLog _log = new("a", "t-0");
    private DateTimeOffset _now = new(2027, 1, 4, 8, 0, 0, TimeSpan.Zero);

    private Moment Now => new(_now, TimeSpan.Zero);

    private TimeSpan Lead => TimeTicks.ToInstant(_log.Machine.LastTimeTick) - _now;

    [Theory]
    [InlineData(1_000_000, 0)]
    [InlineData(20_000, 1_000)]
    [InlineData(1, 10_000_000)]
    [InlineData(1, 1L << 40)]
    public void A_copy_never_waits_and_ends_at_the_clocks_time(long batchOffsets, long holeOffsets)
    {
        var step = batchOffsets + holeOffsets;
        for (var end = step; end <= Batches * step; end += step)
        {
            _log.Put(_log.Machine.PrepareImport([new(end - batchOffsets, end - 1, new byte[1])], end, Batches * step, [], Now));

            Assert.InRange(Lead, TimeSpan.FromMinutes(-18), TimeSpan.Zero);
        }

        Assert.Equal(TimeSpan.Zero, Lead);
    }

    [Fact]
    public void A_copy_keeps_its_sources_gaps_and_reserves_no_time_for_them()
    {
        LsnRange[] gaps = [new(5, LogGap.LsnsPerEpoch), new(LogGap.LsnsPerEpoch + 1, LogGap.LsnsPerEpoch + 200)];
        var end = LogGap.LsnsPerEpoch + 300;

        _log.Put(_log.Machine.PrepareImport([new(0, 2, new byte[1]), new(end - 1, end - 1, new byte[1])], end, end, gaps, Now));
        _log.Put(_log.Machine.PrepareSkip(end + 50, Now));

        Assert.Equal([.. gaps, new(end + 1, end + 50)], _log.Machine.Gaps);
        Assert.Equal(_now.AddMilliseconds(-1), TimeTicks.ToInstant(_log.Records[0].TimeTick));
    }

    [Theory]
    [InlineData(700)]
    [InlineData(1_023)]
    [InlineData(1_024)]
    [InlineData(1_025)]
    [InlineData(1_000_000)]
    public void Batches_wait_only_as_long_as_their_offsets_need_and_a_restore_trusts_their_times(int count)
    {
        var began = _now;
        for (var i = 0; i < Batches; i++)
        {
            var (previousTick, previousMs) = (_log.Machine.LastTimeTick, _now.ToUnixTimeMilliseconds());
            var record = Produce(count);

            Assert.Equal(TimeSpan.Zero, Lead);
            Assert.Equal(_now.ToUnixTimeMilliseconds(), RecordTimes.LatestAppendMs(record));
            Assert.True(RecordTimes.IsByClock(record, previousTick) || _now.ToUnixTimeMilliseconds() == previousMs);
        }

        Assert.InRange((_now - began).TotalMilliseconds, 0, Batches * (count + 2) / TimeTicks.PerMillisecond);
    }

    [Fact]
    public void A_log_that_is_ahead_takes_writes_and_gets_no_further_ahead()
    {
        Produce(1);
        _now -= TimeSpan.FromHours(1);
        var (began, previousTick) = (_now, _log.Machine.LastTimeTick);

        Assert.False(RecordTimes.IsByClock(Produce(102_400), previousTick));

        Assert.Equal((TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(100)), (Lead, _now - began));
    }

    private WalRecord Produce(int count)
    {
        var prepared = _log.Machine.PrepareAppend(new AppendRequest([]) { Kafka = new KafkaBatch(new byte[1], count) }, Now);
        _now += RecordTimes.WaitFor(_log.Machine.LastTimeTick, prepared.Records, _now);
        return Assert.Single(_log.Put(prepared).Records);
    }
}
