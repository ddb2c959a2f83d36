using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions.Compaction;

/// <summary>
/// The output of a pass on its way to the log. It puts one hole in place of each run of removed records, and holds back the begin of a
/// transaction until it is known whether any of its messages stays.
/// </summary>
/// <param name="reusable">Is told of every change.</param>
internal sealed class CompactedRecords(ReusableSegments reusable)
{
    /// <summary>Above this, a begin that is held back stays, with its commit.</summary>
    private const int MaxHeldBytes = 4 * 1024 * 1024;

    private const int RecordBytes = 200;

    private readonly LinkedList<WalEntry> _held = [];

    /// <summary>Begins that no message has needed so far, by transaction.</summary>
    private readonly Dictionary<long, LinkedListNode<WalEntry>> _undecided = [];

    /// <summary>Transactions of which something stays.</summary>
    private readonly HashSet<long> _needCommit = [];
    private long _heldBytes;

    /// <summary>The last removed marker that had ended a Kafka transaction; 0 for none.</summary>
    public long RemovedMarkerLsn { get; private set; }

    /// <summary>The next record of the log, and what stays of it: null for nothing.</summary>
    public void Add(WalEntry entry, WalRecord? stays)
    {
        var txnId = entry.Record.TxnId;
        if (stays?.Type is WalRecordType.TxnCommit or WalRecordType.TxnRollback && !_needCommit.Remove(txnId))
        {
            if (_undecided.Remove(txnId, out var begin))
            {
                MakeHole(begin);
            }

            if (stays.TxnBeginLsn > 0 && TransactionMarker.Of(stays) is not null)
            {
                RemovedMarkerLsn = entry.Lsn;
            }

            stays = null;
        }

        if (stays is null)
        {
            _heldBytes += SizeOf(entry);
            MakeHole(_held.AddLast(entry));
            return;
        }

        if (!stays.Payload.Span.SequenceEqual(entry.Record.Payload.Span))
        {
            reusable.MarkChanged(entry.Lsn);
        }

        Keep(entry with { Record = stays });
        if (stays.Type == WalRecordType.TxnBegin)
        {
            _undecided[txnId] = _held.Last!;
        }
        else if (stays is { Type: WalRecordType.TxnBody or WalRecordType.KafkaBatch, TxnId: not 0 })
        {
            NeedCommit(txnId);
        }
        else if (stays.Type == WalRecordType.Gap)
        {
            // A replay of the log opens these at the gap, even if none of their batches stays.
            _needCommit.UnionWith(LogGap.Of(stays).Open?.Select(t => t.TxnId) ?? []);
        }
    }

    /// <summary>The next record of the log stays as it is, and decides nothing.</summary>
    public void Keep(WalEntry entry)
    {
        // The payload is a slice of a whole batch of the log, which would be held with it.
        var payload = _undecided.Count == 0 ? entry.Record.Payload : entry.Record.Payload.ToArray();
        _held.AddLast(entry with { Record = entry.Record with { Payload = payload } });
        _heldBytes += SizeOf(entry);
    }

    /// <summary>The next record that nothing later can change.</summary>
    public bool TryTake(bool isEnd, out WalEntry entry)
    {
        entry = default;
        if (_held.First is not { } first)
        {
            return false;
        }

        var mayChange = IsUndecided(first) || (IsHole(first) && (first.Next is null || IsUndecided(first.Next)));
        if (mayChange && !isEnd && _heldBytes <= MaxHeldBytes)
        {
            return false;
        }

        if (IsUndecided(first))
        {
            NeedCommit(first.Value.Record.TxnId);
        }

        entry = first.Value;
        Remove(first);
        return true;
    }

    private static long SizeOf(WalEntry entry) => RecordBytes + entry.Record.Payload.Length;

    private static bool IsHole(LinkedListNode<WalEntry>? node) => node?.Value.Record.Type == WalRecordType.Hole;

    private bool IsUndecided(LinkedListNode<WalEntry> node) => _undecided.GetValueOrDefault(node.Value.Record.TxnId) == node;

    private void NeedCommit(long txnId)
    {
        _undecided.Remove(txnId);
        _needCommit.Add(txnId);
    }

    private void MakeHole(LinkedListNode<WalEntry> node)
    {
        if (!IsHole(node))
        {
            reusable.MarkChanged(node.Value.Lsn);
        }

        var first = IsHole(node.Previous) && !reusable.HasBoundaryAfter(node.Value.FirstLsn - 1) ? node.Previous! : node;
        var last = IsHole(node.Next) && !reusable.HasBoundaryAfter(node.Value.Lsn) ? node.Next! : node;
        var hole = last.Value with
        {
            Record = new WalRecord
            {
                Type = WalRecordType.Hole,
                TimeTick = last.Value.Record.TimeTick,
                Positions = last.Value.Lsn - first.Value.FirstLsn + 1,
            },
        };
        var added = _held.AddAfter(last, hole);
        _heldBytes += SizeOf(hole);
        while (first.List is not null)
        {
            Remove(added.Previous!);
        }
    }

    private void Remove(LinkedListNode<WalEntry> node)
    {
        _heldBytes -= SizeOf(node.Value);
        _held.Remove(node);
    }
}
