using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Baton.Bench.Kafka;
using Baton.Core.Http.Messages;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Flapping;

/// <summary>
/// Counts needless failovers. No node fails, but the cores are saturated, storage has latency spikes and one of two gateways stutters.
/// Each gateway has a producer, and the slow one also a consumer.
/// </summary>
internal static class FlappingBench
{
    private const string ClusterId = "a";
    private const int Partitions = ReplicatedTopic.DefaultPartitions;
    private const int MessagesPerSecond = 50;
    private const int MessageBytes = 256;
    private const int TimelineEntries = 1_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Command Command()
    {
        var seconds = WholeNumber.Option("--seconds", "Duration of the disturbances", 1, 86_400, () => 600);
        var seed = WholeNumber.Option("--seed", "Random seed for the times of spikes and pauses", 0, int.MaxValue, () => 1121);
        var command = new Command("flapping", "Leader changes and client errors with saturated cores, slow storage and a slow gateway.")
        {
            seconds, seed,
        };
        var conditions = ConditionsOptions.AddTo(command);
        command.SetAction((parsed, ct) => RunAsync(
            TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(seed), conditions.Read(parsed), ct));
        return command;
    }

    private static async Task<int> RunAsync(TimeSpan duration, int seed, Conditions conditions, CancellationToken ct)
    {
        var (folder, budgets) = (Directory.CreateTempSubdirectory("baton-bench-").FullName, new Budgets());
        Console.WriteLine($"Logs are in {folder}, and stay there if a budget is missed.");
        await using (var machine = await LocalMachine.StartAsync(folder, [ClusterId], keepData: false, conditions.Storage, ct))
        {
            var account = machine.StorageConnectionString(ClusterId);
            await using var storage = await FlakyStorage.StartAsync(account, ct);
            var topic = await ReplicatedTopic.StartAsync(
                machine, ClusterId, Partitions,
                o => conditions.Apply(machine, o) with { StorageConnectionString = storage.ConnectionString }, ct);
            try
            {
                var (before, began) = (await topic.Cluster.Client.TopologyAsync(ct), DateTimeOffset.UtcNow);
                await DisturbAsync(topic, storage, duration, seed, budgets, ct);
                await AddFailoversAsync(topic, before, began, budgets, ct);
            }
            finally
            {
                await topic.Cluster.KillEverythingAsync();
                Console.WriteLine();
                budgets.Print();
            }
        }

        Console.WriteLine($"{conditions}, seed {seed}, {duration.TotalSeconds:0} s, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
        if (budgets.Missed)
        {
            return 1;
        }

        Directory.Delete(folder, recursive: true);
        return 0;
    }

    private static async Task DisturbAsync(
        ReplicatedTopic topic, FlakyStorage storage, TimeSpan duration, int seed, Budgets budgets, CancellationToken ct)
    {
        await using var slowGateway = topic.Cluster.StartFurtherGateway(2);
        var slowAddress = (await topic.Cluster.KafkaOfAsync(slowGateway, ct)).ToString();
        using var healthy = new PacedProducer(topic, idempotent: true, MessageBytes);
        using var slow = new PacedProducer(topic, idempotent: true, MessageBytes, slowAddress);
        await using var consumer = new CountingConsumer(topic.ClientConfig(slowAddress));
        await Task.WhenAll(healthy.WriteToAllAsync(ct), slow.WriteToAllAsync(ct));
        await ClusterClient.UntilAsync("the consumer reads", () => Task.FromResult(consumer.Consumed > 0), Timeout, ct);

        Console.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss} Disturbing the cluster for {duration.TotalSeconds} s …");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        stop.CancelAfter(duration);
        var disturbances = new Disturbances(seed, stop.Token);
        var (spikes, pauses) = (disturbances.SpikeStorageAsync(storage), disturbances.StutterAsync(slowGateway));
        var (ofHealthy, ofSlow) = (ProduceAsync(healthy), ProduceAsync(slow));
        await Task.WhenAll(disturbances.SaturateCoresAsync(duration + Timeout), spikes, pauses, ofHealthy, ofSlow);
        ct.ThrowIfCancellationRequested();

        var acknowledged = healthy.Acknowledged + slow.Acknowledged;
        for (var clock = Stopwatch.StartNew(); consumer.Consumed < acknowledged && clock.Elapsed < Timeout;)
        {
            await Task.Delay(100, ct);
        }

        budgets.AddCount($"storage latency spikes of {Disturbances.SpikeLatency.TotalSeconds} s", await spikes);
        budgets.Add("pauses of the slow gateway", await pauses);
        budgets.Add("send → acknowledgement, healthy gateway", await ofHealthy);
        budgets.Add("send → acknowledgement, slow gateway", await ofSlow);
        budgets.AddCount("Kafka client errors", healthy.Failed + slow.Failed + consumer.Failed, 0);
        budgets.AddCount("difference between messages acknowledged and stored", (int)Math.Abs(healthy.Stored() - acknowledged), 0);
        budgets.AddCount("acknowledged messages not consumed", Math.Max(0, acknowledged - consumer.Consumed), 0);

        Task<Samples> ProduceAsync(PacedProducer producer) =>
            Task.Run(() => producer.RunAsync(MessagesPerSecond, stop.Token), CancellationToken.None);
    }

    // Every new term counts, even if the same node leads again.
    private static async Task AddFailoversAsync(
        ReplicatedTopic topic, TopologyView before, DateTimeOffset began, Budgets budgets, CancellationToken ct)
    {
        await topic.InSyncAsync(ct);
        var after = await topic.Cluster.Client.TopologyAsync(ct);
        var changes = before.Channels.Join(after.Channels, c => c.Name, c => c.Name, (b, a) => a.Term - b.Term, StringComparer.Ordinal);
        var timeline = await topic.Cluster.Client.TimelineAsync(TimelineEntries, ct);
        var entries = timeline.Where(e => e.At >= began && e.Kind is "failover" or "rebalanced").OrderBy(e => e.At).ToList();
        foreach (var entry in entries)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{entry.At:HH:mm:ss.fff} {entry.Summary}"));
        }

        budgets.AddCount("failovers on the timeline", entries.Count(e => e.Kind == "failover"));
        budgets.AddCount("most leader changes of any channel", (int)changes.Max(), 1);
    }
}
