using System.CommandLine;
using System.Globalization;
using Baton.Bench.Idle;
using Baton.Bench.Promotion;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Kafka;

/// <summary>Counts the billed writes of a steady Kafka load in Azurite's request log, and prices them for a month in Azure.</summary>
internal static class CostBench
{
    private static readonly TimeSpan Counted = TimeSpan.FromSeconds(20);

    public static Option<int> PaceOption() => WholeNumber.Option("--pace", "Wal:PaceMs of the nodes", 0, 1_000, () => 100);

    public static Command Command()
    {
        var partitions = WholeNumber.Option("--partitions", "Partitions of the topic", 1, 1_000, () => ReplicatedTopic.DefaultPartitions);
        var rate = WholeNumber.Option("--rate", "Messages of 1 KiB per second", 1, 100_000, () => 1_000);
        var (pace, idempotent) = (PaceOption(), new Option<bool>("--idempotent") { Description = "Use an idempotent producer" });
        var command = new Command("cost", "What Azure bills for the writes of a steady Kafka load.") { partitions, rate, pace, idempotent };
        command.SetAction((parsed, ct) =>
            RunAsync(parsed.GetValue(partitions), parsed.GetValue(rate), parsed.GetValue(pace), parsed.GetValue(idempotent), ct));
        return command;
    }

    private static async Task<int> RunAsync(int partitions, int rate, int paceMs, bool idempotent, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            var storageLog = Path.Combine(folder, "requests");
            Environment.SetEnvironmentVariable(IdleBench.StorageLogVariable, storageLog);
            await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, ct);
            var topic = await ReplicatedTopic.StartAsync(machine, "a", partitions, ct, paceMs);
            using var producer = new PacedProducer(topic, idempotent, KafkaBench.MessageBytes);
            Console.WriteLine($"Warming up, then counting for {Counted.TotalSeconds} s …");
            var load = await SteadyLoad.MeasureAsync(topic, producer, new CallCounter(topic.Cluster, storageLog), rate, Counted, ct);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{partitions} partitions, {load.Messages:N0} messages/s, {producer.Failed} errors, median latency {load.LatencyMs:0} ms: "
                + $"{load.CountedWrites:0.0} billed writes a second and {load.LaterFlushes:0.0} later flushes, "
                + $"{load.MonthlyUsd:N0} USD a month"));
            return producer.Failed == 0 ? 0 : 1;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
