using System.CommandLine;
using System.Diagnostics;
using Baton.Bench.Idle;
using Baton.Bench.Kafka;
using Baton.Bench.Promotion;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Cost;

/// <summary>What ordinary Kafka applications cost on three nodes with three replicas: storage calls, CPU and latency.</summary>
internal static class CostBench
{
    private const int MaxStarts = 3;

    public static Command Command()
    {
        var names = new Option<string[]>("--application")
        {
            Description = $"Default: all. {string.Join(' ', Application.All.Select(a => $"{a.Name}: {a.Description}."))}",
            HelpName = "name",
            AllowMultipleArgumentsPerToken = true,
        };
        names.AcceptOnlyFromAmong([.. Application.All.Select(a => a.Name)]);
        var partitions = WholeNumber.List("--partitions", "Partitions of the topic, one run for each number", 1, 1_000, [100, 1_000]);
        var rate = WholeNumber.Option("--rate", "Messages of 1 KiB per second, except in bulk", 1, 100_000, () => CostGoals.Rate);
        var consumers = WholeNumber.Option("--consumers", "Consumers in consume, commit and eos", 1, 200, () => CostGoals.Consumers);
        var seconds = WholeNumber.Option("--seconds", "Seconds that each application is measured", 1, 3_600, () => 20);
        var warmUp = WholeNumber.Option("--warm-up", "Seconds of load before that", 0, 3_600, () => 10);
        var brokerIds = DevHost.Commands.WholeNumber.Optional(
            "--broker-ids", "Brokers that clients see (Kafka:BrokerIds), 1 to 64. Default: unset.", least: 1, most: 64);
        var idempotent = new Option<bool>("--idempotent")
        {
            Description = "Use an idempotent producer. Without --application, runs only that producer.",
        };
        var linger = DevHost.Commands.WholeNumber.Optional(
            "--linger-ms", "The producer's linger.ms, 0 to 1000. Default: librdkafka's 5.", least: 0, most: 1_000);
        var sharing = new Option<bool>("--sharing")
        {
            Description = "Instead of the applications: many small topics, backlogs, and an application beside bulk producers and replays.",
        };
        var quotas = new Option<bool>("--quotas")
        {
            Description = "Instead of the applications: one beside four bulk producers, without a quota and at half of their throughput.",
        };
        var floor = new Option<bool>("--floor") { Description = "Afterwards, measures a bare .NET relay with TLS over the same two hops." };
        var command = new Command("cost", "Storage calls, their bill in Azure, CPU, connections and latency of Kafka applications.")
        {
            names, partitions, rate, consumers, seconds, warmUp, idempotent, linger, brokerIds, sharing, quotas, floor,
        };
        command.Validators.Add(result =>
        {
            Option[] ofApplications = [names, partitions, consumers, idempotent, linger, floor];
            if (Array.Find([quotas, sharing], o => result.GetValue(o)) is { } mode
                && Array.Find(ofApplications, o => result.GetResult(o) is { Implicit: false }) is { } given)
            {
                result.AddError($"{mode.Name} has its own topics and clients: leave out {given.Name}.");
            }
        });
        var conditions = ConditionsOptions.AddTo(command, isPaced: true);
        command.SetAction((parsed, ct) =>
        {
            var clock = Stopwatch.StartNew();
            var plan = new CostPlan(
                conditions.Read(parsed).Paced(),
                parsed.GetValue(brokerIds),
                parsed.GetValue(rate),
                parsed.GetValue(consumers),
                TimeSpan.FromSeconds(parsed.GetValue(warmUp)),
                TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                text => Console.WriteLine($"{clock.Elapsed.TotalSeconds,6:0} s  {text}"))
            {
                HasFloor = parsed.GetValue(floor),
            };
            if (parsed.GetValue(sharing) || parsed.GetValue(quotas))
            {
                return SharingRun.RunAsync(plan, parsed.GetValue(quotas), ct);
            }

            var applications = Select(parsed.GetValue(names) ?? [], parsed.GetValue(idempotent))
                .ConvertAll(a => a with { LingerMs = parsed.GetValue(linger) });
            return RunAsync(applications, parsed.GetValue(partitions)!, plan, ct);
        });
        return command;
    }

