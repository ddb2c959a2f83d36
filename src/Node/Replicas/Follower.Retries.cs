using Baton.Core.Api;
using Baton.Core.Wal;
using Baton.Node.Replicas.Feed;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas;

/// <content>What every failure of an activity means: a pause and another attempt, on files opened anew where the disk failed, or waiting for an order.</content>
internal sealed partial class Follower
{
    private int _retries;

    /// <summary>Tries until there is a result. Every failure has a pause behind it, which doubles until something succeeds.</summary>
    private async Task<bool> RetryAsync(Func<ReplicaLog, Task<bool?>> attempt, CancellationToken ct)
    {
        _retries = 0;
        while (true)
        {
            try
            {
                if (await attempt(await OpenLogAsync(ct)) is { } result)
                {
                    return result;
                }
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                throw;
            }
            catch (FeedException e)
            {
                LogFeed(around.Log, Channel, e.Message);
            }
            catch (Exception e) when (e is ReplicaGapException or ReplicaTermRefusedException or WalFormatException)
            {
                LogRefused(around.Log, e, Channel);
            }
            catch (ReplicaDiskFullException e)
            {
                // Less and less often: it may last, for thousands of replicas.
                if (int.IsPow2(_retries + 1))
                {
                    LogDiskFull(around.Log, e.Message);
                }
            }
            catch (WalTrimmedException) when (_log is { } log && log.LastLsn < log.FirstLsn)
            {
                // Nothing is lost with an empty log: the next attempt begins where the history does.
                _compared = false;
            }
            catch (ReplicaDamagedException e)
            {
                // The next attempt drops what cannot be read, with all behind it, and fetches it again.
                LogUnreadable(around.Log, e, Channel);
            }
            catch (WalTrimmedException e)
            {
                LogUnusable(around.Log, e, Channel);
                SetState(FollowState.NeedsRebuild);
                return false;
            }
            catch (Exception e) when (e is WalFaultedException or WalDamagedException)
            {
                LogStorage(around.Log, e, Channel);
            }
            catch (Exception e)
            {
                LogDisk(around.Log, e, Channel);
                await CloseFaultedLogAsync();
            }

            SetState(FollowState.Disconnected);
            await Task.Delay(around.Backoff.Delay(_retries++, Random.Shared), around.Time, ct);
        }
    }

    private async Task<ReplicaLog> OpenLogAsync(CancellationToken ct)
    {
        if (_log is { Faulted: true })
        {
            // Whether an activity or a step has met it: the next one finds out what is there.
            await CloseFaultedLogAsync();
        }

        if (_log is null)
        {
            _compared = false;
            _log = await around.Disk.OpenAsync(Channel, ct);
        }

        if (_log.Damage is { } damage)
        {
            // Whoever has met it. What is before it is a beginning of the channel's log as ever.
            _compared = false;
            await _log.TruncateAsync(damage.FirstMissingLsn - 1, CancellationToken.None);
            LogCut(around.Log, Channel, damage.FirstMissingLsn, damage.Message);
        }

        return _log;
    }

    private async Task CloseFaultedLogAsync()
    {
        try
        {
            await CloseLogAsync();
        }
        catch (Exception e)
        {
            LogDisk(around.Log, e, Channel);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Replication of channel {Channel} was interrupted, retrying: {Reason}")]
    private static partial void LogFeed(ILogger log, string channel, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The replica of channel {Channel} rejected a batch; retrying")]
    private static partial void LogRefused(ILogger log, Exception exception, string channel);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A replica is out of disk space, and is disconnected until there is room. {Reason}")]
    private static partial void LogDiskFull(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The replica of channel {Channel} has unreadable records; fetching them again")]
    private static partial void LogUnreadable(ILogger log, Exception exception, string channel);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "The replica of channel {Channel} was truncated before LSN {FirstMissingLsn}, and fetches the rest again: {Reason}")]
    private static partial void LogCut(ILogger log, string channel, long firstMissingLsn, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The replica of channel {Channel} must be rebuilt")]
    private static partial void LogUnusable(ILogger log, Exception exception, string channel);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to read the log of channel {Channel} from storage for its replica; retrying")]
    private static partial void LogStorage(ILogger log, Exception exception, string channel);
}
