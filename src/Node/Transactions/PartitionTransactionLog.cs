using System.Runtime.CompilerServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Transactions;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Storage.Wal;

namespace Baton.Node.Transactions;

/// <summary>A led partition's part in Kafka transactions.</summary>
internal sealed class PartitionTransactionLog(LedChannel led, ChannelMachine machine, AbortIndex aborts, ChannelSurroundings around)
    : IChannelObserver
{
    private readonly Lock _gate = new();
    private RecentOutcomes? _outcomes;

    /// <summary>What its readers share.</summary>
    public RecentOutcomes Outcomes => LazyInitializer.EnsureInitialized(ref _outcomes, () => new RecentOutcomes(FindIndexed));

    public void OnApplied(in AppliedRecord applied)
    {
        if (applied.Record.TxnBeginLsn > 0)
        {
            // For HTTP readers, which also read behind the confirmed LSN.
            Outcomes.AddMarker(applied.Lsn, applied.Record);
        }
        else if (applied.Record.Type == WalRecordType.Gap)
        {
            // Markers may have become void, so that their transactions are open again.
            Volatile.Write(ref _outcomes, new RecentOutcomes(FindIndexed));
            led.Reads.LowerConfirmedLsn(machine.LastConfirmedLsn);
        }

        lock (_gate)
        {
            aborts.Apply(applied.Lsn, applied.Record, machine);
        }
    }

    /// <summary>The abort index for a snapshot, without what is erased. Call it under the channel's lock.</summary>
    public byte[] EncodeAborts()
    {
        lock (_gate)
        {
            aborts.ForgetThrough(led.FirstLsn - 1);
            return aborts.Encode();
        }
    }

    /// <inheritdoc cref="ChannelMachine.ExpireProducers"/>
    public Task ExpireProducersAsync(DateTimeOffset idleSince, long sinceTxnId) => led.LockedAsync(() =>
    {
        machine.ExpireProducers(idleSince, sinceTxnId);
        return true;
    });

    /// <summary>A transactional batch with what this node knows against it. Call it under the channel's lock.</summary>
    public KafkaBatch Check(KafkaBatch batch)
    {
        var isRenumbered = machine.Role != ClusterRole.Standalone && around.Mirror.PlaceOf(led.Name).Kind == ChannelKind.Plain;
        return batch with
        {
            IsOrphan = around.Mirror.IsOver(led.Name, batch.TxnId),
            Rejection = !isRenumbered || machine.IsOpen(batch.TxnId) ? batch.Rejection : ApiError.ReplicateViolation(
                $"channel {led.Name} is replicated through pchannels, which cannot carry Kafka transactions: run `baton attach --refill`"),
        };
    }

    /// <summary>Serves the coordinator.</summary>
    /// <exception cref="ApiException">The partition is not this node's or this cluster's to write, or a secondary is late.</exception>
    public async Task<PartitionTransactions> ServeAsync(PartitionsRequest request)
    {
        if (request.Commit is { } commit)
        {
            await led.WriteMarkerAsync(new TransactionMarker(request.TxnId, request.ProducerId, commit));
        }
        else if (request.SinceTxnId is not null)
        {
            // Before the recovery changes the transactions by which the gap voids.
            await led.BeginEpochAsync();
        }

        return await led.LockedAsync(() => Describe(request));
    }

    /// <summary>The Kafka producers that it remembers.</summary>
    public Task<KnownProducers> ProducersAsync() => led.LockedAsync(machine.DescribeProducers);

    /// <summary>
    /// The log for replication by <c>pchannels</c>, which knows no Kafka transactions: a committed batch is a plain one, and an aborted
    /// batch or a marker is a hole. It waits at a transaction that was open when the replication began, which its timeout bounds.
    /// </summary>
    public async IAsyncEnumerable<WalEntry> CommittedRecordsAsync(
        long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        var outcomes = NewOutcomes();
        await foreach (var entry in led.Reads.UncompactedRecordsAsync(fromLsn, throughLsn, ct))
        {
            var record = entry.Record;
            if (record is not { Type: WalRecordType.KafkaBatch, TxnId: not 0 } && TransactionMarker.Of(record) is null)
            {
                yield return entry;
                continue;
            }

            var isCommitted = record.Type == WalRecordType.KafkaBatch ? await outcomes.IsCommittedAsync(entry, ct) : false;
            while (isCommitted is null)
            {
                led.ThrowIfEnded();
                await Task.Delay(ExpiryWatch.Backoff, around.Time, ct);
                isCommitted = await (outcomes = NewOutcomes()).IsCommittedAsync(entry, ct);
            }

            yield return entry with { Record = record with { TxnId = 0, Type = isCommitted.Value ? record.Type : WalRecordType.Hole } };
        }

        TransactionOutcomes NewOutcomes() => new(led.Reads.UncompactedRecordsAsync, led.LastDurableLsn, Outcomes);
    }

    // The index is ahead of the log. Through the confirmed LSN, every transaction's end is durable.
    private TransactionState? FindIndexed(long txnId, long lsn)
    {
        lock (_gate)
        {
            return aborts.Find(txnId, lsn) is var state && (state == TransactionState.InFlight || lsn <= led.Reads.ConfirmedLsn)
                ? state
                : null;
        }
    }

    private PartitionTransactions Describe(PartitionsRequest request)
    {
        if (led.Mirror.CheckRole() is { } refusal)
        {
            throw refusal.ToException();
        }

        var epoch = around.Mirror.PlaceOf(led.Name).Epoch;
        return machine.DescribeTransactions(request) with
        {
            MirroredLsn = epoch > 0 && machine.Epoch == epoch ? machine.EpochGap!.PreviousLsn : machine.LastLsn,
            AckedLsn = Math.Min(led.Mirror.NeededFromLsn() - 1 ?? 0, machine.LastLsn),
        };
    }
}
