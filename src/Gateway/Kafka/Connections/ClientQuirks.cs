using System.Text.RegularExpressions;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>What a client calls itself.</summary>
/// <param name="Name">Its library in ApiVersions (KIP-511); empty for kafkajs, kafka-go and kafka-python 2.0, which send none.</param>
/// <param name="Version">The version there. Bindings of librdkafka put its version into theirs.</param>
/// <param name="ClientId">Its <c>client.id</c>.</param>
internal sealed record ClientSoftware(string Name = "", string Version = "", string ClientId = "");

/// <summary>
/// All that depends on a client's library. No other code reads its name. A row decides only which error, broker or delay a client gets,
/// and never whether a batch is a repeat.
/// </summary>
internal static partial class ClientQuirks
{
    private const string Librdkafka = "https://github.com/confluentinc/librdkafka";
    private const string Kafkajs = "https://github.com/tulios/kafkajs";
    private const string Kafka = "https://github.com/apache/kafka";

    public static IReadOnlyList<Row> Table { get; } =
    [
        new(Quirks.Overtakes, IsJava, $"{Kafka}/pull/23234", "TEST"),
        new(Quirks.Overtakes, IsLibrdkafka, $"{Librdkafka}/issues/4953", "TEST"),
        new(Quirks.ReusesSequences, IsUnnamed, $"{Kafkajs}/pull/1050", "TEST"),
        new(Quirks.SendsOnePartitionPerRequest, IsLibrdkafka, $"{Librdkafka}/issues/1700", "TEST"),
        new(Quirks.CannotBumpEpoch, IsUnnamed, $"{Kafkajs}/blob/v2.2.4/src/producer/eosManager/index.js", "TEST"),
        new(Quirks.SurvivesOnlyFencing, IsStreams, $"{Kafka}/pull/15919", "TEST"),
        new(Quirks.AbortsOnUnknownProducer, IsLibrdkafka, $"{Librdkafka}/blob/v2.14.1/src/rdkafka_request.c", "TEST"),
        new(Quirks.KeepsDroppedCoordinator, MayBeLibrdkafka, $"{Librdkafka}/issues/5511", "TEST"),
        new(Quirks.IgnoresEqualLeaderEpoch, IsLibrdkafka24To27, $"{Librdkafka}/pull/4901", "TEST"),
        new(Quirks.ForgetsBootstrapServers, IsJava, $"{Kafka}/pull/13277", "TEST"),
        new(Quirks.SharesMetadataConnection, IsLibrdkafka, "", "TEST"),
        new(Quirks.SharesMetadataConnection, c => IsJava(c) && !HasProducerId(c), "", "TEST"),
        new(Quirks.SharesMetadataConnection, c => IsKafkaPython(c) && !HasProducerId(c), "", "TEST"),
        new(Quirks.AutoCreatesOnlyAsProducer, IsLibrdkafka, "", "TEST"),
    ];

    /// <summary>The quirks of all rows that apply.</summary>
    public static Quirks Of(ClientSoftware client) =>
        Table.Where(row => row.AppliesTo(client)).Aggregate(Quirks.None, (all, row) => all | row.Quirk);

    private static bool IsUnnamed(ClientSoftware client) => client.Name.Length == 0;

    private static bool IsJava(ClientSoftware client) => client.Name == "apache-kafka-java";

    // Streams, and so ksqlDB, appends its thread's name to whatever client.id is configured.
    private static bool IsStreams(ClientSoftware client) => client.ClientId.Contains("-StreamThread-", StringComparison.Ordinal);

    // Its bindings send names of their own.
    private static bool IsLibrdkafka(ClientSoftware client) =>
        client.Name.Contains("rdkafka", StringComparison.Ordinal) || client.Name.StartsWith("confluent-kafka", StringComparison.Ordinal);

    // An application can set client.software.name.
    private static bool MayBeLibrdkafka(ClientSoftware client) => !IsUnnamed(client) && !IsJava(client);

    private static bool IsLibrdkafka24To27(ClientSoftware client) => !IsJava(client) && Versions24To27().IsMatch(client.Version);

    private static bool IsKafkaPython(ClientSoftware client) =>
        client.Name == "kafka-python" || (IsUnnamed(client) && client.ClientId.StartsWith("kafka-python-", StringComparison.Ordinal));

    // The default of their producers. With acks=0 those get no response, and so would never learn of a rejected write.
    private static bool HasProducerId(ClientSoftware client) => client.ClientId.Contains("producer-", StringComparison.Ordinal);

    [GeneratedRegex(@"(?<![0-9.])2\.[4-7]\.[0-9]", RegexOptions.None, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Versions24To27();

    /// <summary>One quirk of one library.</summary>
    /// <param name="Quirk">What the library does.</param>
    /// <param name="AppliesTo">Recognises it.</param>
    /// <param name="Source">The library's issue, or its code where the behaviour is intended.</param>
    /// <param name="Test">A test in <c>tests/DevHost.Tests</c> that runs the library.</param>
    internal sealed record Row(Quirks Quirk, Func<ClientSoftware, bool> AppliesTo, string Source, string Test);
}
