using Baton.Gateway.Kafka.Connections;

namespace Baton.Gateway.Tests.Kafka;

public sealed class ClientQuirksTests
{
    private const Quirks Unnamed = Quirks.ReusesSequences | Quirks.CannotBumpEpoch | Quirks.ForgetsBootstrapServers;
    private const Quirks OtherNamed = Quirks.Overtakes | Quirks.KeepsDroppedCoordinator;
    private const Quirks Java = Quirks.Overtakes | Quirks.ForgetsBootstrapServers;
    private const Quirks Streams = Java | Quirks.SurvivesOnlyFencing;
    private const Quirks Librdkafka = Quirks.Overtakes | Quirks.SendsOnePartitionPerRequest | Quirks.AbortsOnUnknownProducer
        | Quirks.KeepsDroppedCoordinator | Quirks.ReportsIdleClose;

    [Fact]
    public void Every_quirk_has_a_row() =>
        Assert.Equal(Enum.GetValues<Quirks>().Except([Quirks.None]), ClientQuirks.Table.Select(row => row.Quirk).Distinct().Order());

    [Fact]
    public void Every_row_links_to_an_issue_a_pull_request_or_a_fixed_version_of_code() => Every.Item(ClientQuirks.Table, row =>
        Assert.Matches(@"^https://github\.com/[\w-]+/[\w-]+/((issues|pull)/\d+|blob/(v?\d+\.\d+\.\d+|[0-9a-f]{40})/\S+)$", row.Source));

    [Fact]
    public void Every_row_names_a_test_that_exists()
    {
        Every.Item(ClientQuirks.Table, row =>
        {
            var (type, method) = (row.Test.Split('.')[0], row.Test.Split('.')[1]);
            var project = Path.Combine(DocsPage.Root, "tests", row.IsImitated ? "Cluster.Tests" : "DevHost.Tests");
            var sources = Directory.EnumerateFiles(project, $"{type}*.cs", SearchOption.AllDirectories).Select(File.ReadAllText);
            Assert.True(
                sources.Any(s => s.Contains($" class {type}", StringComparison.Ordinal)
                    && s.Contains($" Task {method}(", StringComparison.Ordinal)),
                $"{project} has no test {row.Test}.");
        });
    }

    [Theory]
    [InlineData("librdkafka", "2.0.2", "rdkafka", Librdkafka)]
    [InlineData("librdkafka", "2.3.0", "rdkafka", Librdkafka)]
    [InlineData("librdkafka", "v2.4.0", "rdkafka", Librdkafka)]
    [InlineData("librdkafka", "2.8.0", "rdkafka", Librdkafka)]
    [InlineData("confluent-kafka-dotnet", "2.16.0", "producer-1", Librdkafka | Quirks.DropsUnlistedBrokers)]
    [InlineData("confluent-kafka-go", "2.12.4", "rdkafka", Librdkafka | Quirks.DropsUnlistedBrokers)]
    [InlineData("confluent-kafka-python", "1.7.0-rdkafka-2.10.0", "rdkafka", Librdkafka | Quirks.DropsUnlistedBrokers)]
    [InlineData("confluent-kafka-python", "1.7.0-rdkafka-2.6.1", "rdkafka", Librdkafka)]
    [InlineData("apache-kafka-java", "3.6.0", "producer-1", Java | Quirks.OversleepsThrottle)]
    [InlineData("apache-kafka-java", "2.4.1", "consumer-orders-1", Java | Quirks.OversleepsThrottle)]
    [InlineData("apache-kafka-java", "3.9.0", "producer-1", Java | Quirks.OversleepsThrottle)]
    [InlineData("apache-kafka-java", "3.9.1", "producer-1", Java)]
    [InlineData("apache-kafka-java", "6.2.15-ce", "producer-1", Java | Quirks.OversleepsThrottle)]
    [InlineData("apache-kafka-java", "7.6.1-ccs", "producer-1", Java | Quirks.OversleepsThrottle)]
    [InlineData("apache-kafka-java", "8.0.0-ccs", "producer-1", Java)]
    [InlineData("apache-kafka-java", "5.0.0", "producer-1", Java)]
    [InlineData("apache-kafka-java", "4.1.0", "app-StreamThread-1-producer", Streams)]
    [InlineData("", "", "kafkajs", Unnamed)]
    [InlineData("", "", "kafka-python-producer-1", Unnamed | Quirks.MishandlesJoinError)]
    [InlineData("", "", "kafka-python-2.0.2", Unnamed | Quirks.MishandlesJoinError)]
    [InlineData("billing", "1.0", "rdkafka", OtherNamed)]
    [InlineData("kafka-python", "2.2.15", "app", OtherNamed | Quirks.MishandlesJoinError | Quirks.ForgetsBootstrapServers)]
    [InlineData("kgo", "v1.20.0", "kgo", Quirks.KeepsDroppedCoordinator | Quirks.MishandlesJoinError)]
    [InlineData("sarama", "v1.46.0", "sarama", Quirks.KeepsDroppedCoordinator)]
    internal void A_client_gets_the_quirks_of_its_library(string name, string version, string clientId, Quirks expected) =>
        Assert.Equal(expected, ClientQuirks.Of(new(name, version, clientId)));
}
