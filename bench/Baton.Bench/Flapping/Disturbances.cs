using System.Globalization;
using Baton.DevHost.Azurite;
using Baton.DevHost.Chaos;
using Baton.DevHost.Processes;

namespace Baton.Bench.Flapping;

/// <summary>What makes healthy nodes look dead. Each disturbance runs until <paramref name="stop"/>, and then undoes itself.</summary>
internal sealed class Disturbances(int seed, CancellationToken stop)
{
    public static readonly TimeSpan SpikeLatency = TimeSpan.FromSeconds(2);

    // Spins in slices, to notice that its standard input has closed or its time is over.
    private const string Spin = """
        process.stdin.resume().once('end', () => process.exit());
        setTimeout(() => process.exit(), Number(process.argv[1]));
        (function spin() { for (const end = Date.now() + 50; Date.now() < end;); setImmediate(spin); })();
        """;

    /// <summary>Runs one busy process for each core. They exit by themselves after <paramref name="longest"/>.</summary>
    public Task SaturateCoresAsync(TimeSpan longest) => Task.WhenAll(Enumerable.Range(0, Environment.ProcessorCount).Select(async _ =>
    {
        string[] arguments = ["-e", Spin, longest.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture)];
        await using var busy = NodeJs.Start(new ChildProcessStart("busy loop", "node", arguments));
        await busy.WaitForExitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stop.IsCancellationRequested)
        {
            throw new InvalidOperationException($"A busy loop exited early: {busy.LastLines()}");
        }
    }));

    /// <summary>After every 5 to 20 s, adds <see cref="SpikeLatency"/> to each storage request of the next 1 to 4 s.</summary>
    /// <returns>The number of spikes.</returns>
    public async Task<int> SpikeStorageAsync(FlakyStorage storage)
    {
        var (random, spikes) = (new Random(seed), 0);
        for (; await WaitAsync(random.Next(5_000, 20_000)); spikes++)
        {
            storage.Delay = SpikeLatency;
            await WaitAsync(random.Next(1_000, 4_000));
            storage.Delay = TimeSpan.Zero;
        }

        return spikes;
    }

    /// <summary>Lets the process run for 0.1 to 1.5 s and stops it for 0.2 to 1.5 s, in turns.</summary>
    /// <returns>The pauses.</returns>
    public async Task<Samples> StutterAsync(ChildProcess process)
    {
        var (random, pauses) = (new Random(~seed), new Samples());
        while (await WaitAsync(random.Next(100, 1_500)))
        {
            process.Freeze();
            await pauses.TimeAsync(() => WaitAsync(random.Next(200, 1_500)));
            process.Thaw();
        }

        return pauses;
    }

    /// <returns>Whether to go on.</returns>
    private async Task<bool> WaitAsync(int ms)
    {
        await Task.Delay(ms, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
