using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Produce;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Baton.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Who sees several brokers when <c>Kafka:BrokerIds</c> is not set.</summary>
public sealed class ProducerSpreadTests : IAsyncLifetime
{
    private const int Partitions = 18;

    private readonly ShiftedTime _time = new();
    private KafkaScene _scene = null!;
    private volatile Task _appendsWaitFor = Task.CompletedTask;
    private bool _isPaced = true;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _scene.DisposeAsync();

    [Theory]
    [InlineData("confluent-kafka-dotnet", "rdkafka", "wide", true, 16)]
    [InlineData("confluent-kafka-dotnet", "rdkafka", "wide", false, 1)]
    [InlineData("confluent-kafka-dotnet", "rdkafka", "small", true, 1)]
    [InlineData("confluent-kafka-dotnet", "admin", "wide", true, 1)]
    [InlineData("apache-kafka-java", "producer-1", "wide", true, 1)]
    public async Task Only_an_idempotent_librdkafka_that_writes_to_a_wide_topic_sees_more_brokers(
        string software, string clientId, string topic, bool isIdempotent, int brokers)
    {
        await StartAsync();
        using var client = await ConnectAsync(software, clientId);
        Assert.Single((await MetadataAsync(client)).Brokers);

        await client.AskAsync<ProduceRequest, ProduceResponse>(Produce(topic, 0, isIdempotent ? 0 : null));

        Assert.Equal(brokers, (await MetadataAsync(client)).Brokers.Count);
        using var another = await ConnectAsync(software, clientId);
        Assert.Single((await MetadataAsync(another)).Brokers);
    }

    [Theory]
    [InlineData("Kafka:BrokerIds", "", true, 16)]
    [InlineData("Kafka:BrokerIds", "", false, 1)]
    [InlineData("Kafka:BrokerIds", "1", true, 1)]
    [InlineData("Kafka:BrokerIds", "3", true, 3)]
    [InlineData("Kafka:AdvertisedHost", "127.0.0.2", true, 1)]
    public async Task A_setting_wins_and_an_unpaced_cluster_or_an_IP_address_has_one_id(string key, string value, bool isPaced, int brokers)
    {
        _isPaced = isPaced;
        await StartAsync((key, value));
        using var client = await ConnectAsync();

        var errors = await ProduceAtOnceAsync(client, (0, 0), (6, 0), (12, 0));

        Assert.Equal(brokers, (await MetadataAsync(client)).Brokers.Count);
        Assert.Equal(brokers == 16 ? 1 : 0, errors.Count(e => e != KafkaError.None));
    }

    [Fact]
    public async Task A_producer_that_mixes_brokers_is_redirected_once_in_an_interval_and_keeps_its_order()
    {
        await StartAsync();
        using var client = await ConnectAsync();

        Assert.Equal(
            [KafkaError.None, KafkaError.NotLeaderOrFollower, KafkaError.RequestTimedOut, KafkaError.None],
            await ProduceAtOnceAsync(client, (0, 0), (6, 0), (6, 1), (12, 0)));
        Assert.Empty(_scene.Logs["wide-6"].Batches);
        Assert.All(await ProduceAtOnceAsync(client, (0, 1), (6, 0), (6, 1)), e => Assert.Equal(KafkaError.None, e));
        Assert.Equal([0, 1], _scene.Logs["wide-6"].Batches.Select(b => RecordBatch.First(b).FirstSequence));

        _time.Skip(SpreadState.RedirectInterval);

        Assert.All(await ProduceAtOnceAsync(client, (6, 2), (7, 0)), e => Assert.Equal(KafkaError.None, e));
        Assert.Equal([KafkaError.None, KafkaError.NotLeaderOrFollower], await ProduceAtOnceAsync(client, (0, 2), (6, 3)));
    }

