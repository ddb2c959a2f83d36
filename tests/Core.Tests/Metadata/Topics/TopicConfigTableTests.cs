using Baton.Core.Metadata.Topics;
using static Baton.Core.Metadata.Topics.TopicConfigType;

namespace Baton.Core.Tests.Metadata.Topics;

/// <summary>Every topic config of Kafka 3.9 and 4.x, as their <c>LogConfig</c> defines it. What either accepts is accepted.</summary>
public sealed class TopicConfigTableTests
{
    private const string MaxInt = "2147483647", MaxLong = "9223372036854775807";

    /// <summary>Values are separated by a bar.</summary>
    private static readonly (string Name, TopicConfigType Type, string Default, string Valid, string Invalid)[] Kafka =
    [
        ("cleanup.policy", List, "delete", "compact||compact, delete|delete,compact|delete,delete", "Compact|compact,|,|[compact]|none"),
        ("compression.gzip.level", Integer32, "-1", "-1|1|9", "-2|0|+00|10"),
        ("compression.lz4.level", Integer32, "9", "1|17", "0|18"),
        ("compression.type", Text, "producer", "uncompressed|zstd|lz4|snappy|gzip|producer", "none|GZIP|gzip,lz4"),
        ("compression.zstd.level", Integer32, "3", "-131072|0|22", "-131073|23"),
        ("delete.retention.ms", Integer64, "86400000", $"0|{MaxLong}", "-1"),
        ("errors.deadletterqueue.group.enable", Flag, "false", "true|False", "1"),
        ("file.delete.delay.ms", Integer64, "86400000", $"0|{MaxLong}", "-1"),
        ("flush.messages", Integer64, MaxLong, "1", "0"),
        ("flush.ms", Integer64, MaxLong, "0", "-1"),
        ("follower.replication.throttled.replicas", List, "", "*|0:1|0:1, 1:2,", "1|*,0:1|a:b"),
        ("index.interval.bytes", Integer32, "4096", $"0|{MaxInt}", "-1"),
        ("internal.segment.bytes", Integer32, "1073741824", $"-1|100|{MaxInt}", "1k"),
        ("leader.replication.throttled.replicas", List, "", "*|*,|0:1,1:2", "0:|-1:1"),
        ("local.retention.bytes", Integer64, "-2", $"-1|{MaxLong}", "-3"),
        ("local.retention.ms", Integer64, "-2", $"-1|{MaxLong}", "-3"),
        ("max.compaction.lag.ms", Integer64, MaxLong, "1", "0"),
        ("max.message.bytes", Integer32, "1048588", $"0|10485760|{MaxInt}", "-1|10MB"),
        ("message.downconversion.enable", Flag, "true", "FALSE", "no"),
        ("message.format.version", Text, "3.0-IV1", "0.10.0.0|0.10.2-IV0|2.8|2.8.1|3.9-IV0", "2|latest"),
        ("message.timestamp.after.max.ms", Integer64, MaxLong, "0|3600000", "-1"),
        ("message.timestamp.before.max.ms", Integer64, MaxLong, "0", "-1"),
        ("message.timestamp.difference.max.ms", Integer64, MaxLong, "0", "-1"),
        ("message.timestamp.type", Text, "CreateTime", "LogAppendTime", "createtime"),
        ("min.cleanable.dirty.ratio", Ratio, "0.5", "0|1|.01|1.0E-4", "-0.1|1.1|0,5|50%"),
        ("min.compaction.lag.ms", Integer64, "0", MaxLong, "-1"),
        ("min.insync.replicas", Integer32, "1", $"2|{MaxInt}", "0"),
        ("preallocate", Flag, "false", "TRUE", "yes"),
        ("remote.copy.lag.bytes", Integer64, "0", $"-1|{MaxLong}", "-2"),
        ("remote.copy.lag.ms", Integer64, "0", $"-1|{MaxLong}", "-2"),
        ("remote.log.copy.disable", Flag, "false", "true", "0"),
        ("remote.log.delete.on.disable", Flag, "false", "true", "on"),
        ("remote.storage.enable", Flag, "false", "true", "t"),
        ("retention.bytes", Integer64, "-1", $"-1|-2|0|{MaxLong}", "1e9"),
        ("retention.ms", Integer64, "604800000", $"-1|0|+5|007|{MaxLong}", "-2|1.0|1,000|7d"),
        ("segment.bytes", Integer32, "1073741824", $"14|52428800|{MaxInt}", "13"),
        ("segment.index.bytes", Integer32, "10485760", $"4|{MaxInt}", "3"),
        ("segment.jitter.ms", Integer64, "0", MaxLong, "-1"),
        ("segment.ms", Integer64, "604800000", $"1|{MaxLong}", "0"),
        ("unclean.leader.election.enable", Flag, "false", "True", "enabled"),
    ];

    public static TheoryData<string> Names() => [.. Kafka.Select(row => row.Name)];

    [Fact]
    public void The_table_has_Kafkas_names() => Assert.Equal(Kafka.Select(row => row.Name), TopicConfigTable.All.Select(c => c.Name));

    [Theory]
    [MemberData(nameof(Names))]
    public void A_config_has_Kafkas_type_and_takes_the_values_that_Kafka_takes(string name)
    {
        var (row, config) = (Kafka.Single(r => r.Name == name), TopicConfigTable.Find(name)!);
        string[] outsideItsType = row.Type switch
        {
            List => [],
            Integer32 => ["", "2147483648"],
            _ => ["", "9223372036854775808"],
        };

        Assert.Equal((row.Type, row.Default), (config.Type, config.Default(TopicDefaults.Standard)));
        Every.Item(row.Valid.Split('|').Append(row.Default).SelectMany(v => new[] { v, $" {v}\t" }), v => Assert.Null(Check(name, v)));
        Every.Item(row.Invalid.Split('|').Concat(outsideItsType), v => Assert.Contains(name, Check(name, v), StringComparison.Ordinal));
        Assert.NotNull(Check(name.ToUpperInvariant(), row.Default));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_config_changes_the_policy_exactly_if_it_is_listed_as_applied(string name)
    {
        var policies = Kafka.Single(r => r.Name == name).Valid.Split('|').Select(
            value => TopicPolicy.Of(new Dictionary<string, string>(StringComparer.Ordinal) { [name] = value }, TopicDefaults.Standard));

        var hasEffect = policies.Any(policy => policy != TopicPolicy.Of(TopicConfigRules.None, TopicDefaults.Standard));

        Assert.Equal(TopicConfigTable.Find(name)!.Effect is not null, hasEffect);
    }

    private static string? Check(string name, string value) =>
        TopicConfigRules.Check(TopicConfigRules.None, new Dictionary<string, string?>(StringComparer.Ordinal) { [name] = value });
}
