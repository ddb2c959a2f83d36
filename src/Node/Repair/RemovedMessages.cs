using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Storage.Wal;

namespace Baton.Node.Repair;

/// <summary>
/// Follows a log, and works out which of its first messages compaction has removed: the replaced ones, the aborted ones and the expired
/// tombstones. It reads nothing twice, since the log is in another region.
/// </summary>
/// <param name="compactedLsn">Later messages replace nothing.</param>
/// <param name="expiredLsn">The tombstones through it have expired.</param>
/// <param name="maxMessages">How many messages it decides.</param>
internal sealed class RemovedMessages(long compactedLsn, long expiredLsn, int maxMessages)
{
    private readonly long _seed = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly List<(long Lsn, UInt128? Key, bool IsTombstone, Transaction? Txn)> _messages = [];

    /// <summary>For their keys, the last message that counts.</summary>
    private readonly Dictionary<UInt128, long> _lastLsns = [];
    private readonly Dictionary<long, Transaction> _open = [];
    private long _lastLsn;
    private long _lastCommittedLsn;
    private long? _fullAtLsn;

    /// <summary>The last LSN that it decides.</summary>
    public long ThroughLsn => _fullAtLsn ?? compactedLsn;

    /// <summary>The LSN of the last record that was added.</summary>
    public long ReadLsn { get; private set; }

    /// <summary>No later record changes the result.</summary>
    public bool IsComplete => ReadLsn >= compactedLsn && _open.Count == 0;

    /// <summary>The next record that is not void.</summary>
    public void Add(WalEntry entry)
    {
        var record = entry.Record;
        ReadLsn = entry.Lsn;
        if (record.Type is WalRecordType.TxnCommit or WalRecordType.TxnRollback or WalRecordType.TxnBegin)
        {
            End(record.TxnId, record.Type == WalRecordType.TxnCommit);
        }
        else if (record.Type == WalRecordType.Gap)
        {
            _open.Keys.Except(LogGap.Of(record).Open?.Select(t => t.TxnId) ?? []).ToList().ForEach(id => End(id, isCommitted: false));
        }
        else if (entry.Lsn <= compactedLsn)
        {
            RecordMessages.Of(entry).ForEach(message => Add(record, message));
            _fullAtLsn ??= _messages.Count >= maxMessages ? entry.Lsn : null;
        }
    }

    /// <summary>The LSNs of the removed messages, in order. A log's last message stays, so that its end does not move.</summary>
    public long[] Lsns() =>
    [
        .. _messages.Where(m => m.Lsn != _lastLsn && m.Lsn != _lastCommittedLsn
                && (m.Txn?.IsAborted == true || (m.Key is { } key && _lastLsns[key] > m.Lsn) || (m.IsTombstone && m.Lsn <= expiredLsn)))
            .Select(m => m.Lsn).Order(),
    ];

    private void Add(WalRecord record, RecordMessage message)
    {
        var txn = record.TxnId == 0 ? null : CollectionsMarshal.GetValueRefOrAddDefault(_open, record.TxnId, out _) ??= new Transaction();
        var seed = (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(record.VChannel.AsSpan()), _seed);
        UInt128? key = message.Key is { } bytes ? XxHash128.HashToUInt128(bytes.Span, seed) : null;
        _lastLsn = message.Lsn;
        if (txn is null)
        {
            _lastCommittedLsn = message.Lsn;
        }
        else
        {
            txn.LastLsn = message.Lsn;
        }

        if (_fullAtLsn is null)
        {
            _messages.Add((message.Lsn, key, message.IsTombstone, txn));
        }

        if (key is { } hash && (_fullAtLsn is null || _lastLsns.ContainsKey(hash)))
        {
            _lastLsns.TryAdd(hash, 0);
            (txn?.LastLsns ?? _lastLsns)[hash] = message.Lsn;
        }
    }

    private void End(long txnId, bool isCommitted)
    {
        if (!_open.Remove(txnId, out var txn))
        {
            return;
        }

        if (isCommitted)
        {
            _lastCommittedLsn = Math.Max(_lastCommittedLsn, txn.LastLsn);
            foreach (var (key, lsn) in txn.LastLsns!)
            {
                _lastLsns[key] = Math.Max(_lastLsns[key], lsn);
            }
        }

        (txn.IsAborted, txn.LastLsns) = (!isCommitted, null);
    }

    private sealed class Transaction
    {
        /// <summary>Null once it has ended.</summary>
        public Dictionary<UInt128, long>? LastLsns { get; set; } = [];

        public long LastLsn { get; set; }

        public bool IsAborted { get; set; }
    }
}
