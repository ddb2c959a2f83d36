using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Tests.Promotion;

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

    [Fact]
    public void An_unused_channel_does_not_widen_the_window()
    {
        var unused = Arrived("ch1", 1_740, isUnused: true);

        Assert.Equal(0, TakenOver.LossWindowMs([unused], Now));
        Assert.Equal(56_000, TakenOver.LossWindowMs([unused, Arrived("ch2", 56)], Now));
    }

    [Fact]
    public void A_channel_that_is_empty_because_nothing_has_arrived_is_not_unused() =>
        Assert.Null(TakenOver.Of("ch1", new ReplicateCheckpoint("a", "ch1", 0, 0), isUnused: true).IsUnused);

    private static LastReplicated Arrived(string channel, int secondsAgo, bool isUnused = false) => TakenOver.Of(
        channel, new ReplicateCheckpoint("a", channel, 7, TimeTicks.FromInstant(Now.AddSeconds(-secondsAgo))), isUnused: isUnused);
}
