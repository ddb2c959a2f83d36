using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Core.Tests.Log.Channels;
using static Baton.Core.Tests.Log.Channels.LiveChannel;

namespace Baton.Core.Tests.Coordination.Transactions;

/// <summary>Transactions end in the log although nobody writes. Times are milliseconds after the start.</summary>
public sealed class ExpiryByTickTests
{
    private readonly LiveChannel _channel = new();

    [Fact]
    public void Nothing_is_due_before_the_expiry_and_nothing_without_a_transaction()
    {
        Assert.False(_channel.Tick());
        Assert.Null(_channel.Machine.TimeToExpiry(_channel.Now));
        _channel.Begin(10);

        Assert.Equal(TimeSpan.FromMilliseconds(10), _channel.Machine.TimeToExpiry(_channel.Now));
        _channel.AtMs = 9;
        Assert.False(_channel.Tick());
        Assert.Single(_channel.Log);
    }

    [Fact]
    public void At_the_expiry_one_time_tick_ends_all_that_has_expired_and_confirms_the_log()
    {
        _channel.Begin(10);
        _channel.Begin(10);
        var longer = _channel.Begin(500).Answer!.TxnId;
        _channel.AtMs = 20;

        Assert.True(_channel.Tick());
        Assert.False(_channel.Tick());

        Assert.Equal(WalRecordType.TimeTick, _channel.Log[^1].Type);
        Assert.Equal([longer], _channel.Machine.OpenTransactions.Select(t => t.TxnId));
        Assert.Equal(2, _channel.Machine.LastConfirmedLsn);
        Assert.Equal(_channel.Machine.Describe(), _channel.Replay().Describe());
        Assert.Equal(TimeSpan.FromMilliseconds(481), _channel.Machine.TimeToExpiry(_channel.Now));
    }

    [Fact]
    public void After_the_time_told_the_tick_is_due_though_ticks_have_counters()
    {
        _channel.Append(Messages("a", "b", "c"));
        _channel.Begin(10);

        _channel.AtMs = (long)_channel.Machine.TimeToExpiry(_channel.Now)!.Value.TotalMilliseconds;
        Assert.True(_channel.Tick());
    }

