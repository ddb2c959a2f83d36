using System.Diagnostics;
using System.Globalization;

namespace Baton.Cluster.Tests.Harness.Clusters;

[RealTime("Hash codes differ only between processes, so each life runs in its own.")]
public sealed class ReplayTests
{
    /// <summary>This warning quotes the real garbage collector and thread pool.</summary>
    private const string RealMeasurements = "garbage collection took";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    // One packet more or less changes the later latencies of its connection, and so the times in the log.
    [Fact, Tier(Tier.Nightly)]
    public async Task Two_processes_log_the_same_life()
    {
        var logs = await Task.WhenAll(TraceAsync(Seeds.First), TraceAsync(Seeds.First));

        Assert.Contains(logs[0], line => line.Contains(" EVENT ", StringComparison.Ordinal));
        foreach (var (one, other) in logs[0].Zip(logs[1]))
        {
            Assert.True(one == other, $"Seed {Seeds.First} has diverged at or before these lines:\n{one}\n{other}");
        }

        Assert.Equal(logs[0].Length, logs[1].Length);
    }

    private static async Task<string[]> TraceAsync(int seed)
    {
        string[] arguments = [typeof(ReplayTests).Assembly.Location, "trace-as-child", seed.ToString(CultureInfo.InvariantCulture)];
        using var life = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var log = await life.StandardOutput.ReadToEndAsync(timeout.Token);
            await life.WaitForExitAsync(timeout.Token);
            Assert.True(life.ExitCode == 0, $"The life of seed {seed} failed:\n{string.Join('\n', log.Split('\n').TakeLast(20))}");
            return [.. log.Split('\n').Select(line => line.Split(RealMeasurements)[0])];
        }
        finally
        {
            life.Kill();
        }
    }
}
