using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Core.Channels;
using static Baton.Core.Topics.TopicConfigType;

namespace Baton.Core.Topics;

/// <summary>
/// Every topic config of Kafka 3.9 and 4.x, with the widest range that either accepts. Validation, DescribeConfigs,
/// <see cref="TopicPolicy"/> and the docs come from here.
/// </summary>
public static partial class TopicConfigTable
{
    private const long Day = 24L * 60 * 60 * 1_000;
    private const long DefaultSegmentBytes = 1L << 30;
    private const string TimestampDifference = "message.timestamp.difference.max.ms";

    /// <summary>All rows, by name.</summary>
    public static IReadOnlyList<TopicConfig> All { get; } =
    [
        .. Applied().Concat(Accepted()).Select(c => c with { BrokerName = BrokerNameOf(c.Name) })
            .OrderBy(c => c.Name, StringComparer.Ordinal),
    ];

    private static readonly Dictionary<string, TopicConfig> ByName = All.ToDictionary(c => c.Name, StringComparer.Ordinal);

    /// <summary>The row of that name; null where Kafka has no such config.</summary>
    public static TopicConfig? Find(string name) => ByName.GetValueOrDefault(name);

    private static TopicConfig[] Applied() =>
    [
        new("cleanup.policy", List, _ => "delete", "`delete` applies retention, `compact` keeps the last record of each key")
        {
            Words = ["compact", "delete"],
        },
        new("retention.ms", Integer64, d => Digits(d.RetentionMs), "records are deleted this long after their append; -1 for no limit")
        {
            Min = -1,
        },
        new("retention.bytes", Integer64, d => Digits(d.RetentionBytes), "a partition keeps this many bytes; -1 for no limit")
        {
            Min = long.MinValue,

            // Kafka has no default limit, so its users set only the time.
            Implied = config => Find("retention.ms")!.Own(config) is null ? null : "-1",
        },
        new("delete.retention.ms", Integer64, Is(Day), "a tombstone is kept this long after it was first compacted"),
        new("file.delete.delay.ms", Integer64, d => Digits(d.RestoreWindowMs), "removed records stay restorable this long"),
        new("min.compaction.lag.ms", Integer64, Is(0), "a younger record is not compacted"),
        new("max.compaction.lag.ms", Integer64, Is(long.MaxValue), "an older record is compacted, whatever the dirty ratio") { Min = 1 },
        new("min.cleanable.dirty.ratio", Ratio, _ => "0.5", "compaction starts when more than this share is uncompacted"),
        new("segment.ms", Integer64, Is(7 * Day), "the active segment, which is not compacted, closes at this age") { Min = 1 },
        new("segment.bytes", Integer32, Is(DefaultSegmentBytes), "the active segment closes at this size") { Min = 14 },
        new("internal.segment.bytes", Integer32, Is(DefaultSegmentBytes), "replaces `segment.bytes`; Kafka has it for tests")
        {
            Min = int.MinValue,
            Implied = SameAs("segment.bytes"),
            IsInternal = true,
        },
        new(
            "max.message.bytes",
            Integer32,
            Is(ChannelLimits.KafkaBatchBytes),
            $"the largest record batch. A batch above {Digits(ChannelLimits.LargestKafkaBatchBytes)} bytes is rejected in any case"),
        new("message.timestamp.type", Text, _ => "CreateTime", "`LogAppendTime` replaces the producer's timestamps with the leader's")
        {
            Words = ["CreateTime", "LogAppendTime"],
        },
        new("message.timestamp.before.max.ms", Integer64, Is(long.MaxValue), "how far a timestamp may be behind the leader's clock")
        {
            Implied = SameAs(TimestampDifference),
        },
        new("message.timestamp.after.max.ms", Integer64, Is(long.MaxValue), "how far a timestamp may be ahead of the leader's clock")
        {
            Implied = SameAs(TimestampDifference),
        },
        new(TimestampDifference, Integer64, Is(long.MaxValue), "the earlier name for both limits on timestamps"),
    ];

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
        new("flush.messages", Integer64, Is(long.MaxValue)) { Min = 1 },
        new("flush.ms", Integer64, Is(long.MaxValue)),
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
        new("segment.index.bytes", Integer32, Is(10L << 20)) { Min = 4 },
        new("segment.jitter.ms", Integer64, Is(0)),
        new("unclean.leader.election.enable", Flag, _ => "false"),
    ];

    private static (Func<string, bool>, string) Replicas =>
        (v => TopicConfig.Items(v) is ["*"] || TopicConfig.Items(v).All(ReplicaPair().IsMatch), "a list of partition:broker, or *");

    private static string? BrokerNameOf(string name) => name switch
    {
        "delete.retention.ms" or "min.compaction.lag.ms" or "max.compaction.lag.ms" => $"log.cleaner.{name}",
        "min.cleanable.dirty.ratio" => "log.cleaner.min.cleanable.ratio",
        "max.message.bytes" => "message.max.bytes",
        "segment.ms" => "log.roll.ms",
        "segment.jitter.ms" => "log.roll.jitter.ms",
        "segment.index.bytes" => "log.index.size.max.bytes",
        "file.delete.delay.ms" => "log.segment.delete.delay.ms",
        "flush.messages" => "log.flush.interval.messages",
        "flush.ms" => "log.flush.interval.ms",
        _ => name.Split('.')[0] switch
        {
            "compression" or "min" or "unclean" => name,
            "errors" or "follower" or "leader" or "internal" or "remote" => null,
            _ => $"log.{name}",
        },
    };

    [GeneratedRegex(@"^[0-9]+:[0-9]+\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ReplicaPair();

    [GeneratedRegex(@"^\s*[0-9]+(\.[0-9]+){1,3}(-IV[0-9]+)?\s*\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex KafkaVersion();

    private static Func<IReadOnlyDictionary<string, string>, string?> SameAs(string name) => config => Find(name)!.Own(config);

    private static Func<TopicDefaults, string> Is(long value) => _ => Digits(value);

    private static string Digits(long value) => value.ToString(CultureInfo.InvariantCulture);
}
