using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Readers;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Log.Partitions;

/// <summary>A led partition's part in Kafka transactions.</summary>
internal sealed class PartitionTransactionLog(
    ChannelLog log, ChannelMirror mirror, WritePolicy writes, AbortIndex aborts, MirrorRole role) : IChannelObserver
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
        }

        lock (_gate)
        {
            aborts.Apply(applied.Lsn, applied.Record, applied.Machine);
        }
    }

    /// <summary>The abort index for a snapshot, without what is erased. Call it under the channel's lock.</summary>
    public byte[] EncodeAborts()
    {
        lock (_gate)
        {
            aborts.ForgetThrough(log.FirstLsn - 1);
            return aborts.Encode();
        }
    }

    /// <inheritdoc cref="ChannelMachine.ExpireProducers"/>
    public Task ExpireProducersAsync(DateTimeOffset idleSince, long sinceTxnId) => log.LockedAsync(() =>
    {
        log.Machine.ExpireProducers(idleSince, sinceTxnId);
        return true;
    });

    /// <summary>A transactional batch with what this node knows against it. Call it under the channel's lock.</summary>
    public KafkaBatch Check(KafkaBatch batch)
    {
        var isRenumbered = log.Machine.Role != ClusterRole.Standalone && role.PlaceOf(log.Name).Kind == ChannelKind.Plain;
        return batch with
        {
            IsOrphan = role.IsOver(log.Name, batch.TxnId),
            Rejection = !isRenumbered || log.Machine.IsOpen(batch.TxnId) ? batch.Rejection : ApiError.ReplicateViolation(
                $"channel {log.Name} is replicated through pchannels, which cannot carry Kafka transactions: run `baton attach`"),
        };
    }

    /// <summary>Ends a transaction in this partition. A retry writes nothing.</summary>
    public Task WriteMarkerAsync(TransactionMarker marker) => writes.WriteAsync(WriteKind.Marker, now =>
    {
        // An importing partition has rejected the transaction's batches, and has no offset to spare.
        var isNeeded = role.Metadata.FindImporting(log.Name) is null || log.Machine.IsOpen(marker.TxnId);
        return isNeeded ? log.Machine.PrepareMarker(marker, now) : log.Machine.PrepareProbe();
    });

    /// <summary>Serves the coordinator.</summary>
    /// <exception cref="ApiException">The partition is not this node's or this cluster's to write, or a secondary is late.</exception>
    public async Task<PartitionTransactions> ServeAsync(PartitionsRequest request)
    {
        if (request.Commit is { } commit)
        {
            await WriteMarkerAsync(new TransactionMarker(request.TxnId, request.ProducerId, commit));
        }
        else if (request.SinceTxnId is not null)
        {
            // Before the recovery changes the transactions by which the gap voids.
            await writes.BeginEpochAsync();
        }

        return await log.LockedAsync(() => Describe(request));
    }

    /// <summary>The Kafka producers that it remembers.</summary>
    public Task<KnownProducers> ProducersAsync() => log.LockedAsync(log.Machine.DescribeProducers);

    // The index is ahead of the log. Through the confirmed LSN, every transaction's end is durable.
    private TransactionState? FindIndexed(long txnId, long lsn)
    {
        lock (_gate)
        {
            return aborts.Find(txnId, lsn) is var state && (state == TransactionState.InFlight || lsn <= log.ConfirmedLsn)
                ? state
                : null;
        }
    }

    private PartitionTransactions Describe(PartitionsRequest request)
    {
        if (mirror.CheckEndsTransactions() is { } refusal)
        {
            throw refusal.ToException();
        }

        var epoch = role.PlaceOf(log.Name).Epoch;
        return log.Machine.DescribeTransactions(request) with
        {
            MirroredLsn = epoch > 0 && log.Machine.Epoch == epoch ? log.Machine.EpochGap!.PreviousLsn : log.Machine.LastLsn,
        };
    }
}
