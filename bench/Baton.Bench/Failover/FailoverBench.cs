using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using Baton.Bench.AgedLogs;
using Baton.Bench.Etcd;
using Baton.Bench.FarStorage;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>Failovers, measured end to end on clusters of real processes with default settings.</summary>
internal static class FailoverBench
{
    public static Command Command()
    {
        var kills = WholeNumber.Option("--kills", "Leaders killed by SIGKILL", 0, 10_000, () => 30);
        var freezes = DevHost.Commands.WholeNumber.Optional(
            "--freezes", "Leaders of partitions frozen by SIGSTOP, 0 to 10000. Default: a third of --kills.", least: 0, most: 10_000);
        var stops = WholeNumber.Option("--stops", "Leaders of aged logs stopped by SIGTERM; needs a storage profile", 0, 10_000, () => 0);
        var secondKills = WholeNumber.Option(
            "--second-kills", $"Leaders of aged logs killed {AgedPart.SecondKillAfterSeconds} s after another fault", 0, 10_000, () => 0);
        var blackHoles = DevHost.Commands.WholeNumber.Optional(
            "--black-holes", "Black holes of each kind, 0 to 10000. Default: a third of --kills.", least: 0, most: 10_000);
        var partitions = DevHost.Commands.WholeNumber.Optional(
            "--partitions",
            "Partitions of the Kafka client's topic, 1 to 5000. "
                + $"Default: {ReplicatedTopic.DefaultPartitions}, and {AgedPart.DefaultPartitions} with aged logs.",
            least: 1,
            most: 5_000);
        var age = WholeNumber.Option(
            "--age", "Seconds of load before each fault, and the consumer's lag; 0 skips that part", 0, 3_600, () => 300);
        var firstAge = DevHost.Commands.WholeNumber.Optional(
            "--first-age", "Seconds of load before the first fault, 1 to 3600. Default: --age.", least: 1, most: 3_600);
        var history = WholeNumber.Option(
            "--history-days", $"Days of made-up history at 10 MB/s; needs --only {FailoverRun.OnlyAged}", 0, 3_650, () => 0);
        var plot = new Option<string>("--plot")
        {
            Description = "Writes an SVG of the acknowledgement latency through the median SIGKILL with aged logs.",
            HelpName = "file",
        };
        var conditions = new ConditionsOptions("with aged logs or --as-deployed");
        var seed = WholeNumber.Option("--seed", "Random seed that picks each round's target", 0, int.MaxValue, () => 1121);
        var seconds = WholeNumber.Option("--seconds", "Seconds after which a part starts no further round", 1, 100_000, () => 1_200);
        var routine = WholeNumber.Option("--routine", "Routine messages queued while urgent ones are sent", 1, 100_000, () => 5_000);
        var pause = WholeNumber.Option(
            "--pause", "Maximum delay between a client's requests, in ms; the mean is half of it", 1, 10_000, () => 20);
        var delay = WholeNumber.Option(
            "--storage-delay", "Storage latency in ms for a separate part; 0 skips that part", 0, 1_000, () => 10);
        var etcd = new Option<FileInfo>("--etcd") { Description = "The etcd binary to compare with; by default the one on the PATH." };
        etcd.AcceptExistingOnly();
        var only = new Option<string?>("--only")
        {
            Description = $"{FailoverRun.OnlyPartitions}: SIGKILL, SIGSTOP and black holes under a Kafka client, compared with etcd. "
                + $"{FailoverRun.OnlyAged}: SIGKILL, SIGSTOP and SIGTERM, each after --age seconds of a producer and its consumers. "
                + $"{FailoverRun.OnlyFirst}: each SIGKILL in a new cluster, which no other run includes. "
                + $"{FailoverRun.OnlyKills}: SIGKILL under HTTP clients, step by step. "
                + $"{FailoverRun.OnlyLeaders}: the same, plus leaders that hang, hand over and are removed. "
                + $"{FailoverRun.OnlyStandIns}: the measurements with simulated nodes.",
        };
        only.AcceptOnlyFromAmong(
            FailoverRun.OnlyPartitions, FailoverRun.OnlyAged, FailoverRun.OnlyFirst,
            FailoverRun.OnlyKills, FailoverRun.OnlyLeaders, FailoverRun.OnlyStandIns);
        var command = new Command("failover", "Failover times, compared with etcd.")
        {
            kills, freezes, stops, secondKills, blackHoles, partitions, seed, seconds, routine, pause, delay, only, etcd, age, firstAge,
            history, plot, conditions.Pace, conditions.Policy, conditions.Profile, conditions.BlobJournal, conditions.AsDeployed,
        };
        command.Validators.Add(given => RefuseUnused(given, only, age, [firstAge, stops, secondKills, plot], conditions));
        command.Validators.Add(given => RefuseNoKills(given, only, kills));
        command.Validators.Add(given => CheckPlot(given, plot, kills, age));
        command.Validators.Add(given =>
        {
            if (IsGiven(given, history) && Text(given, only) != FailoverRun.OnlyAged)
            {
                given.AddError($"--history-days changes the retention of every node in this run: add --only {FailoverRun.OnlyAged}.");
            }

            if (IsGiven(given, stops) && !IsGiven(given, conditions.Profile) && !IsGiven(given, conditions.AsDeployed))
            {
                given.AddError("--stops finds the hand-over in the storage proxy's calls: add --as-deployed or --storage-profile azure.");
            }
        });
        command.SetAction((parsed, cancellationToken) =>
        {
            var clock = Stopwatch.StartNew();
            void Say(string text) => Console.WriteLine($"{clock.Elapsed.TotalSeconds,6:0} s  {text}");
            var third = Math.Max(1, parsed.GetValue(kills) / 3);
            var run = new FailoverRun
            {
                Kills = parsed.GetValue(kills),
                Freezes = parsed.GetValue(freezes) ?? third,
                Stops = parsed.GetValue(stops),
                SecondKills = parsed.GetValue(secondKills),
                BlackHoles = parsed.GetValue(blackHoles) ?? third,
                Partitions = parsed.GetValue(partitions) ?? ReplicatedTopic.DefaultPartitions,
                AgedPartitions = parsed.GetValue(partitions) ?? AgedPart.DefaultPartitions,
                Age = TimeSpan.FromSeconds(parsed.GetValue(age)),
                FirstAge = TimeSpan.FromSeconds(parsed.GetValue(firstAge) ?? parsed.GetValue(age)),
                History = TimeSpan.FromDays(parsed.GetValue(history)),
                PlotFile = parsed.GetValue(plot),
                Conditions = conditions.Read(parsed),
                Seed = parsed.GetValue(seed),
                Time = TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                Routine = parsed.GetValue(routine),
                PauseMs = parsed.GetValue(pause),
                StorageDelayMs = parsed.GetValue(delay),
                Only = parsed.GetValue(only),
                Etcd = parsed.GetValue(etcd)?.FullName ?? EtcdProgram.OnPath(),
                Folder = Directory.CreateTempSubdirectory("baton-bench-").FullName,
                Say = Say,
            };
            return RunAsync(run, clock, cancellationToken);
        });
        return command;
    }

