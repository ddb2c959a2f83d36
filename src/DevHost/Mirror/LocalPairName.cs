using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Baton.Core.Http.Routes;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Mirror;

/// <summary>
/// Stands in for Traffic Manager: a port on loopback whose new connections go to the gateway that reports to be the primary's. As with DNS,
/// open connections stay where they are.
/// </summary>
/// <remarks>
/// Clusters in two processes share the port, so that the name outlives either. Each process takes it when its own cluster is the primary,
/// and frees it a DNS record's lifetime after that has ended. A process with both clusters keeps the port.
/// </remarks>
public sealed class LocalPairName : IAsyncDisposable
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(5);

    /// <summary>For so long nobody listens when the port changes hands.</summary>
    private static readonly TimeSpan BindInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<TcpRelay> _retired = [];
    private readonly Action<string>? _reportShared;
    private TcpRelay? _relay;
    private Task _following = Task.CompletedTask;
    private string? _lastReport;

    private LocalPairName(int port, TcpRelay? relay, Action<string>? reportShared) =>
        (Address, _relay, _reportShared) = (new IPEndPoint(IPAddress.Loopback, port), relay, reportShared);

    /// <summary>The <c>bootstrap.servers</c> of its clients.</summary>
    public IPEndPoint Address { get; }

    /// <summary>For a process with both clusters. It listens at once, on <paramref name="port"/> or else on a free one.</summary>
    public static LocalPairName Own(int port = 0)
    {
        var relay = new TcpRelay(port: port);
        return new(relay.Address.Port, relay, reportShared: null);
    }

    /// <summary>For a process with one cluster. <paramref name="report"/> hears whether the port leads there.</summary>
    public static LocalPairName Shared(int port, Action<string> report) => new(port, relay: null, report);

    /// <summary>Starts to probe clusters that have <see cref="Address"/> as their <see cref="LocalClusterOptions.PairName"/>.</summary>
    public void Follow(params IReadOnlyList<LocalCluster> clusters) => _following = FollowAsync(clusters);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        foreach (var relay in _relay is null ? _retired : [.. _retired, _relay])
        {
            await relay.DisposeAsync();
        }

        _stop.Dispose();
    }

    private async Task FollowAsync(IReadOnlyList<LocalCluster> clusters)
    {
        for (var sincePrimary = Stopwatch.StartNew(); !_stop.IsCancellationRequested;)
        {
            var probes = await Task.WhenAll(clusters.Select(IsPrimaryAsync));

            // A former primary that is cut off reports to be one too. Traffic Manager would also prefer the first.
            if (clusters.Where((_, index) => probes[index]).FirstOrDefault() is { } primary)
            {
                sincePrimary.Restart();
                while (!TryLeadTo(primary) && sincePrimary.Elapsed < ProbeInterval)
                {
                    await DelayAsync(BindInterval);
                }
            }
            else if (_reportShared is not null && sincePrimary.Elapsed >= TimeToLive)
            {
                await ReleaseAsync();
            }

            await DelayAsync(_relay is null && probes.Contains(true) ? TimeSpan.Zero : ProbeInterval);
        }
    }

    private async Task DelayAsync(TimeSpan delay) =>
        await Task.Delay(delay, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<bool> IsPrimaryAsync(LocalCluster cluster)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        timeout.CancelAfter(ProbeTimeout);
        try
        {
            var route = StatusRoutes.ReadPrimaryHealthOfGateway;
            var response = await cluster.Client.NodeAsync(cluster.Gateway, route, asControlPlane: false, timeout.Token);
            return response.Status == StatusCodes.Status200OK;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    private bool TryLeadTo(LocalCluster primary)
    {
        try
        {
            _relay ??= new TcpRelay(port: Address.Port);
            _relay.Aim(new Uri($"tcp://{primary.PairListener}"));
            Report($"The pair's name, {Address}, leads to this cluster.");
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            Report($"The pair's name, {Address}, leads to another cluster or program. This cluster takes the port when it is free.");
            return false;
        }
    }

    private async Task ReleaseAsync()
    {
        if (_relay is not { } relay)
        {
            return;
        }

        _relay = null;
        await relay.StopListeningAsync();
        foreach (var unused in _retired.FindAll(retired => retired.OpenConnections == 0))
        {
            _retired.Remove(unused);
            await unused.DisposeAsync();
        }

        _retired.Add(relay);
        Report($"The pair's name, {Address}, no longer leads to this cluster.");
    }

    private void Report(string state)
    {
        if (state != _lastReport)
        {
            _reportShared?.Invoke(_lastReport = state);
        }
    }
}
