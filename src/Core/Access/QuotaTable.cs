namespace Baton.Core.Access;

/// <summary>A cluster's quotas at one moment, with Kafka's order of precedence. Immutable.</summary>
public sealed class QuotaTable(IEnumerable<Quota> quotas)
{
    private readonly Dictionary<(string, string?, string?), Quota> _quotas = quotas.ToDictionary(q => (q.Key, q.User, q.ClientId));

    /// <summary>Whether no client is limited.</summary>
    public bool IsEmpty => _quotas.Count == 0;

    /// <summary>The most specific quota that matches a client; null if it is not limited.</summary>
    public Quota? Find(string key, string user, string clientId)
    {
        foreach (var ofUser in (ReadOnlySpan<string?>)[user, Quota.Default, null])
        {
            foreach (var ofClient in (ReadOnlySpan<string?>)[clientId, Quota.Default, null])
            {
                if (_quotas.TryGetValue((key, ofUser, ofClient), out var quota))
                {
                    return quota;
                }
            }
        }

        return null;
    }
}
