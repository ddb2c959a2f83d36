using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;

namespace Baton.Core.Log.Channels;

/// <summary>
/// Where Kafka's clients find the end of a channel: behind its last message, whatever else the log has there. A reader that has got there
/// has read all. There is one end for those who read everything, and one for those who read what is committed: it lies below the earliest
/// open transaction, and behind a message that they will be shown. Neither goes back, unless a
/// gap voids a tail. An aborted Kafka transaction counts for both ends, with its marker: a control batch takes consumers behind that, where
/// they would be with Kafka.
/// <para>
/// It is told of every record, and of the transactions that are open behind it, since some end without a record of their own. What was
/// before the first that it is told of it does not know: then the end is 0.
/// </para>
/// </summary>
public sealed class ReadableEnds
{
    private const int FewWaiting = 64;
    private readonly Dictionary<long, Open> _open = [];

    // Messages that will be shown when what is open below them has ended: of neighbours with no begin between them the last alone.
    private readonly SortedSet<long> _waiting = [];

    /// <summary>The last message; 0 where none is known.</summary>
    public long All { get; private set; }

    /// <summary>The last message that readers of what is committed can be shown; 0 where none is known.</summary>
    public long Committed { get; private set; }

    /// <summary>How many open transactions and messages are remembered.</summary>
    public int Remembered => _waiting.Count + _open.Values.Sum(o => 1 + o.Bodies.Count);

    /// <summary>Where the channel is opened: nothing is known of what is in these transactions so far.</summary>
    public void Begin(IEnumerable<long> openTransactions, long lastMessageLsn = 0)
    {
        ArgumentNullException.ThrowIfNull(openTransactions);
        (All, Committed) = (lastMessageLsn, lastMessageLsn);
        foreach (var txnId in openTransactions)
        {
            _open.TryAdd(txnId, new Open(0));
        }
    }

    /// <summary>A record is in the log, and <paramref name="machine"/> has taken it.</summary>
    public void Apply(long lsn, WalRecord record, ChannelMachine machine)
    {
        ArgumentNullException.ThrowIfNull(machine);
        Apply(lsn, record, machine.OpenTransactionCount, machine.IsOpen);
    }

    /// <summary>A record is in the log.</summary>
    /// <param name="lsn">Its LSN.</param>
    /// <param name="record">The record.</param>
    /// <param name="openCount">How many transactions are open behind it.</param>
    /// <param name="isOpen">Whether one is.</param>
    public void Apply(long lsn, WalRecord record, int openCount, Func<long, bool> isOpen)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(isOpen);
        switch (record.Type)
        {
            case WalRecordType.Message or WalRecordType.KafkaBatch:
                if (record.TxnId != 0)
                {
                    _open.TryAdd(record.TxnId, new Open(lsn - record.Positions + 1));
                }

                All = lsn;
                Show(lsn);
                break;
            case WalRecordType.TxnRollback when TransactionMarker.AbortsRecords(record):
                All = lsn;
                Show(lsn);
                break;
            case WalRecordType.TxnBegin:
                _open[record.TxnId] = new Open(lsn);
                break;
            case WalRecordType.TxnBody:
                All = lsn;
                if (_open.TryGetValue(record.TxnId, out var open))
                {
                    open.Add(lsn, LastBegin());
                }

                break;
            case WalRecordType.TxnCommit when _open.Remove(record.TxnId, out var committed):
                committed.Bodies.ForEach(b => _waiting.Add(b));
                break;
            case WalRecordType.Gap when Promotion.LogGap.Of(record) is var gap && gap.KeptLsn < lsn - record.Positions:
                _waiting.Clear();
                _open.Clear();
                Begin(gap.Open?.Select(t => t.TxnId) ?? []);
                break;
            default:
                break;
        }

        if (_open.Count > openCount)
        {
            foreach (var txnId in _open.Keys.Where(id => !isOpen(id)).ToArray())
            {
                _open.Remove(txnId);
            }
        }

        Settle();
    }

    private void Show(long lsn)
    {
        if (_open.Count == 0)
        {
            Committed = lsn;
            return;
        }

        if (_waiting.Count > 0 && _waiting.Max > LastBegin())
        {
            _waiting.Remove(_waiting.Max);
        }

        _waiting.Add(lsn);
    }

    private long LastBegin() => _open.Values.Max(o => o.BeginLsn);

    private void Settle()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        var end = _open.Count == 0 ? long.MaxValue : _open.Values.Min(o => o.BeginLsn);
        while (_waiting.Count > 0 && _waiting.Min < end)
        {
            Committed = Math.Max(Committed, _waiting.Min);
            _waiting.Remove(_waiting.Min);
        }

        if (_waiting.Count > FewWaiting + (2 * _open.Count))
        {
            DropNeighbours();
        }
    }

    // Begins that stood between some of them have ended since.
    private void DropNeighbours()
    {
        var begins = _open.Values.Select(o => o.BeginLsn).Order().ToArray();
        var later = long.MaxValue;
        foreach (var lsn in _waiting.Reverse().ToArray())
        {
            var next = Array.BinarySearch(begins, lsn) is var at && at >= 0 ? at + 1 : ~at;
            if (later < long.MaxValue && (next == begins.Length || begins[next] > later))
            {
                _waiting.Remove(lsn);
            }

            later = lsn;
        }
    }

    private sealed class Open(long beginLsn)
    {
        public long BeginLsn { get; } = beginLsn;

        /// <summary>Its messages, of neighbours with no begin between them the last alone.</summary>
        public List<long> Bodies { get; } = [];

        public void Add(long lsn, long lastBegin)
        {
            if (Bodies.Count > 0 && Bodies[^1] > lastBegin)
            {
                Bodies.RemoveAt(Bodies.Count - 1);
            }

            Bodies.Add(lsn);
        }
    }
}
