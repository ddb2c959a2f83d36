using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Tests.Kafka;
using Baton.Kafka.Messages;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Real clients that were given only the secondary's address.</summary>
[Collection(nameof(RunsAlone))]
public sealed class SecondaryClientsTests(OpenPair pair) : IClassFixture<OpenPair>, IAsyncLifetime
{
    private readonly string _topic = $"t{Guid.NewGuid():N}";

    private string Servers => $"{pair.Secondary.Kafka}";

    private string Channel => $"{_topic}-0";

    public async ValueTask InitializeAsync()
    {
        await pair.Primary.RunAsync(new CreateTopic(_topic, 1, 1));
        await pair.Primary.AppendAsync(Channel, "first");
        await MirrorClient.UntilAsync("the secondary has the message", async () => await pair.Secondary.TextsAsync(Channel) == "first");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact, Tier(Tier.Gate)]
    public Task Librdkafka_with_a_rack_fetches_at_the_secondary_and_goes_on_at_the_primary_when_that_gateway_dies() =>
        AssertFetchesInRackAsync(Librdkafka);

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Java_with_a_rack_fetches_at_the_secondary_and_goes_on_at_the_primary_when_that_gateway_dies() =>
        AssertFetchesInRackAsync(Java);

    [Fact, Tier(Tier.Gate)]
    public Task Librdkafka_gets_end_offsets_that_cover_every_acknowledged_write() => AssertEndOffsetsAsync(Librdkafka);

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Java_gets_end_offsets_that_cover_every_acknowledged_write() => AssertEndOffsetsAsync(Java);

    [Fact, Tier(Tier.Gate)]
    public Task Librdkafka_consumes_and_commits_from_an_offset_with_a_foreign_leader_epoch() => AssertIgnoresEpochAsync(Librdkafka);

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Java_consumes_and_commits_from_an_offset_with_a_foreign_leader_epoch() => AssertIgnoresEpochAsync(Java);

    [Fact, Tier(Tier.Gate)]
    public async Task A_librdkafka_producer_with_acks_0_writes_its_first_message_to_the_primary()
    {
        var clients = new Clients(Servers);
        await using var producer = new ConfluentProducer(clients.Producer(c => (c.Acks, c.AllowAutoCreateTopics) = (Acks.None, false)));
        await AssertWritesAsync(producer);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public async Task A_Java_producer_with_acks_0_writes_its_first_message_to_the_primary()
    {
        await using var producer = ScriptProducer.Java(Servers, "acks=0", "client.id=orders");
        await AssertWritesAsync(producer);
    }

    // It asks a random broker for its leaders, so about half of the producers ask the secondary.
    [Fact, Tier(Tier.Gate), Needs(Tool.KafkaPython)]
    public async Task Kafka_python_producers_that_never_retry_write_their_first_message_to_the_primary()
    {
        for (var offset = 1; offset <= 6; offset++)
        {
            await using var producer = ScriptProducer.Python(Servers, null, "client_id=kafka-python-orders");
            Assert.Equal([$"{offset}"], await producer.SendAsync((_topic, "written")));
        }
    }

    private ConfluentConsumer Librdkafka(ConsumerConfig config) => new(_topic, config);

    private JavaConsumer Java(ConsumerConfig config) => new(_topic, config);

    private ConsumerConfig Config() =>
        new() { BootstrapServers = Servers, GroupId = _topic, AutoOffsetReset = AutoOffsetReset.Earliest, AutoCommitIntervalMs = 100 };

    private async Task AssertFetchesInRackAsync(Func<ConsumerConfig, IPartitionConsumer> start)
    {
        await using var consumer = start(new(Config()) { ClientRack = pair.Secondary.ClusterId });
        Assert.Equal("first", await consumer.ReadAsync());

        // A fetch that already waits at the primary can deliver one of the two records, but not both.
        await MirrorClient.UntilAsync("the consumer reads without a fetch at the primary", async () =>
        {
            var before = (Primary: await pair.Primary.FetchesAsync(), Secondary: await pair.Secondary.FetchesAsync());
            await AssertReadsNextAsync(consumer);
            await AssertReadsNextAsync(consumer);
            return await pair.Primary.FetchesAsync() == before.Primary && await pair.Secondary.FetchesAsync() > before.Secondary;
        });

        await pair.Secondary.KillGatewayAsync();
        try
        {
            await AssertReadsNextAsync(consumer);
        }
        finally
        {
            await pair.Secondary.StartGatewayAsync(default);
        }
    }

    private async Task AssertEndOffsetsAsync(Func<ConsumerConfig, IPartitionConsumer> start)
    {
        var fetches = await pair.Secondary.FetchesAsync();
        await using var consumer = start(Config());
        Assert.Equal("first", await consumer.ReadAsync());

        await pair.WithSlowSecondaryAsync(async () =>
        {
            for (var end = 2; end <= 3; end++)
            {
                await pair.Primary.AppendAsync(Channel, "acknowledged");
                Assert.Equal(end, await consumer.EndOffsetAsync());
            }
        });
        Assert.Equal(fetches, await pair.Secondary.FetchesAsync());
    }

    // A tool that copies a group's offsets from Kafka copies their leader epochs too.
    private async Task AssertIgnoresEpochAsync(Func<ConsumerConfig, IPartitionConsumer> start)
    {
        var commit = new OffsetCommitRequest(_topic, -1, "", null, -1, [new(_topic, [new(0, 1, LeaderEpoch: 37)])]);
        await RawCall.SendAsync<OffsetCommitResponse>(pair.Primary, commit, r => r.Topics[0].Partitions[0].Error);

        await using var consumer = start(Config());
        await AssertReadsNextAsync(consumer);

        using var observer = new Clients(Servers).Consumer(c => c.GroupId = _topic);
        await MirrorClient.UntilAsync(
            "the consumer has committed", () => Task.Run(() => observer.Committed([new(_topic, 0)], TwoClusters.Patience)[0].Offset == 2));
    }

    private async Task AssertReadsNextAsync(IPartitionConsumer consumer)
    {
        var value = $"{Guid.NewGuid()}";
        await pair.Primary.AppendAsync(Channel, value);
        Assert.Equal(value, await consumer.ReadAsync());
    }

    private async Task AssertWritesAsync(IReportingProducer producer)
    {
        // With acks=0 the offset is negative.
        Assert.Matches("^-?[0-9]+$", Assert.Single(await producer.SendAsync((_topic, "written"))));

        await MirrorClient.UntilAsync("the primary has the message", async () => await pair.Primary.TextsAsync(Channel) == "first written");
    }
}
