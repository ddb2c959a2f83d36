using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Monitoring.Metrics;

namespace Baton.Gateway.Access.Quotas;

/// <summary>Who asks to move bytes, and the <see cref="Quota.Key"/> of their direction.</summary>
internal readonly record struct QuotaClient(string Key, string User, string ClientId);

/// <summary>
/// The usage of quotas at this gateway. As in Kafka, clients share one if they agree in the names that their quota depends on: a user's
/// quota covers all its client ids, and a default gives each name a rate of its own.
/// </summary>
internal sealed partial class Throttles(
    QuotaCache quotas, ThrottledClients throttled, GatewayMetrics metrics, TimeProvider time, ILogger<Throttles> log)
{
    /// <summary>Clients choose their ids. Above this many busy usages, further clients share one for each quota.</summary>
    public const int MaxUsages = 10_000;

    /// <summary>How soon a wait notices that its quota has changed, or that its client has gone.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Key, string? User, string? ClientId), QuotaUsage> _usages = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>Whether any client may be limited.</summary>
    public bool HasQuotas => !quotas.Current.IsEmpty;

    /// <summary>The client's usage; null if it has no quota.</summary>
    public QuotaUsage? Find(QuotaClient client)
    {
        if (!HasQuotas || quotas.Current.Find(client.Key, client.User, client.ClientId) is not { } quota)
        {
            return null;
        }

        var key = (quota.Key, quota.User is null ? null : client.User, quota.ClientId is null ? null : Cut(client.ClientId));
        lock (_lock)
        {
            key = _usages.ContainsKey(key) || HasRoom() ? key : (quota.Key, quota.User, quota.ClientId);
            var usage = _usages.GetValueOrDefault(key) ?? (_usages[key] = new QuotaUsage(quota, time));
            usage.Change(quota);
            return usage;
        }
    }

    /// <summary>Counts a throttled request. Metrics do not name the client, because they can be public.</summary>
    public void Report(QuotaClient client, QuotaUsage usage, TimeSpan delay)
    {
        metrics.Throttled(client.Key, delay);
        throttled.Add(client with { ClientId = Cut(client.ClientId) }, usage.Quota, delay);
        if (usage.LoggedAt is not { } at || time.GetElapsedTime(at) >= LogInterval)
        {
            usage.LoggedAt = time.GetTimestamp();
            var (clientId, entity) = (Names.Shown(client.ClientId), usage.Quota.Entity());
            LogThrottling(log, client.User, clientId, entity, client.Key, usage.Quota.BytesPerSecond);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Throttling user {User}, client id '{ClientId}': {Entity} has {Key}={Rate}")]
    private static partial void LogThrottling(ILogger log, string user, string clientId, string entity, string key, long? rate);

    // One character longer than that of any quota, so that it matches the same ones.
    private static string Cut(string clientId) => clientId[..Math.Min(clientId.Length, MetadataLimits.MaxUserTextLength + 1)];

    private bool HasRoom()
    {
        if (_usages.Count >= MaxUsages && time.GetElapsedTime(_sweptAt) >= CheckInterval)
        {
            _sweptAt = time.GetTimestamp();
            foreach (var (key, _) in _usages.Where(entry => entry.Value.IsIdle))
            {
                _usages.Remove(key);
            }
        }

        return _usages.Count < MaxUsages;
    }
}
