using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class ListingBackoffTests
{
    private readonly ListingBackoff _backoff = new();
    private TimeSpan _now;

    [Fact]
    public void The_quiet_time_doubles_with_each_listing_that_fails_soon_and_begins_anew_after_one_that_holds()
    {
        int[] listedForSeconds = [20, 20, 20, 20, 20, 60];

        Assert.Equal([5, 10, 20, 40, 40, 5], listedForSeconds.Select(QuietSecondsAfter));
    }

    [Fact]
    public void Only_a_primary_that_is_alone_and_has_seen_a_timeout_holds_back()
    {
        Assert.True(_backoff.Allows(WitnessPhase.Unlisted, timeoutAgeMs: 0, _now));
        Assert.True(_backoff.Allows(WitnessPhase.Alone, timeoutAgeMs: null, _now));
    }

    private int QuietSecondsAfter(int listedSeconds)
    {
        Assert.True(_backoff.Allows(WitnessPhase.Joining, timeoutAgeMs: 0, _now));
        _now += TimeSpan.FromSeconds(listedSeconds);
        return Enumerable.Range(0, 100).First(s => _backoff.Allows(WitnessPhase.Alone, s * 1_000, _now));
    }
}
