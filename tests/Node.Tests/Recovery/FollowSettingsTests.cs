using Baton.Node.Recovery.Feed;

namespace Baton.Node.Tests.Recovery;

public sealed class FollowSettingsTests
{
    [Theory]
    [InlineData(nameof(FollowSettings.FeedQueueBytes), 1)]
    [InlineData(nameof(FollowSettings.FeedIdleMs), 0)]
    [InlineData(nameof(FollowSettings.SilenceMs), 1_999)]
    [InlineData(nameof(FollowSettings.HeldBytes), 0)]
    [InlineData(nameof(FollowSettings.RetryDelayMs), 0)]
    [InlineData(nameof(FollowSettings.RetryMaxDelayMs), 99)]
    [InlineData(nameof(FollowSettings.ProgressIntervalMs), 0)]
    [InlineData(nameof(FollowSettings.SessionIdleMs), 99)]
    public void A_setting_that_makes_no_sense_is_named_with_its_value(string setting, int value)
    {
        var settings = new FollowSettings();
        settings.Validate();
        typeof(FollowSettings).GetProperty(setting)!.SetValue(settings, value);
        var failure = Assert.Throws<InvalidOperationException>(settings.Validate);
        Assert.Contains($"Follow:{setting} is {value}", failure.Message, StringComparison.Ordinal);
    }
}
