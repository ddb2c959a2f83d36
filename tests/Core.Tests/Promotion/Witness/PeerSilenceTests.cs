using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class PeerSilenceTests
{
    private readonly PeerSilence _silence = new();

    [Fact]
    public void A_cluster_that_was_never_heard_is_silent_only_for_as_long_as_it_is_watched()
    {
        for (var i = 0; i < 6; i++)
        {
            _silence.Sample(age: null, PeerSilence.Interval);
        }

        Assert.Equal(TimeSpan.FromSeconds(3), _silence.Observed);
    }

    [Fact]
    public void A_pause_of_this_process_is_no_outage() =>
        Assert.Equal(TimeSpan.FromSeconds(1), _silence.Sample(TimeSpan.FromHours(1), elapsed: TimeSpan.FromHours(1)));

    [Fact]
    public void A_response_ends_the_silence()
    {
        _silence.Sample(age: null, PeerSilence.Interval);

        Assert.Equal(TimeSpan.FromMilliseconds(20), _silence.Sample(TimeSpan.FromMilliseconds(20), PeerSilence.Interval));
    }

    [Theory]
    [InlineData(WitnessConfiguration.MinDelayMs, 3_333)]
    [InlineData(WitnessConfiguration.DefaultDelayMs, 10_000)]
    [InlineData(WitnessConfiguration.MaxDelayMs, 10_000)]
    public void A_primary_waits_a_third_of_the_delay_and_at_most_10_seconds(long delayMs, long expectedMs) =>
        Assert.Equal(TimeSpan.FromMilliseconds(expectedMs), PeerSilence.PrimaryDelay(delayMs));
}
