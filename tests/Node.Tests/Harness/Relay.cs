using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Baton.Node.Tests.Harness;

/// <summary>A port of the <see cref="Loopback"/> that forwards to another. It counts its connections, and can cut them.</summary>
internal sealed class Relay(IConnectionListener listener, Uri target) : IAsyncDisposable
{
    private readonly ConcurrentQueue<ConnectionContext> _callers = new();
    private volatile bool _isCut;

    public Uri Address => new($"http://{listener.EndPoint}");

    /// <summary>Connections that were accepted so far, forwarded or not.</summary>
    public int Connections => _callers.Count;

    public static async Task<Relay> StartAsync(Uri target)
    {
        var relay = new Relay(await Loopback.Shared.BindAsync(new IPEndPoint(IPAddress.Loopback, 0)), target);
        _ = relay.AcceptAsync();
        return relay;
    }

    /// <summary>Closes every connection, and each new one until <see cref="Restore"/>.</summary>
    public void Cut()
    {
        _isCut = true;
        foreach (var caller in _callers)
        {
            caller.Abort();
        }
    }

    public void Restore() => _isCut = false;

    public ValueTask DisposeAsync()
    {
        Cut();
        return listener.DisposeAsync();
    }

    private async Task AcceptAsync()
    {
        while (await listener.AcceptAsync() is { } caller)
        {
            _callers.Enqueue(caller);
            _ = ForwardAsync(caller);
        }
    }

    private async Task ForwardAsync(ConnectionContext caller)
    {
        await using (caller)
        {
            if (!_isCut)
            {
                await using var node = await Loopback.Shared.ConnectAsync(new DnsEndPoint(target.Host, target.Port), default);
                await Task.WhenAny(caller.Transport.Input.CopyToAsync(node), node.CopyToAsync(caller.Transport.Output));
            }
        }
    }
}
