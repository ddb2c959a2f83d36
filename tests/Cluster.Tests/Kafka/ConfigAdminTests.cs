using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>DescribeConfigs and both AlterConfigs, for topics with values that an earlier version stored unchecked.</summary>
public sealed class ConfigAdminTests
{
    private const sbyte Topic = 2, Broker = 4;
    private const string Size = "max.message.bytes";
    private const string Defaults = $"Metadata:DefaultTopicConfigs={Size}=5000000; cleanup.policy=compact,delete;";
    private const sbyte Set = 0, Delete = 1, Append = 2, Subtract = 3;

    [Fact]
    public Task A_topic_shows_the_values_in_force_and_a_tool_can_write_back_all_that_it_has_read() => KafkaScenario.RunAsync(async s =>
    {
        await CreateTopicsAsync(s, "t");

        var configs = await DescribeAsync(s, Topic, "t");

        Assert.True(configs["retention.ms"] is { Value: "604800000", Source: 5, Type: 5, Documentation: not null });
        Assert.Equal("log.retention.ms", configs["retention.ms"].Synonyms.Single().Name);
        Assert.True(configs["message.timestamp.after.max.ms"] is { Value: "500", Source: 5 });
        Assert.True(configs["owner"] is { Value: "me", Source: 1 });
        foreach (var (type, name) in new[] { (Topic, "t"), (Broker, "1") })
        {
            var before = (await DescribeAsync(s, type, name)).Values.Select(c => new ConfigValue(c.Name, c.Value)).ToList();

            var response = await s.Client.CallAsync<AlterConfigsResponse>(new AlterConfigsRequest([new(type, name, before)], false));

            Assert.Equal((name, KafkaError.None, null), (name, response.Responses[0].Error, response.Responses[0].ErrorMessage));
            Assert.Equal(before, (await DescribeAsync(s, type, name)).Values.Select(c => new ConfigValue(c.Name, c.Value)));
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("retention.ms=-1", "-1")]
    [InlineData("retention.ms=94608000000", "-1")]
    [InlineData("retention.bytes=5 retention.ms=-1", "5")]
    [ExtraData("max.message.bytes=25000000 message.timestamp.difference.max.ms=5 segment.bytes=100", "-1")]
    public Task Only_what_was_set_is_listed_as_set_and_no_topic_has_a_default_size(string set, string bytes) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.Http.RunAsync(new CreateTopic(
                "t",
                Config: $"{set} baton.import=source/id".Split(' ').Select(c => c.Split('='))
                    .ToDictionary(c => c[0], c => c[1], StringComparer.Ordinal)));

            var configs = await DescribeAsync(s, Topic, "t");

            Assert.Equal(set, string.Join(' ', configs.Values.Where(c => c.Source == 1).Select(c => $"{c.Name}={c.Value}")));
            Assert.Equal(bytes, configs["retention.bytes"].Value);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_default_size_trims_no_topic_with_its_own_time() => KafkaScenario.RunAsync(["Wal:RetainBytes=10000"], async s =>
    {
        await s.CreateTopicAsync("kept", 1, "retention.ms=86400000");
        await s.CreateTopicAsync("trimmed");
        foreach (var topic in Enumerable.Repeat("kept", 10).Concat(Enumerable.Repeat("trimmed", 10)))
        {
            await s.Http.AppendAsync($"{topic}-0", new string('x', 5_000));
        }

        await s.Cluster.EventuallyAsync(
            "the other topic is trimmed", async () => (await s.Client.FetchAsync("trimmed"))[0].Error == KafkaError.OffsetOutOfRange);

        Assert.Equal(KafkaError.None, (await s.Client.FetchAsync("kept"))[0].Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_broker_shows_the_settings_of_a_cluster_without_topics()
    {
        (string Setting, string Config, string Value)[] changed =
        [
            ("Metadata:DefaultPartitions", "num.partitions", "4"),
            ("Metadata:DefaultReplicationFactor", "default.replication.factor", "2"),
            ("Wal:RetainMs", "log.retention.ms", "3600000"),
            ("Wal:RetainBytes", "log.retention.bytes", "1000000000"),
            ("Metadata:OffsetsRetentionMinutes", "offsets.retention.minutes", "11"),
            ("Metadata:GroupMaxSize", "group.max.size", "12"),
            ("Metadata:GroupDelayMs", "group.initial.rebalance.delay.ms", "13"),
            ("Metadata:MaxTransactionTimeoutMs", "transaction.max.timeout.ms", "14000"),
            ("Metadata:TransactionalIdExpirationMs", "transactional.id.expiration.ms", "15000"),
            ("Node:ProducerIdExpirationMs", "producer.id.expiration.ms", "16000"),
            ("Kafka:MaxIdleMs", "connections.max.idle.ms", "170000"),
            ("Kafka:MaxConnections", "max.connections", "18"),
        ];
        (string Config, string? Value)[] others =
        [
            ("min.insync.replicas", "1"), ("message.max.bytes", "1048588"), ("authorizer.class.name", "baton.Authorizer"),
            ("inter.broker.protocol.version", "3.1-IV0"), ("group.consumer.session.timeout.ms", "45000"),
            ("group.consumer.heartbeat.interval.ms", "5000"),
        ];
        return KafkaScenario.RunAsync([.. changed.Select(c => $"{c.Setting}={c.Value}")], async s =>
        {
            var configs = await DescribeAsync(s, Broker, "1");

            Every.Item(changed, c => Assert.Equal((c.Value, 4), (configs[c.Config].Value, configs[c.Config].Source)));
            Assert.True(configs["log.retention.hours"] is { Value: "1", Source: 4 });
            Assert.True(configs["log.cleanup.policy"] is { Value: "delete", Source: 5, Type: 7 });
            Assert.Equal(others, others.Select(c => (c.Config, configs[c.Config].Value)));
        });
    }

    [Fact]
    public Task A_change_of_a_topic_is_applied_or_rejected() => KafkaScenario.RunAsync(async s =>
    {
        (ConfigChange Change, int Error, string? After)[] cases =
        [
            (new("segment.ms", Set, "5"), 0, "5"),
            (new("owner", Delete, null), 0, null),
            (new("cleanup.policy", Append, "compact"), 0, "delete,compact"),
            (new("cleanup.policy", Append, "compact,delete"), 0, "delete,compact"),
            (new("cleanup.policy", Subtract, "compact"), 0, "delete"),
            (new("cleanup.policy", Append, "compcat"), 40, "delete"),
            (new("retention.ms", Append, "1"), 40, "604800000"),
            (new("retention.ms", Set, "later"), 40, "604800000"),
            (new("retention.sm", Set, "1"), 40, null),
            (new("kafka.name", Delete, null), 40, null),
            (new("retention.ms", Set, null), 42, "604800000"),
            (new("retention.ms", 4, "1"), 42, "604800000"),
        ];
        await CreateTopicsAsync(s, [.. cases.Select((_, index) => $"t{index}")]);

        foreach (var (index, (change, error, after)) in cases.Index())
        {
            var errors = await AlterAsync(s, new IncrementalAlterConfigsResource(Topic, $"t{index}", [change]));

            var described = await DescribeAsync(s, Topic, $"t{index}", [change.Name]);
            Assert.Equal((change, error, after), (change, errors.Single(), described.Values.SingleOrDefault()?.Value));
        }
    });

    [Fact]
    public Task A_resource_or_a_key_that_is_named_twice_is_an_invalid_request_and_a_missing_topic_comes_before_its_configs() =>
        KafkaScenario.RunAsync(async s =>
        {
            await CreateTopicsAsync(s, "t");
            ConfigChange change = new("segment.ms", Set, "5"), unknown = new("x", Set, "");

            var errors = await AlterAsync(
                s, new(Topic, "t", [change]), new(Topic, "t", [change]), new(Topic, "u", [change, change]), new(Topic, "v", [unknown]));

            Assert.Equal([42, 42, 42, 3], errors);
        });

    [Fact]
    public Task A_broker_rejects_what_would_promise_to_keep_records() => KafkaScenario.RunAsync(async s =>
    {
        (ConfigChange Change, int Error)[] cases =
        [
            (new("background.threads", Set, "9"), 0),
            (new("log.cleanup.policy", Append, "compact"), 0),
            (new("log.cleanup.policy", Set, "compact"), 42),
            (new("log.retention.ms", Set, "-1"), 42),
        ];

        foreach (var (change, error) in cases)
        {
            var errors = await AlterAsync(s, new IncrementalAlterConfigsResource(Broker, "1", [change]));
            Assert.Equal((change, error), (change, errors.Single()));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_topic_gets_the_default_configs_however_it_is_created() => KafkaScenario.RunAsync([Defaults], async s =>
    {
        await s.CreateTopicAsync("Admin");
        await s.Client.CallAsync<MetadataResponse>(new MetadataRequest([new("asked")], AllowAutoTopicCreation: true));
        await s.Cluster.ExpectAsync("topics create typed");
        await s.Http.AppendAsync("appended-0", "m");

        foreach (var name in (string[])["Admin", "asked", "typed", "appended"])
        {
            var configs = await DescribeAsync(s, Topic, name);
            Assert.Equal(["5000000 4", "1048588 5"], configs[Size].Synonyms.Select(c => $"{c.Value} {c.Source}"));
            Assert.True(configs["cleanup.policy"] is { Value: "compact,delete", Source: 4 });
            Assert.DoesNotContain(configs.Values, c => c.Source == 1);
        }

        Assert.True((await DescribeAsync(s, Broker, "1"))["message.max.bytes"] is { Value: "5000000", Source: 4 });
        Assert.Equal(KafkaError.None, await s.Client.ProduceAsync("asked", new string('x', 2_000_000)));
    });

    [Fact]
    public Task A_config_that_is_deleted_or_left_out_returns_to_the_default() => KafkaScenario.RunAsync([Defaults], async s =>
    {
        await s.CreateTopicAsync("t", 1, $"{Size}=900");
        Assert.True((await DescribeAsync(s, Topic, "t"))[Size] is { Value: "900", Source: 1 });

        await AlterAsync(s, new IncrementalAlterConfigsResource(Topic, "t", [new(Size, Delete, null)]));
        Assert.True((await DescribeAsync(s, Topic, "t"))[Size] is { Value: "5000000", Source: 4 });

        Assert.Empty(await s.Client.ErrorsAsync(new AlterConfigsRequest([new(Topic, "t", [new(Size, "5000000")])], false)));
        var configs = await DescribeAsync(s, Topic, "t");
        Assert.True(configs[Size] is { Value: "5000000", Source: 1 });
        Assert.True(configs["cleanup.policy"] is { Value: "compact,delete", Source: 4 });
    });

    private static async Task CreateTopicsAsync(KafkaScenario s, params string[] names)
    {
        var stored = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["retention.ms"] = "soon",
            ["owner"] = "me",
            ["message.timestamp.difference.max.ms"] = "500",
        };
        await s.Http.RunAsync([.. names.Select(name => new CreateTopic(name))]);
        await EarlierRelease.StoreAsync(s.Node, [.. names.Select(name => new UpdateTopicConfig(name, stored))]);
    }

    private static async Task<IEnumerable<int>> AlterAsync(KafkaScenario s, params IncrementalAlterConfigsResource[] resources) =>
        (await s.Client.CallAsync<AlterConfigsResponse>(new IncrementalAlterConfigsRequest(resources, false)))
        .Responses.Select(r => (int)r.Error);

    private static async Task<Dictionary<string, DescribedConfig>> DescribeAsync(
        KafkaScenario s, sbyte type, string name, string[]? keys = null) =>
        (await s.Client.CallAsync<DescribeConfigsResponse>(new DescribeConfigsRequest([new(type, name, keys)], true, true)))
        .Results[0].Configs.ToDictionary(c => c.Name, StringComparer.Ordinal);
}
