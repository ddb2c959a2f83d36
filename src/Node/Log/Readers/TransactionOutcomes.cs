using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>
/// Whether messages of transactions were committed. Kafka's clients read them at their own places in the log, where nothing says yet what
/// became of them: the abort index tells. Where it does not cover the log, the log is scanned from there, and a little further, for
/// the transactions that come next. A scan that is cancelled or fails leaves its progress to the next reader.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="through">Its end.</param>
/// <param name="recent">The outcomes that the partition's readers share; null for none.</param>
/// <param name="stableLsn">Above it, the abort index may know of ends that lie behind <paramref name="through"/>.</param>
internal sealed class TransactionOutcomes(ReadLog log, long through, RecentOutcomes? recent = null, long? stableLsn = null)
{
    /// <summary>How much of the log one look keeps, by <see cref="LogReader.SizeOf"/>.</summary>
    private const int AheadBytes = 256 * 1024;

    private readonly Dictionary<long, TransactionOutcome> _known = [];

    /// <summary>The first records of the last look, without a gap.</summary>
    private readonly List<WalEntry> _ahead = [];

    /// <summary>Whether the transaction of <paramref name="entry"/> was committed; null if the log has no end of it.</summary>
    /// <remarks>An HTTP transaction without an end that is not open any more has expired.</remarks>
    public async ValueTask<bool?> IsCommittedAsync(WalEntry entry, CancellationToken ct)
    {
        var txnId = entry.Record.TxnId;
        if (recent?.Indexed(txnId, entry.Lsn) is { } state && (state == TransactionState.InFlight || !(entry.Lsn > stableLsn)))
        {
            return state == TransactionState.InFlight ? null : state == TransactionState.Committed;
        }

        if (!_known.TryGetValue(txnId, out var outcome) || !outcome.Covers(entry.Lsn))
        {
            var shared = recent?.Find(txnId, entry.Lsn);
            _known[txnId] = outcome = shared is not null && (shared.IsCommitted is not null || shared.EndLsn > through)
                ? shared
                : FindAhead(entry) ?? await FindAsync(entry, Math.Max(entry.Lsn + 1, shared?.EndLsn ?? 0), ct);
        }

        // A leader shares an outcome before it is durable.
        return outcome.EndLsn <= through ? outcome.IsCommitted : null;
    }

    /// <summary>Whether <paramref name="record"/> ends an open transaction.</summary>
    public static bool Ends(WalRecord record, long txnId) => record.Type switch
    {
        WalRecordType.AlterReplicateConfig => ConfigurationRecord.EndsTransaction(record)(txnId),
        WalRecordType.Gap => LogGap.Of(record).Open?.Any(t => t.TxnId == txnId) != true,
        WalRecordType.TxnCommit or WalRecordType.TxnRollback or WalRecordType.TxnBegin => record.TxnId == txnId,
        _ => false,
    };

    /// <summary>The outcome that <paramref name="later"/> gives the transaction; null where it does not end it.</summary>
    private static TransactionOutcome? EndOf(WalEntry of, WalEntry later) => Ends(later.Record, of.Record.TxnId)
        ? new TransactionOutcome(of.FirstLsn, later.Lsn, later.Record.Type == WalRecordType.TxnCommit)
        : null;

    private TransactionOutcome? FindAhead(WalEntry of) => _ahead.FindIndex(e => e.FirstLsn == of.Lsn + 1) is >= 0 and var at
        ? _ahead.Skip(at).Select(later => EndOf(of, later)).FirstOrDefault(end => end is not null)
        : null;

    private async Task<TransactionOutcome> FindAsync(WalEntry of, long fromLsn, CancellationToken ct)
    {
        _ahead.Clear();
        TransactionOutcome? outcome = null;
        var bytes = 0;
        try
        {
            await foreach (var entry in fromLsn <= through ? log(fromLsn, through, ct) : AsyncEnumerable.Empty<WalEntry>())
            {
                (outcome, fromLsn) = (outcome ?? EndOf(of, entry), entry.Lsn + 1);

                // Another long transaction would cost the same scan again. Short ones would only displace those.
                if (entry.Record.TxnBeginLsn - of.Lsn < entry.Lsn - entry.Record.TxnBeginLsn)
                {
                    recent?.AddMarker(entry.Lsn, entry.Record);
                }

                if (bytes < AheadBytes)
                {
                    _ahead.Add(entry);
                    bytes += LogReader.SizeOf(entry.Record);
                }

                if (bytes >= AheadBytes && outcome is not null)
                {
                    break;
                }
            }
        }
        finally
        {
            outcome ??= new TransactionOutcome(of.FirstLsn, fromLsn, IsCommitted: null);
            recent?.Add(of.Record.TxnId, outcome);
        }

        return outcome;
    }
}
