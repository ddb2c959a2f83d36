using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>An idempotent batch is acknowledged as a repeat only if it is the same batch, whatever has happened to its partition.</summary>
public sealed class RepeatTests
{
    /// <summary>It cannot overtake, so it gets a partition's sequence error without a retry first.</summary>
    private static readonly ClientOptions OneInFlight = new() { Software = "sarama" };

    [Fact, Tier(Tier.Nightly)]
    public Task Each_successor_of_a_killed_or_stopped_leader_tells_a_retry_from_other_records() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t");
            using var client = await s.ConnectAsync(OneInFlight);
            foreach (var sequence in Enumerable.Range(0, 4))
            {
                await client.WriteAsync(Idempotent(sequence));
                var leader = await s.Http.LeaderAsync("t-0");

                // From the journal's blocks, from its checkpoint, and from a snapshot.
                await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(sequence % 2 * 30));
                if (sequence < 2)
                {
                    leader.KillForNow();
                    await s.Http.UntilReplacedAsync(leader);
                    await s.Http.StartNodeAsync(leader);
                }
                else
                {
                    await s.LeadAsync("t-0", s.Cluster.A.OtherThan(leader));
                }

                await AssertRemembersAsync(client, sequence);
            }

            Assert.Equal([0, 1, 2, 3], await s.WrittenAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_secondary_tells_a_retry_from_other_records() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync("topics create t -c a");
        using var before = await cluster.ConnectAsync(cluster.A);
        await before.WriteAsync(Idempotent(0));
        await cluster.Pair.AttachAndVerifyAsync();

        await cluster.Pair.SupersedeAsync();

        using var after = await cluster.ConnectAsync(cluster.B);
        await AssertRemembersAsync(after, 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_is_remembered_when_its_records_are_deleted() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.WriteAsync(Idempotent(0));

        Assert.Empty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new("t", [new(0, 1)])], 60_000)));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await s.Node.RestartAsync();

        await AssertRemembersAsync(s.Client, 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_keeps_its_producers_through_every_restore() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        using var client = await s.ConnectAsync(OneInFlight);
        foreach (var sequence in Enumerable.Range(0, 3))
        {
            await client.WriteAsync(Idempotent(sequence));

            await s.Cluster.Operator.InsistAsync("topics delete t --yes");
            await s.Cluster.Operator.InsistAsync("topics restore t");

            await AssertRemembersAsync(client, sequence);
            Assert.Equal(KafkaError.OutOfOrderSequenceNumber, (await client.WriteAsync(Idempotent(sequence + 2))).Error);
        }

        Assert.Equal([0, 1, 2], await s.WrittenAsync());
    });

    [Fact]
    public Task A_batch_that_is_no_longer_remembered_gets_an_error_that_no_client_takes_for_success() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await Task.WhenAll(Enumerable.Range(0, 11).Select(sequence => s.Client.WriteAsync(Idempotent(sequence))));

        Assert.Equal(KafkaError.OutOfOrderSequenceNumber, (await s.Client.WriteAsync(Batch(0, RecordOf(99)))).Error);
    });

    /// <summary>The batch with this sequence is at the offset of the same number.</summary>
    private static async Task AssertRemembersAsync(KafkaConnection client, int sequence)
    {
        var same = RecordOf(sequence);
        byte[][] others = [Batch(sequence, RecordOf(99)), Batch(sequence, same, RecordOf(99) with { Offset = 1 })];
        foreach (var other in others)
        {
            Assert.Equal(KafkaError.OutOfOrderSequenceNumber, (await client.WriteAsync(other)).Error);
        }

        var retry = await client.WriteAsync(Batch(sequence, same with { Timestamp = same.Timestamp + 1_000 }));
        Assert.Equal((KafkaError.None, sequence), (retry.Error, retry.BaseOffset));
    }

    private static byte[] Batch(int sequence, params KafkaRecord[] records) =>
        Batches.Write(records, Invented, sequence, isTransactional: false);
}
