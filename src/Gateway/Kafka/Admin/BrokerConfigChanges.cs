using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// Baton stores no broker configs. A change is accepted without effect where no client can come to harm by that: it tunes what Baton
/// does not have, or it sets the value in force. Every other change is rejected.
/// </summary>
internal static class BrokerConfigChanges
{
    /// <summary>Kafka's dynamic broker configs for threads, throttles and Kerberos.</summary>
    private static readonly string[] WithoutEffect =
    [
        "background.threads", "num.io.threads", "num.network.threads", "num.replica.fetchers", "num.recovery.threads.per.data.dir",
        "log.cleaner.threads", "log.cleaner.backoff.ms", "log.cleaner.dedupe.buffer.size", "log.cleaner.io.buffer.size",
        "log.cleaner.io.max.bytes.per.second", "leader.replication.throttled.rate", "follower.replication.throttled.rate",
        "replica.alter.log.dirs.io.max.bytes.per.second", "sasl.kerberos.min.time.before.relogin",
    ];

    /// <summary>Why a broker with the configs <paramref name="inForce"/> rejects this value; null where it accepts it.</summary>
    public static string? Problem(IReadOnlyDictionary<string, string> inForce, string name, string? value) =>
        value is null || value.Trim() == inForce.GetValueOrDefault(name) || KeepsRetention(name, value) ? null
        : WithoutEffect.Contains(name, StringComparer.Ordinal)
            ? long.TryParse(value, out var number) && number >= 0 ? null
                : $"Invalid value '{Names.Shown(value)}' for {name}: give an integer, 0 or more."
        : TopicConfigTable.All.FirstOrDefault(c => c.BrokerName == name) is { } config
            ? $"Broker config {name} cannot be set to '{Names.Shown(value)}': set {config.Name} on each topic, or for new "
                + "topics in the setting Metadata:DefaultTopicConfigs."
        : $"Broker config '{Names.Shown(name)}' cannot be set to '{Names.Shown(value)}': change Baton's settings "
            + "(docs/reference/settings.md).";

    // librdkafka's suite appends "compact" here. Retention then applies as before, and Kafka promises no time for compaction.
    private static bool KeepsRetention(string name, string value) =>
        name == "log.cleanup.policy" && TopicConfig.Items(value) is ["delete", "compact"] or ["compact", "delete"];
}
