using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Edge.Listeners;

/// <summary>Kestrel's transport, with a <see cref="BoundedListener"/> for each <see cref="BoundedEndPoint"/>.</summary>
/// <remarks>
/// Kestrel's own <c>MaxConcurrentConnections</c> is fixed at the start, and logs every rejection. It also counts on the thread pool, behind
/// the accept loop, which can use up all descriptors in one burst.
/// </remarks>
internal sealed class BoundedTransport(IConnectionListenerFactory sockets, IServiceProvider services) : IConnectionListenerFactory
{
    private readonly ConcurrentDictionary<ConnectionLimit, ConnectionSlots> _slots = new();

    /// <summary>Wraps the transport that is registered. Kestrel takes the one that was added last.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var sockets = services.First(service => service.ServiceType == typeof(IConnectionListenerFactory));
        services.AddSingleton<IConnectionListenerFactory>(s =>
        {
            var inner = sockets.ImplementationInstance ?? ActivatorUtilities.CreateInstance(s, sockets.ImplementationType!);
            return new BoundedTransport((IConnectionListenerFactory)inner, s);
        });
    }

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (endpoint is not BoundedEndPoint bounded)
        {
            return await sockets.BindAsync(endpoint, cancellationToken);
        }

        // Resolved only now: the transport is created before the settings are checked.
        var (descriptors, limits) = (services.GetRequiredService<FileDescriptorLimit>(), services.GetRequiredService<LimitMonitor>());
        var socket = await sockets.BindAsync(new IPEndPoint(bounded.Address, bounded.Port), cancellationToken);
        var slots = _slots.GetOrAdd(bounded.Limit, new ConnectionSlots(CurrentLimit, limits, services.GetRequiredService<TimeProvider>()));
        limits.Track(CurrentLimit, () => slots.Count);
        return new BoundedListener(socket, slots);

        Limit CurrentLimit() => bounded.Limit.Within(descriptors(), UsedBeside(bounded.Limit));
    }

    private long? UsedBeside(ConnectionLimit own)
    {
        var others = _slots.Where(slots => slots.Key != own).ToList();
        return others.Count == 0 ? null : others.Sum(other => (long)other.Value.Count * other.Key.DescriptorsEach);
    }
}
