using Baton.Core.Log.Retention;
using Baton.Kafka;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>
/// Keeps a partition's lost messages in storage for <c>Mirror:RetainRetiredMs</c> after they were written, wherever its start moves. Only
/// the partition's cleanup uses it, and refreshes it before it removes anything.
/// </summary>
internal sealed class SalvageHold(ChannelLog log, PartitionSalvage salvage, CleanupDependencies shared)
{
    /// <summary>A log is erased only from its beginning, so a hold also keeps the deleted segments behind it. It ends above this.</summary>
    private const int MaxHeldSegments = 256;

    private List<LostTail> _tails = [];

    /// <summary>The tails that had few enough deleted segments behind them when the log started at <see cref="_countedAtLsn"/>.</summary>
    private List<LostTail> _held = [];
    private long? _countedAtLsn;

    /// <summary>The holds in force.</summary>
    public IEnumerable<ErasureHold> Holds => _held.Select(t => new ErasureHold(KeepReason.Salvage, t.FromLsn, EndOf(t)))
        .Where(hold => hold.Until > shared.Time.GetUtcNow());

    /// <summary>The lowest LSN that is held; <see cref="long.MaxValue"/> for none.</summary>
    public long FromLsn => Holds.Select(h => h.FromLsn).Append(long.MaxValue).Min();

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
        _countedAtLsn = null;
        await CountAsync(ct);
    }

    /// <summary>Counts the deleted segments behind each tail, if the log's start has moved.</summary>
    public async Task CountAsync(CancellationToken ct)
    {
        var manifest = log.Storage.Manifest;
        var startLsn = manifest.WantedFromLsn;
        if (startLsn == _countedAtLsn)
        {
            return;
        }

        List<LostTail> held = [];
        foreach (var tail in _tails.Where(t => EndOf(t) > shared.Time.GetUtcNow()))
        {
            var nextLsn = tail.LastLsn + 1;
            var unfolded = await shared.Store.Pages.UnfoldAtAsync(manifest, [nextLsn, startLsn], ct);
            if (unfolded.Segments.Where(s => s.FirstLsn >= nextLsn && s.LastLsn < startLsn).Sum(s => s.Count) <= MaxHeldSegments)
            {
                held.Add(tail);
            }
        }

        (_held, _countedAtLsn) = (held, startLsn);
    }

    private DateTimeOffset EndOf(LostTail tail) => DateTimeOffset.FromUnixTimeMilliseconds(
        tail.WrittenAtMs + Math.Min(shared.Limits.RetainSalvageMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() - tail.WrittenAtMs));
}