    [Fact]
    public void A_message_puts_the_expiry_off()
    {
        var txn = _channel.Begin(10).Answer!.TxnId;
        _channel.AtMs = 9;
        _channel.AppendTo(txn, Messages("in time"));

        _channel.AtMs = 10;
        Assert.False(_channel.Tick());
        Assert.Equal(TimeSpan.FromMilliseconds(9), _channel.Machine.TimeToExpiry(_channel.Now));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-86_400_000)]
    [InlineData(-1_500)]
    [InlineData(1_500)]
    [InlineData(86_400_000)]
    public void Wherever_the_clock_is_set_meanwhile_it_expires_when_its_keepalive_has_passed(long jumpMs)
    {
        var (late, inTime) = (_channel.Begin(1_000).Answer!.TxnId, _channel.Begin(1_000).Answer!.TxnId);
        _channel.AtMs += 500;
        _channel.Jump(jumpMs);
        Assert.False(_channel.Tick());
        _channel.AtMs += 498;
        Assert.False(_channel.Tick());
        Assert.Null(_channel.Commit(inTime).Error);

        _channel.AtMs += 4;
        Assert.True(_channel.Tick());
        Assert.Contains("expired", _channel.Commit(late).Error!.Detail, StringComparison.Ordinal);
        Assert.Equal(_channel.Machine.Describe(), _channel.Replay().Describe());
    }

    [Fact]
    public void What_a_writer_was_told_is_expired_is_ended_though_the_clock_went_back()
    {
        var txn = _channel.Begin(10).Answer!.TxnId;
        _channel.AtMs = 10;
        Assert.NotNull(_channel.Commit(txn).Error);

        _channel.AtMs = 0;
        Assert.True(_channel.Tick());
        Assert.Empty(_channel.Replay().OpenTransactions);
    }

    [Fact]
    public void In_a_log_that_is_a_day_ahead_of_the_clock_a_transaction_lives_for_its_keepalive_and_no_longer()
    {
        var next = NextLeaderOfALogThatIsADayAhead();

        var (late, inTime) = (next.Begin(1_000).Answer!, next.Begin(1_000).Answer!);
        Assert.Equal(next.Now.Date.AddSeconds(1), late.ExpiresAt);
        next.AtMs += 998;
        Assert.Null(next.Commit(inTime.TxnId).Error);
        next.AtMs += 4;
        Assert.True(next.Tick());
        Assert.Contains("expired", next.Commit(late.TxnId).Error!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void In_such_a_log_those_that_nobody_ends_make_room_for_others_when_they_have_expired()
    {
        var next = NextLeaderOfALogThatIsADayAhead();
        while (next.Begin(1_000).Error is null)
        {
        }

        Assert.Equal(new TransactionLimits().MaxOpen, next.Machine.OpenTransactionCount);
        next.AtMs += 1_002;
        Assert.Null(next.Begin(1_000).Error);
        Assert.Single(next.Machine.OpenTransactions);
    }

    [Fact]
    public void Ticks_that_are_ahead_stand_until_the_clock_is_there_and_go_no_further_ahead_while_something_can_expire()
    {
        var next = NextLeaderOfALogThatIsADayAhead();
        var last = next.Machine.LastTimeTick;
        next.AtMs += 3_600_000;
        Assert.Equal(last + 1, next.Append(Messages("an hour later")).Answer!.TimeTick);

        var txn = next.Begin(3_600_000).Answer!.TxnId;
        next.AtMs += 1_800_000;
        var ahead = TimeTicks.ToInstant(next.AppendTo(txn, Messages("half an hour later")).Answer!.TimeTick) - next.Now.Date;
        Assert.InRange(ahead, TimeSpan.FromHours(23) - TimeSpan.FromSeconds(1), TimeSpan.FromHours(23));

        next.Commit(txn);
        next.AtMs += 86_400_000;
        Assert.Equal(TimeTicks.FromInstant(next.Now.Date), next.Append(Messages("the day is over")).Answer!.TimeTick);
    }

    [Fact]
    public void What_its_writer_left_under_one_leader_expires_under_the_next_by_the_time_that_passed_between_them()
    {
        _channel.Begin(1_000);
        _channel.AtMs = 900;
        var next = _channel.With(_channel.Replay());
        Assert.False(next.Tick());
        next.AtMs += 100;
        Assert.True(next.Tick());
    }

    [Fact]
    public void Where_the_log_is_ahead_the_next_leader_gives_it_its_keepalive_once_more_and_ends_it_then()
    {
        var first = NextLeaderOfALogThatIsADayAhead();
        first.Begin(1_000);
        first.AtMs += 900;
        var next = first.With(first.Replay());
        Assert.False(next.Tick());
        next.AtMs += 998;
        Assert.False(next.Tick());
        next.AtMs += 4;
        Assert.True(next.Tick());
    }

    [Fact]
    public void A_source_whose_clock_is_a_day_ahead_leaves_its_ticks_in_positions_and_not_in_this_log()
    {
        var secondary = SourceRecords.Secondary();
        secondary.AtMs = 1_000;
        var tomorrow = TimeTicks.FromInstant(secondary.Now.Date.AddDays(1));
        secondary.Replicate("a", "a-0", SourceRecords.Record(WalRecordType.Message, tomorrow));

        Assert.Equal(tomorrow, secondary.Log[^1].Source!.TimeTick);
        Assert.Equal(TimeTicks.FromInstant(secondary.Now.Date), secondary.Log[^1].TimeTick);
    }

    [Fact]
    public void Replicated_transactions_never_expire()
    {
        var secondary = SourceRecords.Secondary();
        secondary.Replicate("a", "a-0", SourceRecords.Record(WalRecordType.TxnBegin, 5, txn: 5) with { KeepaliveMs = 10 });
        Assert.Single(secondary.Machine.OpenTransactions);

        secondary.AtMs = 3_600_000;
        Assert.Null(secondary.Machine.TimeToExpiry(secondary.Now));
        Assert.False(secondary.Tick());
    }

    /// <summary>The clock was a day ahead for one append, and is right again.</summary>
    private LiveChannel NextLeaderOfALogThatIsADayAhead()
    {
        _channel.Jump(86_400_000);
        _channel.Append(Messages("tomorrow"));
        _channel.Jump(-86_400_000);
        return _channel.With(_channel.Replay());
    }
}
