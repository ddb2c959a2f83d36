using Baton.Core.Pairs.Cdc;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>
/// Whether a Kafka batch was committed in any history that includes it. A log forks where a void tail begins: a batch before the fork can
/// have a marker in the tail and another behind the gap. A batch in the tail can have only the first. For one reader at a time.
/// </summary>
/// <param name="log">The partition's log.</param>
/// <param name="unmarked">Commits without a marker.</param>
internal sealed class SalvageOutcomes(ChannelLog log, IReadOnlySet<long> unmarked)
{
    private readonly Dictionary<LsnRange, TransactionOutcomes> _inTails = [];
    private readonly TransactionOutcomes _first = new(log.AllRecordsAsync, log.LastDurableLsn);
    private readonly TransactionOutcomes _effective = new(log.RecordsAsync, log.LastDurableLsn);

    /// <summary>False also while its transaction has no end. In a lost tail it will never have one.</summary>
    public async ValueTask<bool> IsCommittedAsync(WalEntry batch, CancellationToken ct)
    {
        if (batch.Record.TxnId == 0 || unmarked.Contains(batch.Record.TxnId))
        {
            return true;
        }

        var tail = log.Voids.FirstOrDefault(v => v.LastLsn >= batch.Lsn);
        if (tail is null || batch.Lsn < tail.FirstLsn)
        {
            return await _first.IsCommittedAsync(batch, ct) == true
                || (tail is not null && await _effective.IsCommittedAsync(batch, ct) == true);
        }

        if (!_inTails.TryGetValue(tail, out var outcomes))
        {
            _inTails[tail] = outcomes = new TransactionOutcomes(log.AllRecordsAsync, tail.LastLsn);
        }

        return await outcomes.IsCommittedAsync(batch, ct) == true;
    }
}
