using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Node.Cluster;
using Baton.Node.Log.Readers;
using Baton.Node.Pairs.Protection;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>
/// The lost tails of one led partition. Nothing is stored: a leader scans a tail when the salvage or a cleanup first needs it.
/// </summary>
internal sealed class PartitionSalvage(
    ChannelLog log, ChannelMirror mirror, PartitionTransactionLog transactions, MirrorRole role, SemaphoreSlim scanSlots) : IChannelObserver
{
    private readonly Lock _gate = new();
    private readonly List<Scan> _scans = [];

    /// <summary>The forks that have their gap and are still stored. One without a tail can only have lost unmarked commits.</summary>
    public IEnumerable<Fork> Forks => log.Voids.Select(v => new Fork(v.FirstLsn - 1, v.LastLsn, HasGap: true))
        .Concat(mirror.DurableEnd.Epochs.Where(_ => Unmarked.Any()).Select(e => new Fork(e.PreviousLsn, e.PreviousLsn, HasGap: true)))
        .DistinctBy(f => f.KeptLsn)
        .Where(f => f.LastLsn >= log.FirstLsn);

    /// <summary>Another cluster has begun an epoch whose gap this log lacks, so its end may be a lost tail.</summary>
    public bool AwaitsGap => role.PlaceOf(log.Name) is { Topic: not null } place && role.Standing switch
    {
        { Role: PairRole.Secondary } => place.State is not { IsCopy: true } || mirror.MayHaveTail(place),
        var standing => standing?.Superseded is not null,
    };

    private IEnumerable<long> Unmarked =>
        UnmarkedCommits.In(role.Metadata, role.Standing is { Superseded: not null } or { Role: PairRole.Secondary });

    /// <summary>Nothing is deleted while the log's end may be a lost tail.</summary>
    public IEnumerable<ErasureHold> Holds() => AwaitsGap ? [ErasureHold.Everything(KeepReason.Salvage)] : [];

    /// <summary>The outcomes for one read with <c>salvage=true</c>.</summary>
    public SalvageOutcomes NewOutcomes() => new(log, Unmarked.ToHashSet());

    /// <summary>What a fork has lost from <paramref name="firstLsn"/> on. The scan continues if the caller gives up.</summary>
    public async Task<LostTail> TailAsync(Fork fork, long firstLsn, CancellationToken ct)
    {
        var tail = await ScanOnceAsync(fork, firstLsn).WaitAsync(ct);
        if (fork.HasGap && tail.Undecided is { Count: > 0 } txnIds)
        {
            tail.Decide(txnIds, await CommittedAfterAsync(fork.KeptLsn, txnIds, ct));
        }

        return tail;
    }

    /// <summary>Whether readers get the Kafka transactions that were open at <paramref name="lsn"/>; null for one that still is.</summary>
    public async Task<IReadOnlyList<bool?>> CommittedAfterAsync(long lsn, IReadOnlyList<long> txnIds, CancellationToken ct)
    {
        var outcomes = new TransactionOutcomes(log.RecordsAsync, log.LastDurableLsn, transactions.Outcomes);
        var committed = new List<bool?>();
        foreach (var txnId in txnIds)
        {
            var batch = new WalEntry(lsn, log.Term, new WalRecord { Type = WalRecordType.KafkaBatch, TimeTick = 0, TxnId = txnId });
            committed.Add(lsn + 1 < log.FirstLsn ? false : await outcomes.IsCommittedAsync(batch, ct));
        }

        return committed;
    }

    private Task<LostTail> ScanOnceAsync(Fork fork, long firstLsn)
    {
        var unmarked = Unmarked.ToHashSet();
        lock (_gate)
        {
            // One scan is kept for each gap, and one for the log's end.
            _scans.RemoveAll(s => s.Fork == fork
                ? s.Task.IsFaulted || !s.Unmarked.SetEquals(unmarked) || (s.Task.IsCompleted && s.Tail.FromLsn < firstLsn)
                : !s.Fork.HasGap && !fork.HasGap);
            if (_scans.Find(s => s.Fork == fork) is not { } scan)
            {
                var tail = new LostTail(log, fork, firstLsn);
                _scans.Add(scan = new Scan(fork, unmarked, tail, Task.Run(() => ScanAsync(tail, fork, unmarked))));
            }

            return scan.Task;
        }
    }

    private async Task<LostTail> ScanAsync(LostTail tail, Fork fork, HashSet<long> unmarked)
    {
        await scanSlots.WaitAsync();
        try
        {
            var open = unmarked.Count == 0 ? [] : await OpenAtAsync(fork);
            await tail.ScanAsync(new SalvageOutcomes(log, unmarked), open.Where(t => unmarked.Contains(t.TxnId)));
            return tail;
        }
        finally
        {
            scanSlots.Release();
        }
    }

    private async Task<IReadOnlyList<OpenTransaction>> OpenAtAsync(Fork fork)
    {
        if (!fork.HasGap)
        {
            return await log.LockedAsync(() => log.Machine.OpenKafkaTransactions);
        }

        var next = await log.AllRecordsAsync(fork.LastLsn + 1, log.LastDurableLsn, CancellationToken.None).FirstOrDefaultAsync();
        return next.Record is { Type: WalRecordType.Gap } gap ? LogGap.Of(gap).Open ?? [] : [];
    }

    private sealed record Scan(Fork Fork, HashSet<long> Unmarked, LostTail Tail, Task<LostTail> Task);
}
