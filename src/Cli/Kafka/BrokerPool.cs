using System.Collections.Concurrent;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>Lends each request a connection of its own, so that a fetch that waits delays no other request.</summary>
internal sealed class BrokerPool(BrokerDialer dialer) : IAsyncDisposable
{
    public const int MaxConnectionsPerBroker = 4;

    /// <summary>A connection is replaced after this share of its SASL session, which spares the client re-authentication.</summary>
    private const double UsedShareOfSession = 0.8;

    /// <summary>Azure's load balancers drop a connection silently after four idle minutes.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan MaxThrottle = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<KafkaAddress, SemaphoreSlim> _slots = new();
    private readonly Lock _gate = new();
    private readonly List<Pooled> _idle = [];
    private readonly long _createdAt = Machine.Time.GetTimestamp();

    private TimeSpan Now => Machine.Time.GetElapsedTime(_createdAt);

    /// <summary>Sends a request once.</summary>
    /// <exception cref="SourceException">There is no response.</exception>
    public async Task<TResponse> CallAsync<TResponse>(KafkaAddress address, object request, CancellationToken ct)
    {
        var slots = _slots.GetOrAdd(address, _ => new SemaphoreSlim(MaxConnectionsPerBroker));
        await slots.WaitAsync(ct);
        try
        {
            return await CallAsync<TResponse>(await TakeAsync(address, ct), request, ct);
        }
        catch (Exception e) when (BrokerDialer.IsConnectionFailure(e))
        {
            // If the broker has restarted, its other connections are dead too.
            await CloseIdleAsync(pooled => pooled.Connection.Address == address);
            throw dialer.RequestFailure(address, e);
        }
        finally
        {
            slots.Release();
        }
    }

    /// <summary>Call it when no request is in flight.</summary>
    public async ValueTask DisposeAsync() => await CloseIdleAsync(_ => true);

    private async Task<TResponse> CallAsync<TResponse>(Pooled pooled, object request, CancellationToken ct)
    {
        try
        {
            if (pooled.ThrottledUntil - Now is var throttle && throttle > TimeSpan.Zero)
            {
                await Task.Delay(throttle, Machine.Time, ct);
            }

            var response = await pooled.Connection.CallAsync<TResponse>(request, ct);
            dialer.NoteSuccess();

            // A broker reads nothing from a connection while it throttles it (KIP-219). Only byte quotas do that for long.
            var throttleMs = Math.Min((response as SourceFetchResponse)?.ThrottleMs ?? 0, MaxThrottle.TotalMilliseconds);
            Return(pooled with { UsedAt = Now, ThrottledUntil = Now + TimeSpan.FromMilliseconds(throttleMs) });
            return response;
        }
        catch (SourceException e) when (e.Error == KafkaError.UnsupportedVersion)
        {
            // Nothing was sent.
            Return(pooled);
            throw;
        }
        catch
        {
            await pooled.Connection.DisposeAsync();
            throw;
        }
    }

    private async Task<Pooled> TakeAsync(KafkaAddress address, CancellationToken ct)
    {
        var now = Now;
        await CloseIdleAsync(idle => now - idle.UsedAt > MaxIdle || now >= idle.ExpiresAt || idle.ThrottledUntil >= idle.ExpiresAt);
        lock (_gate)
        {
            if (_idle.FindLastIndex(pooled => pooled.Connection.Address == address) is >= 0 and var index)
            {
                var pooled = _idle[index];
                _idle.RemoveAt(index);
                return pooled;
            }
        }

        var (connection, lifetime) = await dialer.DialAsync(address, ct);
        return new Pooled(connection, now + (lifetime * UsedShareOfSession), UsedAt: now, ThrottledUntil: now);
    }

    private void Return(Pooled pooled)
    {
        lock (_gate)
        {
            _idle.Add(pooled);
        }
    }

    private async Task CloseIdleAsync(Predicate<Pooled> isUseless)
    {
        List<Pooled> useless;
        lock (_gate)
        {
            useless = _idle.FindAll(isUseless);
            _idle.RemoveAll(isUseless);
        }

        foreach (var pooled in useless)
        {
            await pooled.Connection.DisposeAsync();
        }
    }

    private sealed record Pooled(KafkaConnection Connection, TimeSpan? ExpiresAt, TimeSpan UsedAt, TimeSpan ThrottledUntil);
}
