using System.Net;
using System.Net.Sockets;
using BitFaster.Caching.Lru;

namespace Baton.Edge.Connections;

/// <summary>
/// Resolves host names, and uses a name's last addresses while the resolver is silent or failing. Every call asks the resolver or joins
/// the lookup in flight, so a name that moves is followed at once.
/// </summary>
/// <remarks>
/// On Linux, the runtime's asynchronous lookup blocks a thread of the pool, and cancelling it does not free that thread. Here a name has
/// one lookup at a time, on a thread of its own.
/// </remarks>
/// <param name="lookUp">The resolver. It blocks.</param>
/// <param name="time">The clock.</param>
public sealed class HostAddresses(Func<string, IPAddress[]> lookUp, TimeProvider time)
{
    private const int MaxHosts = 1_024;

    private readonly ConcurrentLru<string, Host> _hosts = new(MaxHosts);

    /// <summary>How long after a lookup's start its callers take the last addresses instead.</summary>
    public static TimeSpan MaxWait { get; } = TimeSpan.FromMilliseconds(50);

#pragma warning disable RS0030 // This is the one place, and the machine's resolver runs on the machine's clock.
    /// <summary>This machine's resolver.</summary>
    public static HostAddresses Machine { get; } = new(Dns.GetHostAddresses, TimeProvider.System);
#pragma warning restore RS0030

    /// <summary>The addresses of a name, or the address that it spells.</summary>
    /// <exception cref="SocketException">The name does not exist, or the lookup failed and no earlier one has succeeded.</exception>
    public async ValueTask<IPAddress[]> ResolveAsync(string name, CancellationToken ct)
    {
        if (IPAddress.TryParse(name, out var literal))
        {
            return [literal];
        }

        var host = _hosts.GetOrAdd(name, static _ => new Host());
        var (lookup, startedAt) = host.Join(() => lookUp(name), time);
        if (host.Last is not { } last)
        {
            return await lookup.WaitAsync(ct);
        }

        try
        {
            var wait = MaxWait - time.GetElapsedTime(startedAt);
            return wait > TimeSpan.Zero ? await lookup.WaitAsync(wait, time, ct) : last;
        }
        catch (Exception e) when (e is TimeoutException or SocketException { SocketErrorCode: not SocketError.HostNotFound })
        {
            return last;
        }
    }

    private sealed class Host
    {
        private readonly Lock _lock = new();
        private Task<IPAddress[]>? _lookup;
        private long _startedAt;
        private volatile IPAddress[]? _last;

        public IPAddress[]? Last => _last;

        public (Task<IPAddress[]> Lookup, long StartedAt) Join(Func<IPAddress[]> lookUp, TimeProvider time)
        {
            lock (_lock)
            {
                if (_lookup is not { IsCompleted: false })
                {
                    _startedAt = time.GetTimestamp();
                    _lookup = Task.Factory.StartNew(
                        () => _last = lookUp() is { Length: > 0 } found ? found : throw new SocketException((int)SocketError.NoData),
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                        TaskScheduler.Default);
                }

                return (_lookup, _startedAt);
            }
        }
    }
}
