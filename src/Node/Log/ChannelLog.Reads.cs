using Baton.Core.Pairs.Cdc;
using Baton.Storage.Wal;

namespace Baton.Node.Log;

/// <summary>The durable records of a channel from one LSN through another, in order.</summary>
internal delegate IAsyncEnumerable<WalEntry> ReadLog(long fromLsn, long throughLsn, CancellationToken ct);

/// <content>Reads of durable records. They do not take the lock.</content>
internal sealed partial class ChannelLog
{
    /// <summary>The tails that gaps have made void.</summary>
    public IReadOnlyList<LsnRange> Voids => Machine.Voids;

    /// <summary>The records that are not void.</summary>
    public IAsyncEnumerable<WalEntry> RecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        WithoutVoids(AllRecordsAsync, fromLsn, throughLsn, ct);

    /// <summary>The records, void or not. Those in memory come synchronously.</summary>
    public IAsyncEnumerable<WalEntry> AllRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct)
    {
        Index.Seek(fromLsn);
        return _dependencies.Store.ReadCompactedAsync(Name, fromLsn, throughLsn, ct);
    }

    /// <summary>The records that are not void, as they were before compaction.</summary>
    public IAsyncEnumerable<WalEntry> UncompactedRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        WithoutVoids((from, through, end) => _dependencies.Store.ReadAsync(Name, from, through, end), fromLsn, throughLsn, ct);

    /// <summary>Logs the cause of a failed read, which the reader's error does not have.</summary>
    public void ReportReadFailure(Exception cause, long fromLsn) => LogReadFailed(_dependencies.Logger, cause, Name, fromLsn);

    private IAsyncEnumerable<WalEntry> WithoutVoids(ReadLog read, long fromLsn, long throughLsn, CancellationToken ct)
    {
        if (Voids is [.., var last] voids && last.LastLsn >= fromLsn)
        {
            return VoidFilter.ReadAsync(read, voids, fromLsn, throughLsn, ct);
        }

        return read(fromLsn, throughLsn, ct);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel} could not be read from LSN {FromLsn}")]
    private static partial void LogReadFailed(ILogger log, Exception exception, string channel, long fromLsn);
}
