using System.CommandLine;
using Baton.Bench.FarStorage;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Kafka;

/// <summary>What the commit of a Kafka transaction costs, by the number of its partitions, on three nodes with three replicas.</summary>
internal static class TransactionsBench
{
    private const string ClusterId = "a";
    private const int MostSequentialWrites = 3;
    private const int Commits = 5;
    private static readonly int[] Spans = [1, 10, 100, 1_000];
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static Command Command()
    {
        // Plain Azurite responds so fast that writes which were begun together would look sequential.
        var delay = WholeNumber.Option("--storage-delay", "Latency in ms added to each storage call, beyond a profile's", 0, 100, () => 20);
        var command = new Command("transactions", "Storage writes and latency of a Kafka transaction's commit, by partition count.")
        {
            delay,
        };
        var conditions = ConditionsOptions.AddTo(command);
        command.SetAction(async (parsed, ct) =>
        {
            var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
            try
            {
                return await RunAsync(folder, conditions.Read(parsed), TimeSpan.FromMilliseconds(parsed.GetValue(delay)), ct) ? 1 : 0;
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        });
        return command;
    }

    /// <returns>Whether a goal was missed.</returns>
    private static async Task<bool> RunAsync(string folder, Conditions conditions, TimeSpan delay, CancellationToken ct)
    {
        await using var machine = await LocalMachine.StartAsync(folder, [ClusterId], keepData: false, conditions.Storage, ct);
        var account = machine.StorageConnectionString(ClusterId);
        await using var far = await FarAccount.StartAsync(account, ReplicatedTopic.Nodes, delay, ct);
        var cluster = await machine.StartClusterAsync(
            ClusterId, o => far.Before(conditions.Apply(machine, ReplicatedTopic.Options(o))), ct);
        try
        {
            Console.WriteLine($"{Commits} commits of each size, with {delay.TotalMilliseconds} ms of added storage latency …");
            var topic = await ReplicatedTopic.CreateAsync(cluster, Spans[^1], ct);
            await topic.InSyncAsync(ct);
            using var producer = new ProducerBuilder<Null, byte[]>(
                new ProducerConfig(topic.ClientConfig()) { TransactionalId = "bench" }).Build();
            producer.InitTransactions(Timeout);
            var budgets = new Budgets();
            foreach (var partitions in Spans)
            {
                await MeasureAsync(producer, far, partitions, budgets, ct);
            }

            budgets.Print();
            Console.WriteLine($"{conditions}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
            return budgets.Missed;
        }
        finally
        {
            await cluster.KillEverythingAsync();
        }
    }

    private static async Task MeasureAsync(
        IProducer<Null, byte[]> producer, FarAccount far, int partitions, Budgets budgets, CancellationToken ct)
    {
        var (latency, sequential, total) = (new Samples(), new Samples(), new Samples());
        for (var i = 0; i < Commits; i++)
        {
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => producer.ProduceAsync(
                new TopicPartition(ReplicatedTopic.Name, p), new() { Value = new byte[KafkaBench.MessageBytes] }, ct)));
            var began = DateTimeOffset.UtcNow;
            await ClientThread.RunAsync(() => producer.CommitTransaction(Timeout));
            latency.Add((DateTimeOffset.UtcNow - began).TotalMilliseconds);

            // The response waits for the markers, not for the completion. A node's other writes in that time are counted too.
            var writes = far.TakeCalls()
                .Where(c => c.By != FarAccount.ControlPlane && c.What.Method is not ("GET" or "HEAD") && c.What.Began >= began)
                .Select(c => c.What).ToList();
            sequential.Add(LongestChain(writes));
            total.Add(writes.Count);
        }

        var what = partitions == 1 ? "1 partition" : $"{partitions} partitions";
        budgets.AddCount($"{what}: sequential storage writes of the median commit", (int)sequential.Median, MostSequentialWrites);
        budgets.AddText("  sequential storage writes", $"{sequential.Median}", $"{sequential.Worst}");
        budgets.AddText("  storage writes of all nodes", $"{total.Median}", $"{total.Worst}");
        budgets.Add("  commit latency", latency);
    }

    /// <summary>The most calls of which each began after the previous one had ended. No chain of dependent calls is longer.</summary>
    private static int LongestChain(IEnumerable<StorageCall> calls)
    {
        var (length, end) = (0, DateTimeOffset.MinValue);
        foreach (var call in calls.OrderBy(c => c.Ended))
        {
            (length, end) = call.Began >= end ? (length + 1, call.Ended) : (length, end);
        }

        return length;
    }
}
