using Baton.Edge.Listeners;
using Baton.Gateway.Access.Login;
using Baton.Gateway.Kafka.Requests;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>
/// Keeps a connection from being silent for longer than <c>Kafka:MaxIdleMs</c>, because a network may drop it and tell nobody.
/// A client's requests count only once it has logged in, or need not. Until then the timeout runs from its connect, and a full listener
/// may replace it.
/// </summary>
/// <remarks>
/// <code>
/// at the timeout, the connection             then
/// sends a response                           nothing: ResponseWriter watches its progress
/// has a running request                      is reset. Handlers of long waits respond earlier, by their call's MaxWait
/// is idle, muted, or waits for memory        gets a keepalive if it can, until Kafka would close it too. Otherwise it is closed
/// is muted with an unread write of acks=0    gets a keepalive if it can, and stays open: its client would not repeat the write
/// </code>
/// </remarks>
internal sealed class ConnectionActivity : IDisposable
{
    private static readonly TimeSpan KafkasTimeout = TimeSpan.FromMilliseconds(KafkaSettings.DefaultMaxIdleMs);

    private readonly ClientLogin _login;
    private readonly IConnectionSlot _slot;
    private readonly ConnectionThrottle _throttle;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly Func<bool> _tryKeepAlive;
    private readonly Action _onIdle;
    private readonly Action _onOverdue;
    private readonly ITimer _timer;
    private long _activeAt;

    /// <summary>When a request last began to arrive, or a response or a keepalive left.</summary>
    private long _trafficAt;
    private int _running;
    private volatile bool _isSending;
    private volatile bool _isKept;

    public ConnectionActivity(
        ClientLogin login,
        IConnectionSlot slot,
        ConnectionThrottle throttle,
        TimeSpan timeout,
        TimeProvider time,
        Func<bool> tryKeepAlive,
        Action onIdle,
        Action onOverdue)
    {
        (_login, _slot, _timeout, _time, _onIdle, _activeAt) = (login, slot, timeout, time, onIdle, time.GetTimestamp());
        (_throttle, _tryKeepAlive) = (throttle, tryKeepAlive);
        _onOverdue = onOverdue;
        _timer = time.CreateTimer(_ => Check(), null, timeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The first bytes of a request have arrived.</summary>
    public void RequestStarted() => Volatile.Write(ref _trafficAt, Touch());

    /// <summary>The request has been read, perhaps after a mute or a wait for memory. Returns how long the connection is silent.</summary>
    public TimeSpan RequestRead()
    {
        var now = Touch();
        Interlocked.Increment(ref _running);
        return _time.GetElapsedTime(Volatile.Read(ref _trafficAt), now);
    }

    /// <summary>The oldest request has its response, which the client may read slowly.</summary>
    public void ResponseStarted() => _isSending = true;

    /// <summary>Its response has been sent, or it has none.</summary>
    public void RequestEnded()
    {
        Volatile.Write(ref _trafficAt, Touch());
        Interlocked.Decrement(ref _running);
        _isSending = false;
    }

    /// <summary>The socket stays open until the client has read all responses, which it may never do.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        _slot.Offer();
    }

    private long Touch()
    {
        var now = _time.GetTimestamp();
        if (!_login.IsDone)
        {
            return now;
        }

        Volatile.Write(ref _activeAt, now);
        if (!_isKept)
        {
            _isKept = true;
            _slot.Keep();
        }

        return now;
    }

    // Requests never touch the timer: it fires once in a timeout, and is set again for what is left.
    // The time is read last and written first, so that a request that has just begun or ended is never taken for an old one.
    private void Check()
    {
        var isRunning = Volatile.Read(ref _running) > 0;
        var idle = _isSending ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _activeAt));

        // A client that waits for its throttle time is silent, but it has not given up its connection.
        var unused = -_throttle.MuteLeft is { } sinceMute && sinceMute < idle ? sinceMute : idle;
        if (idle < _timeout)
        {
            CheckAfter(_timeout - idle);
        }
        else if (isRunning && _login.IsDone)
        {
            _onOverdue();
        }
        else if (unused < KafkasTimeout && _login.IsDone && _tryKeepAlive())
        {
            Volatile.Write(ref _trafficAt, _time.GetTimestamp());
            CheckAfter(_timeout < KafkasTimeout - unused ? _timeout : KafkasTimeout - unused);
        }
        else if (_throttle.DelaysWriteWithoutAcks)
        {
            CheckAfter(_timeout);
        }
        else
        {
            _onIdle();
        }
    }

    private void CheckAfter(TimeSpan delay) => _timer.Change(delay, Timeout.InfiniteTimeSpan);
}
