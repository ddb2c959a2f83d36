using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalWrites;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Storage.Tests.Wal.Journals;

public sealed class JournalPaceTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("-", false, 100)]
    [InlineData("h-", false, 100)]
    [InlineData("h--", false, 100)]
    [InlineData("hhhh----", false, 100)]
    [InlineData("h", false, 50)]
    [InlineData("h-", true, 5)]
    public void Hurrying_adds_writes_only_if_most_blocks_are_hurried(string blocks, bool isInTable, int meanIntervalMs) =>
        Assert.Equal(meanIntervalMs, MeanIntervalMs(Store(new WalOptions { PaceMs = 100 }), blocks, isInTable));

    [Theory]
    [InlineData(0, "-", 33.3)]
    [InlineData(1, "-", 33.3)]
    [InlineData(2, "-", 66.7)]
    [InlineData(3, "-", 100)]
    [InlineData(5, "-", 100)]
    [InlineData(1, "h", 33.3)]
    [InlineData(2, "h", 33.3)]
    [InlineData(3, "h", 50)]
    [InlineData(2, "h-", 66.7)]
    public void Up_to_three_leaders_share_the_budget_and_no_hurry_exceeds_it(int leaders, string blocks, double meanIntervalMs)
    {
        var store = Store(new WalOptions { WritesPerSecond = 30 });
        store.Budget.Leaders = leaders;

        Assert.Equal(meanIntervalMs, MeanIntervalMs(store, blocks), tolerance: 0.1);
        Assert.Equal(TimeSpan.FromMilliseconds(100), store.Budget.SlowestPace);
    }

    [Theory]
    [InlineData(0, 33.3)]
    [InlineData(10, 50)]
    [InlineData(20, 100)]
    [InlineData(40, 100)]
    public void A_node_takes_what_the_other_leaders_leave_and_never_less_than_its_share(double others, double meanIntervalMs)
    {
        var store = Store(new WalOptions { WritesPerSecond = 30 });
        (store.Budget.Leaders, store.Budget.OtherWritesPerSecond) = (3, others);

        Assert.Equal(meanIntervalMs, MeanIntervalMs(store, "-"), tolerance: 0.1);
    }

    [Theory]
    [InlineData(0, 30, 0)]
    [InlineData(250, 30, 250)]
    [InlineData(null, 0, 0)]
    public void A_pace_that_is_set_wins_over_the_budget(int? paceMs, int budget, int intervalMs)
    {
        var store = Store(new WalOptions { PaceMs = paceMs, WritesPerSecond = budget });
        store.Budget.Leaders = 1;

        Assert.Equal(intervalMs, MeanIntervalMs(store, "-"));
        Assert.Equal(TimeSpan.FromMilliseconds(intervalMs), store.Budget.SlowestPace);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(2)]
    [InlineData(1_001)]
    public void A_budget_out_of_range_is_rejected(int budget)
    {
        var failure = Assert.Throws<InvalidOperationException>(new WalOptions { WritesPerSecond = budget }.Validate);

        Assert.Contains("Wal:WritesPerSecond", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_journal_that_follows_anothers_pace_writes_early_blocks_at_once_and_keeps_its_budget()
    {
        var store = Store(new WalOptions { PaceMs = 30 });
        var pace = new JournalPace(store.Budget, store.Wal.Options, _time);
        foreach (var gapMs in new[] { 0, 10, 20, 60, 5, 55, 30 })
        {
            _time.Advance(TimeSpan.FromMilliseconds(gapMs));
            pace.IsFollowing = true;
            Assert.True(pace.Remaining(isInTable: false) <= TimeSpan.Zero, $"It waits after {gapMs} ms.");
            pace.Begin(isInTable: false);
        }

        Assert.InRange(MeanIntervalMs(store, "f"), 29.7, 30);
    }

    [Theory]
    [InlineData(1, 10, 300)]
    [InlineData(3, 10, 100)]
    [InlineData(1, 3_600, 5_400)]
    public void A_quiet_journal_saves_its_share_for_three_minutes_at_most(int leaders, int quietSeconds, int writes)
    {
        var store = Store(new WalOptions { WritesPerSecond = 30 });
        (store.Budget.Leaders, store.Budget.OtherWritesPerSecond) = (leaders, 0);

        Assert.InRange(WritesAtOnce(store, quietSeconds), writes - 1, writes + 1);
    }

    [Fact]
    public void A_fixed_pace_saves_nothing() => Assert.Equal(1, WritesAtOnce(Store(new WalOptions { PaceMs = 100 }), quietSeconds: 60));

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Whenever_three_leaders_are_busy_or_quiet_they_keep_the_budget_in_the_long_run(int seed)
    {
        const int Seconds = 20_000;
        var random = new Random(seed);
        WalStore[] stores = [.. Enumerable.Range(0, 3).Select(_ => Store(new WalOptions { WritesPerSecond = 30 }))];
        var paces = Array.ConvertAll(stores, store => new JournalPace(store.Budget, store.Wal.Options, _time));
        var (isBusy, total) = (new[] { true, false, false }, 0);
        for (var second = 0; second < Seconds; second++)
        {
            var writes = new int[3];
            for (var tick = 0; tick < 50; tick++, _time.Advance(TimeSpan.FromMilliseconds(20)))
            {
                for (var node = 0; node < 3; node++)
                {
                    if (isBusy[node] && paces[node].Remaining(isInTable: false) <= TimeSpan.Zero)
                    {
                        paces[node].Begin(isInTable: false);
                        writes[node]++;
                    }
                }
            }

            total += writes.Sum();
            stores[0].Budget.OtherWritesPerSecond = writes[1] + writes[2];
            isBusy[random.Next(1, 3)] ^= random.Next(50) == 0;
        }

        Assert.InRange((double)total / Seconds, 22, 30.2);
    }

    [Fact]
    public void A_deferred_append_waits_ten_milliseconds_or_for_a_second_one()
    {
        var store = Store(new WalOptions());
        var pace = new JournalPace(store.Budget, store.Wal.Options, _time);

        pace.Defer();

        Assert.Equal((false, TimeSpan.FromMilliseconds(10)), (pace.Appended(), pace.Remaining(isInTable: false)));
        Assert.Equal((true, TimeSpan.Zero), (pace.Appended(), pace.Remaining(isInTable: false)));
    }

    private int WritesAtOnce(WalStore store, int quietSeconds)
    {
        var (pace, writes) = (new JournalPace(store.Budget, store.Wal.Options, _time), 0);
        pace.Begin(isInTable: false);
        _time.Advance(TimeSpan.FromSeconds(quietSeconds));
        for (; writes < 10_000 && pace.Remaining(isInTable: false) <= TimeSpan.Zero; writes++)
        {
            pace.Begin(isInTable: false);
        }

        return writes;
    }

    private WalStore Store(WalOptions options) => TestWalStore.On(new ModelWalStorage().Direct(), options, _time);

    private double MeanIntervalMs(WalStore store, string blocks, bool isInTable = false)
    {
        var (pace, began) = (new JournalPace(store.Budget, store.Wal.Options, _time), _time.GetTimestamp());
        pace.Begin(isInTable);
        for (var n = 0; n < 240; n++)
        {
            pace.IsHurried = blocks[n % blocks.Length] == 'h';
            pace.IsFollowing = blocks[n % blocks.Length] == 'f';
            _time.Advance(pace.Remaining(isInTable));
            pace.Begin(isInTable);
        }

        return _time.GetElapsedTime(began).TotalMilliseconds / 240;
    }
}
