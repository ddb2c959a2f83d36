using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Baton.Edge.Connections;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Gateway.Tests.Runtime.Links;

[RealTime("a lookup blocks a thread")]
public sealed class HostAddressesTests : IDisposable
{
    private static readonly IPAddress[] Old = [IPAddress.Parse("192.0.2.1")], New = [IPAddress.Parse("192.0.2.2")];

    private readonly BlockingCollection<Func<IPAddress[]>> _results = [];
    private readonly ConcurrentQueue<bool> _ranOnPool = new();
    private readonly FakeTimeProvider _time = new();
    private readonly HostAddresses _hosts;

    public HostAddressesTests() => _hosts = new(
        _ =>
        {
            _ranOnPool.Enqueue(Thread.CurrentThread.IsThreadPoolThread);
            return _results.Take()();
        },
        _time);

    [Fact]
    public async Task A_name_that_has_moved_is_followed_at_once()
    {
        Assert.Equal(Old, await ResolveAsync(() => Old));
        Assert.Equal(New, await ResolveAsync(() => New));
    }

    [Fact]
    public async Task A_lookup_that_hangs_delays_only_its_first_callers_and_takes_one_thread_outside_the_pool()
    {
        await ResolveAsync(() => Old);

        var first = ResolveAsync();
        _time.Advance(HostAddresses.MaxWait);

        Assert.Equal(Old, await first);
        Every.Item(await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => ResolveAsync())), found => Assert.Equal(Old, found));
        await Eventually.HoldsAsync(() => _ranOnPool.Count >= 2, "the lookup has begun");
        Assert.Equal([false, false], _ranOnPool);
    }

    [Fact]
    public async Task The_last_addresses_outlast_a_failing_resolver_but_not_a_deleted_name()
    {
        await ResolveAsync(() => Old);

        Assert.Equal(Old, await ResolveAsync(() => throw new SocketException((int)SocketError.TryAgain)));
        await Assert.ThrowsAsync<SocketException>(() => ResolveAsync(() => throw new SocketException((int)SocketError.HostNotFound)));
    }

    [Fact]
    public async Task An_unknown_name_waits_for_its_lookup()
    {
        var first = ResolveAsync();
        _time.Advance(TimeSpan.FromMinutes(1));
        _results.Add(() => New);

        Assert.Equal(New, await first);
    }

    public void Dispose()
    {
        _results.CompleteAdding();
        _results.Dispose();
    }

    private Task<IPAddress[]> ResolveAsync(Func<IPAddress[]>? result = null)
    {
        if (result is not null)
        {
            _results.Add(result);
        }

        return _hosts.ResolveAsync("storage.invalid", default).AsTask();
    }
}
