using Baton.Core.Pairs.Protection;

namespace Baton.Core.Tests.Pairs.Protection;

public sealed class TimeoutStreakTests
{
    private readonly TimeoutStreak _streak = new();

    [Fact]
    public void One_writer_whose_every_write_times_out_builds_a_streak_of_the_time_that_it_waited() =>
        Assert.Equal(6, TimeOutAt(2, 4, 6, 8, 10));

    [Fact]
    public void An_outage_counts_for_less_than_it_lasted_however_many_writes_time_out() =>
        Assert.Equal(1.5, TimeOutAt(1.5, 1.5, 2, 2.5, 2.5, 3));

    [Fact]
    public void Outages_that_are_apart_do_not_add_up() => Assert.Equal(1.5, TimeOutAt(1.5, 3, 9.5, 11, 17.5, 19));

    [Fact]
    public void A_streak_ends_when_writes_stop_timing_out()
    {
        TimeOutAt(2, 4);

        Assert.Equal(1.5, _streak.Sample(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(8)).TotalSeconds);
        Assert.Equal(TimeSpan.Zero, _streak.Sample(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(9)));
    }

    private double TimeOutAt(params double[] seconds) =>
        seconds.Select(TimeSpan.FromSeconds).Select(at => _streak.Sample(at, at)).ToList()[^1].TotalSeconds;
}
