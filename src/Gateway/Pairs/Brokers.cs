using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>Keeps the <see cref="BrokerView"/>. It asks a node for the role only while clients ask, and for all of them together.</summary>
internal sealed class Brokers(
    AdvertisedBroker self,
    LeaderCalls leader,
    RouteTable routes,
    IOptions<KafkaSettings> settings,
    TimeProvider time,
    ILogger<Brokers> log)
{
    /// <summary>Shorter than the clients' backoff between two tries.</summary>
    private static readonly TimeSpan FreshFor = TimeSpan.FromMilliseconds(100);

    /// <summary>How old a view may be for a request that does not wait, and how long one waits that does and has an older view.</summary>
    private static readonly TimeSpan UsableFor = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile BrokerView? _known;
    private Task _reading = Task.CompletedTask;
    private long? _readAt;
    private long? _heardAt;

    /// <summary>The view as last heard; null before the first.</summary>
    public BrokerView? Known => _known;

    /// <summary>The view as last read. A newer one is read in the background, and sooner in a pair, whose roles can swap.</summary>
    public BrokerView Last
    {
        get
        {
            _ = Refresh(IsInPair ? FreshFor : UsableFor);
            return View();
        }
    }

    private bool IsInPair => _known is { Role.Brokers.Count: > 0 };

    /// <summary>
    /// In a pair, the view with the result of the read that <see cref="Last"/> has started. It waits no longer than
    /// <see cref="FreshFor"/>, so that a metadata leader that hangs does not stop fetches.
    /// </summary>
    public async ValueTask<BrokerView> AwaitLastAsync(CancellationToken ct)
    {
        Task reading;
        TimeSpan left;
        lock (_gate)
        {
            (reading, left) = (_reading, _readAt is { } at ? FreshFor - time.GetElapsedTime(at) : TimeSpan.Zero);
        }

        if (IsInPair && !reading.IsCompleted && left > TimeSpan.Zero)
        {
            await reading.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return View();
    }

    /// <summary>The view as it is now, or as it was while no node responds.</summary>
    public async Task<BrokerView> ReadAsync(CancellationToken ct)
    {
        // A node's doubt closes connections, so it is not kept.
        var freshFor = _known is { Role.IsAttaching: true } ? TimeSpan.Zero : FreshFor;
        var wait = _known is null ? Timeout.InfiniteTimeSpan : leader.IsMetadataUnavailable ? TimeSpan.Zero : UsableFor;
        await Refresh(freshFor).WaitAsync(wait, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        return View();
    }

    /// <summary>Whether a node has ever responded. If none has, it asks first.</summary>
    public async ValueTask<bool> HasReachedNodeAsync(CancellationToken ct)
    {
        if (_known is null)
        {
            await ReadAsync(ct);
        }

        return _known is not null;
    }

    /// <summary>Takes the role from any node, unless the metadata leader has just given one.</summary>
    public void Offer(MirrorRoleView role)
    {
        lock (_gate)
        {
            if (_heardAt is not { } at || time.GetElapsedTime(at) >= 2 * UsableFor)
            {
                _known = ViewOf(role);
            }
        }
    }

    private BrokerView View() => _known ?? ViewOf(Alone());

    private BrokerView ViewOf(MirrorRoleView role)
    {
        var first = new Broker(role.BrokerId, self.Host, self.Port, Rack: role.Topics is null ? null : role.ClusterId);
        var view = new BrokerView(role, first);
        if (settings.Value.BrokerIds is { } count)
        {
            return view with { IdsPerCluster = count };
        }

        return self.AllowsVirtualBrokers ? view with { IdsPerCluster = VirtualBrokers.AutomaticCount, IsAutomatic = true } : view;
    }

    private MirrorRoleView Alone()
    {
        var id = routes.ClusterId ?? "baton";
        return new MirrorRoleView(id, id, BrokerId: 1, id, []);
    }

    private Task Refresh(TimeSpan freshFor)
    {
        lock (_gate)
        {
            if (_reading.IsCompleted && (_readAt is not { } at || time.GetElapsedTime(at) >= freshFor))
            {
                (_readAt, _reading) = (time.GetTimestamp(), Task.Run(ReadRoleAsync));
            }

            return _reading;
        }
    }

    // It ends within Gateway:HoldMs.
    private async Task ReadRoleAsync()
    {
        try
        {
            var role = await leader.GetAsync(null, MetadataRoutes.ReadRole, QueryString.Empty, CancellationToken.None) ?? Alone();
            lock (_gate)
            {
                (_known, _heardAt) = (ViewOf(role), time.GetTimestamp());
            }
        }
        catch (ApiException e)
        {
            log.LogDebug("Failed to read the cluster's role; Kafka clients get the last known one: {Reason}", e.Message);
        }
    }
}
