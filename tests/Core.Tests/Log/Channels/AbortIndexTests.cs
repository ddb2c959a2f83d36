using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Log.Channels;

public sealed class AbortIndexTests
{
    private readonly ChannelMachine _machine = new("a", "t-0");
    private AbortIndex _index = new();

    [Fact]
    public void A_full_index_leaves_its_oldest_abort_to_the_log_and_never_calls_it_committed()
    {
        for (var txnId = 1; txnId <= AbortIndex.Capacity + 2; txnId++)
        {
            Run(txnId, commit: txnId == 2);
        }

        _index = AbortIndex.Restore(_index.Encode(), _machine);

        Assert.Null(_index.Find(1, 1));
        Assert.Equal(TransactionState.Committed, _index.Find(2, 3));
        Assert.Equal(TransactionState.RolledBack, _index.Find(3, 5));
    }

    [Fact]
    public void Behind_a_snapshot_without_an_index_it_knows_only_later_records()
    {
        Run(1, commit: false);
        _index = AbortIndex.Restore(null, _machine);
        Run(2, commit: true);

        Assert.Null(_index.Find(1, 1));
        Assert.Equal(TransactionState.Committed, _index.Find(2, 3));
    }

    [Fact]
    public void An_http_transaction_that_expires_is_aborted_without_a_record_of_its_own()
    {
        Apply(new() { Type = WalRecordType.TxnBegin, TimeTick = 1, TxnId = 1, KeepaliveMs = 1 });
        Apply(new() { Type = WalRecordType.TxnBody, TimeTick = 2, TxnId = 1 });
        Apply(new() { Type = WalRecordType.Message, TimeTick = 9_999 });

        Assert.Equal(TransactionState.RolledBack, _index.Find(1, 2));
    }

    [Fact]
    public void A_commit_in_a_void_tail_does_not_count()
    {
        Run(1, commit: true);
        Apply(new LogGap(1, []) { Open = [new(1, 1, 1, 1)] }.ToRecord(2, 10, 1));

        Assert.Equal(TransactionState.InFlight, _index.Find(1, 1));
    }

    private void Run(long txnId, bool commit)
    {
        var lsn = _machine.LastLsn + 1;
        Apply(new() { Type = WalRecordType.KafkaBatch, TimeTick = lsn, TxnId = txnId });
        Apply(new TransactionMarker(txnId, 1, commit).ToRecord(lsn + 1, lsn));
    }

    private void Apply(WalRecord record)
    {
        _machine.Apply(_machine.LastLsn + record.Positions, record);
        _index.Apply(_machine.LastLsn, record, _machine);
    }
}
