using Baton.Core.Access;

namespace Baton.Gateway.Access.Quotas;

/// <summary>Whom this gateway has throttled lately.</summary>
internal sealed class ThrottledClients(TimeProvider time)
{
    /// <summary>Clients choose their ids. Further ones are throttled, but not listed.</summary>
    public const int MaxClients = 1_000;

    /// <summary>A client is listed for this long after the end of its throttle time.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<QuotaClient, (Quota Quota, TimeSpan Delay, TimeSpan At)> _clients = [];
    private TimeSpan _nextSweep;
    private TimeSpan _incompleteUntil;

    private TimeSpan Now => time.GetElapsedTime(0);

    public void Add(QuotaClient client, Quota quota, TimeSpan delay)
    {
        lock (_lock)
        {
            if (_clients.Count >= MaxClients && Now >= _nextSweep)
            {
                Sweep();
            }

            if (_clients.Count < MaxClients || _clients.ContainsKey(client))
            {
                _clients[client] = (quota, delay, Now);
            }
            else
            {
                _incompleteUntil = Now + Memory;
            }
        }
    }

    /// <summary>A client whose quota has changed is left out until the new one throttles it.</summary>
    public ThrottledView ViewOf(string gatewayId, QuotaTable quotas)
    {
        lock (_lock)
        {
            Sweep();
            var clients = _clients
                .Where(entry => quotas.Find(entry.Key.Key, entry.Key.User, entry.Key.ClientId) == entry.Value.Quota)
                .Select(entry =>
                    new ThrottledClient(entry.Key.User, entry.Key.ClientId, entry.Value.Quota, (int)entry.Value.Delay.TotalMilliseconds))
                .OrderBy(client => client.User, StringComparer.Ordinal)
                .ThenBy(client => client.ClientId, StringComparer.Ordinal)
                .ThenBy(client => client.Quota.Key, StringComparer.Ordinal);
            return new ThrottledView(gatewayId, [.. clients], IsComplete: Now >= _incompleteUntil);
        }
    }

    private void Sweep()
    {
        var now = Now;
        _nextSweep = now + SweepInterval;
        foreach (var (client, _) in _clients.Where(entry => entry.Value.At + entry.Value.Delay + Memory <= now))
        {
            _clients.Remove(client);
        }
    }
}
