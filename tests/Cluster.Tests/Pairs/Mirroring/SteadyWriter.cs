using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>An idempotent producer that keeps a number of batches in flight, and times them.</summary>
internal sealed class SteadyWriter(TestCluster cluster, string name, string topic, int batchBytes)
{
    /// <summary>Its batches in flight go to the partitions in turn.</summary>
    public int Partitions { get; init; } = 1;

    public int InFlight { get; init; } = 1;

    /// <summary>Each acknowledged batch.</summary>
    public List<(TimeSpan At, TimeSpan Latency, Delivery Delivery)> Acknowledged { get; } = [];

    public double LatencyMs(double percentile) =>
        Acknowledged.Select(a => a.Latency.TotalMilliseconds).Order().ElementAt((int)(percentile * (Acknowledged.Count - 1)));

    public double BytesPerSecond(TimeSpan from, TimeSpan to) =>
        (double)batchBytes * Acknowledged.Count(a => a.At >= from && a.At < to) / (to - from).TotalSeconds;

    /// <summary>Sends for so long, and then waits for what is in flight.</summary>
    public async Task<SteadyWriter> RunAsync(TimeSpan duration)
    {
        var (until, message) = (cluster.Now + duration, new Message(-1, "key", new string('x', batchBytes)));
        var (producer, _) = await Producer.InitAsync(new KafkaClient(cluster, name, new()));
        await Task.WhenAll(Enumerable.Range(0, InFlight).Select(async lane =>
        {
            while (cluster.Now < until)
            {
                // Out of step with the journal.
                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Streams.Of("steady writers").Next(100)));
                var sentAt = cluster.Now;
                var delivery = await producer.SendAsync(topic, lane % Partitions, message);
                Acknowledged.Add((cluster.Now, cluster.Now - sentAt, delivery));
            }
        }));
        return this;
    }
}
