using System.Globalization;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Confluent.Kafka;
using Spectre.Console;

namespace Baton.Bench.Kafka;

/// <summary>Throughput and latency with three nodes, three replicas, 12 partitions and the 16 KB batches of Java's producer.</summary>
internal static class DefaultCase
{
    private const string JarsVariable = "BATON_KAFKA_JARS";

    public static async Task RunAsync(string folder, TimeSpan duration, Conditions conditions, CancellationToken ct)
    {
        await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, conditions.Storage, ct);
        var topic = await ReplicatedTopic.StartAsync(
            machine, "a", ReplicatedTopic.DefaultPartitions, o => conditions.Apply(machine, o), ct);
        var likeJava = new ProducerConfig { BatchSize = 16_384, EnableIdempotence = true, QueueBufferingMaxKbytes = 32 * 1024 };
        using var client = new KafkaClients(topic.Cluster, ReplicatedTopic.Name, topic.Partitions, KafkaBench.MessageBytes, likeJava);
        var cluster = topic.Cluster;
        var producing = new ProcessorTimes(
        [
            ("client", Environment.ProcessId), ("gateway", cluster.GatewayProcessId),
            .. cluster.RunningNodes.Select(n => (cluster.NodeId(n), cluster.NodeProcessId(n))), ("storage", machine.Azurite.Process.Id),
        ]);

        Console.WriteLine("Default case: warming up …");
        client.Produce(KafkaBench.WarmUp, new ProcessorTimes(), ct);
        var table = new Table().Border(TableBorder.Markdown)
            .AddColumns($"{ReplicatedTopic.Nodes} nodes, {ReplicatedTopic.Nodes} replicas, {topic.Partitions} partitions", "Baton");
        table.AddRow("librdkafka, idempotent, 16 KB batches", KafkaBench.MegaBytes(client.Produce(duration, producing, ct)));
        var read = client.ReadBack(duration, new ProcessorTimes(), ct);
        table.AddRow("reading back", read > 0 ? KafkaBench.MegaBytes(read) : "not measured: too little was written");
        var latency = await client.LatenciesAsync(duration, ct);
        table.AddRow("from send to consume, p50", Samples.Ms(latency.Median));
        table.AddRow("the same, p99", Samples.Ms(latency.Percentile(0.99)));
        table.AddRow("Java's producer with its defaults", await JavaAsync(topic, duration, ct));
        AnsiConsole.Write(table);
        Console.WriteLine($"Milliseconds of processor time for a megabyte written by librdkafka: {producing}.");
    }

    // Java sends the batches of all partitions in one request, and librdkafka one batch per request, so neither stands in for the other.
    private static async Task<string> JavaAsync(ReplicatedTopic topic, TimeSpan duration, CancellationToken ct)
    {
        const string result = "bytes/s ";
        if (Environment.GetEnvironmentVariable(JarsVariable) is not { Length: > 0 } jars)
        {
            return $"not run: set {JarsVariable} to what 'tests/kafka-clients.sh jars' prints";
        }

        int[] numbers = [KafkaBench.MessageBytes, (int)KafkaBench.WarmUp.TotalSeconds, (int)duration.TotalSeconds];
        await using var java = ChildProcess.Start(new ChildProcessStart("Java's producer", "java",
        [
            "-cp", Path.Combine(jars, "*"), Path.Combine(AppContext.BaseDirectory, "Kafka", "JavaProducer.java"),
            topic.Cluster.Kafka.ToString(), ReplicatedTopic.Name, .. numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)),
            topic.Cluster.Tls?.CaFile ?? "",
        ]));
        var timeout = KafkaBench.WarmUp + duration + TimeSpan.FromMinutes(2);
        var line = await java.WaitForLineAsync(l => l.StartsWith(result, StringComparison.Ordinal), timeout, ct);
        return KafkaBench.MegaBytes(double.Parse(line[result.Length..], CultureInfo.InvariantCulture));
    }
}
