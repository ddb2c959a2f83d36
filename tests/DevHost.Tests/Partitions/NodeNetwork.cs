using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Baton.DevHost.Tests.Partitions;

/// <summary>What becomes of calls over a link that is cut.</summary>
public enum Cut
{
    /// <summary>Their connections are reset.</summary>
    Reset,

    /// <summary>Nothing arrives, and nobody is told. What was under way goes on when the link is whole again.</summary>
    Silence,
}

/// <summary>
/// The network between the nodes of a cluster. Others reach each node by a proxy on loopback, which a calling node tells its id
/// (<c>User-Agent</c>), so that each link can be cut by itself, and in one direction. Clients, gateways and the control plane go through.
/// </summary>
public sealed partial class NodeNetwork : IAsyncDisposable
{
    private const int LongestHead = 32 * 1024;

    private readonly ConcurrentDictionary<(string From, int To), Cut> _cuts = new();
    private readonly ConcurrentDictionary<(string From, int To), int> _stopped = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TcpListener[] _proxies;
    private readonly TaskCompletionSource<Uri>[] _nodes;
    private readonly Task _accepting;
    private TaskCompletionSource<bool> _changed = NewSignal<bool>();

    public NodeNetwork(int nodes)
    {
        _nodes = [.. Enumerable.Range(0, nodes).Select(_ => NewSignal<Uri>())];
        _proxies = [.. Enumerable.Range(0, nodes).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        foreach (var proxy in _proxies)
        {
            proxy.Start();
        }

        _accepting = Task.WhenAll(Enumerable.Range(0, nodes).Select(AcceptAsync));
    }

    /// <summary>The address that others are to reach a node by.</summary>
    public Uri AddressOf(int node) => new($"http://{_proxies[node].LocalEndpoint}");

    /// <summary>Where a node listens itself.</summary>
    public void Listens(int node, Uri address) => _nodes[node].SetResult(address);

    /// <summary>From now on the calls of node <paramref name="from"/> do not come to node <paramref name="to"/>.</summary>
    public void CutLink(string from, int to, Cut cut)
    {
        _cuts[(from, to)] = cut;
        Interlocked.Exchange(ref _changed, NewSignal<bool>()).SetResult(true);
    }

    /// <summary>Makes all links whole.</summary>
    public void Heal()
    {
        _cuts.Clear();
        Interlocked.Exchange(ref _changed, NewSignal<bool>()).SetResult(true);
    }

    /// <summary>How many connections a cut has stopped.</summary>
    public int Stopped(string from, int to) => _stopped.GetValueOrDefault((from, to));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting;
        foreach (var proxy in _proxies)
        {
            proxy.Dispose();
        }

        _end.Dispose();
    }

    private static TaskCompletionSource<T> NewSignal<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task AcceptAsync(int to)
    {
        var calls = new List<Task>();
        try
        {
            while (true)
            {
                var caller = await _proxies[to].AcceptSocketAsync(_end.Token);
                calls.RemoveAll(c => c.IsCompleted);
                calls.Add(Task.Run(() => ServeAsync(caller, to)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(calls);
        }
    }

    // Never fails: either side has gone, or the network ends.
    private async Task ServeAsync(Socket caller, int to)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
        using var node = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using (caller)
        {
            try
            {
                caller.NoDelay = true;
                var head = await ReadHeadAsync(caller, ended.Token);
                var link = (CallingNode().Match(Encoding.Latin1.GetString(head)).Groups["id"].Value, to);
                await PassAsync(link, ended.Token);
                var address = await _nodes[to].Task.WaitAsync(ended.Token);
                await node.ConnectAsync(address.Host, address.Port, ended.Token);
                await node.SendAsync(head, ended.Token);
                await await Task.WhenAny(
                    PumpAsync(caller, node, link, ended.Token), PumpAsync(node, caller, link, ended.Token), ResetAsync(link, ended.Token));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                caller.LingerState = new LingerOption(true, 0);
            }

            await ended.CancelAsync();
        }
    }

    private static async Task<byte[]> ReadHeadAsync(Socket caller, CancellationToken ct)
    {
        var head = new byte[LongestHead];
        for (var length = 0; length < head.Length;)
        {
            var read = await caller.ReceiveAsync(head.AsMemory(length), ct);
            length += read;
            if (read == 0 || head.AsSpan(0, length).IndexOf("\r\n\r\n"u8) >= 0)
            {
                return head[..length];
            }
        }

        return head;
    }

    private async Task PumpAsync(Socket from, Socket to, (string From, int To) link, CancellationToken ct)
    {
        var buffer = new byte[LongestHead];
        while (await from.ReceiveAsync(buffer, ct) is > 0 and var read)
        {
            await PassAsync(link, ct);
            for (var sent = 0; sent < read;)
            {
                sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), ct);
            }
        }
    }

    /// <summary>Returns when the link is whole.</summary>
    /// <exception cref="SocketException">It resets what is on it.</exception>
    private async Task PassAsync((string From, int To) link, CancellationToken ct)
    {
        for (var first = true; ; first = false)
        {
            var changed = Volatile.Read(ref _changed).Task;
            if (!_cuts.TryGetValue(link, out var cut))
            {
                return;
            }

            if (first)
            {
                _stopped.AddOrUpdate(link, 1, (_, count) => count + 1);
            }

            if (cut == Cut.Reset)
            {
                throw new SocketException((int)SocketError.ConnectionReset);
            }

            await changed.WaitAsync(ct);
        }
    }

    // Connections on which nothing is said are reset as well.
    private async Task ResetAsync((string From, int To) link, CancellationToken ct)
    {
        while (true)
        {
            var changed = Volatile.Read(ref _changed).Task;
            if (_cuts.TryGetValue(link, out var cut) && cut == Cut.Reset)
            {
                throw new SocketException((int)SocketError.ConnectionReset);
            }

            await changed.WaitAsync(ct);
        }
    }

    [GeneratedRegex(@"^User-Agent: *baton-node/(?<id>\S+)", RegexOptions.Multiline | RegexOptions.IgnoreCase, 60_000)]
    private static partial Regex CallingNode();
}
