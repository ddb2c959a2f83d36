using Baton.Core.Metadata;

namespace Baton.Core.Access;

/// <summary>
/// Stores each quota as a <see cref="GroupConfig"/> under a reserved name, with the halves of its rate as the two values.
/// <para>
/// The name is <c>__baton_quota</c>, the key, the user and the client id, separated by tabs. A user or client id that the quota names
/// starts with <c>=</c>. The session timeout holds the rate's upper 32 bits, and the heartbeat interval the lower.
/// </para>
/// </summary>
public static class StoredQuotas
{
    // A quota's names have no control characters.
    private const char Separator = '\t';
    private const string Prefix = "__baton_quota\t";

    /// <summary>Whether no group of this name can have configs.</summary>
    public static bool IsReserved(string? name) => name?.StartsWith(Prefix, StringComparison.Ordinal) == true;

    /// <summary>The command that sets or removes a valid quota.</summary>
    public static MetadataCommand CommandFor(Quota quota)
    {
        ArgumentNullException.ThrowIfNull(quota);
        var name = Prefix + string.Join(Separator, quota.Key, quota.User?.Insert(0, "="), quota.ClientId?.Insert(0, "="));
        return new GroupConfig(name, (int?)(quota.BytesPerSecond >> 32), unchecked((int?)quota.BytesPerSecond)).ToCommand();
    }

    /// <summary>All quotas.</summary>
    public static QuotasView ViewOf(MetadataState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var quotas = state.GroupConfigs.Values.Select(Read).OfType<Quota>().Where(quota => quota.BytesPerSecond is not null)
            .OrderBy(quota => quota.User, StringComparer.Ordinal)
            .ThenBy(quota => quota.ClientId, StringComparer.Ordinal)
            .ThenBy(quota => quota.Key, StringComparer.Ordinal);
        return new(state.QuotasLsn, [.. quotas]);
    }

    /// <summary>The quota of a row; null if it is none. An older version lets clients write any name.</summary>
    internal static Quota? Read(GroupConfig row)
    {
        if (!IsReserved(row.Name)
            || row.Name.Split(Separator) is not [_, var key, ("" or ['=', ..]) and var user, ("" or ['=', ..]) and var clientId])
        {
            return null;
        }

        var rate = ((long?)row.SessionTimeoutMs << 32) + unchecked((uint?)row.HeartbeatIntervalMs);
        var quota = new Quota(key, user is "" ? null : user[1..], clientId is "" ? null : clientId[1..], rate);
        return quota.Check() is null ? quota : null;
    }
}
