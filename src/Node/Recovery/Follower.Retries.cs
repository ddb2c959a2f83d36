using Baton.Core.Http.Messages;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery;

/// <content>What each failure of an activity leads to: a backoff and a retry, or waiting for a recovery session.</content>
internal sealed partial class Follower
{
    private int _retries;

    /// <summary>Tries until there is a result. Every failure has a pause behind it, which doubles until something succeeds.</summary>
    /// <returns>Null if it is cancelled.</returns>
    private async Task<bool?> RetryAsync(Func<ReplicaLog, Task<bool?>> attempt, CancellationToken ct)
    {
        _retries = 0;
        while (!ct.IsCancellationRequested)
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
                return null;
            }
            catch (FeedException e)
            {
                LogFeed(loops.Log, Channel, e.Message);
            }
            catch (WalTrimmedException) when (_log is { } log && log.LastLsn < log.FirstLsn)
            {
                // Nothing is lost with an empty log: the next attempt begins where the history does.
                _compared = false;
            }
            catch (WalTrimmedException e)
            {
                LogUnusable(loops.Log, e, Channel);
                SetState(FollowState.NeedsRebuild);
                return false;
            }
            catch (Exception e)
            {
                // Less and less often: a full disk may last, for thousands of replicas.
                if (e is not IOException || int.IsPow2(_retries + 1))
                {
                    LogDisk(loops.Log, e, Channel);
                }
            }

            // An order that interrupts a replica finds it in the state that it had.
            if (!ct.IsCancellationRequested)
            {
                SetState(FollowState.Disconnected);
                await Task.Delay(loops.Backoff(_retries++), loops.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return null;
    }

    private async Task<ReplicaLog> OpenLogAsync(CancellationToken ct)
    {
        await loops.Store.OpenAsync().WaitAsync(ct);
        return _log ??= loops.Store.Log(Channel);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Replication of channel {Channel} was interrupted, retrying: {Reason}")]
    private static partial void LogFeed(ILogger log, string channel, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The replica of channel {Channel} must be rebuilt")]
    private static partial void LogUnusable(ILogger log, Exception exception, string channel);
}
