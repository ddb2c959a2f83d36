using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Gateway.Kafka.Produce;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>Who sees several brokers when <c>Kafka:BrokerIds</c> is not set.</summary>
public sealed class ProducerSpreadTests
{
    private const int Partitions = 18;

    private static readonly string[] Unpaced = ["Wal:WritesPerSecond=0"];
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(1);

    [Fact, Tier(Tier.Nightly)]
    public Task Only_an_idempotent_librdkafka_that_writes_to_a_wide_topic_sees_more_brokers() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        await s.CreateTopicAsync("small", 5);
        (string Software, string ClientId, string Topic, bool IsIdempotent, int Brokers)[] cases =
        [
            ("confluent-kafka-dotnet", "rdkafka", "wide", true, 16),
            ("confluent-kafka-dotnet", "rdkafka", "wide", false, 1),
            ("confluent-kafka-dotnet", "rdkafka", "small", true, 1),
            ("confluent-kafka-dotnet", "admin", "wide", true, 1),
            ("apache-kafka-java", "producer-1", "wide", true, 1),
        ];
        foreach (var row in cases)
        {
            using var client = await ConnectAsync(s, row.Software, row.ClientId);
            Assert.Equal((row, 1), (row, await BrokersAsync(client)));

            await client.WriteAsync(row.IsIdempotent ? Idempotent(0) : Plain(), 0, row.Topic);

            Assert.Equal(row, row with { Brokers = await BrokersAsync(client) });
            using var another = await ConnectAsync(s, row.Software, row.ClientId);
            Assert.Equal((row, 1), (row, await BrokersAsync(another)));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_setting_wins_and_an_IP_address_has_one_id() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        (string Setting, int Brokers, int Redirected)[] cases =
        [
            ("Kafka:BrokerIds=", 16, 1),
            ("Kafka:BrokerIds=1", 1, 0),
            ("Kafka:BrokerIds=3", 3, 0),
            ("Kafka:AdvertisedHost=127.0.0.2", 1, 0),
        ];
        foreach (var row in cases)
        {
            await s.Gateway.RestartWithAsync(row.Setting);
            using var client = await ConnectAsync(s);

            var errors = await ProduceAtOnceAsync(s, client, (0, 0), (6, 0), (12, 0));

            Assert.Equal(row, (row.Setting, await BrokersAsync(client), errors.Count(error => error != KafkaError.None)));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unpaced_cluster_that_responds_quickly_shows_one_id() => KafkaScenario.RunAsync(Unpaced, async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        using var client = await ConnectAsync(s);

        Every.Item(await ProduceAtOnceAsync(s, client, (0, 0), (6, 0), (12, 0)), error => Assert.Equal(KafkaError.None, error));

        Assert.Equal(1, await BrokersAsync(client));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unpaced_cluster_spreads_a_producer_with_a_backlog_and_keeps_its_order() => KafkaScenario.RunAsync(Unpaced, async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        using var first = await ConnectAsync(s);
        Every.Item(await ProduceSlowlyAsync(s, first, (0, 0), (6, 0)), error => Assert.Equal(KafkaError.None, error));

        Assert.Equal(
            [KafkaError.None, KafkaError.NotLeaderOrFollower, KafkaError.RequestTimedOut],
            await ProduceSlowlyAsync(s, first, (0, 1), (6, 1), (6, 2)));
        Assert.Equal(16, await BrokersAsync(first));
        Assert.Equal([0], await s.WrittenAsync(6, "wide"));

        // The producer may ask for Metadata on its new connection too.
        using var second = await ConnectAsync(s);
        Assert.Equal([KafkaError.None], await ProduceSlowlyAsync(s, second, (6, 1)));
        Assert.Equal([KafkaError.None], await ProduceSlowlyAsync(s, second, (6, 2)));
        Assert.Equal(16, await BrokersAsync(second));
        Assert.Equal([0, 1, 2], await s.WrittenAsync(6, "wide"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("librdkafka", false)]
    [InlineData("apache-kafka-java", true)]
    public Task A_backlog_spreads_no_other_producer(string software, bool isIdempotent) => KafkaScenario.RunAsync(Unpaced, async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        using var client = await ConnectAsync(s, software);
        for (var sequence = 0; sequence < 3; sequence++)
        {
            var batch = isIdempotent ? Idempotent(sequence) : Plain(sequence);
            var held = s.Node.HoldResponses(s.Cluster.AdvanceAsync(Slow));
            var errors = await ErrorsOfAsync(Enumerable.Range(0, Partitions).Select(index => client.WriteAsync(batch, index, "wide")));
            held.Remove();

            Every.Item(errors, error => Assert.Equal(KafkaError.None, error));
        }

        Assert.Equal(1, await BrokersAsync(client));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("Wal:WritesPerSecond=0")]
    [InlineData("Wal:WritesPerSecond=30")]
    public Task A_producer_whose_requests_are_admitted_one_at_a_time_is_spread(string pacing) =>
        KafkaScenario.RunAsync([pacing, "Kafka:MaxBatchesInFlight=1"], async s =>
        {
            await s.CreateTopicAsync("wide", Partitions);
            using var client = await ConnectAsync(s);

            Assert.Contains(KafkaError.NotLeaderOrFollower, await ProduceSlowlyAsync(s, client, (0, 0), (6, 0), (12, 0)));

            Assert.Equal(16, await BrokersAsync(client));
        });

    [Fact]
    public Task A_producer_that_mixes_brokers_is_redirected_once_in_an_interval_and_keeps_its_order() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("wide", Partitions);
        using var client = await ConnectAsync(s);

        Assert.Equal(
            [KafkaError.None, KafkaError.NotLeaderOrFollower, KafkaError.RequestTimedOut, KafkaError.None],
            await ProduceAtOnceAsync(s, client, (0, 0), (6, 0), (6, 1), (12, 0)));
        Assert.Empty(await s.WrittenAsync(6, "wide"));
        Every.Item(await ProduceAtOnceAsync(s, client, (0, 1), (6, 0), (6, 1)), error => Assert.Equal(KafkaError.None, error));
        Assert.Equal([0, 1], await s.WrittenAsync(6, "wide"));

        await s.Cluster.AdvanceAsync(SpreadState.RedirectInterval);

        Every.Item(await ProduceAtOnceAsync(s, client, (6, 2), (7, 0)), error => Assert.Equal(KafkaError.None, error));
        Assert.Equal([KafkaError.None, KafkaError.NotLeaderOrFollower], await ProduceAtOnceAsync(s, client, (0, 2), (6, 3)));
    });

    [Fact]
    public Task A_producer_of_many_small_topics_is_spread_and_a_new_topic_does_not_redirect_it() => KafkaScenario.RunAsync(async s =>
    {
        var topics = Enumerable.Range(10, 18).Select(n => $"table{n}").ToList();
        foreach (var topic in topics)
        {
            await s.CreateTopicAsync(topic);
        }

        using var first = await ConnectAsync(s);
        Assert.Contains(KafkaError.NotLeaderOrFollower, await ErrorsOfAsync(topics.Select(t => first.WriteAsync(Idempotent(0), 0, t))));

        // The connection to the second broker carries only one run.
        using var second = await ConnectAsync(s);
        await WriteRunAsync(sequence: 1);
        var metadata = await second.CallAsync<MetadataResponse>(new MetadataRequest(null));
        Assert.Equal([6, 6, 6], metadata.Topics.CountBy(t => t.Partitions[0].Replicas[0]).Select(leader => leader.Value));

        await s.CreateTopicAsync("another", 3);
        await WriteRunAsync(sequence: 2);

        async Task WriteRunAsync(int sequence) => Every.Item(
            await ErrorsOfAsync(topics[6..12].Select(t => second.WriteAsync(Idempotent(sequence), 0, t))),
            error => Assert.Equal(KafkaError.None, error));
    });

    [Fact]
    public Task A_producer_with_a_full_window_gets_more_ids_and_another_gateway_follows() => KafkaScenario.RunAsync(async s =>
    {
        // Three runs of one usual id.
        int[] partitions = [.. Enumerable.Range(0, 198).Where(partition => partition % 96 < 6)];
        var sequences = new int[198];
        await s.CreateTopicAsync("wide", sequences.Length);
        (string Setting, int Brokers, bool IsRedirected)[] cases =
        [
            ("Kafka:BrokerIds=", 64, true),
            ("Kafka:BrokerIds=16", 16, false),
            ("Kafka:AdvertisedHost=kafka", 32, true),
            ("Kafka:MaxConnections=3", 16, false),
        ];
        foreach (var row in cases)
        {
            await s.Gateway.RestartWithAsync(row.Setting);
            using var client = await ConnectAsync(s);
            var isRedirected = false;
            for (var sent = 0; sent < 150 && !isRedirected; sent += 5)
            {
                isRedirected = !await WriteAsync(client, [.. Enumerable.Range(sent, 5).Select(n => partitions[n % partitions.Length])]);
            }

            Assert.Equal(row, (row.Setting, await BrokersAsync(client), isRedirected));
        }

        // This gateway never sees a full window.
        await s.Gateway.RestartWithAsync("Kafka:BrokerIds=");
        using var first = await ConnectAsync(s);
        using var second = await ConnectAsync(s);
        for (var round = 0; round < 4; round++)
        {
            Assert.True(await WriteAsync(first, [0, 1, 2]) && await WriteAsync(second, [96, 97, 98]));
        }

        Assert.Equal((64, 64), (await BrokersAsync(first), await BrokersAsync(second)));

        async Task<bool> WriteAsync(KafkaConnection client, int[] some)
        {
            var errors = await ProduceAtOnceAsync(s, client, [.. some.Select(partition => (partition, sequences[partition]))]);
            foreach (var (partition, error) in some.Zip(errors))
            {
                sequences[partition] += error == KafkaError.None ? 1 : 0;
            }

            return !errors.Contains(KafkaError.NotLeaderOrFollower);
        }
    });

    private static async Task<int> BrokersAsync(KafkaConnection client) =>
        (await client.CallAsync<MetadataResponse>(new MetadataRequest(null))).Brokers.Count;

    /// <summary>The node responds only when the gateway has read all the batches.</summary>
    private static Task<List<KafkaError>> ProduceAtOnceAsync(
        KafkaScenario s, KafkaConnection client, params (int Partition, int Sequence)[] batches) =>
        ProduceAsync(s, client, Moment, batches);

    private static Task<List<KafkaError>> ProduceSlowlyAsync(
        KafkaScenario s, KafkaConnection client, params (int Partition, int Sequence)[] batches) =>
        ProduceAsync(s, client, Slow, batches);

    private static async Task<List<KafkaError>> ProduceAsync(
        KafkaScenario s, KafkaConnection client, TimeSpan latency, (int Partition, int Sequence)[] batches)
    {
        var held = s.Node.HoldResponses(s.Cluster.AdvanceAsync(latency));
        var errors = await ErrorsOfAsync(batches.Select(batch => client.WriteAsync(Idempotent(batch.Sequence), batch.Partition, "wide")));
        held.Remove();
        return errors;
    }

    private static async Task<KafkaConnection> ConnectAsync(KafkaScenario s, string software = "librdkafka", string clientId = "rdkafka")
    {
        var client = await s.ConnectAsync(new() { Software = software });
        client.ClientId = clientId;
        await BrokersAsync(client);
        return client;
    }
}
