using System.CommandLine;
using System.Globalization;
using Baton.Bench.Idle;
using Baton.Bench.Promotion;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Kafka;

/// <summary>Counts the Append Block calls of a steady Kafka load in Azurite's request log, and prices them for a month in Azure.</summary>
internal static class CostBench
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Counted = TimeSpan.FromSeconds(20);

    public static Command Command()
    {
        var partitions = WholeNumber.Option("--partitions", "Partitions of the topic", 1, 1_000, () => ReplicatedTopic.DefaultPartitions);
        var rate = WholeNumber.Option("--rate", "Messages of 1 KiB per second", 1, 20_000, () => 1_000);
        var command = new Command("cost", "What Azure bills for the appends of a steady Kafka load.") { partitions, rate };
        command.SetAction((parsed, ct) => RunAsync(parsed.GetValue(partitions), parsed.GetValue(rate), ct));
        return command;
    }

    private static async Task<int> RunAsync(int partitions, int rate, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            var storageLog = Path.Combine(folder, "requests");
            Environment.SetEnvironmentVariable(IdleBench.StorageLogVariable, storageLog);
            await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, ct);
            var topic = await ReplicatedTopic.StartAsync(machine, "a", partitions, ct);
            using var producer = new PacedProducer(topic, idempotent: false, KafkaBench.MessageBytes);
            Console.WriteLine($"Warming up for {WarmUp.TotalSeconds} s, then counting for {Counted.TotalSeconds} s …");
            await ProduceAsync(WarmUp);
            var before = producer.Acknowledged;
            var calls = await new CallCounter(topic.Cluster, storageLog).CountAsync(() => ProduceAsync(Counted), ct);

            var messages = (producer.Acknowledged - before) / calls.Elapsed.TotalSeconds;
            var appends = calls.Storage.Count(c => c.Contains("comp=appendblock", StringComparison.Ordinal)) / calls.Elapsed.TotalSeconds;
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{partitions} partitions, {messages:N0} messages/s, {producer.Failed} errors: {appends:N0} Append Block calls a second, "
                + $"{appends / messages:0.00} per message, {Price.BlobWrites.Of(appends * Price.MonthHours * 3_600):N0} USD a month"));
            return producer.Failed == 0 ? 0 : 1;

            async Task ProduceAsync(TimeSpan duration)
            {
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
                stop.CancelAfter(duration);
                await producer.RunAsync(rate, stop.Token);
                ct.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