    // Always in the order of the list, in which eos, with its second topic, is the last on the shared cluster.
    private static List<Application> Select(string[] names, bool idempotent) => names.Length == 0 && idempotent
        ? [Application.Idempotent]
        : [.. Application.All
            .Where(a => names.Length == 0 || names.Contains(a.Name, StringComparer.Ordinal))
            .Select(a => a with { IsIdempotent = a.IsIdempotent || idempotent })];

    private static async Task<int> RunAsync(List<Application> applications, int[] partitionCounts, CostPlan plan, CancellationToken ct)
    {
        var hasFailed = false;
        foreach (var partitions in partitionCounts)
        {
            List<ApplicationResult> results = [];
            try
            {
                foreach (var together in applications.GroupBy(a => a.NeedsOwnCluster ? a : null))
                {
                    bool? isCorrect = null;
                    for (var start = 0; isCorrect is null && start < MaxStarts; start++)
                    {
                        isCorrect = await RunOnClusterAsync(together, partitions, plan, results, ct);
                    }

                    hasFailed |= isCorrect != true;
                }
            }
            finally
            {
                if (results.Count > 0)
                {
                    ApplicationResult.Print(partitions, results);
                }
            }

            foreach (var miss in results.SelectMany(result => CostGoals.Missed(plan, partitions, result)))
            {
                Console.WriteLine(miss);
                hasFailed = true;
            }
        }

        if (plan.HasFloor)
        {
            Console.WriteLine($"A bare relay with TLS over two hops: {await RelayFloor.MeasureAsync(plan, ct):0.00} cores");
        }

        var brokers = plan.BrokerIds is { } ids ? $", Kafka:BrokerIds {ids}" : "";
        Console.WriteLine($"{plan.Conditions}{brokers}, librdkafka {Library.VersionString}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
        return hasFailed ? 1 : 0;
    }

    /// <returns>Whether every application ran and had the right output; null if the cluster was unfit to measure.</returns>
    private static async Task<bool?> RunOnClusterAsync(
        IEnumerable<Application> applications, int partitions, CostPlan plan, List<ApplicationResult> results, CancellationToken ct)
    {
        var (folder, isCorrect) = (Directory.CreateTempSubdirectory("baton-bench-").FullName, true);
        var storageLog = Path.Combine(folder, "requests");
        Environment.SetEnvironmentVariable(IdleBench.StorageLogVariable, storageLog);
        plan.Say($"Starting a cluster with {partitions} partitions. After a failure its logs stay in {folder}.");
        await using (var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, plan.Conditions.Storage, ct))
        {
            var topic = await ReplicatedTopic.StartAsync(machine, "a", partitions, o => plan.Apply(machine, o), ct);
            var run = new ApplicationRun(machine, topic, new CallCounter(topic.Cluster, storageLog), plan, ct);
            try
            {
                // A rebalance would follow, in the middle of the measurement.
                if ((await topic.InSyncAsync(ct)).Any(p => p.Term > 1))
                {
                    plan.Say($"A healthy node was failed over during the start. Discarding the cluster; {MaxStarts} starts are allowed.");
                    return null;
                }

                foreach (var application in applications)
                {
                    var result = await run.MeasureAsync(application);
                    Console.WriteLine(result.Summary(partitions));
                    results.Add(result);
                    isCorrect &= result.IsCorrect;
                }
            }
            catch (Exception e) when (e is KafkaException or TimeoutException)
            {
                plan.Say($"The application failed, so no other runs on this cluster: {e}");
                isCorrect = false;
            }
            finally
            {
                await topic.Cluster.KillEverythingAsync();
            }
        }

        if (isCorrect)
        {
            Directory.Delete(folder, recursive: true);
        }

        return isCorrect;
    }
}
