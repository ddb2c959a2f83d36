using Baton.Core.Coordination.Transactions;
using Baton.Core.Repair;

namespace Baton.Core.Tests.Repair;

/// <summary>The operator has confirmed LSNs 10 to 19, all from 90 on, an aborted transaction at 5, and an ongoing one at 7.</summary>
public sealed class ConfirmedLossTests
{
    private static readonly ChannelRepair Lossless = new("t-0", RepairStatus.Damaged);
    private static readonly TransactionSummary Ongoing = new(1, DateTimeOffset.UnixEpoch);

    private static readonly ChannelRepair Confirmed = Lossless with
    {
        Lost = [new(10, 19), new(80, 89)],
        Skipped = new(90, 1_000),
        Aborted = [new(5, 6)],
        Transactions = [Ongoing],
        TransactionParts = [new(7, 8)],
    };

    [Theory]
    [InlineData(10, 19, true)]
    [InlineData(12, 13, true)]
    [InlineData(85, 95, true)]
    [InlineData(9, 19, false)]
    [InlineData(10, 20, false)]
    [InlineData(10, 89, false)]
    [InlineData(1_001, 1_001, false)]
    public void Lost_records_must_lie_within_the_confirmed_ones(long first, long last, bool isCovered) =>
        Assert.Equal(isCovered, ConfirmedLoss.Covers(Confirmed, Lossless with { Lost = [new(first, last)] }));

    [Theory]
    [InlineData(90, true)]
    [InlineData(95, true)]
    [InlineData(80, true)]
    [InlineData(79, false)]
    [InlineData(15, false)]
    [InlineData(1_005, false)]
    public void An_unknown_end_must_begin_within_the_confirmed_one(long first, bool isCovered) =>
        Assert.Equal(isCovered, ConfirmedLoss.Covers(Confirmed, Lossless with { Skipped = new(first, first + 2_000) }));

    [Fact]
    public void An_end_that_a_secondary_fetches_again_does_not_cover_one_that_is_skipped_after_a_promotion()
    {
        var secondary = Lossless with { Skipped = new(90, 89) };

        Assert.True(ConfirmedLoss.Covers(secondary, secondary));
        Assert.True(ConfirmedLoss.Covers(Confirmed, secondary));
        Assert.False(ConfirmedLoss.Covers(secondary, Lossless with { Skipped = new(90, 1_000) }));
    }

    [Theory]
    [InlineData(5, 12, true)]
    [InlineData(7, 8, true)]
    [InlineData(11, 12, true)]
    [InlineData(6, 6, false)]
    public void An_aborted_transaction_must_have_been_named_or_lost(long first, long last, bool isCovered) =>
        Assert.Equal(isCovered, ConfirmedLoss.Covers(Confirmed, Lossless with { Aborted = [new(first, last)] }));

    [Fact]
    public void Another_ongoing_transaction_is_covered_only_if_the_scan_has_said_that_it_could_not_list_them()
    {
        var other = Lossless with { Transactions = [Ongoing with { TxnId = 2 }] };

        Assert.True(ConfirmedLoss.Covers(Confirmed, Confirmed));
        Assert.False(ConfirmedLoss.Covers(Confirmed, other));
        Assert.False(ConfirmedLoss.Covers(Confirmed, Lossless with { HasUnknownTransactions = true }));
        Assert.True(ConfirmedLoss.Covers(Confirmed with { HasUnknownTransactions = true }, other));
    }

    [Fact]
    public void A_kind_of_loss_that_was_not_shown_is_not_covered()
    {
        Assert.True(ConfirmedLoss.Covers(null, Lossless));
        Assert.False(ConfirmedLoss.Covers(null, Confirmed));
        Assert.False(ConfirmedLoss.Covers(Confirmed with { Skipped = null }, Lossless with { Skipped = new(10, 19) }));
        Assert.False(ConfirmedLoss.Covers(Confirmed, Lossless with { UncheckedKeys = new(10, 19) }));
    }
}
