using System.Runtime.CompilerServices;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.Readers;
using Baton.Node.Runtime;
using Baton.Storage.Wal;

namespace Baton.Node.Log.PChannels;

/// <summary>A channel's durable records as HTTP clients and replication by <c>pchannels</c> read them. They take no lock.</summary>
internal sealed class ChannelReads(Partition partition, TimeProvider time)
{
    private static readonly TimeSpan OpenTransactionBackoff = TimeSpan.FromSeconds(1);

    private readonly ChannelLog _log = partition.Log;
    private readonly LongPoll _polls = new(time);

    /// <summary>Reads that wait for the channel to grow.</summary>
    public int Waiting => _polls.Waiting;

    /// <summary>Messages from an LSN on; waits for the first one up to <paramref name="wait"/>.</summary>
    public async Task<ReadResponse> ReadAsync(
        long from, int max, TimeSpan wait, Isolation isolation, bool showTokens, bool salvage, CancellationToken ct)
    {
        var limit = new TimeLimit(wait, time);
        if (!salvage)
        {
            await WaitForLimitsAsync(from, limit, ct);
        }

        return await _polls.ReadAsync(_log.Progress, from, limit.Left, PollAsync, ct);

        Task<Look> PollAsync(long next)
        {
            _log.ThrowIfEnded();
            var read = new LogRead(next, _log.LastDurableLsn, max, isolation, showTokens);
            if (salvage)
            {
                return ReadOnceAsync(_log.AllRecordsAsync, _log.FirstLsn, read with { Salvage = partition.Salvage.NewOutcomes() }, ct);
            }

            var limits = partition.Visible.RequireLimits(from);
            var through = isolation == Isolation.All ? limits.Lsn : limits.CommittedLsn;
            read = read with { Through = through, StableLsn = limits.StableLsn, Outcomes = partition.Transactions.Outcomes };
            return ReadOnceAsync(_log.RecordsAsync, _log.StartLsn, read, ct);
        }
    }

    /// <summary>The checksum of one chunk of what readers can see.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable where the log cannot be read.</exception>
    public async Task<ChannelChecksum> ChecksumAsync(long fromLsn, long throughLsn, bool withKeys, CancellationToken ct)
    {
        _log.ThrowIfEnded();
        var startLsn = _log.StartLsn;
        while (true)
        {
            try
            {
                var keys = withKeys ? new KeyChecksums(NewOutcomes(_log.RecordsAsync)) : null;
                var checksum = await LogChecksum.OfAsync(_log.RecordsAsync, startLsn, _log.LastDurableLsn, fromLsn, throughLsn, keys, ct);
                return checksum with
                {
                    CompactedLsn = _log.Storage.Manifest.CompactedLsn is > 0 and var lsn ? lsn : null,
                    IsPartial = _log.Storage.Manifest.Start.IsPartial,
                };
            }
            catch (WalTrimmedException e) when (e.FirstLsn > startLsn)
            {
                // Retention overtook the read. The response names the new start.
                startLsn = e.FirstLsn;
            }
            catch (WalFaultedException e)
            {
                throw Unreadable(e, fromLsn);
            }
        }
    }

    /// <summary>
    /// The log for replication by <c>pchannels</c>, which knows no Kafka transactions: a committed batch is a plain one, and an aborted
    /// batch or a marker is a hole. It waits at a transaction that was open when the replication began, which its timeout bounds.
    /// </summary>
    public async IAsyncEnumerable<WalEntry> CommittedRecordsAsync(
        long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        var outcomes = NewOutcomes(UncompactedRecordsAsync);
        await foreach (var entry in UncompactedRecordsAsync(fromLsn, throughLsn, ct))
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
                _log.ThrowIfEnded();
                await Task.Delay(OpenTransactionBackoff, time, ct);
                outcomes = NewOutcomes(UncompactedRecordsAsync);
                isCommitted = await outcomes.IsCommittedAsync(entry, ct);
            }

            yield return entry with { Record = record with { TxnId = 0, Type = isCommitted.Value ? record.Type : WalRecordType.Hole } };
        }
    }

    /// <summary>
    /// Whether this is the log that another cluster has followed up to a position. A deleted record cannot be compared and counts as a
    /// match: a recreated log rarely gets that far.
    /// </summary>
    public async Task<bool> HoldsAsync(ReplicateCheckpoint? position)
    {
        if (position is not { HasAny: true })
        {
            return true;
        }

        if (position.Lsn > _log.LastDurableLsn)
        {
            return false;
        }

        try
        {
            await foreach (var entry in UncompactedRecordsAsync(position.Lsn, position.Lsn, CancellationToken.None))
            {
                return entry.Record.TimeTick == position.TimeTick;
            }
        }
        catch (WalTrimmedException)
        {
            return true;
        }

        return false;
    }

    // Replication by pchannels renumbers records, and cannot carry the holes that compaction leaves.
    private IAsyncEnumerable<WalEntry> UncompactedRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        fromLsn > partition.Cleanup.Compaction.ThroughLsn
            ? _log.RecordsAsync(fromLsn, throughLsn, ct)
            : _log.UncompactedRecordsAsync(fromLsn, throughLsn, ct);

    private TransactionOutcomes NewOutcomes(ReadLog records) => new(records, _log.LastDurableLsn, partition.Transactions.Outcomes);

    private async Task WaitForLimitsAsync(long from, TimeLimit limit, CancellationToken ct)
    {
        while (true)
        {
            var (moved, left) = (_log.Progress.Moved, limit.Left);
            if (_log.Ended || partition.Visible.Limits(from) is not null || !partition.Visible.HoldsBack || left == TimeSpan.Zero)
            {
                return;
            }

            await Waits.ForAnyAsync([moved], left, time, ct);
        }
    }

    private async Task<Look> ReadOnceAsync(ReadLog records, long firstLsn, LogRead read, CancellationToken ct)
    {
        if (read.From < firstLsn)
        {
            throw LogReader.BelowHistory(firstLsn);
        }

        try
        {
            var (messages, next) = await LogReader.ReadAsync(records, read, ct);
            return new Look(messages, next, read.Through);
        }
        catch (WalFaultedException e)
        {
            throw Unreadable(e, read.From);
        }
    }

    private ApiException Unreadable(WalFaultedException cause, long fromLsn)
    {
        _log.ReportReadFailure(cause, fromLsn);
        return new ApiException(ApiErrorCode.Unavailable, "the log cannot be read at the moment") { RetryAfterSeconds = 1 };
    }
}
