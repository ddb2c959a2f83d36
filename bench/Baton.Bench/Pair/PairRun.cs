using System.Diagnostics;
using Baton.Bench.Cost;
using Baton.Bench.Kafka;
using Baton.Core.Pairs.Status;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.Bench.Pair;

/// <summary>The measurements of one idempotent producer, which has default settings and the addresses of both clusters.</summary>
internal sealed class PairRun(ReplicatedTopic topic, LocalCluster secondary, PairPlan plan, Budgets budgets, CancellationToken ct)
    : IDisposable
{
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);

    private readonly PacedProducer _producer =
        new(topic, idempotent: true, KafkaBench.MessageBytes, $"{topic.Cluster.Kafka},{secondary.Kafka}");

    public int ProducerErrors => _producer.Failed;

    public async Task WarmUpAsync(string mode)
    {
        plan.Say($"{mode}: writing {plan.Rate} messages a second …");
        await _producer.WriteToAllAsync(ct);
        SayTimeline("warm-up", await UnderLoadAsync(() => Task.Delay(plan.WarmUp, ct)));
    }

    public async Task<Samples> MeasureLatencyAsync(string mode)
    {
        List<MirrorLink> links = [];
        var latencies = await UnderLoadAsync(async () =>
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < plan.Counted;)
            {
                await Task.Delay(StatusInterval, ct);
                links.AddRange((await topic.Cluster.Client.GetAsync<MirrorStatus>("api/mirror", ct)).Value.Links);
            }
        });
        SayTimeline("measured", latencies);
        budgets.Add($"{mode}: acknowledgement", latencies);
        budgets.AddText("  p99", $"{latencies.Percentile(0.99):0} ms", "");
        budgets.AddText("  p99 against the median", $"{latencies.Percentile(0.99) / latencies.Median:0.00}", "");
        budgets.Add("  lag in the primary's status", Samples.Of(links.Select(l => (double?)l.LagMs).OfType<double>()));
        budgets.Add("  age of the secondary's cut", Samples.Of(links.Select(l => (double?)l.CutAgeMs).OfType<double>()));
        return latencies;
    }

    /// <summary>Kills every process of the primary. The load goes on throughout.</summary>
    public Task MeasureOutageAsync() => UnderLoadAsync(async () =>
    {
        await Task.Delay(plan.WarmUp, ct);
        if (plan.IsAutomatic)
        {
            await Mirroring.ProtectedAsync(topic.Cluster, secondary, ct);
        }

        var healthy = Stopwatch.GetTimestamp();
        AddTime("a write to all partitions without a fault", healthy, await _producer.WriteToAllAsync(ct));

        plan.Say("SIGKILL to every process of the primary …");
        var lost = Stopwatch.GetTimestamp();
        await topic.Cluster.KillEverythingAsync();
        if (plan.IsAutomatic)
        {
            await TimeWritesAsync("loss of the primary", lost);
            return;
        }

        var commanded = Stopwatch.GetTimestamp();
        await Task.WhenAll(PromoteAsync(commanded), TimeWritesAsync("force update", commanded));
    });

    /// <summary>Counts the messages of the promoted cluster. Only an asynchronous pair may have lost some.</summary>
    public async Task ReadBackAsync()
    {
        plan.Say("Reading every message back …");
        budgets.AddCount("messages acknowledged", _producer.Acknowledged);
        var start = Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartitionOffset(ReplicatedTopic.Locate(p), 0)).ToList();
        var read = 0;
        await ClientThread.RunAsync(() => ReadBack.Run(KafkaClients.Config(secondary), start, (_, _) => read++, TwoClusters.Patience, ct));
        budgets.AddCount("  more were read back", Math.Max(0, read - _producer.Acknowledged), 0);
        var missing = Math.Max(0, _producer.Acknowledged - read);
        if (plan.IsAutomatic)
        {
            budgets.AddCount("  fewer were read back", missing, 0);
        }
        else
        {
            budgets.AddCount("  fewer were read back", missing);
        }
    }

    public void Dispose() => _producer.Dispose();

    private void SayTimeline(string phase, Samples latencies) =>
        plan.Say($"  {phase}, worst ms of each second: {string.Join(' ', latencies.WorstOfEach(plan.Rate).Select(ms => $"{ms:0}"))}");

    private async Task PromoteAsync(long began)
    {
        await TwoClusters.AppliedAsync(secondary, TwoClusters.ForceUpdate(secondary), ct);
        AddTime("force update → applied", began, Stopwatch.GetTimestamp());
    }

    private async Task TimeWritesAsync(string cause, long began)
    {
        AddTime($"{cause} → all {topic.Partitions} partitions have accepted a write", began, await _producer.WriteToAllAsync(ct));
        AddTime($"{cause} → the outage's backlog is written too", began, await _producer.WriteToAllAsync(ct));
    }

    private void AddTime(string what, long began, long ended)
    {
        lock (budgets)
        {
            budgets.Add(what, Samples.Of([Stopwatch.GetElapsedTime(began, ended).TotalMilliseconds]));
        }
    }

    /// <returns>The latencies of the messages that were sent meanwhile.</returns>
    private async Task<Samples> UnderLoadAsync(Func<Task> measure)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var load = _producer.RunAsync(plan.Rate, stop.Token);
        await Task.WhenAll(MeasureAndStopAsync(), load);
        return await load;

        async Task MeasureAndStopAsync()
        {
            try
            {
                await measure();
            }
            finally
            {
                await stop.CancelAsync();
            }
        }
    }
}