    [Theory]
    [InlineData(true, "localhost", 3)]
    [InlineData(false, "localhost", 1)]
    [InlineData(true, "127.0.0.1", 1)]
    public async Task Librdkafka_uses_more_connections_only_with_idempotence_and_a_certificate_for_their_host(
        bool isIdempotent, string host, int connections)
    {
        using var certificate = new NewCertificate(host);
        await StartAsync(("Kafka:AdvertisedHost", host), ("Kafka:Certificate", certificate.Pem));
        var clients = new Clients(_scene.Servers, certificate.RootFile);
        using var producer = clients.Producer(c => c.EnableIdempotence = isIdempotent);
        using var admin = new Confluent.Kafka.DependentAdminClientBuilder(producer.Handle).Build();
        var open = _scene.Gateway.Services.GetRequiredService<OpenConnections>();

        var rounds = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                var sent = from p in Enumerable.Range(0, Partitions)
                           from n in Enumerable.Range(0, 2)
                           let result = producer.ProduceAsync(new Confluent.Kafka.TopicPartition("wide", p), Clients.Message("m"))
                           select ((2L * rounds) + n, result);
                foreach (var (offset, result) in sent.ToList())
                {
                    Assert.Equal(offset, (await result).Offset.Value);
                }

                rounds++;
                return rounds >= 10 && open.Count >= connections;
            },
            "the producer has its connections");

        // This request does not allow topics to be created, like a consumer's.
        var leaders = admin.GetMetadata(TimeSpan.FromMinutes(1)).Topics.Single(t => t.Topic == "wide").Partitions.Select(p => p.Leader);
        Assert.Equal(connections, leaders.Distinct().Count());
        Assert.Empty(clients.Errors);
    }

    private static Task<MetadataResponse> MetadataAsync(RawClient client) =>
        client.AskAsync<MetadataRequest, MetadataResponse>(new([new("wide"), new("small")]));

    private static ProduceRequest Produce(string topic, int partition, int? sequence) =>
        new(null, -1, 30_000, [new(topic, [new(partition, ProduceTests.Batch(timestamp: 1, sequence))])]);

    /// <summary>The node responds only when the gateway has read all the batches.</summary>
    private async Task<List<KafkaError>> ProduceAtOnceAsync(RawClient client, params (int Partition, int Sequence)[] batches)
    {
        var released = new TaskCompletionSource();
        _appendsWaitFor = released.Task;
        foreach (var (partition, sequence) in batches)
        {
            await client.SendAsync(Produce("wide", partition, sequence));
        }

        var marker = $"marker-{Guid.NewGuid():N}";
        await client.SendAsync(new MetadataRequest([new(marker)], AllowAutoTopicCreation: false));
        await Eventually.HoldsAsync(
            () => _scene.Node.Received.Any(r => r.Path.EndsWith(marker, StringComparison.Ordinal)), "the gateway has read the batches");
        released.SetResult();
        var errors = new List<KafkaError>();
        foreach (var _ in batches)
        {
            errors.Add((await client.ReadAsync<ProduceRequest, ProduceResponse>()).Topics[0].Partitions[0].Error);
        }

        await client.ReadAsync<MetadataRequest, MetadataResponse>();
        return errors;
    }

    private async Task<RawClient> ConnectAsync(string software = "librdkafka", string clientId = "rdkafka")
    {
        var client = await RawClient.ConnectAsync(_scene.Port);
        client.ClientId = clientId;
        await client.CallAsync(new ApiVersionsRequest(software, "2.16.0"));
        await MetadataAsync(client);
        return client;
    }

    private async Task StartAsync(params (string Key, string Value)[] settings)
    {
        _scene = await KafkaScene.StartAsync(_time, settings);
        _scene.Fault = RespondAsync;
        _scene.Change([new CreateTopic("wide", Partitions, 1), new CreateTopic("small", 5, 1)]);
    }

    private async Task<bool> RespondAsync(HttpContext context, ReceivedRequest request)
    {
        if (request.Path == "/metadata/role")
        {
            await context.Response.WriteAsJsonAsync(new MirrorRoleView("a", "a", 1, "a", []) { IsPaced = _isPaced }, BatonJson.Options);
            return true;
        }

        if (request.Path.EndsWith("/messages", StringComparison.Ordinal))
        {
            await _appendsWaitFor;
        }

        return false;
    }
}
