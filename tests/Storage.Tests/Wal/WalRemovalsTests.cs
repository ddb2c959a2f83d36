using Azure.Data.Tables;
using Baton.Core.Log.Retention;
using Baton.Core.Restore;
using Baton.Storage.Tables;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal;

public sealed class WalRemovalsTests
{
    private const long Day = 24 * 60 * 60 * 1_000;

    private static readonly WalManifest Manifest = new("t-0", Term: 1, "node", "open", []);

    [Fact]
    public void A_purge_every_30_seconds_keeps_the_row_bounded_and_each_time_gets_its_start_or_one_shortly_before()
    {
        const int Purges = 3 * 2_880, IntervalMs = 30_000;
        var row = WalRemovals.None;
        for (long lsn = 1; lsn <= Purges; lsn++)
        {
            row = row.WithStart(LogStart.At(lsn), lsn + 1, new Removal(lsn * IntervalMs, 0)).Without((lsn * IntervalMs) - Day, Manifest);
            Assert.InRange(row.Starts.Count, 1, WalRemovals.MaxStarts);
        }

        foreach (long lsn in Enumerable.Range(Purges - 2_879, 2_880))
        {
            Assert.InRange(row.Starts.First(s => s.Until.AtMs >= lsn * IntervalMs).Start.Lsn, lsn - (Day / 48 / IntervalMs), lsn);
        }
    }

    [Fact]
    public void The_largest_row_fits_into_a_table_and_a_further_generation_replaces_the_oldest()
    {
        var row = WalRemovals.None.WithGeneration(Manifest, Segments(WalRemovals.MaxCompactedSegments, pass: 1), 1, new(1, 0), Day)
            .WithSegments(Manifest, Segments(2 * WalRemovals.MaxSegments, pass: 0));
        var entity = new TableEntity();

        LargeValue.Write(entity, row);
        var next = row.WithGeneration(Manifest, Segments(1, pass: 2), 2, new(Day, 0), Day);

        Assert.True(row.IsFull);
        Assert.Equal(row.Blobs, LargeValue.Read<WalRemovals>(entity)!.Blobs);
        Assert.Equal((2, Day), (next.SinceMs, Assert.Single(next.Generations).KeptAtMs));
    }

    [Fact]
    public void Segments_that_an_earlier_version_has_trimmed_restart_the_window()
    {
        var row = WalRemovals.None.WithStart(LogStart.At(1), lsn: 11, new Removal(5, 0));
        var trimmed = Manifest with { FirstLsn = 11, WantedFromLsn = 11 };

        Assert.Equal(9, row.Checked(trimmed, nowMs: 9).SinceMs);
        Assert.Equal(0, row.WithSegments(Manifest, [new(1, 0, 1, 10, 100)]).Checked(trimmed, nowMs: 9).SinceMs);
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData(null, 100L, false)]
    [InlineData(null, 101L, true)]
    [InlineData(500L, 100L, true)]
    [InlineData(long.MaxValue - 1, 100L, false)]
    public void A_restore_holds_later_removals_beyond_the_window_but_not_beyond_a_deadline(long? deadlineMs, long? restoresMs, bool isOver)
    {
        var window = new RestoreWindow(LengthMs: 10, deadlineMs, restoresMs);

        Assert.Equal(isOver, window.IsOver(new Removal(AtMs: 100, DirtySinceMs: 50), replacedMs: 50, nowMs: 550));
    }

    private static KeptSegment[] Segments(int count, long pass)
    {
        var (random, lsn) = (new Random(1), 1L << 40);
        return [.. Enumerable.Range(0, count).Select(_ => new KeptSegment(1, pass, lsn + 1, lsn += random.Next(), random.Next(1 << 28)))];
    }
}
