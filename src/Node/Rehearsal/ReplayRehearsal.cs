using Baton.Core.Channels;
using Baton.Core.Wal;

namespace Baton.Node.Rehearsal;

/// <summary>
/// What a log of some thousand records brings about when it is read, and the few that a <see cref="RehearsalNode"/> writes do not.
/// </summary>
internal static class ReplayRehearsal
{
    private const int Transactions = 300;

    /// <summary>Reads a made-up log, in which one transaction stays open while others come and go.</summary>
    public static void Run()
    {
        var ends = new ReadableEnds();
        var open = new HashSet<long>();
        long lsn = 0;
        Take(WalRecordType.TxnBegin, txnId: 1);
        for (var txnId = 2; txnId <= Transactions; txnId++)
        {
            Take(WalRecordType.TxnBegin, txnId);
            Take(WalRecordType.TxnBody, txnId);
            Take(WalRecordType.Message, txnId: 0);
            Take(WalRecordType.TxnBody, txnId);
            Take(WalRecordType.TxnBody, txnId);
            Take(txnId % 2 == 0 ? WalRecordType.TxnCommit : WalRecordType.TxnRollback, txnId);
        }

        Take(WalRecordType.TxnCommit, txnId: 1);
        if (ends.Committed != ends.All)
        {
            throw new InvalidOperationException("The warm-up log has no open transaction, but is not readable to its end.");
        }

        void Take(WalRecordType type, long txnId)
        {
            _ = type switch
            {
                WalRecordType.TxnBegin => open.Add(txnId),
                WalRecordType.TxnCommit or WalRecordType.TxnRollback => open.Remove(txnId),
                _ => false,
            };
            ends.Apply(++lsn, new WalRecord { Type = type, TimeTick = lsn, TxnId = txnId }, open.Count, open.Contains);
        }
    }
}
