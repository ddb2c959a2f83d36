using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>Without idempotence nothing tells a client's retry from a new message.</summary>
public sealed class PlainRetryTests
{
    [Fact]
    public Task A_batch_that_equals_one_that_timed_out_is_appended_whatever_its_client() =>
        KafkaScenario.RunAsync(["Kafka:HoldMs=100"], async s =>
        {
            string[] libraries = ["", "librdkafka", "apache-kafka-java"];
            await s.CreateTopicAsync("t", libraries.Length);
            foreach (var (partition, software) in libraries.Index())
            {
                using var client = await s.ConnectAsync(new() { Software = software });
                var lost = LinkTap.Batches(s.Node, async (_, node) =>
                {
                    await node();
                    throw new ApiException(ApiErrorCode.Internal, "the response is lost");
                });
                Assert.Equal(KafkaError.RequestTimedOut, (await client.WriteAsync(Plain(1), partition)).Error);
                lost.Remove();
                await s.Client.WriteAsync(Plain(2), partition);

                Assert.Equal(2, (await client.WriteAsync(Plain(1), partition)).BaseOffset);

                Assert.Equal([1, 2, 1], await s.WrittenAsync(partition));
            }
        });
}
