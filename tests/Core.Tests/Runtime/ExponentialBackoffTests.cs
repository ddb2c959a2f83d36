using Baton.Core.Runtime;

namespace Baton.Core.Tests.Runtime;

public sealed class ExponentialBackoffTests
{
    [Theory]
    [InlineData(0, 50)]
    [InlineData(1, 100)]
    [InlineData(6, 3_200)]
    [InlineData(7, 5_000)]
    [InlineData(int.MaxValue, 5_000)]
    public void The_step_doubles_up_to_the_maximum(int retry, int expectedMs) =>
        Assert.Equal(TimeSpan.FromMilliseconds(expectedMs), new ExponentialBackoff(50, 5_000).Step(retry));

    [Fact]
    public void A_first_delay_of_zero_stays_zero() => Assert.Equal(TimeSpan.Zero, new ExponentialBackoff(0, 2_000).Step(int.MaxValue));

    [Theory]
    [InlineData(0, 0.5, 50, 100)]
    [InlineData(20, 0.5, 500, 1_000)]
    [InlineData(20, 0.2, 800, 1_000)]
    public void Jitter_spreads_delays_below_the_step_and_at_the_maximum_too(int retry, double jitter, double leastMs, double mostMs)
    {
        var (backoff, random) = (new ExponentialBackoff(100, 1_000, jitter), new Random(7));

        var delays = Enumerable.Range(0, 1_000).Select(_ => backoff.Delay(retry, random).TotalMilliseconds).ToList();

        Assert.InRange(delays.Min(), leastMs, leastMs * 1.02);
        Assert.InRange(delays.Max(), mostMs * 0.98, mostMs);
    }
}
