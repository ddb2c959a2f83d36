using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>No batch of an idempotent producer overtakes another, and no producer gets a fatal error that it has not earned.</summary>
public sealed class SequenceTests
{
    private static readonly ClientOptions Librdkafka = new() { Software = "librdkafka" };
    private static readonly string[] ForgetsSoon = ["Node:ProducerIdExpirationMs=1000", "Node:CleanupIntervalMs=500"];

    [Fact, Tier(Tier.Nightly)]
    public Task Behind_a_rejected_batch_a_producer_is_out_of_order_until_it_fills_the_gap() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 1, "cleanup.policy=compact");
        byte[][] batches = [Idempotent(0), Idempotent(1, hasKey: false), Idempotent(2)];

        Assert.Equal(
            [KafkaError.None, KafkaError.InvalidRecord, KafkaError.OutOfOrderSequenceNumber],
            await ErrorsOfAsync(batches.Select(batch => s.Client.WriteAsync(batch))));
        Assert.Equal(1, (await s.Client.WriteAsync(Idempotent(1))).BaseOffset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_is_marked_as_pipelined_while_the_one_before_it_has_no_response() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var sent = s.Node.HoldResponses(s.Cluster.AdvanceAsync(Moment));

        var written = await Task.WhenAll(s.Client.WriteAsync(Idempotent(0)), s.Client.WriteAsync(Idempotent(1)));
        await s.Client.WriteAsync(Idempotent(2));

        Assert.Equal([0, 1], written.Select(result => result.BaseOffset));
        Assert.Equal([false, true, false], sent.Requests.Select(batch => batch.Header.IsPipelined));
    });

    [Fact]
    public Task A_batch_that_arrives_after_its_predecessor_has_failed_does_not_start_its_producer() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");

        Assert.Equal(KafkaError.CorruptMessage, (await s.Client.WriteAsync(Damaged(0))).Error);

        Assert.Equal([KafkaError.RequestTimedOut, KafkaError.None, KafkaError.None], await InTurnAsync(s.Client, 0, [1, 0, 1]));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_client_that_can_overtake_retries_from_its_oldest_batch_before_it_may_skip_sequences() => KafkaScenario.RunAsync(async s =>
    {
        (string Software, int[] Retried)[] cases =
            [("librdkafka", [0, 1]), ("librdkafka", [1, 2]), ("apache-kafka-java", [0, 1]), ("named-by-its-application", [0, 1])];
        await s.CreateTopicAsync("t", cases.Length);
        foreach (var (partition, (software, retried)) in cases.Index())
        {
            s.Cluster.Log.Write("test", $"{software} retries from {retried[0]}");
            using var client = await s.ConnectAsync(new() { Software = software });

            Assert.Equal([KafkaError.RequestTimedOut, KafkaError.RequestTimedOut], await InTurnAsync(client, partition, [1, 2]));

            Assert.Equal([KafkaError.None, KafkaError.None], await InTurnAsync(client, partition, retried));
            Assert.Equal(retried, await s.WrittenAsync(partition));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_batch_overtakes_a_failed_one_of_a_forgotten_producer_however_late_it_arrives() =>
        KafkaScenario.RunAsync(ForgetsSoon, async s =>
        {
            await s.CreateTopicAsync("t", 2);
            await Task.WhenAll(RunAsync(0, "librdkafka", KafkaError.RequestTimedOut), RunAsync(1, "", KafkaError.OutOfOrderSequenceNumber));

            async Task RunAsync(int partition, string software, KafkaError error)
            {
                using var client = await s.ConnectAsync(new() { Software = software });
                await WriteAndForgetAsync(s, client, partition);
                await client.WriteAsync(Damaged(1), partition);

                foreach (var sequence in (int[])[2, 3])
                {
                    await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
                    Assert.Equal([error], await InTurnAsync(client, partition, [sequence]));
                }

                await InTurnAsync(client, partition, [1, 2, 3]);
                Assert.Equal([0, 1, 2, 3], await s.WrittenAsync(partition));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_forgotten_producer_continues_at_once_on_its_connection_but_cannot_overtake_a_batch_on_another() =>
        KafkaScenario.RunAsync(ForgetsSoon, async s =>
        {
            await s.CreateTopicAsync("t", 2);
            using var client = await s.ConnectAsync(Librdkafka);
            await Task.WhenAll(WriteAndForgetAsync(s, client, 0), WriteAndForgetAsync(s, client, 1));

            Assert.Equal([KafkaError.None], await InTurnAsync(client, 0, [1]));
            Assert.Equal([KafkaError.RequestTimedOut, KafkaError.None, KafkaError.None], await InTurnAsync(client, 1, [2, 1, 2]));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_client_that_was_sent_to_another_cluster_and_returns_with_later_sequences_gets_no_fatal_error() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            var pair = new Pair(cluster);
            await cluster.Operator.InsistAsync("topics create t -c a");
            await pair.AttachAndVerifyAsync();
            using var client = await cluster.ConnectAsync(cluster.B);
            Assert.Equal([KafkaError.NotLeaderOrFollower], await InTurnAsync(client, 0, [0]));

            await pair.SwitchOverAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

            Assert.Equal([KafkaError.RequestTimedOut, KafkaError.None], await InTurnAsync(client, 0, [50, 50]));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_producer_goes_on_in_a_recreated_topic_although_the_old_one_has_acknowledged_a_later_batch() =>
        KafkaScenario.RunAsync(["Kafka:HoldMs=100"], async s =>
        {
            await s.CreateTopicAsync("t");
            using var client = await s.ConnectAsync(Librdkafka);
            var lost = LinkTap.Batches(s.Node, async (_, node) =>
            {
                await node();
                throw new ApiException(ApiErrorCode.Internal, "the response is lost");
            });
            Assert.Equal([KafkaError.RequestTimedOut], await InTurnAsync(client, 0, [0]));
            lost.Remove();
            Assert.Equal([KafkaError.None], await InTurnAsync(client, 0, [1]));

            await RecreateAsync(s);

            Assert.Equal([KafkaError.None, KafkaError.RequestTimedOut, KafkaError.None], await InTurnAsync(client, 0, [0, 2, 2]));
            Assert.Equal([0, 2], await s.WrittenAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_does_not_start_its_producer_in_a_recreated_topic_while_the_one_before_it_may_still_be_retried() =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("t");
            using var broken = await s.ConnectAsync(Librdkafka);
            await InTurnAsync(broken, 0, [0, 1]);
            await RecreateAsync(s);

            // The client has not read the last response, and retries from there.
            Assert.Equal([KafkaError.RequestTimedOut], await InTurnAsync(broken, 0, [2]));
            using var next = await s.ConnectAsync(Librdkafka);

            Assert.Equal([KafkaError.RequestTimedOut, KafkaError.None, KafkaError.None], await InTurnAsync(next, 0, [1, 1, 2]));
            Assert.Equal([1, 2], await s.WrittenAsync());
        });

    private static async Task RecreateAsync(KafkaScenario s)
    {
        await s.Cluster.Operator.InsistAsync("topics delete t --yes");
        await s.CreateTopicAsync("t");
    }

    private static byte[] Damaged(int sequence)
    {
        var batch = Idempotent(sequence);
        batch[^2] ^= 1;
        return batch;
    }

    /// <summary>Writes sequence 0, and waits until the partition has forgotten the producer.</summary>
    private static async Task WriteAndForgetAsync(KafkaScenario s, KafkaConnection client, int partition)
    {
        Assert.Equal([KafkaError.None], await InTurnAsync(client, partition, [0]));
        await s.Cluster.EventuallyAsync("the producer is forgotten", async () =>
        {
            var described = await s.Client.CallAsync<DescribeProducersResponse>(new DescribeProducersRequest([new("t", [partition])]));
            return described.Topics[0].Partitions[0] is { Error: KafkaError.None, Producers: [] };
        });
    }

    /// <summary>Sends each batch when the one before it has its response.</summary>
    private static async Task<List<KafkaError>> InTurnAsync(KafkaConnection client, int partition, int[] sequences)
    {
        var errors = new List<KafkaError>();
        foreach (var sequence in sequences)
        {
            errors.Add((await client.WriteAsync(Idempotent(sequence), partition)).Error);
        }

        return errors;
    }
}
