using System.Diagnostics;
using System.Globalization;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Life;
using Baton.Cluster.Tests.Repair;
using Baton.Cluster.Tests.Throughput;
using Microsoft.Extensions.Logging;
using Xunit.Runner.InProc.SystemConsole;

namespace Baton.Cluster.Tests;

/// <summary>The tests, long runs of the life test, the replay of one life, and the throughput benchmark.</summary>
internal static class Program
{
    private const int MaxShrinkLives = 30;
    private const int MessageKilobytes = BulkLoad.ValueBytes / 1000;

    private const string Usage = """
        run FIRST COUNT [STEP]   lives from that seed on; shrinks each that fails. Every fourth seed has the same shape
        trace SEED [EVENTS]      one life with its log; debug for more. EVENTS are numbers, as in 0,3,7
        throughput NODES SECONDS [PLOT]
                                 what clusters of 3 to 48 nodes carry, as in 3,6,12,24, for 1 to 600 s. PLOT is an SVG file to write
        pair NODES SECONDS SETUPS [KB]
                                 the same for a pair, whose primary is then lost. SETUPS are some of alone,async,rpo0.
                                 KB is the size of a batch: 128, or another multiple of 32 up to 992
        repair PARTITIONS LOSS   how long a repair of 1 to 5000 partitions takes. LOSS is journal or directory
        """;

    public static async Task<int> Main(string[] args)
    {
        VirtualClock.LimitThreadPool(1);
        switch (args)
        {
            case [['-' or '@', ..], ..]:
                return await ConsoleRunner.Run(args);
            case ["run", var first, var count, .. var step]:
                return await RunAsync(Number(first), Number(count), step is [var given] ? Number(given) : 1);
            case [var command and ("trace" or "debug"), var seed, .. var events]:
                return await TraceAsync(PlanOf(seed, events), command == "debug" ? LogLevel.Debug : LogLevel.Information);
            case ["throughput", var nodes, var seconds, .. var plot] when nodes.Split(',').All(n => Is(n, 3, 48)) && Is(seconds, 1, 600):
                var duration = TimeSpan.FromSeconds(Number(seconds));
                await ThroughputBench.RunAsync(nodes.Split(',').Select(Number), duration, plot.FirstOrDefault());
                return 0;
            case ["pair", var nodes, var seconds, var setups, .. var size] when IsPairRun(nodes, seconds, setups, size):
                await PairBench.RunAsync(PairRunsOf(nodes, seconds, setups, size));
                return 0;
            case ["repair", var partitions, var loss and ("journal" or "directory")] when Is(partitions, 1, 5_000):
                var repair = new LargeRepairRun(Number(partitions), TimeSpan.FromMinutes(10), losesDirectory: loss == "directory");
                await repair.RunAsync();
                Console.WriteLine($"{repair.Duration.TotalSeconds:F0} s, {repair.Passes:F1} passes over {repair.JournalBytes / 1e6:F0} MB");
                return 0;
            case ["trace-as-child", var seed]:
                new Thread(ExitAtEndOfInput) { IsBackground = true }.Start();
                return await TraceAsync(PlanOf(seed, []), LogLevel.Information);
            default:
                await Console.Error.WriteLineAsync(Usage);
                return 2;
        }
    }

    private static void ExitAtEndOfInput()
    {
        Console.In.ReadToEnd();
        Environment.Exit(1);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static bool Is(string text, int least, int most) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most;

    private static bool IsPairRun(string nodes, string seconds, string setups, string[] size) =>
        nodes.Split(',').All(n => Is(n, 3, 48))
        && Is(seconds, 1, 600)
        && setups.Split(',').All(PairBench.Setups.ContainsKey)
        && size.All(kilobytes => Is(kilobytes, MessageKilobytes, 992) && Number(kilobytes) % MessageKilobytes == 0);

    private static IEnumerable<PairRun> PairRunsOf(string nodes, string seconds, string setups, string[] size)
    {
        var messages = size is [var kilobytes, ..] ? Number(kilobytes) / MessageKilobytes : ThroughputRun.DefaultMessagesPerBatch;
        return from count in nodes.Split(',')
               from setup in setups.Split(',')
               select new PairRun(Number(count), PairBench.Setups[setup], TimeSpan.FromSeconds(Number(seconds)), messages);
    }

    private static LifePlan PlanOf(string seed, string[] events) =>
        events is [var numbers] ? LifePlan.Draw(Number(seed)).Only(numbers.Split(',').Select(Number)) : LifePlan.Draw(Number(seed));

    private static async Task<int> RunAsync(int first, int count, int step)
    {
        var failures = 0;
        foreach (var plan in Enumerable.Range(0, count).Select(i => LifePlan.Draw(first + (i * step))))
        {
            var watch = Stopwatch.StartNew();
            void Report(object summary) => Console.WriteLine($"{plan.Seed} {plan.Shape}: {summary}, in {watch.Elapsed.TotalSeconds:F0} s");
            if (await FailedLife.OfAsync(plan, Report) is { } failed)
            {
                failures++;
                Report("FAILED");
                Console.WriteLine(await failed.ReportAsync());
                Console.WriteLine($"Looking for a shorter sequence, in up to {MaxShrinkLives} lives.");
                Console.WriteLine(await (await failed.ShrinkAsync(MaxShrinkLives)).ReportAsync());
            }
        }

        return failures == 0 ? 0 : 1;
    }

    private static async Task<int> TraceAsync(LifePlan plan, LogLevel level)
    {
        try
        {
            Console.WriteLine(await LifeRun.RunAsync(plan, Console.WriteLine, level));
            return 0;
        }
        catch (ViolationException violation)
        {
            Console.WriteLine(violation.Message);
            return 1;
        }
    }
}
