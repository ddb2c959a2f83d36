using System.Globalization;
using Baton.Core.Channels;

namespace Baton.Core.Topics;

/// <summary>The configs of a topic that Baton applies, as they are in force. <see cref="TopicConfigTable"/> describes each.</summary>
public sealed record TopicPolicy
{
    /// <summary><c>cleanup.policy</c> has <c>compact</c>.</summary>
    public bool Compacts { get; init; }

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
    public bool HasCompactionDeadline => Compacts && MaxCompactionLagMs < long.MaxValue;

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
    public bool Applies(TopicConfig config) => config.Name switch
    {
        "retention.ms" or "retention.bytes" => Deletes,
        "delete.retention.ms" or "min.compaction.lag.ms" or "max.compaction.lag.ms" or "min.cleanable.dirty.ratio" => Compacts,
        _ => config.Effect is not null,
    };

    /// <summary>The policy of a topic with this config. A value that is not valid counts as not set.</summary>
    public static TopicPolicy Of(IReadOnlyDictionary<string, string> config, TopicDefaults defaults)
    {
        string Text(string name) => TopicConfigTable.Find(name)!.InForce(config, defaults);
        long Number(string name) => long.Parse(Text(name), CultureInfo.InvariantCulture);
        var cleanup = TopicConfig.Items(Text("cleanup.policy"));
        long? Limit(string name) => cleanup.Contains("delete") && Number(name) is >= 0 and var limit ? limit : null;
        return new TopicPolicy
        {
            Deletes = cleanup.Contains("delete"),
            Compacts = cleanup.Contains("compact"),
            RetentionMs = Limit("retention.ms"),
            RetentionBytes = Limit("retention.bytes"),
            DeleteRetentionMs = Number("delete.retention.ms"),
            MinCompactionLagMs = Number("min.compaction.lag.ms"),
            MaxCompactionLagMs = Number("max.compaction.lag.ms"),
            MinCleanableDirtyRatio = double.Parse(Text("min.cleanable.dirty.ratio"), CultureInfo.InvariantCulture),
            RestoreWindowMs = Number("file.delete.delay.ms"),
            SegmentMs = Number("segment.ms"),
            SegmentBytes = Number("internal.segment.bytes"),
            MaxMessageBytes = (int)Math.Min(Number("max.message.bytes"), ChannelLimits.LargestKafkaBatchBytes),
            UsesAppendTime = Text("message.timestamp.type") == "LogAppendTime",
            TimestampBeforeMaxMs = Number("message.timestamp.before.max.ms"),
            TimestampAfterMaxMs = Number("message.timestamp.after.max.ms"),
        };
    }
}
