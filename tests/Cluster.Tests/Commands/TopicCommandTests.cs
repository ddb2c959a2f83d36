using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton topics</c>.</summary>
public sealed class TopicCommandTests
{
    private const string Writes = "POST /metadata/commands", Sizes = "POST /channels/offsets";

    [Fact]
    public Task Topics_show_size_retention_and_cleanup_policy() => RunAsync(async (cluster, a) =>
    {
        await cluster.ExpectAsync("topics create orders");
        await cluster.ExpectAsync("topics create prices --partitions 2 --config cleanup.policy=compact");
        await cluster.ExpectAsync("topics create silent --config retention.ms=-1");
        await a.AppendAsync("orders-0", new string('x', 2_000));
        await cluster.ExpectAsync("status");
        Tap.Rewrite<OffsetsAnswer>(cluster.A.Gateways[0], Sizes, (_, found) =>
            new([.. found.Channels.Select(log => log.Channel == "silent-0" ? new(log.Channel, ApiErrorCode.NotLeader) : log)]));

        var run = await cluster.Operator.RunAsync("topics");
        var json = JsonNode.Parse(await cluster.ExpectAsync("topics --json"))!;

        var size = (long)json[0]!["sizeBytes"]!;
        Assert.InRange(size, 2_000, 4_000);
        Assert.Equal(
            [
                $"orders 1 3 0 {Lines.Bytes(size)} 7 d delete",
                "prices 2 3 0 0 B unlimited compact",
                "silent 1 3 0 unknown unlimited delete",
            ],
            run.Rows.Skip(1));
        Assert.Equal((-1, "prices-1"), ((long)json[1]!["retentionMs"]!, (string?)json[1]!["partitions"]![1]!["channel"]));
    });

