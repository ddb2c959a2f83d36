using System.Diagnostics;
using Baton.Core.Cluster.Operations;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A stateful exactly-once application returns to moments at which it was busy, and goes on counting from each.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ApplicationRestoreTests(KafkaCluster fixture, ITestOutputHelper output) : IClassFixture<KafkaCluster>
{
    private const int Partitions = 2, Keys = 8;

    [Fact, Tier(Tier.Nightly)]
    public Task Counts_are_exact_after_restores_to_two_random_times() => RunAsync(restores: 2);

    [Fact, Tier(Tier.Nightly)]
    public Task Counts_are_exact_after_restores_to_twenty_random_times() => RunAsync(restores: 20);

    private static string KeyOf(string value) => value.Split(':')[0];

    private List<string> Read(string topic)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = $"{fixture.Cluster.Kafka}",
            GroupId = "auditor",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchWaitMaxMs = 50,
        };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        var (values, ended) = (new List<string>(), new HashSet<int>());
        while (ended.Count < Partitions)
        {
            var result = consumer.Consume(TwoClusters.Patience) ?? throw new TimeoutException($"Topic {topic} has no end.");
            if (result.IsPartitionEOF)
            {
                ended.Add(result.Partition);
            }
            else
            {
                values.Add(result.Message.Value);
            }
        }

        return values;
    }

    private async Task RunAsync(int restores)
    {
        var (cluster, random, clock) = (fixture.Cluster, new Random(Seeds.First), Stopwatch.StartNew());
        var (clicks, counts) = ($"clicks{restores}", $"counts{restores}");
        await cluster.RunAsync(new CreateTopic(clicks, Partitions), new CreateTopic(counts, Partitions));
        using var warnings = new LogLines();
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = $"{cluster.Kafka}", EnableIdempotence = true, LingerMs = 0 }).Build();
        await using var counter = new ExactlyOnceCounter($"{cluster.Kafka}", clicks, counts, warnings);
        await counter.DeployAsync();
        await ClickAndAssertAsync(Keys);
        var began = DateTimeOffset.UtcNow;
        var busyFor = await ClickAndAssertAsync(600) - began;

        for (var i = 0; i < restores; i++)
        {
            await counter.DisposeAsync();
            var at = began + (busyFor * random.NextDouble());
            var started = await cluster.Client.RestoreAsync(
                new(clicks, at, Replace: true) { OtherTopics = [counts, $"count-{clicks}-counts-changelog"] }, default);
            var operation = await cluster.Client.OperationEndedAsync(started.Value.OperationId, TwoClusters.Patience, default);
            Assert.True(operation.Status == OperationStatus.Succeeded, operation.Error?.Detail);
            var (inputs, outputs) = ((await ReadAsync(clicks)).Count, (await ReadAsync(counts)).Count);
            output.WriteLine($"{clock.Elapsed.TotalSeconds:0} s: restored {inputs} inputs and {outputs} counts of {at:O}");

            await counter.DeployAsync();
            await ClickAndAssertAsync(Keys);
        }

        Task<List<string>> ReadAsync(string topic) => Task.Run(() => Read(topic));

        // Returns the time of the last click. Each key's input must be counted as 1, 2, 3 and so on.
        async Task<DateTimeOffset> ClickAndAssertAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                await producer.ProduceAsync(clicks, new() { Key = $"key{i % Keys}", Value = $"key{i % Keys}:" });
            }

            var (clickedAt, inputs) = (DateTimeOffset.UtcNow, await ReadAsync(clicks));
            List<string> counted = [];
            await MirrorClient.UntilAsync("the input is counted", async () => (counted = await ReadAsync(counts)).Count >= inputs.Count);
            Every.Item(inputs.GroupBy(KeyOf, StringComparer.Ordinal), key => Assert.Equal(
                key.Select((_, i) => $"{key.Key}:{i + 1}"), counted.Where(value => KeyOf(value) == key.Key), StringComparer.Ordinal));
            return clickedAt;
        }
    }
}
