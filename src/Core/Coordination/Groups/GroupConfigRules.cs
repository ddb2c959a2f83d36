using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.Groups;

/// <summary>
/// Which changes of a <see cref="GroupConfig"/> are accepted. The rules depend on the coordinator's settings, so they apply to clients'
/// requests only: a replay and a secondary take what was written.
/// </summary>
public static class GroupConfigRules
{
    /// <summary>Why a group with the configs <paramref name="current"/> rejects the changes; null if it accepts them.</summary>
    public static string? Check(GroupConfig current, IReadOnlyDictionary<string, string?> changes, BrokerSettings broker)
    {
        if (StoredQuotas.IsReserved(current.Name))
        {
            return "This group's name is reserved for quotas: give the group another name.";
        }

        // As in Kafka, any key can be removed.
        foreach (var (key, value) in changes)
        {
            if (value is not null && CheckValue(key, value, broker) is { } problem)
            {
                return problem;
            }
        }

        var next = current.With(changes);
        var timeoutMs = next.SessionTimeoutMs ?? broker.ConsumerSessionTimeoutMs;
        var intervalMs = next.HeartbeatIntervalMs ?? broker.ConsumerHeartbeatIntervalMs;
        if (timeoutMs <= intervalMs)
        {
            return $"{GroupConfig.SessionTimeout} would be {timeoutMs}, and must be greater than {GroupConfig.HeartbeatInterval}, "
                + $"which would be {intervalMs}: change both together.";
        }

        return null;
    }

    private static string? CheckValue(string key, string value, BrokerSettings broker) => key switch
    {
        GroupConfig.SessionTimeout =>
            CheckRange(key, value, broker.ConsumerMinSessionTimeoutMs, broker.ConsumerMaxSessionTimeoutMs, "SessionTimeoutMs"),
        GroupConfig.HeartbeatInterval =>
            CheckRange(key, value, broker.ConsumerMinHeartbeatIntervalMs, broker.ConsumerMaxHeartbeatIntervalMs, "HeartbeatIntervalMs"),
        _ => $"Group config '{Names.Shown(key)}' is not supported{Reason(key)}: give {string.Join(" or ", GroupConfig.Keys)}.",
    };

    private static string? CheckRange(string key, string value, int min, int max, string setting)
    {
        if (GroupConfig.Parse(value) is { } number && number >= min && number <= max)
        {
            return null;
        }

        return $"Invalid value '{Names.Shown(value)}' for {key}: give an integer from {min} to {max}, "
            + $"or change Metadata:ConsumerMin{setting} or Metadata:ConsumerMax{setting} on the nodes.";
    }

    private static string Reason(string key) => key.Split('.')[0] switch
    {
        "share" or "errors" => ", because Baton has no share groups",
        "streams" => ", because Baton has no group.protocol=streams",
        _ => "",
    };
}
