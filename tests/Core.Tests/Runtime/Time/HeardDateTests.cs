using Baton.Core.Runtime.Time;
using FsCheck;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Runtime.Time;

/// <summary>Time is told by the uptime, and the true date is <see cref="Start"/> and the uptime.</summary>
public sealed class HeardDateTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_300);

    private static readonly Gen<(int PauseMs, int ThereMs, int BackMs, int StaleMs)> Call =
        from pause in Gen.Choose(0, 5_000)
        from there in Gen.Choose(0, 700)
        from back in Gen.Choose(0, 700)
        from stale in Gen.Choose(0, 999)
        select (pause, there, back, stale);

    private readonly HeardDate _storage = new();
    private readonly HeardDate _controlPlane = new();

    /// <summary>Two seconds and the time of the quickest answer is what the dates heard leave open.</summary>
    [Fact]
    public void A_right_clock_is_left_alone_and_a_wrong_one_is_put_right() => Prop.ForAll(Call.NonEmptyListOf().ToArbitrary(), calls =>
    {
        var (storage, controlPlane, uptime, quickest) = (new HeardDate(), new HeardDate(), TimeSpan.FromDays(1), TimeSpan.MaxValue);
        foreach (var (pauseMs, thereMs, backMs, staleMs) in calls)
        {
            var sentAt = uptime + TimeSpan.FromMilliseconds(pauseMs);
            uptime = sentAt + TimeSpan.FromMilliseconds(thereMs + backMs);
            quickest = quickest < uptime - sentAt ? quickest : uptime - sentAt;
            Hear(storage, sentAt, thereMs - staleMs, uptime);
            Hear(controlPlane, sentAt, thereMs, uptime);
            var truth = Start + uptime;

            Assert.Equal(truth, HeardDate.Agreed(truth, uptime, storage, controlPlane));
            foreach (var off in new[] { TimeSpan.FromDays(1), TimeSpan.FromSeconds(-30), TimeSpan.FromDays(-9_000) })
            {
                var left = HeardDate.Agreed(truth + off, uptime, storage, controlPlane) - truth;
                Assert.True(left.Duration() <= TimeSpan.FromSeconds(2) + quickest, $"{left} off");
            }
        }
    }).AssertHolds(500);

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void One_of_the_others_that_is_a_day_off_moves_nothing(int days)
    {
        _storage.Hear(Start, TimeSpan.Zero, TimeSpan.Zero);
        _controlPlane.Hear(Start.AddDays(days), TimeSpan.Zero, TimeSpan.Zero);

        Assert.Equal(Start, Agreed(Start, TimeSpan.Zero));
    }

    [Fact]
    public void Where_all_three_differ_the_middle_one_counts()
    {
        _storage.Hear(Start.AddDays(1), TimeSpan.Zero, TimeSpan.Zero);
        _controlPlane.Hear(Start.AddDays(2), TimeSpan.Zero, TimeSpan.Zero);

        Assert.Equal(Start.AddDays(1), Agreed(Start, TimeSpan.Zero));
    }

    [Fact]
    public void Clocks_that_were_never_heard_agree_with_any_date()
    {
        Assert.Equal(Start, Agreed(Start, TimeSpan.Zero));
        _storage.Hear(Start.AddDays(1), TimeSpan.Zero, TimeSpan.Zero);
        Assert.Equal(Start, Agreed(Start, TimeSpan.Zero));
    }

    [Fact]
    public void After_the_machine_was_asleep_which_its_uptime_does_not_tell_the_next_answer_puts_the_date_right()
    {
        foreach (var date in new[] { Start, Start.AddHours(8) })
        {
            _storage.Hear(date, TimeSpan.Zero, TimeSpan.Zero);
            _controlPlane.Hear(date, TimeSpan.Zero, TimeSpan.Zero);
        }

        Assert.Equal(Start.AddHours(8), Agreed(Start.AddHours(8), TimeSpan.Zero));
    }

    [Fact]
    public void Dates_at_the_ends_of_time_do_no_harm()
    {
        foreach (var date in new[] { DateTimeOffset.MinValue, DateTimeOffset.MaxValue })
        {
            _storage.Hear(date, TimeSpan.FromDays(1), TimeSpan.FromDays(2));
            Assert.Equal(Start, Agreed(Start, TimeSpan.FromDays(2)));
            _controlPlane.Hear(date, TimeSpan.FromDays(1), TimeSpan.FromDays(2));
            Assert.InRange(Agreed(Start, TimeSpan.Zero), DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        }
    }

    // The date is written so long after the sending, in whole seconds.
    private static void Hear(HeardDate clock, TimeSpan sentAt, int writtenMs, TimeSpan heardAt)
    {
        var written = Start + sentAt + TimeSpan.FromMilliseconds(writtenMs);
        clock.Hear(DateTimeOffset.FromUnixTimeSeconds(written.ToUnixTimeSeconds()), sentAt, heardAt);
    }

    private DateTimeOffset Agreed(DateTimeOffset own, TimeSpan uptime) => HeardDate.Agreed(own, uptime, _storage, _controlPlane);
}
