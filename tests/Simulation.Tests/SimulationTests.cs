using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace Baton.Simulation.Tests;

/// <summary>Runs the simulation in child processes. <c>BATON_SEED</c> is the first seed, and <c>BATON_SEEDS</c> their number.</summary>
public sealed partial class SimulationTests(ITestOutputHelper output)
{
    private const int MaxSeedsToFindAFault = 50_000;

    private const string ExpectedEvents = "commit,abort,timeout,zombie,ProducerFenced,repeat,refusal,orphan,UnknownProducerId,"
        + "silent,refused,Suspicion,HeartbeatLost,CannotLead,conflict,fenced,restored,write manifest,storage error,Truncate,CatchUp,"
        + "switchover,promote,half synced,crash in recover,completed,aborted,named,void,supplement,ignore,Refuse,checkpoint,rewind,"
        + "guarantee Lossless,guarantee Cut,guarantee Atomic,guarantee None,continued,set aside,small gap,wait at span,jump,"
        + "rpo Unconfirmed,deposed at barrier,crash in sync,crash in lead,scan for the cut,start released,"
        + "stored,link reset,call failed,forged,corrupt disk";

    [GeneratedRegex(@"^seed (?<seed>\d+) failed", RegexOptions.Multiline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex FailedSeed { get; }

    private static int SeedCount => Setting("BATON_SEEDS") ?? 20_000;

    [Fact, Tier(Tier.Nightly)]
    public Task No_seed_breaks_an_invariant() => RunSeedsAsync(SeedCount);

    [Fact, Tier(Tier.Gate)]
    public async Task Two_thousand_seeds_break_no_invariant_and_have_every_kind_of_event() =>
        AssertEvents(ExpectedEvents.Split(','), await RunSeedsAsync(2_000));

    [Fact, Tier(Tier.Gate)]
    public async Task Each_planted_fault_breaks_the_invariant_that_guards_against_it()
    {
        var shares = Plant.All.Index().GroupBy(p => p.Index % Environment.ProcessorCount, p => p.Item.Fault.ToString());

        var text = string.Concat(await Task.WhenAll(shares.Select(faults => RunAsync(["find", MaxSeedsToFindAFault, .. faults]))));

        output.WriteLine(text);
        Assert.Equal(Enum.GetValues<PlantedFault>().Skip(1), Plant.All.Select(p => p.Fault));
        Every.Item(Plant.All, p => Assert.Contains($"{p.Fault} breaks {p.Invariant}", text, StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_seed_gives_the_same_trace_in_another_process_and_after_other_seeds()
    {
        var traces = await Task.WhenAll(RunAsync("trace", 5, 40), RunAsync("trace", 6, 39));

        Assert.Contains("promote", traces[1], StringComparison.Ordinal);
        Assert.Contains("real data path True", traces[1], StringComparison.Ordinal);
        Assert.Equal(traces[0][traces[0].IndexOf("0 seed: 6,", StringComparison.Ordinal)..], traces[1]);
    }

    private static void AssertEvents(string[] kinds, string text) =>
        Every.Item(kinds, kind => Assert.Contains($"{kind}=", text, StringComparison.Ordinal));

    private async Task<string> RunSeedsAsync(int count)
    {
        var first = Seeds.First;
        var shares = Enumerable.Range(first, count).Chunk((count + Environment.ProcessorCount - 1) / Environment.ProcessorCount);

        var text = string.Concat(await Task.WhenAll(shares.Select(seeds => RunAsync("run", seeds[0], seeds.Length))));

        output.WriteLine(text);
        if (FailedSeed.Match(text) is { Success: true } failed)
        {
            object[] replay = ["trace", failed.Groups["seed"].Value, 1];
            var trace = await RunAsync(replay);
            Assert.Fail($"{text}Replay: dotnet run --project tests/Simulation.Tests -- {string.Join(' ', replay)}\n{trace}");
        }

        return text;
    }

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static async Task<string> RunAsync(params object[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(World).Assembly.Location, .. arguments.Select(a => $"{a}")])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["ExitWhenStdinCloses"] = "true" },
        };
        using var process = Process.Start(start)!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode is 0 or 1, $"exit code {process.ExitCode}: {texts[1]}");
        return texts[0];
    }
}
