using System.Runtime.CompilerServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Replication;
using Baton.Core.Transactions;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Node.Mirror;
using Baton.Storage.Wal;

namespace Baton.Node.Transactions;

/// <summary>A led partition's part in Kafka transactions.</summary>
internal sealed class PartitionTransactionLog(LedChannel led, ChannelMachine machine, ChannelSurroundings around) : IChannelObserver
{
    private volatile RecentOutcomes _outcomes = new();

    /// <summary>What its readers share.</summary>
    public RecentOutcomes Outcomes => _outcomes;

    public void OnApplied(in AppliedRecord applied)
    {
        if (TransactionMarker.Of(applied.Record) is { } marker && applied.Record.TxnBeginLsn > 0)
        {
            _outcomes.Add(marker.TxnId, new TransactionOutcome(applied.Record.TxnBeginLsn, applied.Lsn, marker.Commit));
        }
        else if (applied.Record is { Type: WalRecordType.KafkaBatch, TxnId: not 0 } batch)
        {
            // Until its marker replaces this, no reader looks for one.
            if (_outcomes.Find(batch.TxnId, applied.Lsn) is null)
            {
                _outcomes.Add(batch.TxnId, new TransactionOutcome(applied.Lsn - batch.Positions + 1, long.MaxValue, IsCommitted: null));
            }
        }
        else if (applied.Record.Type is WalRecordType.Gap or WalRecordType.AlterReplicateConfig)
        {
            // Transactions may have ended without a marker, and markers may have become void.
            _outcomes = new RecentOutcomes();
        }
    }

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

        // Under the lock: once the role allows writes, no record of the old primary is appended any more.
        var (found, tail) = await led.LockedAsync(() => (Describe(request), led.Tail));
        await led.SettledAsync(request.SinceTxnId is null ? Task.CompletedTask : tail);

        // Under RPO 0 no promotion may find a commit incomplete, not even by a batch that its client did not wait for.
        if (found.LastLsn > found.AckedLsn && around.Mirror.Mirror is { MaxLagMs: 0 } mirror)
        {
            await led.Secondaries.ConfirmAsync(found.LastLsn, mirror);
        }

        return found;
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

    private PartitionTransactions Describe(PartitionsRequest request)
    {
        if (led.Mirror.CheckRole() is { } refusal)
        {
            throw refusal.ToException();
        }

        var epoch = around.Mirror.PlaceOf(led.Name).Epoch;
        return machine.DescribeTransactions(request) with
        {
            MirroredLsn = epoch > 0 && machine.Epoch == epoch ? machine.End.Epochs[^1].PreviousLsn : machine.LastLsn,
            AckedLsn = Math.Min(led.Mirror.NeededFromLsn() - 1 ?? 0, machine.LastLsn),
        };
    }
}
