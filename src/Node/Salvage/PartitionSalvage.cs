using Baton.Core.Channels;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Storage.Wal;

namespace Baton.Node.Salvage;

/// <summary>
/// The lost tails of one led partition. Nothing is stored: a leader scans a tail when the salvage or a cleanup first needs it.
/// </summary>
internal sealed class PartitionSalvage(LedChannel led, ChannelMachine machine, ChannelSurroundings around)
{
    private readonly Lock _gate = new();
    private readonly List<Scan> _scans = [];

    /// <summary>The forks that have their gap and are still stored. One without a tail can only have lost unmarked commits.</summary>
    public IEnumerable<Fork> Forks => led.Voids.Select(v => new Fork(v.FirstLsn - 1, v.LastLsn, HasGap: true))
        .Concat(led.Mirror.DurableEnd.Epochs.Where(_ => Unmarked.Any()).Select(e => new Fork(e.PreviousLsn, e.PreviousLsn, HasGap: true)))
        .DistinctBy(f => f.KeptLsn)
        .Where(f => f.LastLsn >= led.FirstLsn);

    /// <summary>Another cluster has begun an epoch whose gap this log lacks, so its end may be a lost tail.</summary>
    public bool AwaitsGap => around.Mirror.PlaceOf(led.Name) is { Topic: not null } place && around.Mirror.Standing switch
    {
        { Mirror.Source: not null } => place.State is not { IsCopy: true } || led.Mirror.MayHaveTail(place),
        var standing => standing?.Superseded is not null,
    };

    private IEnumerable<long> Unmarked =>
        UnmarkedCommits.In(around.Mirror.Metadata, around.Mirror.Standing is { Superseded: not null } or { Mirror.Source: not null });

    /// <summary>The outcomes for one read with <c>salvage=true</c>.</summary>
    public SalvageOutcomes NewOutcomes() => new(led, Unmarked.ToHashSet());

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
        var outcomes = new TransactionOutcomes(led.Reads.RecordsAsync, led.LastDurableLsn, led.Transactions.Outcomes);
        var committed = new List<bool?>();
        foreach (var txnId in txnIds)
        {
            var batch = new WalEntry(lsn, led.Term, new WalRecord { Type = WalRecordType.KafkaBatch, TimeTick = 0, TxnId = txnId });
            committed.Add(lsn + 1 < led.FirstLsn ? false : await outcomes.IsCommittedAsync(batch, ct));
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
                var tail = new LostTail(led, fork, firstLsn);
                _scans.Add(scan = new Scan(fork, unmarked, tail, Task.Run(() => ScanAsync(tail, fork, unmarked))));
            }

            return scan.Task;
        }
    }

    private async Task<LostTail> ScanAsync(LostTail tail, Fork fork, HashSet<long> unmarked)
    {
        await around.Cleanup.SalvageScans.WaitAsync();
        try
        {
            var open = unmarked.Count == 0 ? [] : await OpenAtAsync(fork);
            await tail.ScanAsync(new SalvageOutcomes(led, unmarked), open.Where(t => unmarked.Contains(t.TxnId)));
            return tail;
        }
        finally
        {
            around.Cleanup.SalvageScans.Release();
        }
    }

    private async Task<IReadOnlyList<OpenTransaction>> OpenAtAsync(Fork fork)
    {
        if (!fork.HasGap)
        {
            return await led.LockedAsync(() => machine.OpenKafkaTransactions);
        }

        var next = await led.Reads.AllRecordsAsync(fork.LastLsn + 1, led.LastDurableLsn, CancellationToken.None).FirstOrDefaultAsync();
        return next.Record is { Type: WalRecordType.Gap } gap ? LogGap.Of(gap).Open ?? [] : [];
    }

    private sealed record Scan(Fork Fork, HashSet<long> Unmarked, LostTail Tail, Task<LostTail> Task);
}
