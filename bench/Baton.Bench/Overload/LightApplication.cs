using System.Diagnostics;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Overload;

/// <summary>A plain producer with a topic of its own, whose latency shows what the overload does to others.</summary>
internal sealed class LightApplication : IAsyncDisposable
{
    public const string Topic = "light";
    private const int MessagesPerSecond = 50;
    private static readonly Shape Shape = new(Topic, Producers: 1, KafkaBench.MessageBytes, Partitions: 1);
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly CancellationToken _ct;
    private readonly Task _running;
    private volatile bool _isStopped;
    private TimeSpan _normal;

    public LightApplication(ClientConfig client, ProducerTimeouts timeouts, CancellationToken ct)
    {
        _ct = ct;
        Producer = new RecordingProducer(client, Topic, Shape, id: 0, ProducerKind.Plain, timeouts);
        _running = ClientThread.RunAsync(() => Producer.Run(MessagesPerSecond, RecordingProducer.MaxWindow, () => _isStopped, ct));
    }

    public RecordingProducer Producer { get; }

    /// <summary>Measures on the idle cluster, after a warm-up. From then on, up to twice that p99 is normal.</summary>
    public async Task<Samples> MeasureAloneAsync()
    {
        await Task.Delay(Window, _ct);
        var began = Stopwatch.GetTimestamp();
        await Task.Delay(Window, _ct);
        var ended = Stopwatch.GetTimestamp();
        await ClusterClient.UntilAsync(
            "the light application has its responses",
            () => Task.FromResult(Producer.Sent.All(m => m.SentAt >= ended || m.Outcome != Outcome.InFlight)),
            Timeout,
            _ct);
        var alone = Latencies(began, ended);
        _normal = TimeSpan.FromMilliseconds(2 * alone.Percentile(0.99));
        return alone;
    }

    /// <summary>Of the messages sent between two <see cref="Stopwatch"/> timestamps.</summary>
    public Samples Latencies(long from, long to) =>
        Samples.Of(Producer.Sent.Where(m => m.SentAt >= from && m.SentAt < to).Select(m => m.Latency.TotalMilliseconds));

    /// <returns>The time until a <see cref="Window"/> of only normal latencies began; <see cref="Timeout"/> if none did.</returns>
    public async Task<TimeSpan> UntilNormalAsync(long since)
    {
        while (Stopwatch.GetElapsedTime(since) < Timeout)
        {
            await Task.Delay(Window / 4, _ct);
            var normalFrom = since;
            foreach (var message in Producer.Sent.Where(m => m.SentAt >= since))
            {
                if (message.Outcome != Outcome.Acknowledged || message.Latency > _normal)
                {
                    normalFrom = message.SentAt;
                }
                else if (Stopwatch.GetElapsedTime(normalFrom, message.SentAt) >= Window)
                {
                    return Stopwatch.GetElapsedTime(since, normalFrom);
                }
            }
        }

        return Timeout;
    }

    public Task StopAsync()
    {
        _isStopped = true;
        return _running;
    }

    public async ValueTask DisposeAsync()
    {
        using (Producer)
        {
            await StopAsync();
        }
    }
}
