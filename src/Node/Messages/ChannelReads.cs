using Baton.Core.Api;
using Baton.Core.Replication;
using Baton.Node.Channels;
using Baton.Node.Mirror;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Messages;

/// <summary>Reads of a led channel's durable records. They do not take the channel's lock.</summary>
internal sealed partial class ChannelReads(
    LedChannel led, IWalWriter writer, WalStore store, DurableProgress progress, ChannelSurroundings around) : IChannelObserver
{
    private readonly LongPoll _polls = new(around.Time);
    private long _confirmedLsn;

    /// <summary>LSN up to which committed readers can read.</summary>
    public long ConfirmedLsn => Volatile.Read(ref _confirmedLsn);

    /// <summary>Reads that wait for the channel to grow.</summary>
    public int Waiting => _polls.Waiting;

    /// <summary>Starts from what the opening read.</summary>
    public void Begin(ChannelRecovery recovery) => _confirmedLsn = recovery.Machine.LastConfirmedLsn;

    public void OnDurable(in AppliedAppend append) => DurableProgress.Raise(ref _confirmedLsn, append.ConfirmedLsn);

    /// <summary>For a gap that reopens transactions. It is applied only when all before it is durable.</summary>
    public void LowerConfirmedLsn(long lsn)
    {
        if (lsn < ConfirmedLsn)
        {
            Volatile.Write(ref _confirmedLsn, lsn);
        }
    }

    /// <summary>Messages from an LSN on; waits for the first one up to <paramref name="wait"/>.</summary>
    public async Task<ReadResponse> ReadAsync(
        long from, int max, TimeSpan wait, Isolation isolation, bool showTokens, bool salvage, CancellationToken ct)
    {
        var limit = new Metadata.TimeLimit(wait, around.Time);
        for (var moved = led.Moved; !salvage && !led.Ended && IsHeld() && limit.Left is { Ticks: > 0 } left;)
        {
            await Waits.ForAnyAsync([moved], left, around.Time, ct);
            moved = led.Moved;
        }

        return await _polls.ReadAsync(progress, from, limit.Left, LookAsync, ct);

        bool IsHeld() => led.Visible.Limits() is null && led.Visible.HoldsBack;

        Task<Look> LookAsync(long next)
        {
            led.ThrowIfEnded();
            var read = new LogRead(next, led.LastDurableLsn, max, isolation, showTokens)
            {
                Salvage = salvage ? led.Salvage.NewOutcomes() : null,
            };
            if (!salvage)
            {
                var limits = led.Visible.RequireLimits();
                var through = isolation == Isolation.All ? limits.Lsn : limits.CommittedLsn;
                read = read with { Through = through, StableLsn = limits.StableLsn, Outcomes = led.Transactions.Outcomes };
            }

            return ReadOnceAsync(read, salvage, ct);
        }
    }

    /// <summary>The checksum of one chunk of what readers can see.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable where the log cannot be read.</exception>
    public async Task<ChannelChecksum> ChecksumAsync(long fromLsn, long throughLsn, bool withKeys, CancellationToken ct)
    {
        led.ThrowIfEnded();
        var startLsn = led.StartLsn;
        while (true)
        {
            try
            {
                var keys = withKeys ? new KeyChecksums(new(RecordsAsync, led.LastDurableLsn, led.Transactions.Outcomes)) : null;
                var checksum = await LogChecksum.OfAsync(RecordsAsync, startLsn, led.LastDurableLsn, fromLsn, throughLsn, keys, ct);
                return checksum with { CompactedLsn = writer.Manifest.CompactedLsn is > 0 and var lsn ? lsn : null };
            }
            catch (WalTrimmedException e) when (e.FirstLsn > startLsn)
            {
                // Retention overtook the read. The response names the new start.
                startLsn = e.FirstLsn;
            }
            catch (WalFaultedException e)
            {
                LogReadFailed(around.Log, e, led.Name, fromLsn);
                throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read at the moment") { RetryAfterSeconds = 1 };
            }
        }
    }

    /// <summary>The durable records that are not void.</summary>
    public IAsyncEnumerable<WalEntry> RecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        WithoutVoids(AllRecordsAsync, fromLsn, throughLsn, ct);

    /// <summary>The durable records, void or not. Those in memory come synchronously.</summary>
    public IAsyncEnumerable<WalEntry> AllRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct)
    {
        led.Index.Seek(fromLsn);
        return store.ReadCompactedAsync(led.Name, fromLsn, throughLsn, ct);
    }

    /// <inheritdoc cref="JournalledWriter.LastLsnNear"/>
    public long LastLsnNear(long lsn) => (writer as JournalledWriter)?.LastLsnNear(lsn) ?? long.MaxValue;

    /// <summary>For replication by <c>pchannels</c>, which renumbers records and cannot carry holes.</summary>
    public IAsyncEnumerable<WalEntry> UncompactedRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        fromLsn > led.Cleanup.Compaction.ThroughLsn
            ? RecordsAsync(fromLsn, throughLsn, ct)
            : WithoutVoids((from, through, end) => store.ReadAsync(led.Name, from, through, end), fromLsn, throughLsn, ct);

    /// <summary>
    /// Whether this is the log that another cluster has followed up to a position. A deleted record cannot be compared and counts as a
    /// match: a recreated log rarely gets that far.
    /// </summary>
    public async Task<bool> HoldsAsync(ReplicateCheckpoint? position)
    {
        if (position is not { HasAny: true } || position.Lsn > led.LastDurableLsn)
        {
            return position is not { HasAny: true };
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

    private IAsyncEnumerable<WalEntry> WithoutVoids(ReadLog log, long fromLsn, long throughLsn, CancellationToken ct) =>
        led.Voids is [.., var last] voids && last.LastLsn >= fromLsn
            ? VoidFilter.ReadAsync(log, voids, fromLsn, throughLsn, ct)
            : log(fromLsn, throughLsn, ct);

    private async Task<Look> ReadOnceAsync(LogRead read, bool salvage, CancellationToken ct)
    {
        if ((salvage ? led.FirstLsn : led.StartLsn) is var first && read.From < first)
        {
            throw LogReader.BelowHistory(first);
        }

        try
        {
            var (messages, next) = await LogReader.ReadAsync(salvage ? AllRecordsAsync : RecordsAsync, read, ct);
            return new Look(messages, next, read.Through);
        }
        catch (WalFaultedException e)
        {
            LogReadFailed(around.Log, e, led.Name, read.From);
            throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read at the moment") { RetryAfterSeconds = 1 };
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel} could not be read from LSN {FromLsn}")]
    public static partial void LogReadFailed(ILogger log, Exception exception, string channel, long fromLsn);
}
