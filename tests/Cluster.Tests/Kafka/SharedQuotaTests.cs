using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Clients that share a quota get 85 to 110% of it in a minute. Like Java's, they send nothing during a throttle time.</summary>
public sealed class SharedQuotaTests
{
    private const int Small = 4_000, Large = 1_000_000;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), AtOnce = TimeSpan.FromSeconds(1);

    public static TheoryData<int, int> Loads { get; } = new()
    {
        { 1, Small }, { 2, Small }, { 24, Small }, { 100, Small }, { 1, Large }, { 2, Large }, { 24, Large }, { 100, Large },
    };

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Loads))]
    public Task Readers_get_their_quota_in_equal_parts_and_pause_for_seconds_at_most(int clients, int batchBytes) =>
        RunAsync(Quota.Consume, batchBytes, async (s, rate) =>
        {
            for (var bytes = 0; bytes < 2 * rate; bytes += batchBytes)
            {
                Assert.Empty(await s.Client.ErrorsAsync(ThrottlingTests.Produce(batchBytes)));
            }

            var read = await MeasureAsync(s, clients, rate, TimeSpan.Zero, (client, _) => Task.FromResult(() => FetchAsync(s, client)));

            // The first to ask gets the burst.
            Assert.InRange(read.Max() - read.Min(), 0, Math.Max(3 * rate, read.Average() / 2));
            Assert.InRange(read.Count(bytes => bytes > 0), Math.Min(clients, 50 * rate / batchBytes), clients);
        });

    // Each connection's first request is written at once, as in Kafka. So the minute starts after those.
    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(Loads))]
    public Task Writers_get_their_quota_without_a_wait(int clients, int batchBytes) => RunAsync(Quota.Produce, batchBytes, (s, rate) =>
    {
        var request = ThrottlingTests.Produce(batchBytes);
        return MeasureAsync(s, clients, rate, TimeSpan.FromSeconds(10), (client, _) => Task.FromResult(async () =>
        {
            var began = s.Cluster.Now;
            var response = await client.CallAsync<ProduceResponse>(request);
            Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);
            Assert.InRange(s.Cluster.Now - began, TimeSpan.Zero, 5 * AtOnce);
            return (batchBytes, response.ThrottleMs);
        }));
    });

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(Loads))]
    public Task Transactions_commit_their_quota(int clients, int batchBytes) => RunAsync(Quota.Produce, batchBytes, (s, rate) =>
        MeasureAsync(s, clients, rate, TimeSpan.Zero, async (client, index) =>
        {
            var (name, value, sequence) = ($"writer-{index}", new string('v', batchBytes), 0);
            var id = await client.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(name, 300_000));
            Assert.Equal(KafkaError.None, id.Error);
            return async () =>
            {
                var producer = new ProducerId(id.ProducerId, id.ProducerEpoch);
                var batch = Batches.Write([new(-1, "k", value)], VirtualClock.Start, producer, sequence++, isTransactional: true);
                Assert.Empty(await client.ErrorsAsync(new AddPartitionsToTxnRequest(name, producer.Id, producer.Epoch, [new("t", [0])])));
                var response = await client.CallAsync<ProduceResponse>(new ProduceRequest(name, -1, 30_000, [new("t", [new(0, batch)])]));
                Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);

                // Java before 4.0 sleeps for its request timeout, however short the throttle time is.
                await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(response.ThrottleMs > 0 ? 30 : 0));
                var commit = new EndTxnRequest(name, producer.Id, producer.Epoch, true);
                Assert.Equal(KafkaError.None, (await client.CallAsync<EndTxnResponse>(commit, 5 * Minute)).Error);
                return (batchBytes, 0);
            };
        }));

    private static Task RunAsync(string key, int batchBytes, Func<KafkaScenario, int, Task> test)
    {
        var rate = batchBytes == Small ? 10_000 : 800_000;
        return ThrottlingTests.RunAsync(new Quota(key, null, ThrottlingTests.App, rate), s => test(s, rate));
    }

    private static async Task<(int Bytes, int ThrottleMs)> FetchAsync(KafkaScenario s, KafkaConnection client)
    {
        var began = s.Cluster.Now;
        var response = await client.CallAsync<FetchResponse>(ThrottlingTests.Fetch, version: 12);
        Assert.InRange(s.Cluster.Now - began, TimeSpan.Zero, AtOnce);
        Assert.InRange(response.ThrottleMs, 0, 2_000);
        return (response.Topics.Sum(topic => topic.Partitions.Sum(partition => partition.Records.Length)), response.ThrottleMs);
    }

    /// <summary>Has each client repeat its step, and returns the bytes of each in the minute after <paramref name="warmUp"/>.</summary>
    private static async Task<int[]> MeasureAsync(
        KafkaScenario s,
        int clients,
        int rate,
        TimeSpan warmUp,
        Func<KafkaConnection, int, Task<Func<Task<(int Bytes, int ThrottleMs)>>>> startAsync)
    {
        var start = s.Cluster.Now + warmUp;
        var moved = await Task.WhenAll(Enumerable.Range(0, clients).Select(async index =>
        {
            using var client = await s.ConnectAsync(new() { ClientId = ThrottlingTests.App });
            var (stepAsync, total) = (await startAsync(client, index), 0);
            while (s.Cluster.Now < start + Minute)
            {
                var (bytes, throttleMs) = await stepAsync();
                total += s.Cluster.Now >= start && s.Cluster.Now < start + Minute ? bytes : 0;
                await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(throttleMs));
            }

            return total;
        }));

        Assert.InRange(moved.Sum() / (rate * Minute.TotalSeconds), 0.85, 1.1);
        return moved;
    }
}
