using Baton.Core.Api;
using Baton.Core.Wal;

namespace Baton.Node.Channels;

/// <content>The end of transactions whose writers are gone: in the log, although nobody writes.</content>
internal sealed partial class LedChannel
{
    /// <summary>Between two tries while the log takes nothing. Whatever stands in its way ends the same transactions when it gets there.</summary>
    private static readonly TimeSpan WhenOverloaded = TimeSpan.FromSeconds(1);

    private readonly ExpiryWatch _expiry;

    private void WatchExpiry(WalRecord record)
    {
        if (record is { Type: WalRecordType.TxnBegin, Source: null })
        {
            _expiry.Begun();
        }
    }

    /// <summary>Appends a time tick if something has expired. Returns when to look again; null where nothing can expire, or the channel has ended.</summary>
    private async Task<TimeSpan?> EndExpiredAsync(CancellationToken ct)
    {
        try
        {
            var (durable, next) = await TickIfDueAsync(ct);
            await SettledAsync(durable.WaitAsync(ct));
            return next;
        }
        catch (ApiException)
        {
            // Too much is waiting, or the role has just changed. Of the log's end the channel's owner is told by the log itself.
            return Ended ? null : WhenOverloaded;
        }
        catch (InvalidDataException) when (Ended)
        {
            // The channel has just ended as faulted, for this very reason.
            return null;
        }
    }

    private async Task<(Task Durable, TimeSpan? Next)> TickIfDueAsync(CancellationToken ct)
    {
        await _exclusive.WaitAsync(ct);
        try
        {
            if (Ended)
            {
                return (Task.CompletedTask, null);
            }

            // A copy gets the ends of its transactions from the primary. Promoted, it rolls them back with its gap.
            if (CheckRole() is not null)
            {
                return (Task.CompletedTask, _machine.OpenTransactionCount > 0 ? WhenOverloaded : null);
            }

            if (_machine.OpenTransactionCount > 0)
            {
                await AdmitAsync();
            }

            var now = _around.Now;
            var durable = _machine.PrepareTimeTick(now) is { } tick ? await PutAsync(tick) : Task.CompletedTask;
            return (durable, _machine.TimeToExpiry(now));
        }
        finally
        {
            _exclusive.Release();
        }
    }
}
