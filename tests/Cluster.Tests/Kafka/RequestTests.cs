using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Produce, Fetch and Metadata in situations that a real client does not bring about on demand.</summary>
public sealed class RequestTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Batches_with_acks_0_are_written_although_their_producer_has_disconnected() => KafkaScenario.RunAsync(async s =>
    {
        const int Count = 200;
        await s.CreateTopicAsync("t");

        for (var i = 0; i < Count; i++)
        {
            s.Client.Send(Produce(0, Batch()) with { Acks = 0 });
        }

        s.Client.Dispose();

        await s.Cluster.EventuallyAsync("all are written", async () => (await s.Http.ReadAsync("t-0")).Count == Count);
    });

    [Fact]
    public Task A_batch_of_an_idempotent_producer_is_not_written_if_the_one_before_it_was_not() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var corrupt = Batch(producer: new ProducerId(7, 0));
        corrupt[^1] ^= 1;

        // Both are queued at the gateway before the first is rejected.
        s.Node.Pause(TimeSpan.FromMilliseconds(100));
        var errors = await Task.WhenAll(
            s.Client.ErrorsAsync(Produce(0, corrupt)), s.Client.ErrorsAsync(Produce(0, Batch(producer: new(7, 0), sequence: 1))));

        Assert.Equal([KafkaError.CorruptMessage, KafkaError.RequestTimedOut], errors.Select(e => e.Single()));
        Assert.Empty(await s.Http.ReadAsync("t-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_fails_again_and_again_costs_no_message_no_error_and_no_order() => KafkaScenario.RunAsync(async s =>
    {
        const int Count = 40, InFlight = 5;
        await s.CreateTopicAsync("t", partitions: 2);
        var appends = 0;
        LinkTap.Batches(s.Node, async (_, node) =>
        {
            var turn = ++appends % 13;
            if (turn is 1 or 4 or 7)
            {
                var code = turn == 1 ? ApiErrorCode.Unavailable : turn == 4 ? ApiErrorCode.NotLeader : ApiErrorCode.Internal;
                throw new ApiException(code, "a fault of the test");
            }

            var response = await node();
            if (turn == 10)
            {
                s.Node.Links.Reset();
            }

            return response;
        });

        foreach (var (partition, producer) in new (int, ProducerId?)[] { (0, null), (1, new(7, 0)) })
        {
            foreach (var sequences in Enumerable.Range(0, Count).Chunk(InFlight))
            {
                var produces = sequences.Select(i => s.Client.ErrorsAsync(Produce(partition, Batch($"{i}", producer, i))));
                Assert.Empty((await Task.WhenAll(produces)).SelectMany(errors => errors));
            }

            Assert.Equal(string.Join(' ', Enumerable.Range(0, Count)), await s.Http.TextsAsync($"t-{partition}"));
        }

        Assert.True(appends > 2 * Count);
    });

    [Fact]
    public Task A_fetch_returns_no_more_than_its_maximum_except_for_the_first_batch() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", partitions: 2);
        var batch = Batch(new string('v', 1_000));
        foreach (var partition in (int[])[0, 1, 1])
        {
            Assert.Empty(await s.Client.ErrorsAsync(Produce(partition, batch)));
        }

        var one = batch.Length;
        Assert.Equal([one, 0], (await FetchAsync(s.Client, "t", maxBytes: 1)).Select(p => p.Records.Length));
        Assert.Equal([one, one], (await FetchAsync(s.Client, "t", maxBytes: (3 * one) - 1)).Select(p => p.Records.Length));
    });

    [Fact]
    public Task Without_a_metadata_leader_no_partition_is_unknown_and_no_topic_vanishes() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.CallAsync<MetadataResponse>(new MetadataRequest(null));

        s.Node.KillForNow();

        Assert.Equal([KafkaError.None, KafkaError.None], (await FetchAsync(s.Client, "new", maxBytes: 1)).Select(p => p.Error));
        Assert.Equal("t", (await s.Client.CallAsync<MetadataResponse>(new MetadataRequest(null))).Topics.Single().Name);
    });

    private static byte[] Batch(string value = "v", ProducerId? producer = null, int sequence = 0) =>
        Batches.Write([new(-1, "k", value)], VirtualClock.Start, producer, sequence, isTransactional: false);

    private static ProduceRequest Produce(int partition, byte[] batch) => new(null, -1, 30_000, [new("t", [new(partition, batch)])]);

    private static async Task<IReadOnlyList<FetchedPartition>> FetchAsync(KafkaConnection client, string topic, int maxBytes)
    {
        FetchPartition[] partitions = [new(0, -1, 0, -1, -1, int.MaxValue), new(1, -1, 0, -1, -1, int.MaxValue)];
        var request = new FetchRequest(-1, 0, 1, maxBytes, 0, 0, -1, [new(topic, partitions)], [], "");
        return (await client.CallAsync<FetchResponse>(request, FetchTopic.FirstVersionById - 1)).Topics[0].Partitions;
    }
}
