using Baton.Bench.Idle;
using Baton.Bench.Promotion;
using Baton.Storage.Wal;

namespace Baton.Bench.Kafka;

/// <summary>What a steady load of 1 KiB messages costs, by Azurite's request log.</summary>
/// <param name="Messages">Acknowledged per second.</param>
/// <param name="CountedWrites">Calls per second that Azure bills as blob writes.</param>
/// <param name="LaterFlushes">Flushes per second that a long run adds: they begin minutes after the start.</param>
/// <param name="LatencyMs">The median from send to acknowledgement.</param>
internal sealed record SteadyLoad(double Messages, double CountedWrites, double LaterFlushes, double LatencyMs)
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(5);

    public double Writes => CountedWrites + LaterFlushes;

    public double MonthlyUsd => Price.BlobWrites.Of(Writes * Price.MonthHours * 3_600);

    public static async Task<SteadyLoad> MeasureAsync(
        ReplicatedTopic topic, PacedProducer producer, CallCounter counter, int rate, TimeSpan duration, CancellationToken ct)
    {
        await ProduceAsync(WarmUp);
        var (before, latencies) = (producer.Acknowledged, new Samples());
        var calls = await counter.CountAsync(async () => latencies = await ProduceAsync(duration), ct);
        var seconds = calls.Elapsed.TotalSeconds;
        var flushes = calls.OfChannels(ReplicatedTopic.Name).Count(c => c.Contains("comp=appendblock", StringComparison.Ordinal)) / seconds;
        return new SteadyLoad(
            (producer.Acknowledged - before) / seconds,
            calls.Storage.Count(IsBilledAsWrite) / seconds,
            Math.Max(0, FlushesPerSecond(topic.Partitions, rate) - flushes),
            latencies.Median);

        async Task<Samples> ProduceAsync(TimeSpan time)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
            stop.CancelAfter(time);
            var samples = await producer.RunAsync(rate, stop.Token);
            ct.ThrowIfCancellationRequested();
            return samples;
        }
    }

    // A partition is flushed by age, with a full block, or when it is the largest on a node whose memory is half full: it then has about
    // twice the average.
    private static double FlushesPerSecond(int partitions, int rate)
    {
        var defaults = new WalOptions();
        var bytes = Math.Min(defaults.MaxBatchBytes, (double)defaults.MaxUnflushedBytes * ReplicatedTopic.Nodes / partitions);
        return Math.Max(partitions * 1_000.0 / defaults.FlushAfterMs, rate * (KafkaBench.MessageBytes + 256.0) / bytes);
    }

    private static bool IsBilledAsWrite(string call) =>
        (call.Contains("/wal", StringComparison.Ordinal) || call.Contains("/snapshots", StringComparison.Ordinal))
        && (call.StartsWith("PUT ", StringComparison.Ordinal) || call.Contains("comp=list", StringComparison.Ordinal));
}
