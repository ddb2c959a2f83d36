using Baton.Kafka;
using Baton.Node.Log;
using Baton.Storage.Wal;

namespace Baton.Node.Partitions;

/// <summary>
/// Keeps a partition's lost messages in storage for <c>Mirror:RetainRetiredMs</c> after they were written, wherever its start moves. Only
/// the partition's cleanup uses it, and refreshes it before it removes anything.
/// </summary>
internal sealed class SalvageHold(ChannelLog log, PartitionSalvage salvage, CleanupDependencies shared)
{
    /// <summary>A log is erased only from its beginning, so a hold also keeps the deleted segments behind it. It ends above this.</summary>
    private const int MaxHeldSegments = 256;

    private List<LostTail> _tails = [];

    /// <summary>The lowest LSN that is held; <see cref="long.MaxValue"/> for none.</summary>
    public long FromLsn => _tails.Where(IsHeld).Select(t => t.FromLsn).Append(long.MaxValue).Min();

    /// <summary>Transactions that are aborted for readers, and whose messages the salvage lists.</summary>
    public IEnumerable<long> TxnIds => _tails.SelectMany(t => t.TxnIds);

    /// <summary>Finds the lost messages. That costs no call in a log without a fork.</summary>
    public async Task RefreshAsync(CancellationToken ct)
    {
        var tails = new List<LostTail>();
        foreach (var fork in salvage.Forks)
        {
            try
            {
                tails.Add(await salvage.TailAsync(fork, log.FirstLsn, ct));
            }
            catch (Exception e) when (e is WalDamagedException or KafkaFormatException)
            {
                // What cannot be read cannot be salvaged, and must still expire.
                log.ReportReadFailure(e, fork.KeptLsn + 1);
            }
        }

        _tails = tails.FindAll(t => t.Ranges.Any());
    }

    private bool IsHeld(LostTail tail) =>
        shared.Time.GetUtcNow().ToUnixTimeMilliseconds() - tail.WrittenAtMs < shared.Limits.RetainSalvageMs
        && log.Storage.Manifest.Segments.Where(s => s.FirstEndLsn >= tail.FromLsn && s.LastLsn < log.Storage.WantedFromLsn).Sum(s => s.Count)
            <= MaxHeldSegments;
}
