using System.Globalization;
using Baton.Bench.Failover;
using Baton.Bench.Kafka;
using Baton.Core.Cluster;
using Baton.DevHost.Chaos;

namespace Baton.Bench.AgedLogs;

/// <summary>How long a client waited after a fault.</summary>
/// <param name="Ms">Since the signal.</param>
/// <param name="Blocks">Appended blocks read in sequence meanwhile; null without a storage profile.</param>
internal sealed record Wait(double Ms, int? Blocks)
{
    public override string ToString() => $"{Ms:0} ms" + (Blocks is null ? "" : $" ({Blocks} blocks)");
}

/// <summary>What the clients saw of one fault.</summary>
internal sealed record AgedOutage(
    LeaderFault Fault, bool LedMetadata, Wait Write, Wait Commit, Wait LaggingRead, double HealthyReadMs, DateTimeOffset Ended);

/// <summary>A cluster under a steady load of a producer, its consumers and offset commits, which goes on through its faults.</summary>
internal sealed class AgedCluster : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private const int MessagesPerSecond = 1_000;

    /// <summary>As after a day in which a producer connected every 15 minutes.</summary>
    private const int PastProducers = 96;

    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _stopConsumers = new();
    private readonly ReplicatedTopic _topic;
    private readonly FlakyStorage? _proxy;
    private readonly FailoverRun _run;
    private readonly LaggingConsumer _lagging;
    private readonly Task _load;
    private readonly Task _consuming;

    public AgedCluster(ReplicatedTopic topic, FlakyStorage? proxy, FailoverRun run)
    {
        (_topic, _proxy, _run, _lagging, Committer) = (topic, proxy, run, new LaggingConsumer(topic), new OffsetCommitter(topic));
        (Producer, Consumers) = (new PacedProducer(topic, idempotent: true, KafkaBench.MessageBytes), new TailingGroup(topic));
        _load = Task.WhenAll(Producer.RunAsync(MessagesPerSecond, _stop.Token), Committer.RunAsync(_stop.Token));
        _consuming = Consumers.RunAsync(_stopConsumers.Token);
    }

    public PacedProducer Producer { get; }

    public TailingGroup Consumers { get; }

    public OffsetCommitter Committer { get; }

    /// <summary>Fills the producer table of every partition, and returns how many messages that took.</summary>
    public async Task<int> AddPastProducersAsync(CancellationToken ct)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = ct };
        await Parallel.ForAsync(0, PastProducers, options, async (_, token) =>
        {
            using var producer = new PacedProducer(_topic, idempotent: false, KafkaBench.MessageBytes);
            await producer.WriteToAllAsync(token);
        });
        return PastProducers * _topic.Partitions;
    }

    /// <summary>
    /// Waits until all replicas are in sync, and fails the node that leads the most partitions. When every client is served again, it
    /// brings the node back.
    /// </summary>
    public async Task<AgedOutage> FailLeaderAsync(LeaderFault fault, CancellationToken ct)
    {
        var partitions = (await _topic.InSyncAsync(ct)).GroupBy(p => p.Leader!, StringComparer.Ordinal).MaxBy(g => g.Count())!;
        var (cluster, nodeId, node) = (_topic.Cluster, partitions.Key, _topic.Cluster.NodeIndex(partitions.Key));
        var led = partitions.Select(p => int.Parse(p.Name.Split('-')[^1], CultureInfo.InvariantCulture)).ToList();
        var ledMetadata = await MetadataLeaderAsync(ct) == nodeId;
        var offset = Math.Max(0, Producer.Acknowledged - (long)(_run.Age.TotalSeconds * MessagesPerSecond)) / _topic.Partitions;
        var healthyReadMs = await HealthyReadAsync(led, offset, ct);

        using var reads = _proxy is null ? null : new BlockReads(_proxy);
        var (began, lostBefore) = (DateTimeOffset.UtcNow, _proxy?.LostResponses);
        await (fault == LeaderFault.Kill ? cluster.KillNodeAsync(node) : cluster.FreezeNodeAsync(node, ct));
        var waits = await Task.WhenAll(
            WaitAsync(WriteToAllAsync(ct), "/"),
            WaitAsync(Committer.NextCommitAsync(ct), $"/{MetadataChannel.Name}/"),
            WaitAsync(_lagging.ReadAsync(led, offset, ct), "/"));
        _run.Say($"{AgedPart.SignalOf(fault)} to {nodeId}, which led {led.Count} partitions{(ledMetadata ? " and the metadata" : "")}: "
            + $"writes after {waits[0]}, commits after {waits[1]}, lagging consumer after {waits[2]}"
            + (_proxy?.LostResponses > lostBefore ? "; a storage response was lost" : ""));
        await (fault == LeaderFault.Kill ? cluster.StartNodeAsync(node, ct) : cluster.ThawNodeAsync(node, ct));
        return new AgedOutage(fault, ledMetadata, waits[0], waits[1], waits[2], healthyReadMs, began.AddMilliseconds(waits[0].Ms));

        async Task<Wait> WaitAsync(Task<DateTimeOffset> served, string path)
        {
            var at = await served;
            return new Wait((at - began).TotalMilliseconds, reads?.InSequence(path, at));
        }
    }

    public async Task StopLoadAsync()
    {
        await _stop.CancelAsync();
        await _load;
    }

    public async ValueTask DisposeAsync()
    {
        using (_stop)
        using (_stopConsumers)
        using (_lagging)
        using (Producer)
        {
            await _stopConsumers.CancelAsync();
            await Task.WhenAll(StopLoadAsync(), _consuming);
        }
    }

    // The first read connects the consumer. The write shows that the producer has caught up after the previous fault.
    private async Task<double> HealthyReadAsync(List<int> partitions, long offset, CancellationToken ct)
    {
        await _lagging.ReadAsync(partitions, offset, ct);
        var began = await WriteToAllAsync(ct);
        var ended = await _lagging.ReadAsync(partitions, offset, ct);
        await WriteToAllAsync(ct);
        return (ended - began).TotalMilliseconds;
    }

    private async Task<DateTimeOffset> WriteToAllAsync(CancellationToken ct)
    {
        await Producer.WriteToAllAsync(ct);
        return DateTimeOffset.UtcNow;
    }

    private async Task<string?> MetadataLeaderAsync(CancellationToken ct) =>
        (await _topic.Cluster.Client.TopologyAsync(ct)).Channels.Single(c => MetadataChannel.Is(c.Name)).Leader;
}
