using Baton.Core.Log.Fairness;

namespace Baton.Core.Tests.Log.Fairness;

public sealed class ConfirmationWindowTests
{
    private const int Batch = 128 * 1024, BatchesPerMiB = 8;

    private readonly ConfirmationWindow _window = new();
    private TimeSpan _now;
    private int _unconfirmed;

    [Theory]
    [InlineData(0.5, 4)]
    [InlineData(4, 12)]
    [InlineData(20, 60)]
    public void It_holds_three_seconds_of_the_measured_speed_or_one_block(double mibPerSecond, int mib)
    {
        Overload(mibPerSecond);

        Assert.InRange(_unconfirmed, mib * BatchesPerMiB * 0.9, mib * BatchesPerMiB * 1.1);
    }

    [Fact]
    public void A_light_load_does_not_lower_the_speed()
    {
        var before = _window.BytesPerSecond;
        for (var n = 0; n < 1_000; n++)
        {
            Assert.True(_window.TryAdmit(1, 100, deadline: _now, _now));
            _window.Release(1, 100, isConfirmed: true, _now += TimeSpan.FromMilliseconds(50));
        }

        Assert.Equal(before, _window.BytesPerSecond);
    }

    [Fact]
    public void A_second_producer_gets_half_of_a_full_window()
    {
        Overload(4);

        Assert.InRange(Fill(producer: 2), _unconfirmed * 0.45, _unconfirmed * 0.5);
    }

    [Fact]
    public void A_near_deadline_admits_only_what_is_confirmed_before_it()
    {
        Overload(4);

        Assert.InRange(Fill(producer: 2, deadline: _now + TimeSpan.FromSeconds(1)), BatchesPerMiB, 2 * BatchesPerMiB);
    }

    [Fact]
    public void The_speed_recovers_after_an_outage()
    {
        Overload(20);
        _now += TimeSpan.FromMinutes(1);
        for (; _unconfirmed > 0; _unconfirmed--)
        {
            _window.Release(1, Batch, isConfirmed: false, _now);
        }

        Overload(20, seconds: 2);

        Assert.InRange(_unconfirmed, 20 * BatchesPerMiB, 60 * BatchesPerMiB);
    }

    private void Overload(double mibPerSecond, int seconds = 30)
    {
        _unconfirmed += Fill(producer: 1);
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _unconfirmed += Fill(producer: 1) - 1)
        {
            _window.Release(1, Batch, isConfirmed: true, _now += TimeSpan.FromSeconds(1 / mibPerSecond / BatchesPerMiB));
        }
    }

    private int Fill(long producer, TimeSpan? deadline = null) =>
        Enumerable.Range(0, 10_000).TakeWhile(_ => _window.TryAdmit(producer, Batch, deadline, _now)).Count();
}
