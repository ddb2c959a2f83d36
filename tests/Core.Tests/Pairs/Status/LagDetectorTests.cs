using Baton.Core.Pairs.Status;

namespace Baton.Core.Tests.Pairs.Status;

public sealed class LagDetectorTests
{
    private readonly LagDetector _detector = new();
    private long _mark;

    [Fact]
    public void Only_the_channel_that_stands_still_lags_and_only_until_it_moves()
    {
        Assert.Null(Run(5, primaryServes: true, "stuck"));
        Assert.Equivalent(new SecondaryLag(["stuck"]), Run(1, primaryServes: true, "stuck"), strict: true);
        Assert.False(_detector.Sample([("stuck", 1)]));
    }

    [Fact]
    public void A_stalled_cut_names_no_channel() =>
        Assert.Equivalent(new SecondaryLag([], IsCutStalled: true), Run(6, primaryServes: true, LagDetector.Cut), strict: true);

    [Fact]
    public void Nothing_lags_behind_a_primary_that_is_down_or_has_just_returned()
    {
        Assert.Equivalent(new SecondaryLag([], IsPrimaryUnreachable: true), Run(20, primaryServes: false, "stuck"), strict: true);
        Assert.Null(Run(2, primaryServes: true, "stuck"));
        Assert.Equal(["stuck"], Run(1, primaryServes: true, "stuck")!.Channels);
    }

    private SecondaryLag? Run(int samples, bool primaryServes, string stuck)
    {
        SecondaryLag? lag = null;
        for (var i = 0; i < samples; i++)
        {
            lag = _detector.Sample([("moving", _mark++), (stuck, null)]) ? _detector.Judge(primaryServes) : null;
        }

        return lag;
    }
}
