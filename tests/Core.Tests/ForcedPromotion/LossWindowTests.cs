using Baton.Core.Api;
using Baton.Core.ForcedPromotion;
using Baton.Core.Replication;
using Baton.Core.Time;

namespace Baton.Core.Tests.ForcedPromotion;

public sealed class LossWindowTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);

    [Fact]
    public void The_window_reaches_back_to_the_oldest_last_record() =>
        Assert.Equal(56_000, TakenOver.LossWindowMs([Arrived("ch1", 3), Arrived("ch2", 56)], Now));

    [Theory]
    [InlineData(null)] // It never followed a source.
    [InlineData(0L)] // It follows, and nothing came.
    [InlineData(ReplicateCheckpoint.Nothing)] // Only the configuration that attached it came.
    public void One_channel_on_which_nothing_arrived_makes_the_loss_unknown(long? position)
    {
        var empty = TakenOver.Of("ch2", position is { } at ? new ReplicateCheckpoint("a", "ch2", at, at) : null);
        LastReplicated[] channels = [Arrived("ch1", 56), empty];

        Assert.Null(TakenOver.LossWindowMs(channels, Now));
        Assert.Equal("ch2", Assert.Single(TakenOver.UnknownLoss(channels)));
        Assert.NotNull(empty.Problem);
    }

    private static LastReplicated Arrived(string channel, int secondsAgo) =>
        TakenOver.Of(channel, new ReplicateCheckpoint("a", channel, 7, TimeTicks.FromInstant(Now.AddSeconds(-secondsAgo))));
}
