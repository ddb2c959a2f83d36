using Baton.Core.Metadata;

namespace Baton.Core.Tests.Metadata;

public sealed class HistorySnapshotsTests
{
    [Fact]
    public void A_moving_window_keeps_a_bounded_and_evenly_spread_set()
    {
        const long Window = 864_000;
        IReadOnlyList<SnapshotId> kept = [];
        for (var lsn = 1_000L; lsn < 4 * Window; lsn += 1_000)
        {
            var oldestLsn = kept.LastOrDefault(s => s.Lsn <= lsn - Window)?.Lsn ?? 1_000;
            kept = HistorySnapshots.Thin(kept.Where(s => s.Lsn >= oldestLsn).Append(new(lsn, 1)), spacing: 10_000);

            Assert.InRange(kept.Count, 1, HistorySnapshots.MaxCount);
            Assert.Equal((oldestLsn, lsn), (kept[0].Lsn, kept[^1].Lsn));
            Assert.DoesNotContain(kept.Zip(kept.Skip(1)), pair => pair.Second.Lsn - pair.First.Lsn > Window / 30);
        }
    }

    [Fact]
    public void A_short_replay_needs_no_snapshot_in_between() =>
        Assert.Equal([new(10, 1), new(90, 3)], HistorySnapshots.Thin([new(10, 1), new(50, 2), new(90, 3)], spacing: 100));

    [Fact]
    public void No_replay_starts_before_the_log_or_from_records_that_a_repair_took_back() => Assert.Equal(
        [new(19, 1), new(30, 1), new(30, 2), new(50, 3)],
        HistorySnapshots.Replayable([new(50, 3), new(18, 1), new(19, 1), new(30, 1), new(40, 1), new(30, 2)], firstLsn: 20));
}
