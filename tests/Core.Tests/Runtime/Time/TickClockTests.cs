using Baton.Core.Runtime.Time;
using FsCheck;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Runtime.Time;

public sealed class TickClockTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000);

    /// <summary>Milliseconds that pass, by how many the date is set meanwhile, and whether something can expire then.</summary>
    private static readonly Gen<(int PassedMs, int SetByMs, bool Counts)> Step =
        from passed in Gen.Frequency((3, Gen.Choose(0, 20)), (1, Gen.Choose(0, 100_000_000)))
        from set in Gen.Frequency((3, Gen.Constant(0)), (1, Gen.Choose(-5, 5)), (1, Gen.Choose(-2_000_000_000, 2_000_000_000)))
        from counts in Gen.Frequency((3, Gen.Constant(true)), (1, Gen.Constant(false)))
        select (passed, set, counts);

    [Fact]
    public void It_goes_on_with_time_while_it_counts_and_else_shows_the_date() => Prop.ForAll(Step.ListOf().ToArbitrary(), steps =>
    {
        var clock = new TickClock();
        var (date, uptime, last) = (Start, TimeSpan.FromDays(3), TimeTicks.FromInstant(Start));
        var before = clock.Read(new Moment(date, uptime), last, counts: false);
        foreach (var (passedMs, setByMs, counts) in steps)
        {
            var passed = TimeSpan.FromMilliseconds(passedMs);
            (date, uptime) = (date + passed + TimeSpan.FromMilliseconds(setByMs), uptime + passed);
            var shown = clock.Read(new Moment(date, uptime), last, counts);
            if (counts)
            {
                Assert.InRange(shown - before, passed - (passed / 2_000), passed + (passed / 2_000));
                Assert.True((shown - date).Duration() <= (before + passed - date).Duration(), "it does not go away from the date");
            }
            else
            {
                Assert.Equal(date > TimeTicks.ToInstant(last) ? date : TimeTicks.ToInstant(last), shown);
            }

            (before, last) = (shown, HybridClock.Next(last, shown));
        }
    }).AssertHolds(1_000);

    [Fact]
    public void Looks_that_follow_each_other_closely_take_no_time_away()
    {
        var clock = new TickClock();
        var tomorrow = Start.AddDays(1);
        var shown = clock.Read(new Moment(Start, TimeSpan.Zero), TimeTicks.FromInstant(tomorrow), counts: false);
        for (var i = 1; i <= 1_000_000; i++)
        {
            shown = clock.Read(new Moment(Start, TimeSpan.FromMicroseconds(i)), TimeTicks.FromInstant(tomorrow), counts: true);
        }

        Assert.InRange(shown - tomorrow, TimeSpan.FromMilliseconds(999), TimeSpan.FromSeconds(1));
    }
}
