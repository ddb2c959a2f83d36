using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Core.Log.Channels;
using static Baton.Core.Metadata.Topics.TopicConfigType;

namespace Baton.Core.Metadata.Topics;

/// <summary>
/// Every topic config of Kafka 3.9 and 4.x, with the widest range that either accepts. Validation, DescribeConfigs,
/// <see cref="TopicPolicy"/> and the docs come from here. A config with an effect has a row here and a property there, so the two share
/// this file. Run <c>.ci/generate</c> after a change.
/// </summary>
public static partial class TopicConfigTable
{
    private const long Day = 24L * 60 * 60 * 1_000;
    private const long DefaultSegmentBytes = 1L << 30;
    private const string TimestampDifference = "message.timestamp.difference.max.ms";

    /// <summary>The rows with an effect, in the order in which they are applied. <c>cleanup.policy</c> is first: others read it.</summary>
    internal static readonly TopicConfig[] Applied =
    [
        new("cleanup.policy", List, _ => "delete", "`delete` applies retention, `compact` keeps the last record of each key")
        {
            Words = ["compact", "delete"],
            Apply = (policy, value) => policy with { Deletes = Has(value, "delete"), Compacts = Has(value, "compact") },
        },
        new("retention.ms", Integer64, d => Digits(d.RetentionMs), "records are deleted this long after their append; -1 for no limit")
        {
            Min = -1,
            DefaultSetting = "Wal:RetainMs",
            AppliesIf = policy => policy.Deletes,
            Apply = (policy, value) => policy with { RetentionMs = RetentionLimit(policy, value) },
        },
        new("retention.bytes", Integer64, d => Digits(d.RetentionBytes), "a partition keeps this many bytes; -1 for no limit")
        {
            Min = long.MinValue,
            DefaultSetting = "Wal:RetainBytes",

            // Kafka has no default limit, so its users set only the time.
            Implied = config => Find("retention.ms")!.Own(config) is null ? null : "-1",
            AppliesIf = policy => policy.Deletes,
            Apply = (policy, value) => policy with { RetentionBytes = RetentionLimit(policy, value) },
        },
        new("delete.retention.ms", Integer64, Is(Day), "a tombstone is kept this long after it was first compacted")
        {
            BrokerName = "log.cleaner.delete.retention.ms",
            AppliesIf = policy => policy.Compacts,
            Apply = (policy, value) => policy with { DeleteRetentionMs = Number(value) },
        },
        new("file.delete.delay.ms", Integer64, d => Digits(d.RestoreWindowMs), "removed records stay restorable this long")
        {
            BrokerName = "log.segment.delete.delay.ms",
            DefaultSetting = "Wal:RetainRemovedMs",
            Apply = (policy, value) => policy with { RestoreWindowMs = Number(value) },
        },
        new("min.compaction.lag.ms", Integer64, Is(0), "a younger record is not compacted")
        {
            BrokerName = "log.cleaner.min.compaction.lag.ms",
            AppliesIf = policy => policy.Compacts,
            Apply = (policy, value) => policy with { MinCompactionLagMs = Number(value) },
        },
        new("max.compaction.lag.ms", Integer64, Is(long.MaxValue), "an older record is compacted, whatever the dirty ratio")
        {
            Min = 1,
            BrokerName = "log.cleaner.max.compaction.lag.ms",
            AppliesIf = policy => policy.Compacts,
            Apply = (policy, value) => policy with { MaxCompactionLagMs = Number(value) },
        },
        new("min.cleanable.dirty.ratio", Ratio, _ => "0.5", "compaction starts when more than this share is uncompacted")
        {
            BrokerName = "log.cleaner.min.cleanable.ratio",
            AppliesIf = policy => policy.Compacts,
            Apply = (policy, value) => policy with { MinCleanableDirtyRatio = double.Parse(value, CultureInfo.InvariantCulture) },
        },
        new("segment.ms", Integer64, Is(7 * Day), "the active segment, which is not compacted, closes at this age")
        {
            Min = 1,
            BrokerName = "log.roll.ms",
            Apply = (policy, value) => policy with { SegmentMs = Number(value) },
        },
        new("segment.bytes", Integer32, Is(DefaultSegmentBytes), "the active segment closes at this size") { Min = 14 },
        new("internal.segment.bytes", Integer32, Is(DefaultSegmentBytes), "replaces `segment.bytes`; Kafka has it for tests")
        {
            Min = int.MinValue,
            Implied = SameAs("segment.bytes"),
            IsInternal = true,
            Apply = (policy, value) => policy with { SegmentBytes = Number(value) },
        },
        new(
            "max.message.bytes",
            Integer32,
            Is(ChannelLimits.KafkaBatchBytes),
            $"the largest record batch. A batch above {Digits(ChannelLimits.LargestKafkaBatchBytes)} bytes is rejected in any case")
        {
            BrokerName = "message.max.bytes",
            Apply = (policy, value) => policy with { MaxMessageBytes = (int)Math.Min(Number(value), ChannelLimits.LargestKafkaBatchBytes) },
        },
        new("message.timestamp.type", Text, _ => "CreateTime", "`LogAppendTime` replaces the producer's timestamps with the leader's")
        {
            Words = ["CreateTime", "LogAppendTime"],
            Apply = (policy, value) => policy with { UsesAppendTime = value == "LogAppendTime" },
        },
        new("message.timestamp.before.max.ms", Integer64, Is(long.MaxValue), "how far a timestamp may be behind the leader's clock")
        {
            Implied = SameAs(TimestampDifference),
            Apply = (policy, value) => policy with { TimestampBeforeMaxMs = Number(value) },
        },
        new("message.timestamp.after.max.ms", Integer64, Is(long.MaxValue), "how far a timestamp may be ahead of the leader's clock")
        {
            Implied = SameAs(TimestampDifference),
            Apply = (policy, value) => policy with { TimestampAfterMaxMs = Number(value) },
        },
        new(TimestampDifference, Integer64, Is(long.MaxValue), "the earlier name for both limits on timestamps"),
    ];

