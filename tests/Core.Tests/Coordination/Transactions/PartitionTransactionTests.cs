using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Core.Tests.Log.Channels;

namespace Baton.Core.Tests.Coordination.Transactions;

/// <summary>A partition's side of Kafka transactions, where the model does not reach it.</summary>
public sealed class PartitionTransactionTests
{
    private static readonly Moment Now = new(DateTimeOffset.UnixEpoch.AddDays(20_000), TimeSpan.Zero);

    private readonly ListLog _log = new("a", "out");

    [Fact]
    public void A_partition_has_a_bounded_number_of_open_transactions()
    {
        Every.Item(Enumerable.Range(1, ChannelMachine.MaxOpenKafkaTransactions), id => Assert.Null(Produce(id, id)));

        var rejection = Produce(5_000, 5_000)!;
        Assert.Equal((ApiErrorCode.Conflict, ChannelMachine.OpenTransactionsLimit), (rejection.Code, rejection.Limit));
        Assert.Null(Produce(1, 1, sequence: 1));
        Mark(1, 1);
        Assert.Null(Produce(5_000, 5_000));
    }

    [Fact]
    public void A_producer_with_an_open_transaction_cannot_write_outside_it_and_no_other_can_join_it()
    {
        Produce(7, 1);

        Assert.Equal(ApiErrorCode.InvalidTransactionState, Produce(0, 1, sequence: 1)?.Code);
        Assert.Equal(ApiErrorCode.InvalidTransactionState, Produce(7, 2)?.Code);
    }

    [Fact]
    public void A_marker_that_a_later_one_has_overtaken_ends_its_transaction()
    {
        Produce(7, 1);
        Mark(8, 1);
        Mark(7, 1);

        Assert.Empty(_log.Machine.OpenKafkaTransactions);
    }

    [Fact]
    public void A_snapshot_keeps_an_open_transaction()
    {
        Produce(7, 1);

        _log.Reopen();

        Assert.Single(_log.Machine.OpenKafkaTransactions);
    }

    [Fact]
    public void An_idle_producer_expires_unless_its_transaction_is_open_and_may_return_at_any_sequence()
    {
        Produce(7, 1);
        Produce(0, 2);
        _log.Machine.ExpireProducers(Now.Date, long.MaxValue);
        Assert.Equal([1, 2], Producers());

        _log.Machine.ExpireProducers(Now.Date.AddSeconds(1), long.MaxValue);

        Assert.Equal([1], Producers());
        Assert.Null(Produce(0, 2, sequence: 9));
    }

    [Fact]
    public void A_marker_expires_only_when_no_promotion_could_ask_for_it()
    {
        Mark(7, 1);
        Mark(8, 2);

        _log.Machine.ExpireProducers(Now.Date, sinceTxnId: 8);

        Assert.Equal([new LastCommit(2, 8)], _log.Machine.DescribeTransactions(new([], SinceTxnId: 1)).LastCommits);
    }

    [Fact, Tier(Tier.Gate)]
    public void A_full_table_forgets_the_oldest_producer_without_an_open_transaction()
    {
        Produce(7, 1);
        Every.Item(Enumerable.Range(2, ChannelLimits.Default.RecentProducers), id => Assert.Null(Produce(0, id)));

        Assert.Equal([1, 3], Producers().Take(2));
    }

    private IEnumerable<long> Producers() => _log.Machine.DescribeProducers().Producers.Select(p => p.ProducerId);

    private ApiError? Produce(long txnId, long producerId, int sequence = 0)
    {
        var batch = new KafkaBatch(new byte[1], 1, new KafkaStamp(producerId, 0, sequence)) { TxnId = txnId };
        return _log.Put(_log.Machine.PrepareAppend(new AppendRequest([]) { Kafka = batch }, Now)).Error;
    }

    private void Mark(long txnId, long producerId) =>
        _log.Put(_log.Machine.PrepareMarker(new TransactionMarker(txnId, producerId, Commit: true), Now));
}
