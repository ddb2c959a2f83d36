using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Users;
using Baton.Gateway.Metrics;

namespace Baton.Gateway.Quotas;

/// <summary>Who asks to move bytes, and the <see cref="Quota.Key"/> of their direction.</summary>
internal readonly record struct QuotaClient(string Key, string User, string ClientId);

/// <summary>
/// This gateway's buckets. As in Kafka, clients share one if they agree in the names that their quota depends on: a user's quota covers all
/// its client ids, and a default gives each name a bucket of its own.
/// </summary>
internal sealed partial class Throttles(QuotaCache quotas, GatewayMetrics metrics, TimeProvider time, ILogger<Throttles> log)
{
    /// <summary>Clients choose their ids. Above this many busy buckets, further clients share one for each quota.</summary>
    public const int MaxBuckets = 10_000;

    /// <summary>How soon a wait notices that its quota has changed, or that its client has gone.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Key, string? User, string? ClientId), TokenBucket> _buckets = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>Whether any client may be limited.</summary>
    public bool HasQuotas => !quotas.Current.IsEmpty;

    /// <summary>The client's bucket; null if it has no quota.</summary>
    public TokenBucket? Find(QuotaClient client)
    {
        if (!HasQuotas || quotas.Current.Find(client.Key, client.User, client.ClientId) is not { } quota)
        {
            return null;
        }

        var clientId = client.ClientId[..Math.Min(client.ClientId.Length, MetadataLimits.MaxUserTextLength + 1)];
        var key = (quota.Key, quota.User is null ? null : client.User, quota.ClientId is null ? null : clientId);
        lock (_lock)
        {
            key = _buckets.ContainsKey(key) || HasRoom() ? key : (quota.Key, quota.User, quota.ClientId);
            var bucket = _buckets.GetValueOrDefault(key) ?? (_buckets[key] = new TokenBucket(quota, time));
            bucket.Change(quota);
            return bucket;
        }
    }

    /// <summary>Waits until the client's quota lets the bytes pass, and charges them.</summary>
    /// <param name="client">The client.</param>
    /// <param name="bytes">The bytes.</param>
    /// <param name="check">Is called during a wait and at its end. It throws to give up, and then nothing is charged.</param>
    /// <param name="ct">Gives up.</param>
    public async ValueTask ChargeAsync(QuotaClient client, long bytes, Action check, CancellationToken ct)
    {
        while (Find(client) is { } bucket && !bucket.TryCharge(bytes))
        {
            var place = bucket.Enqueue(bytes);
            try
            {
                while (Find(client) == bucket)
                {
                    await bucket.WaitAsync(place, CheckInterval, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    ct.ThrowIfCancellationRequested();
                    check();
                    if (bucket.TryCharge(bytes, place))
                    {
                        return;
                    }
                }
            }
            finally
            {
                bucket.Leave(place);
            }
        }
    }

    /// <summary>Counts a throttled request. Only the log names the client, because metrics can be public.</summary>
    public void Report(QuotaClient client, TokenBucket bucket, TimeSpan delay)
    {
        metrics.Throttled(client.Key, delay);
        if (bucket.LoggedAt is not { } at || time.GetElapsedTime(at) >= LogInterval)
        {
            bucket.LoggedAt = time.GetTimestamp();
            var (clientId, entity) = (Names.Shown(client.ClientId), bucket.Quota.Entity());
            LogThrottling(log, client.User, clientId, entity, client.Key, bucket.Quota.BytesPerSecond);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Throttling user {User}, client id '{ClientId}': {Entity} has {Key}={Rate}")]
    private static partial void LogThrottling(ILogger log, string user, string clientId, string entity, string key, long? rate);

    private bool HasRoom()
    {
        if (_buckets.Count >= MaxBuckets && time.GetElapsedTime(_sweptAt) >= CheckInterval)
        {
            _sweptAt = time.GetTimestamp();
            foreach (var (key, _) in _buckets.Where(entry => entry.Value.IsIdle))
            {
                _buckets.Remove(key);
            }
        }

        return _buckets.Count < MaxBuckets;
    }
}
