using System.Diagnostics;
using System.Globalization;

namespace Baton.Bench.Kafka;

/// <summary>What a megabyte takes of the processor in each process that it passes: on few cores that is what bounds a rate.</summary>
internal sealed class ProcessorTimes(params (string Name, int Id)[] processes)
{
    private readonly double[] _ms = new double[processes.Length];
    private double _megabytes;

    /// <summary>Counts what <paramref name="run"/> takes, and passes on its bytes a second.</summary>
    public double Of(Func<double> run)
    {
        var (before, began) = (Used(), Stopwatch.GetTimestamp());
        var rate = run();
        _megabytes += rate * Stopwatch.GetElapsedTime(began).TotalSeconds / 1e6;
        foreach (var (i, used) in Used().Index())
        {
            _ms[i] += used - before[i];
        }

        return rate;
    }

    public override string ToString() =>
        string.Join(", ", processes.Select((p, i) => string.Create(CultureInfo.InvariantCulture, $"{p.Name} {_ms[i] / _megabytes:0.0}")));

    private double[] Used() => Array.ConvertAll(processes, p =>
    {
        using var process = Process.GetProcessById(p.Id);
        return process.TotalProcessorTime.TotalMilliseconds;
    });
}
