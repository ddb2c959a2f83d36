using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>Fair sharing lets small batches overtake large ones, but never within one connection and partition.</summary>
/// <remarks>
/// A leader rejects a batch that has overtaken one of its producer, and the gateway's retry hides the fault. So here each batch in flight
/// is the next of another producer, and the leader would accept them in any order.
/// </remarks>
public sealed class SharedOrderTests
{
    private static readonly int[] Sizes = [900_000, 10, 300_000, 70_000, 10, 900_000, 5_000, 10, 900_000, 900_000, 200, 10];
    private static readonly string[] Topics = ["t", "u", "v"];

    [Theory]
    [InlineData("Wal:PaceMs=200")]
    [InlineData("Kafka:MaxBatchesInFlight=8")]
    [InlineData("Gateway:MaxRequestBytesInFlight=8388608")]
    public Task Batches_of_mixed_sizes_are_written_in_the_order_of_their_connection(string bottleneck) =>
        KafkaScenario.RunAsync([bottleneck], async s =>
        {
            var connections = await Task.WhenAll(Topics.Select(async topic =>
            {
                await s.CreateTopicAsync(topic);
                var connection = await s.ConnectAsync();

                // A leader takes a pipelined batch only from a producer that it knows.
                for (var producer = 0; producer < Sizes.Length; producer++)
                {
                    await connection.WriteAsync(Batch(producer, sequence: 0, bytes: 1), topic: topic);
                }

                return connection;
            }));

            // The batches queue up while the gateway connects again, and then compete for the link.
            s.Node.Links.Reset();
            s.Node.Pause(Moment);
            var attempts = LinkTap.Batches(s.Node);
            var results = await Task.WhenAll(Topics.Zip(connections, (topic, connection) =>
                Task.WhenAll(Sizes.Select((bytes, producer) => connection.WriteAsync(Batch(producer, sequence: 1, bytes), topic: topic)))));

            var offsets = Enumerable.Range(Sizes.Length, Sizes.Length);
            Every.Item(results, written => Assert.Equal(offsets, written.Select(batch => (int)batch.BaseOffset)));
            Assert.Equal(Topics.Length * Sizes.Length, attempts.Count);
        });

    private static byte[] Batch(int producer, int sequence, int bytes) =>
        Batches.Write([RecordOf(0) with { Value = new byte[bytes] }], new ProducerId(producer, 0), sequence, isTransactional: false);
}
