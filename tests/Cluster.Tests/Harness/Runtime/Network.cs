using System.Net;
using System.Net.Sockets;
using Baton.Edge.Connections;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>Carries connections and calls between processes. A cut loses nothing that TCP would send again: it holds it back.</summary>
internal sealed class Network(VirtualClock clock, RandomStreams streams)
{
    public const string TestHost = "test";

    private readonly List<Listener> _listeners = [];
    private readonly Dictionary<string, VirtualProcess> _hosts = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string[]> _balancers = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<(string Host, int Port), DnsEndPoint> _forwards = [];
    private readonly List<Func<VirtualProcess, VirtualProcess, bool>> _cuts = [];
    private readonly HashSet<string> _oldAddresses = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<VirtualProcess> _vanished = [];
    private readonly List<Action> _held = [];
    private readonly Dictionary<VirtualProcess, HashSet<VirtualSocket>> _sockets = [];
    private readonly PriorityQueue<Action, long> _closing = new();
    private long _lastSocketNumber;

    /// <summary>Processes on a bad link: a third of their packets, in both directions, are up to ten seconds late.</summary>
    public HashSet<VirtualProcess> Congested { get; } = [];

    /// <summary>A fixed round trip between the two regions; null for 20 to 40 ms.</summary>
    public TimeSpan? RegionRoundTrip { get; set; }

    public VirtualClock Clock => clock;

    public RandomStreams Streams => streams;

    public IReadOnlyCollection<VirtualProcess> Processes => _sockets.Keys;

    /// <summary>Starts a process. When it ends, its host resets its connections and refuses new ones.</summary>
    public VirtualProcess Spawn(string host)
    {
        var process = _hosts[host] = new VirtualProcess(clock, host);
        _sockets[process] = [];
        clock.Watch(ReapAsync(process));
        return process;
    }

    /// <summary>Makes <paramref name="name"/> a TCP load balancer over those of the hosts that listen.</summary>
    public void Balance(string name, IEnumerable<string> hosts) => _balancers[name] = [.. hosts];

    /// <summary>Connections to one host and port reach another.</summary>
    public void Forward(DnsEndPoint from, DnsEndPoint to) => _forwards[(from.Host, from.Port)] = to;

    /// <summary>Gives a host another address. The old one is silent for good, but the test still reaches the host by its name.</summary>
    public void Move(string host, string from, string to)
    {
        _oldAddresses.Add(from);
        Balance(to, [host]);
    }

    /// <summary>Loses all packets from and to a process, so that not even its end resets a connection.</summary>
    public void Silence(VirtualProcess process) => _vanished.Add(process);

    /// <summary>Stops the packets that <paramref name="blocks"/> selects by sender and receiver.</summary>
    public void Cut(Func<VirtualProcess, VirtualProcess, bool> blocks, TimeSpan duration)
    {
        _cuts.Add(blocks);
        clock.Schedule(duration, () =>
        {
            _cuts.Remove(blocks);
            _held.ForEach(retransmit => clock.Schedule(TimeSpan.Zero, retransmit));
            _held.Clear();
        });
    }

    /// <summary>Stops all packets between the processes that <paramref name="isInside"/> selects and the others.</summary>
    public void Isolate(Func<VirtualProcess, bool> isInside, TimeSpan duration) =>
        Cut((from, to) => isInside(from) != isInside(to), duration);

    public bool Reaches(VirtualProcess from, VirtualProcess to) => _cuts.Count == 0 || !_cuts.Exists(blocks => blocks(from, to));

    public TimeSpan NextLatency(VirtualProcess from, VirtualProcess to, Random random)
    {
        if ((Congested.Contains(from) || Congested.Contains(to)) && random.Next(3) == 0)
        {
            return TimeSpan.FromMilliseconds(random.Next(10_000));
        }

        if (RegionRoundTrip is { } roundTrip && (from.Region, to.Region) is ("a", "b") or ("b", "a"))
        {
            return roundTrip / 2;
        }

        return TimeSpan.FromMicroseconds(from.Region == to.Region ? random.Next(200, 1_000) : random.Next(10_000, 20_000));
    }

    public void WhenReachable(VirtualProcess from, VirtualProcess to, Action arrive)
    {
        if (_vanished.Contains(from) || _vanished.Contains(to))
        {
            return;
        }

        if (Reaches(from, to))
        {
            arrive();
        }
        else
        {
            _held.Add(() => WhenReachable(from, to, arrive));
        }
    }

