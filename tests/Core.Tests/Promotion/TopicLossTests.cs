using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Promotion;

public sealed class TopicLossTests
{
    private static readonly DateTimeOffset OrderedAt = DateTimeOffset.UnixEpoch.AddDays(20_000);

    [Theory]
    [InlineData(100, 900, 900L)]
    [InlineData(2_000, 900, 2_000L)]
    [InlineData(100, null, null)]
    [InlineData(null, 900, null)]
    public void The_loss_window_is_the_longest_of_all_or_unknown_if_any_is(int? channelsMs, int? partitionMs, long? expected)
    {
        var loss = new TopicLoss([Partition(50), Partition(partitionMs)], null);

        Assert.Equal(expected, loss.AddTo(Report(channelsMs), OrderedAt).EstimatedLossWindowMs);
    }

    [Theory]
    [InlineData(PromotionMode.Lossless, PromotionMode.Cut, PromotionMode.Cut, 3_000, 2)]
    [InlineData(PromotionMode.Cut, null, PromotionMode.Cut, 3_000, 2)]
    [InlineData(PromotionMode.Cut, PromotionMode.KeepAll, PromotionMode.KeepAll, 50, 0)]
    public void The_window_covers_the_cut_unless_the_operator_keeps_all(
        PromotionMode best, PromotionMode? chosen, PromotionMode mode, long windowMs, long setAside)
    {
        var loss = new TopicLoss([Partition(50) with { SetAside = 2 }], null) { Cut = new(best, OrderedAt.AddSeconds(-3)) };

        loss = loss.PromotedAs(chosen);

        Assert.Equal((mode, setAside), (loss.Cut!.Mode, loss.Partitions[0].SetAside));
        Assert.Equal(windowMs, loss.AddTo(Report(0), OrderedAt).EstimatedLossWindowMs);
    }

    [Fact]
    public void The_window_is_unknown_where_the_partitions_could_not_be_listed() =>
        Assert.Null(new TopicLoss([], null, "no metadata leader").AddTo(Report(100), OrderedAt).EstimatedLossWindowMs);

    [Fact]
    public void Without_partitions_the_window_is_that_of_the_channels() =>
        Assert.Equal(100, new TopicLoss([], null).AddTo(Report(100), OrderedAt).EstimatedLossWindowMs);

    [Fact]
    public void The_report_lists_the_partitions_and_counts_their_open_transactions()
    {
        var loss = new TopicLoss([Partition(0) with { OpenTransactions = 2 }, Partition(0) with { OpenTransactions = 3 }], 0);

        var report = loss.AddTo(Report(0), OrderedAt);

        Assert.Equal((loss, 6), (report.Topics, report.TransactionsRolledBack));
    }

    private static PartitionMirror Partition(int? ageMs) =>
        new("orders", 0, 7, ageMs is { } ms ? OrderedAt.AddMilliseconds(-ms) : null, 0, 0);

    private static PromotionReport Report(long? windowMs) => new(1, TransactionsRolledBack: 1, 0, [], [], windowMs, 0, []);
}
