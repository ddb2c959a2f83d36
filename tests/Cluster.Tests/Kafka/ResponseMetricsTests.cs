using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

public sealed class ResponseMetricsTests
{
    private const string Metric = "baton_gateway_kafka_responses_total";

    [Fact]
    public Task A_request_counts_once_for_each_error_of_its_partitions_or_for_the_one_that_closes_its_connection() =>
        KafkaScenario.RunAsync(async s =>
        {
            var ofLogin = await SamplesAsync(s);
            await s.Client.ErrorsAsync(
                new CreateTopicsRequest([new("table", 2, -1, [], [new("cleanup.policy", "compact")])], 60_000, false));

            // The records of a topic that is only compacted cannot be deleted.
            Assert.Equal(
                [KafkaError.PolicyViolation, KafkaError.PolicyViolation, KafkaError.UnknownTopicOrPartition],
                await s.Client.ErrorsAsync(
                    new DeleteRecordsRequest([new("table", [new(0, 0), new(1, 0)]), new("absent", [new(0, 0)])], 60_000)));
            s.Client.SendRaw(9_999, 0, 1);
            Assert.Null(await s.Client.ReadAsync());

            Assert.Equal(
                [
                    """{request="CreateTopics",error="NONE"} 1""",
                    """{request="DeleteRecords",error="POLICY_VIOLATION"} 1""",
                    """{request="DeleteRecords",error="UNKNOWN_TOPIC_OR_PARTITION"} 1""",
                    """{request="Unknown",error="UNSUPPORTED_VERSION"} 1""",
                ],
                (await SamplesAsync(s)).Except(ofLogin, StringComparer.Ordinal).Order(StringComparer.Ordinal));
        });

    private static async Task<IEnumerable<string>> SamplesAsync(KafkaScenario s) => (await s.Gateway.ScrapeAsync()).Split('\n')
        .Where(line => line.StartsWith(Metric, StringComparison.Ordinal))
        .Select(line => line[Metric.Length..]);
}