    /// <summary>A call to a service of Azure. A cut loses the request or the response. A request may be served after its timeout.</summary>
    /// <param name="from">The caller.</param>
    /// <param name="to">The service.</param>
    /// <param name="serve">Runs at the service; null loses the response.</param>
    /// <param name="serviceTime">How long the request takes to be served.</param>
    /// <param name="timeout">When the caller gives up.</param>
    /// <param name="ct">Ends the wait, and not the call.</param>
    /// <exception cref="TimeoutException">No response came in time.</exception>
    public Task<T> CallAsync<T>(
        VirtualProcess from, VirtualProcess to, Func<T?> serve, TimeSpan serviceTime, TimeSpan timeout, CancellationToken ct)
        where T : class
    {
        var response = new TaskCompletionSource<T>();
        if (from.IsAlive && !ct.IsCancellationRequested && Reaches(from, to))
        {
            var random = streams.Of($"calls from {from.Host} to {to.Host}");
            to.Schedule(NextLatency(from, to, random) + serviceTime, () =>
            {
                if (serve() is { } served && Reaches(to, from))
                {
                    from.Schedule(NextLatency(to, from, random), () => response.SetResult(served));
                }
            });
        }

        return response.Task.WaitAsync(timeout, from, ct);
    }

    public Listener Listen(VirtualProcess process, int port)
    {
        var listener = new Listener(process, port, closed => _listeners.Remove(closed));
        _listeners.Add(listener);
        return listener;
    }

    public ITransport TransportOf(VirtualProcess process) => new Transport(this, process);

    public long NextSocketNumber() => ++_lastSocketNumber;

    /// <summary>Sockets that close at once do so oldest first. An HTTP handler closes them by hash codes, which vary by run.</summary>
    public void Close(long socketNumber, Action sendEnd)
    {
        _closing.Enqueue(sendEnd, socketNumber);
        clock.Schedule(TimeSpan.Zero, () => _closing.Dequeue()());
    }

    public void Forget(VirtualSocket socket) => _sockets.GetValueOrDefault(socket.Process)?.Remove(socket);

    private async Task ReapAsync(VirtualProcess process)
    {
        await process.Ended;
        _listeners.RemoveAll(listener => listener.Process == process);
        Congested.Remove(process);
        _sockets.Remove(process, out var sockets);
        foreach (var socket in sockets!)
        {
            socket.Reset();
        }
    }

    /// <summary>Runs <paramref name="arrive"/> after the latency, or when no cut is in the way any more.</summary>
    private void Send(VirtualProcess from, VirtualProcess to, Random random, Action arrive) =>
        clock.Schedule(NextLatency(from, to, random), () => WhenReachable(from, to, arrive));

    private Task<Stream> ConnectAsync(VirtualProcess from, DnsEndPoint endpoint, CancellationToken ct)
    {
        endpoint = _forwards.GetValueOrDefault((endpoint.Host, endpoint.Port), endpoint);
        var connected = new TaskCompletionSource<Stream>();
        var random = streams.Next($"connection from {from.Host} to {endpoint.Host}:{endpoint.Port}");
        if (Resolve(endpoint, random) is not { } to)
        {
            from.Schedule(TimeSpan.FromMilliseconds(1), () => connected.SetException(new SocketException((int)SocketError.HostNotFound)));
        }
        else if (!_oldAddresses.Contains(endpoint.Host) || from.Host == TestHost)
        {
            Send(from, to, random, () => Send(to, from, random, () => from.Deliver(() => Establish(to))));
        }

        return connected.Task.WaitAsync(ct);

        void Establish(VirtualProcess server)
        {
            if (ct.IsCancellationRequested)
            {
                return;
            }

            if (_listeners.Find(l => l.Process.Host == server.Host && l.Port == endpoint.Port) is not { } listener)
            {
                connected.SetException(new SocketException((int)SocketError.ConnectionRefused));
                return;
            }

            var (near, far) = VirtualSocket.Pair(this, from, listener.Process, random);
            _sockets[from].Add(near);
            _sockets[far.Process].Add(far);
            far.Process.Deliver(() => listener.Enqueue(far));
            connected.SetResult(near);
        }
    }

    private VirtualProcess? Resolve(DnsEndPoint endpoint, Random random)
    {
        if (!_balancers.TryGetValue(endpoint.Host, out var hosts))
        {
            return _hosts.GetValueOrDefault(endpoint.Host);
        }

        var listening = _listeners.FindAll(l => l.Port == endpoint.Port && hosts.Contains(l.Process.Host, StringComparer.Ordinal));
        return listening.Count > 0 ? listening[random.Next(listening.Count)].Process : _hosts.GetValueOrDefault(hosts[0]);
    }

    private sealed class Transport(Network network, VirtualProcess process) : ITransport
    {
        public bool RenewsConnections => false;

        public ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken) =>
            new(network.ConnectAsync(process, endpoint, cancellationToken));
    }
}
