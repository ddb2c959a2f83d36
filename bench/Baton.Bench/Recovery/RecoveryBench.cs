using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Recovery;

/// <summary>Measures the recovery of replicas with real processes.</summary>
internal static class RecoveryBench
{
    public static Command Command()
    {
        var mib = WholeNumber.Option("--mib", "MiB of records for the replica to catch up on", 1, 4_096, () => 256);
        var rounds = WholeNumber.Option("--rounds", "Catch-ups", 1, 1_000, () => 5);
        var replicas = WholeNumber.Option("--replicas", "Replicas that recover at once", 1, 1_000, () => 100);
        var failovers = WholeNumber.Option("--failovers", "Leaders killed by SIGKILL", 1, 1_000, () => 10);
        var folder = new Option<string>("--folder")
        {
            Description = "Folder for the replicas, on the disk to measure.",
            DefaultValueFactory = _ => Path.GetTempPath(),
        };
        var command = new Command("recovery", "Replica recovery: a session's speed, a returning node, and readiness after a failover.")
        {
            mib, rounds, replicas, failovers, folder,
        };
        var conditions = ConditionsOptions.AddTo(command);
        command.SetAction((parsed, cancellationToken) => RunAsync(
            parsed.GetValue(mib), parsed.GetValue(rounds), parsed.GetValue(replicas), parsed.GetValue(failovers), parsed.GetValue(folder)!,
            conditions.Read(parsed), cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(
        int mib, int rounds, int replicas, int failovers, string folder, Conditions conditions, CancellationToken cancellationToken)
    {
        var scratch = Directory.CreateDirectory(Path.Combine(folder, $"baton-bench-{Guid.NewGuid():N}")).FullName;
        var clock = Stopwatch.StartNew();
        void Say(string text) =>
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{clock.Elapsed.TotalSeconds,6:0} s  {text}"));
        var budgets = new Budgets();
        try
        {
            // Each part has its own storage, so that its data does not slow the next.
            var speed = Path.Combine(scratch, "speed");
            await OnMachineAsync(
                "speed", m => SessionSpeed.MeasureAsync(m, conditions, speed, mib, rounds, budgets, Say, cancellationToken));
            await OnMachineAsync("many", m => ReturningNode.MeasureAsync(m, conditions, replicas, budgets, Say, cancellationToken));
            await OnMachineAsync("ready", m => ReadyAgain.MeasureAsync(m, conditions, failovers, budgets, Say, cancellationToken));
        }
        finally
        {
            Console.WriteLine();
            budgets.Print();
            Console.WriteLine($"{conditions}, {clock.Elapsed.TotalSeconds:0} s, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
        }

        Directory.Delete(scratch, recursive: true);
        return budgets.Missed ? 1 : 0;

        async Task OnMachineAsync(string part, Func<LocalMachine, Task> measure)
        {
            await using var machine = await LocalMachine.StartAsync(
                Path.Combine(scratch, part), ["a"], keepData: false, conditions.Storage, cancellationToken);
            await measure(machine);
        }
    }
}