    [Theory]
    [ExtraData("max.message.bytes=25000000", "is not applied in full", "--config max.message.bytes=6000000")]
    [InlineData("compression.type=zstd", "has no effect", "--delete-config compression.type")]
    public Task A_config_that_does_less_than_in_Kafka_is_named_when_set_and_by_doctor(string config, string reason, string fix) =>
        RunAsync(async (cluster, a) =>
        {
            var quiet = await cluster.Operator.RunAsync("topics create u --config min.insync.replicas=2 --config preallocate=false");
            var created = await cluster.Operator.RunAsync($"topics create t --config {config}");
            var altered = await cluster.Operator.RunAsync($"topics alter u --config {config} --json");
            var doctor = (await cluster.Operator.RunAsync("doctor")).Output;

            Assert.Empty(quiet.Error);
            Every.Item([created.Error, altered.Error, doctor], t => Assert.Contains($"{config} {reason}", t, StringComparison.Ordinal));
            await a.UntilTimelineSaysAsync($"{config} {reason}");
            Assert.Contains($"`baton topics alter t u {fix}`", doctor, StringComparison.Ordinal);
            await cluster.ExpectAsync($"topics alter t u {fix}");
            Assert.DoesNotContain("topic config", (await cluster.Operator.RunAsync("doctor")).Output, StringComparison.Ordinal);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Doctor_names_a_large_topic_until_its_retention_is_chosen() => RunAsync(async (cluster, _) =>
    {
        const string Fix = "topics alter plain --config retention.bytes=-1";
        await cluster.ExpectAsync("topics create plain");
        Tap.Rewrite<OffsetsAnswer>(
            cluster.A.Gateways[0], Sizes, (_, found) => new([.. found.Channels.Select(log => log with { SizeBytes = 65L << 30 })]));

        Assert.Matches($"(?s)plain: .*more than 64 GiB.*{Fix}", (await cluster.Operator.RunAsync("doctor")).Output);

        await cluster.ExpectAsync(Fix);
        Assert.DoesNotContain("topic size", (await cluster.Operator.RunAsync("doctor")).Output, StringComparison.Ordinal);
    });

    [Fact]
    public Task Doctor_names_a_topic_that_is_kept_for_ever_before_it_is_too_large_to_repair() => RunAsync(async (cluster, _) =>
    {
        await cluster.ExpectAsync("topics create kept --config retention.ms=-1");
        Assert.DoesNotContain("topic size", (await cluster.Operator.RunAsync("doctor")).Output, StringComparison.Ordinal);

        Tap.Rewrite<OffsetsAnswer>(
            cluster.A.Gateways[0], Sizes, (_, found) => new([.. found.Channels.Select(log => log with { SizeBytes = 40L << 40 })]));

        var doctor = await cluster.Operator.RunAsync("doctor");
        Assert.Matches("kept: .*more than 32 TiB", doctor.Output);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Sizes_take_one_call_for_a_thousand_partitions_and_are_added_up() => RunAsync(async (cluster, a) =>
    {
        await cluster.ExpectAsync("topics create orders --partitions 2");
        await a.AppendAsync("orders-0", "one");
        await a.AppendAsync("orders-1", "another");
        var partitions = JsonNode.Parse(await cluster.ExpectAsync("topics --json"))![0]!["partitions"]!.AsArray();
        var size = partitions.Sum(partition => (long)partition!["sizeBytes"]!);
        await cluster.ExpectAsync("topics", 0, $" {Lines.Bytes(size)} ");

        await a.RunAsync(new CreateTopic("wide", 1_000));
        await cluster.EventuallyAsync("all are led", async () => (await a.TopicsAsync())[1].Partitions.All(p => p.Leader is not null));
        var calls = Tap.Watch(cluster.A.Gateways[0], Sizes);
        await cluster.ExpectAsync("topics");

        Assert.Equal([2, 1_000], calls.Requests.Select(call => call.BodyAs<OffsetsRequest>().Channels!.Count).Order());
    });

    [Fact]
    public Task Nothing_is_written_for_an_invalid_or_unconfirmed_change() => RunAsync(async (cluster, a) =>
    {
        await a.RunAsync(new CreateTopic("orders"), new CreateTopic("delete"));
        var writes = Tap.Watch(cluster.A.Gateways[0], Writes);

        await cluster.ExpectAsync("topics create new --config retention.ms=soon", 1);
        await cluster.ExpectAsync("topics alter orders --config retention.sm=1", 1);
        await cluster.ExpectAsync("topics alter orders --delete-config retension.ms", 1, "Did you mean 'retention.ms'?");
        await cluster.ExpectAsync("topics create a/b", 1, "give 1 to 249 ASCII letters");
        await cluster.ExpectAsync("topics craete", 1, "Did you mean `baton topics create`?");
        await cluster.ExpectAsync("topics alter orders missing --config retention.ms=1", 1);
        await cluster.ExpectAsync("topics delete orders", 1, "Type orders to go on");
        await cluster.ExpectAsync("topics alter orders --config retention.ms", 2);
        await cluster.ExpectAsync("topics alter orders", 2);
        await cluster.ExpectAsync("topics create --partitions 2", 2);
        await cluster.ExpectAsync("topics delete", 0, "delete  id ");

        Assert.Empty(writes.Requests);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_is_created_altered_despite_an_invalid_stored_value_and_deleted_by_its_id() => RunAsync(async (cluster, a) =>
    {
        var writes = Tap.Watch(cluster.A.Gateways[0], Writes);
        await cluster.ExpectAsync("topics create orders --partitions 2 --config cleanup.policy=compact,delete --config retention.bytes=9");

        // Only earlier releases store an invalid value.
        Tap.Rewrite<JsonNode>(cluster.A.Gateways[0], "GET /metadata/topics/orders", (_, response) =>
        {
            response["topic"]!["config"]!["retention.ms"] = "soon";
            return response;
        });
        await cluster.ExpectAsync("topics alter orders --config segment.ms=5 --delete-config retention.bytes");
        var topic = Assert.Single(await a.TopicsAsync());
        await cluster.ExpectAsync("topics delete orders --yes");

        Assert.Equal(2, topic.Partitions.Count);
        Assert.Equal(
            ["cleanup.policy=compact,delete", "segment.ms=5"],
            topic.Config.Select(c => $"{c.Key}={c.Value}").Order(StringComparer.Ordinal));
        Assert.Equal(new DeleteTopic("orders", topic.TopicId), Assert.Single(CommandsOf(writes.Requests[^1])));
        Assert.Empty(await a.TopicsAsync());
    });

    [Fact]
    public Task Restore_takes_the_last_deleted_topic_or_the_given_one_and_replaces_a_topic_only_when_told_to() =>
        RunAsync(async (cluster, a) =>
        {
            List<long> ids = [];
            foreach (var text in (string[])["first", "second", "third"])
            {
                await cluster.Operator.InsistAsync("topics create orders");
                ids.Add((await a.TopicsAsync())[0].TopicId);
                await a.AppendAsync("orders-0", text);
                if (text != "third")
                {
                    await cluster.ExpectAsync("topics delete orders --yes");
                }
            }

            var deleted = (await a.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics![^1];
            var listed = await cluster.Operator.RunAsync("topics --deleted");
            Assert.EndsWith(InWords.Time(deleted.RestorableUntil), listed.Row($"orders {ids[1]} "), StringComparison.Ordinal);
            var writes = Tap.Watch(cluster.A.Gateways[0], Writes);

            await cluster.ExpectAsync("topics restore orders", 1, "--replace");
            Assert.Empty(writes.Requests);
            await cluster.ExpectAsync("topics restore orders --replace --yes");
            await cluster.ExpectAsync($"topics restore orders --id {ids[0]} --as old");

            Assert.Equal([new DeleteTopic("orders", ids[2]), new RestoreTopic("orders", ids[1])], CommandsOf(writes.Requests[0]));
            Assert.Equal("second", await a.TextsAsync("orders-0"));
            Assert.Equal("first", await a.TextsAsync("old-0"));
        });

    [Theory]
    [ExtraData("Shop.Orders")]
    [InlineData("k.orders")]
    public Task A_topic_is_known_by_its_kafka_name_and_offsets(string name) => RunAsync(async (cluster, a) =>
    {
        var created = await cluster.ExpectAsync($"topics create {name} --config retention.ms=7d --config retention.bytes=1GB");
        var (producer, _) = await Producer.InitAsync(new KafkaClient(cluster, "producer", new ClientOptions()));
        await producer.SendAsync(name, 0, new Message(-1, "k", "one"), new Message(-1, "k", "two"));
        var topic = Assert.Single(await a.TopicsAsync());

        var shown = await cluster.Operator.RunAsync($"topics {name}");
        var json = JsonNode.Parse(await cluster.ExpectAsync($"topics {topic.Name} --json"))!;
        await cluster.ExpectAsync($"topics {name} --internals", 0, topic.Partitions[0].Channel);
        string[] texts =
        [
            created,
            shown.Output,
            await cluster.ExpectAsync("topics list", 0, $"\n{name} "),
            await cluster.ExpectAsync($"topics create {name}", 1, $"'{name}' exists"),
            await cluster.ExpectAsync($"topics alter {name} --partitions 2"),
            await cluster.ExpectAsync($"topics alter {name} --partitions 1", 1, name),
            await cluster.ExpectAsync($"topics delete {name} --yes"),
            await cluster.ExpectAsync("topics list --deleted", 0, name),
            await cluster.ExpectAsync($"topics {name}", 1, $"there is no topic {name}."),
            await cluster.ExpectAsync($"topics restore {name}"),
        ];

        Every.Item(texts, text => Assert.DoesNotContain(topic.Name, text, StringComparison.Ordinal));
        shown.Row("0 a-node1 1 of 1 0 2 ");
        Assert.Equal(("604800000", "1000000000"), (topic.Config["retention.ms"], topic.Config["retention.bytes"]));
        Assert.Equal($"{topic.Name} {name} 2", $"{json["name"]} {json["kafkaName"]} {json["partitions"]![0]!["endOffset"]}");
    });

    private static IReadOnlyList<MetadataCommand> CommandsOf(TappedRequest write) => write.BodyAs<MetadataCommandsRequest>().Commands!;

    private static Task RunAsync(Func<TestCluster, RegionClient, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, cluster => test(cluster, cluster.A.Client));
}
