using Baton.Core.Log.Wal;

namespace Baton.Node.Log.Channels;

/// <summary>
/// Ends expired transactions on a channel that gets no writes. The watch has no task and no timer while no local transaction is open.
/// <code>
/// state     meaning                                          next state
/// idle      no local transaction is known to be open         sweeping when one begins
/// sweeping  ends expired transactions under the log's lock   waiting while local transactions are open;
///                                                            sweeping again if one has begun meanwhile; otherwise idle
/// waiting   one timer runs                                   sweeping when the timer fires
/// ended     the channel has ended                            -
/// </code>
/// A wait lasts until the first expiry. It lasts at most a second, because a transaction with a shorter keepalive may begin meanwhile.
/// It lasts at least a few milliseconds, whatever the sweep's result, so that a failing sweep does not spin.
/// </summary>
/// <param name="look">The sweep. It ends expired transactions, and returns the delay until the next sweep; null if none is needed.</param>
/// <param name="time">The clock.</param>
internal sealed class ExpiryWatch(Func<CancellationToken, Task<TimeSpan?>> look, TimeProvider time) : IChannelObserver, IAsyncDisposable
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _work = Task.CompletedTask;
    private bool _working;
    private bool _begun;
    private bool _ended;

    public void OnApplied(in AppliedRecord applied)
    {
        if (applied.Record is { Type: WalRecordType.TxnBegin, Source: null } or { Type: WalRecordType.KafkaBatch, TxnId: not 0 }
            or { Type: WalRecordType.Gap })
        {
            Begun();
        }
    }

    /// <summary>A local transaction has begun.</summary>
    public void Begun()
    {
        lock (_gate)
        {
            _begun = true;
            if (!_working && !_ended)
            {
                _working = true;
                _work = Task.Run(WorkAsync);
            }
        }
    }

    /// <summary>Stops the sweeps.</summary>
    public async ValueTask DisposeAsync()
    {
        Task work;
        lock (_gate)
        {
            (_ended, work) = (true, _work);
        }

        await _stop.CancelAsync();
        await work;
        _stop.Dispose();
    }

    private async Task WorkAsync()
    {
        try
        {
            while (TakeTurn())
            {
                while (await look(_stop.Token) is { } wait)
                {
                    await Task.Delay(wait < Shortest ? Shortest : wait < Longest ? wait : Longest, time, _stop.Token);
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The channel has ended.
        }
    }

    // A transaction that begins after the last sweep needs one more. That sweep missed it, and nothing else would start another.
    private bool TakeTurn()
    {
        lock (_gate)
        {
            (_working, _begun) = (_begun && !_ended, false);
            return _working;
        }
    }
}
