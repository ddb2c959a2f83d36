using System.Diagnostics;
using System.Globalization;
using Baton.Simulation.Tests;

const string Usage = "Usage: run FIRST COUNT [real] | trace FIRST [COUNT [real]] | find COUNT [FAULT...]";

VirtualClock.LimitThreadPool(1);

if (Environment.GetEnvironmentVariable("ExitWhenStdinCloses") is not null)
{
    new Thread(() => Environment.Exit(Console.In.ReadToEnd().Length + 3)) { IsBackground = true }.Start();
}

return await Task.Run(() => args switch
{
    ["run", var first, var count] => RunAsync(Number(first), Number(count), seed => new World(seed)),
    ["run", var first, var count, "real"] => RunAsync(Number(first), Number(count), seed => World.IsReal(seed) ? new World(seed) : null),
    ["trace", var seed] => TraceAsync([Number(seed)]),
    ["trace", var first, var count] => TraceAsync(Enumerable.Range(Number(first), Number(count))),
    ["trace", var first, var count, "real"] => TraceAsync(Enumerable.Range(Number(first), Number(count)).Where(World.IsReal)),
    ["find", var count, .. var faults] => FindAsync(Number(count), [.. faults.Select(Enum.Parse<PlantedFault>)]),
    _ => throw new InvalidOperationException(Usage),
});

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

// Prints each failing seed and the progress, and at the end how many runs had each kind of event.
static async Task<int> RunAsync(int first, int count, Func<int, World?> create)
{
    var (happened, failures) = (new SortedDictionary<string, int>(StringComparer.Ordinal), 0);
    var clock = Stopwatch.StartNew();
    foreach (var seed in Enumerable.Range(first, count).TakeWhile(_ => failures < 50))
    {
        var world = create(seed);
        if (world is not null && await world.RunAsync() is { } failure)
        {
            Console.WriteLine($"seed {seed} failed: {failure.Message}");
            failures++;
        }

        foreach (var kind in world?.Happened ?? [])
        {
            happened[kind] = happened.GetValueOrDefault(kind) + 1;
        }

        if (seed - first + 1 is var done && (done % 500 == 0 || done == count))
        {
            Console.WriteLine($"seeds {first} to {seed}: {failures} failed, {clock.ElapsedMilliseconds / 1_000} s");
        }
    }

    Console.WriteLine(string.Join(", ", happened.Select(kind => $"{kind.Key}={kind.Value}")));
    return Math.Min(failures, 1);
}

static async Task<int> TraceAsync(IEnumerable<int> seeds)
{
    foreach (var seed in seeds)
    {
        if (await new World(seed, Console.Out).RunAsync() is { } failure)
        {
            Console.WriteLine($"seed {seed} failed: {(failure is BrokenInvariantException ? failure.Message : failure.ToString())}");
            return 1;
        }
    }

    return 0;
}

// Prints a seed that finds each planted fault.
static async Task<int> FindAsync(int count, PlantedFault[] faults)
{
    var missed = 0;
    foreach (var plant in Plant.All.Where(p => faults.Length == 0 || faults.Contains(p.Fault)))
    {
        string? found = null;
        var seeds = Enumerable.Range(plant.FirstSeed, count).Where(s => World.ModeOf(s) == plant.Mode);
        foreach (var seed in seeds.TakeWhile(_ => found is null))
        {
            if (await new World(seed, trace: null, plant).RunAsync() is BrokenInvariantException failure)
            {
                found = $"breaks {failure.Message} (seed {seed})";
            }
        }

        Console.WriteLine($"{plant.Fault} {found ?? "was not found"}");
        missed += found is null ? 1 : 0;
    }

    return Math.Min(missed, 1);
}