    /// <summary>All rows, by name.</summary>
    public static IReadOnlyList<TopicConfig> All { get; } =
    [
        .. Applied.Concat(Accepted()).Select(c => c with { BrokerName = c.BrokerName ?? UsualBrokerName(c.Name) })
            .OrderBy(c => c.Name, StringComparer.Ordinal),
    ];

    private static readonly Dictionary<string, TopicConfig> ByName = All.ToDictionary(c => c.Name, StringComparer.Ordinal);

    /// <summary>The row of that name; null where Kafka has no such config.</summary>
    public static TopicConfig? Find(string name) => ByName.GetValueOrDefault(name);

    private static TopicConfig[] Accepted() =>
    [
        new("compression.type", Text, _ => "producer") { Words = ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"] },
        new("compression.gzip.level", Integer32, Is(-1))
        {
            Min = -1,
            Max = 9,
            Rule = (v => v.AsSpan().ContainsAnyInRange('1', '9'), "an integer from 1 to 9, or -1"),
        },
        new("compression.lz4.level", Integer32, Is(9)) { Min = 1, Max = 17 },
        new("compression.zstd.level", Integer32, Is(3)) { Min = -131_072, Max = 22 },
        new("errors.deadletterqueue.group.enable", Flag, _ => "false"),
        new("flush.messages", Integer64, Is(long.MaxValue)) { Min = 1, BrokerName = "log.flush.interval.messages" },
        new("flush.ms", Integer64, Is(long.MaxValue)) { BrokerName = "log.flush.interval.ms" },
        new("follower.replication.throttled.replicas", List, _ => "") { Rule = Replicas },
        new("leader.replication.throttled.replicas", List, _ => "") { Rule = Replicas },
        new("index.interval.bytes", Integer32, Is(4_096)),
        new("local.retention.bytes", Integer64, Is(-2)) { Min = -2 },
        new("local.retention.ms", Integer64, Is(-2)) { Min = -2 },
        new("message.downconversion.enable", Flag, _ => "true"),
        new("message.format.version", Text, _ => "3.0-IV1") { Rule = (v => KafkaVersion().IsMatch(v), "a Kafka version, such as 2.8") },
        new("min.insync.replicas", Integer32, Is(1)) { Min = 1 },
        new("preallocate", Flag, _ => "false"),
        new("remote.copy.lag.bytes", Integer64, Is(0)) { Min = -1 },
        new("remote.copy.lag.ms", Integer64, Is(0)) { Min = -1 },
        new("remote.log.copy.disable", Flag, _ => "false"),
        new("remote.log.delete.on.disable", Flag, _ => "false"),
        new("remote.storage.enable", Flag, _ => "false"),
        new("segment.index.bytes", Integer32, Is(10L << 20)) { Min = 4, BrokerName = "log.index.size.max.bytes" },
        new("segment.jitter.ms", Integer64, Is(0)) { BrokerName = "log.roll.jitter.ms" },
        new("unclean.leader.election.enable", Flag, _ => "false"),
    ];

    private static (Func<string, bool>, string) Replicas =>
        (v => TopicConfig.Items(v) is ["*"] || TopicConfig.Items(v).All(ReplicaPair().IsMatch), "a list of partition:broker, or *");

    private static string? UsualBrokerName(string name) => name.Split('.')[0] switch
    {
        "compression" or "min" or "unclean" => name,
        "errors" or "follower" or "leader" or "internal" or "remote" => null,
        _ => $"log.{name}",
    };

    [GeneratedRegex(@"^[0-9]+:[0-9]+\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ReplicaPair();

    [GeneratedRegex(@"^\s*[0-9]+(\.[0-9]+){1,3}(-IV[0-9]+)?\s*\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex KafkaVersion();

    private static Func<IReadOnlyDictionary<string, string>, string?> SameAs(string name) => config => Find(name)!.Own(config);

    private static Func<TopicDefaults, string> Is(long value) => _ => Digits(value);

    private static string Digits(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static long Number(string value) => long.Parse(value, CultureInfo.InvariantCulture);

    private static bool Has(string list, string word) => TopicConfig.Items(list).Contains(word, StringComparer.Ordinal);

    private static long? RetentionLimit(TopicPolicy policy, string value) => policy.Deletes && Number(value) >= 0 ? Number(value) : null;
}

/// <summary>The configs of a topic that Baton applies, as they are in force. The rows of <see cref="TopicConfigTable"/> set them.</summary>
public sealed record TopicPolicy
{
    /// <summary><c>cleanup.policy</c> has <c>compact</c>.</summary>
    public bool Compacts { get; init; }

    /// <summary>See <see cref="CleanupHold"/>. Clients and secondaries still treat a held topic by its <c>cleanup.policy</c>.</summary>
    public bool IsHeld { get; init; }

    /// <summary>Replaced values are removed.</summary>
    public bool RunsCompaction => Compacts && !IsHeld;

    /// <summary><c>cleanup.policy</c> has <c>delete</c>.</summary>
    public bool Deletes { get; init; }

    /// <summary><c>retention.ms</c>; null where nothing is deleted by age.</summary>
    public long? RetentionMs { get; init; }

    /// <summary><c>retention.bytes</c>; null where nothing is deleted by size.</summary>
    public long? RetentionBytes { get; init; }

    /// <summary><c>delete.retention.ms</c>.</summary>
    public long DeleteRetentionMs { get; init; }

    /// <summary><c>min.compaction.lag.ms</c>.</summary>
    public long MinCompactionLagMs { get; init; }

    /// <summary><c>max.compaction.lag.ms</c>.</summary>
    public long MaxCompactionLagMs { get; init; }

    /// <summary>It is compacted, and sets <c>max.compaction.lag.ms</c>.</summary>
    public bool HasCompactionDeadline => RunsCompaction && MaxCompactionLagMs < long.MaxValue;

    /// <summary><c>file.delete.delay.ms</c>: how long removed records stay restorable.</summary>
    public long RestoreWindowMs { get; init; }

    /// <summary><c>min.cleanable.dirty.ratio</c>.</summary>
    public double MinCleanableDirtyRatio { get; init; }

    /// <summary><c>segment.ms</c>.</summary>
    public long SegmentMs { get; init; }

    /// <summary><c>segment.bytes</c>, or <c>internal.segment.bytes</c> where that is set.</summary>
    public long SegmentBytes { get; init; }

    /// <summary><c>max.message.bytes</c>, and at most <see cref="ChannelLimits.LargestKafkaBatchBytes"/>.</summary>
    public int MaxMessageBytes { get; init; }

    /// <summary><c>message.timestamp.type</c> is <c>LogAppendTime</c>.</summary>
    public bool UsesAppendTime { get; init; }

    /// <summary><c>message.timestamp.before.max.ms</c>.</summary>
    public long TimestampBeforeMaxMs { get; init; }

    /// <summary><c>message.timestamp.after.max.ms</c>.</summary>
    public long TimestampAfterMaxMs { get; init; }

    /// <summary>Whether a config has an effect under this <c>cleanup.policy</c>.</summary>
    public bool Applies(TopicConfig config) => config.Effect is not null && config.AppliesIf?.Invoke(this) != false;

    /// <summary>The policy of a topic with this config. A value that is not valid counts as not set.</summary>
    public static TopicPolicy Of(IReadOnlyDictionary<string, string> config, TopicDefaults defaults)
    {
        var policy = new TopicPolicy();
        foreach (var row in TopicConfigTable.Applied)
        {
            policy = row.Apply?.Invoke(policy, row.InForce(config, defaults)) ?? policy;
        }

        return CleanupHold.IsHeld(config)
            ? policy with { IsHeld = true, RetentionMs = null, RetentionBytes = null }
            : policy;
    }
}