    private static bool IsGiven(CommandResult given, Option option) => given.GetResult(option) is { Implicit: false };

    private static string? Text(CommandResult given, Option option) => given.GetResult(option)?.Tokens is [var token] ? token.Value : null;

    private static bool IsZero(CommandResult given, Option option) => int.TryParse(Text(given, option), out var number) && number == 0;

    private static void RefuseNoKills(CommandResult given, Option only, Option kills)
    {
        if (IsZero(given, kills) && Text(given, only) is not (FailoverRun.OnlyAged or FailoverRun.OnlyPartitions))
        {
            given.AddError(
                "--kills 0 leaves a part of this run without rounds: "
                + $"give at least 1, or use --only {FailoverRun.OnlyAged} or --only {FailoverRun.OnlyPartitions}.");
        }
    }

    private static void CheckPlot(CommandResult given, Option plot, Option kills, Option age)
    {
        if (Text(given, plot) is not { } file)
        {
            return;
        }

        if (IsZero(given, kills) || IsZero(given, age))
        {
            given.AddError("--plot draws a kill with aged logs: give at least 1 for --kills and --age.");
        }

        if (file.Length == 0 || Directory.Exists(file) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file))))
        {
            given.AddError($"--plot '{file}' cannot be written: name a file in a folder that exists.");
        }
    }

    private static void RefuseUnused(
        CommandResult given, Option<string?> only, Option<int> age, Option[] aged, ConditionsOptions conditions)
    {
        Option[] unused = Text(given, only) switch
        {
            null or FailoverRun.OnlyAged => [],
            FailoverRun.OnlyStandIns => [age, .. aged, conditions.Pace, conditions.Policy, conditions.AsDeployed],
            _ => [age, .. aged],
        };
        foreach (var option in unused.Where(o => IsGiven(given, o)))
        {
            given.AddError($"{option.Name} has no effect with --only {Text(given, only)}: leave one of them out.");
        }

        if (Text(given, only) == FailoverRun.OnlyAged && IsZero(given, age))
        {
            given.AddError($"--age 0 skips the part that --only {FailoverRun.OnlyAged} selects: give at least 1.");
        }
    }

    private static async Task<int> RunAsync(FailoverRun run, Stopwatch clock, CancellationToken cancellationToken)
    {
        var budgets = new Budgets();
        try
        {
            string[] clusterIds =
                ["a", "b", AgedPart.ClusterId, FarStoragePart.ClusterId, PartitionsPart.ClusterId, PartitionsPart.RelayedClusterId];
            await using var machine = await LocalMachine.StartAsync(
                run.Folder, clusterIds, keepData: false, run.Conditions.Storage, cancellationToken);
            if (run.Only is null or FailoverRun.OnlyPartitions)
            {
                await new PartitionsPart(machine, run, budgets, cancellationToken).RunAsync();
            }

            if (run.Only is null or FailoverRun.OnlyAged && run.Age > TimeSpan.Zero)
            {
                await new AgedPart(machine, run, budgets, cancellationToken).RunAsync();
            }

            if (run.Only is FailoverRun.OnlyFirst)
            {
                await new FirstFailoverPart(run, budgets, cancellationToken).RunAsync();
            }

            if (run.Only is null or FailoverRun.OnlyKills or FailoverRun.OnlyLeaders)
            {
                await new LeadersPart(machine, run, budgets, cancellationToken).RunAsync();
                if (run.StorageDelayMs > 0)
                {
                    await new FarStoragePart(machine, run, budgets, cancellationToken).RunAsync();
                }
            }

            if (run.Only is null or FailoverRun.OnlyStandIns)
            {
                await StandInsAsync(machine, run, budgets, cancellationToken);
            }
        }
        finally
        {
            Console.WriteLine();
            budgets.Print();
            Console.WriteLine(
                $"{run.Conditions}, seed {run.Seed}, "
                + $"{clock.Elapsed.TotalSeconds:0} s, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
            Console.WriteLine("For the cost of an idle cluster: bench -- idle");
        }

        Directory.Delete(run.Folder, recursive: true);
        return budgets.Missed ? 1 : 0;
    }

    private static async Task StandInsAsync(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken cancellationToken)
    {
        var cluster = await machine.StartClusterAsync("b", o => o with { Nodes = 0, Channels = 0 }, cancellationToken);
        var standIns = new StandInRounds(cluster, run.Say, cancellationToken);
        try
        {
            await standIns.RedirectAsync(run.Kills);
            await standIns.ReconcileAsync(Math.Max(1, run.Kills / 6));
            await standIns.UrgentAsync(run.Kills, run.Routine);
        }
        finally
        {
            budgets.Add("state change → gateway sends to the new leader", standIns.Redirect, 50, 500);
            budgets.Add($"urgent message enqueued → handler starts, {run.Routine} routine ones waiting", standIns.Queue, 100, 1_000);
            budgets.Add("handler start → new state readable, every node unreachable", standIns.Readable, worst: 500);
            budgets.Add("reconcile pass, half of the nodes black-holed", standIns.Pass, worst: 5_000);
            budgets.Add("  healthy nodes done", standIns.Healthy, worst: 1_000);
        }
    }
}
