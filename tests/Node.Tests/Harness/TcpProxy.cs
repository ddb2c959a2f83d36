using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Baton.Node.Tests.Harness;

/// <summary>The network in front of a test's node: it counts connections, and can be cut.</summary>
internal sealed class TcpProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<TcpClient> _clients = [];
    private readonly Uri _target;
    private readonly Task _accepting;
    private volatile bool _isCut;

    public TcpProxy(Uri target)
    {
        _target = target;
        _listener.Start();
        Address = new Uri($"http://{_listener.LocalEndpoint}");
        _accepting = AcceptAsync();
    }

    public Uri Address { get; }

    /// <summary>Connections that were accepted, cut or not.</summary>
    public int Connections => _clients.Count;

    /// <summary>Closes every connection, and new ones until <see cref="Heal"/>.</summary>
    public void Cut()
    {
        _isCut = true;
        foreach (var client in _clients)
        {
            client.Dispose();
        }
    }

    public void Heal() => _isCut = false;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Cut();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            var client = await _listener.AcceptTcpClientAsync(_stop.Token);
            _clients.Add(client);
            _ = ForwardAsync(client);
        }
    }

    // A failure closes both sides, which is what the nodes are to see.
    private async Task ForwardAsync(TcpClient client)
    {
        using var front = client;
        using var back = new TcpClient { NoDelay = true };
        if (!_isCut)
        {
            front.NoDelay = true;
            await back.ConnectAsync(IPAddress.Loopback, _target.Port);
            await Task.WhenAny(front.GetStream().CopyToAsync(back.GetStream()), back.GetStream().CopyToAsync(front.GetStream()));
        }
    }
}
