using System.Diagnostics;
using Baton.Bench.Kafka;

namespace Baton.Bench.Overload;

/// <summary>One shape on a running cluster: the peak, the bursts, and the audit of every message.</summary>
internal sealed class OverloadRun(
    ReplicatedTopic topic, Shape shape, OverloadPlan plan, ProcessWatch processes, Budgets budgets, CancellationToken ct)
{
    private const double LeastShareOfPeak = 0.8;
    private const double RecoveryGoalMs = 5_000;
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(2);

    /// <summary>Messages in flight per producer. Which number keeps a cluster busy without overloading it depends on the machine.</summary>
    private static readonly int[] PeakWindows = [25, 100];

    private readonly List<RecordingProducer> _producers = [];

    public int Kills { get; private set; }

    public async Task MeasureAsync(string[] gateways)
    {
        await using var light = new LightApplication(topic.ClientConfig(), plan.Timeouts, ct);
        try
        {
            var kinds = Enum.GetValues<ProducerKind>();
            _producers.AddRange(Enumerable.Range(0, shape.Producers).Select(id => new RecordingProducer(
                topic.ClientConfig(gateways[id % gateways.Length]),
                ReplicatedTopic.Name,
                shape,
                id,
                kinds[id % kinds.Length],
                plan.Timeouts)));
            await OnEachAsync(p => p.Initialize());
            budgets.Add("light application, alone", await light.MeasureAloneAsync());
            var peak = await MeasurePeakAsync();
            foreach (var (index, multiple) in plan.Multiples.Index())
            {
                await BurstAsync(peak, multiple, light, isLast: index == plan.Multiples.Length - 1);
            }
        }
        finally
        {
            await OnEachAsync(p => p.Dispose());
        }

        await light.StopAsync();
        var audit = new MessageAudit(plan);
        await ClientThread.RunAsync(() =>
        {
            audit.Read(topic.ClientConfig(), _producers, ct);
            audit.Read(topic.ClientConfig(), [light.Producer], ct);
        });
        plan.Say("Every message has been read back.");
        audit.AddTo(budgets);
    }

    private async Task<double> MeasurePeakAsync()
    {
        await OfferAsync("warm-up", double.PositiveInfinity, PeakWindows[^1], WarmUp);
        var peak = 0.0;
        foreach (var window in PeakWindows)
        {
            peak = Math.Max(peak, await OfferAsync($"{window} in flight each", double.PositiveInfinity, window, plan.Offer));
        }

        budgets.AddText("peak", Describe(peak), "");
        return peak;
    }

    private async Task BurstAsync(double peak, int multiple, LightApplication light, bool isLast)
    {
        var name = $"{multiple} ×";
        var window = (int)Math.Clamp(peak * plan.Backlog.TotalSeconds / shape.Producers, 1, RecordingProducer.MaxWindow);
        var began = Stopwatch.GetTimestamp();
        var duration = isLast ? plan.LastOffer : plan.Offer;
        var shares = MeasureSharesAsync(duration);
        var throughput = OfferAsync(name, multiple * peak, window, duration);
        await Task.WhenAll(throughput, shares, isLast && plan.KillsLeader ? KillLeaderAsync() : Task.CompletedTask);
        var drained = Stopwatch.GetTimestamp();
        var recovery = await light.UntilNormalAsync(drained);

        budgets.AddRatio($"{name}: acknowledged throughput against the peak", await throughput / peak, LeastShareOfPeak);
        foreach (var kind in await shares)
        {
            budgets.AddRatio($"{name}: a producer's throughput against the mean, {kind.Key}", Samples.Of(kind));
        }

        var meanwhile = light.Latencies(began, drained);
        budgets.Add($"{name}: light application, meanwhile", meanwhile);
        if (plan.SecondaryDelay.TotalMilliseconds is > 0 and var delayMs)
        {
            budgets.AddText("  in writes of the secondary", $"{meanwhile.Median / delayMs:0.0}", $"{meanwhile.Worst / delayMs:0.0}");
        }

        budgets.Add($"{name}: drained → its latency is normal", Samples.Of([recovery.TotalMilliseconds]), worst: RecoveryGoalMs);
        var overloaded = processes.OverloadedSince(began);
        budgets.AddText($"{name}: status said \"overloaded\"", overloaded.Count > 0 ? "yes" : "no", "");
        overloaded.ForEach(plan.Say);
    }

    /// <returns>Messages acknowledged per second, from the start to the last response.</returns>
    private async Task<double> OfferAsync(string name, double messagesPerSecond, int window, TimeSpan duration)
    {
        var before = _producers.Sum(p => p.Acknowledged);
        var clock = Stopwatch.StartNew();
        await OnEachAsync(p => p.Run(messagesPerSecond / shape.Producers, window, () => clock.Elapsed >= duration, ct));
        var seconds = clock.Elapsed.TotalSeconds;
        var acknowledged = _producers.Sum(p => p.Acknowledged) - before;
        plan.Say($"{name}: {acknowledged:N0} messages acknowledged in {seconds:0.0} s: {Describe(acknowledged / seconds)}");
        return acknowledged / seconds;
    }

    /// <summary>Each producer's acknowledgements against the mean. Draining the equal queues would flatter it, and is left out.</summary>
    private async Task<ILookup<ProducerKind, double>> MeasureSharesAsync(TimeSpan duration)
    {
        var before = _producers.ConvertAll(p => p.Acknowledged);
        await Task.Delay(duration, ct);
        var counts = _producers.Select((p, i) => (p.Kind, Count: p.Acknowledged - before[i])).ToList();
        var mean = counts.Average(c => c.Count);
        return counts.ToLookup(c => c.Kind, c => mean > 0 ? c.Count / mean : 0);
    }

    private async Task KillLeaderAsync()
    {
        var halfway = Task.Delay(plan.LastOffer / 2, ct);
        var partitions = (await topic.Cluster.Client.TopologyAsync(ct)).Channels.Where(c => c.TopicId == topic.Id && c.Leader is not null);
        var (leader, led) = partitions.CountBy(c => c.Leader!, StringComparer.Ordinal).MaxBy(l => l.Value);
        await halfway;
        await topic.Cluster.KillNodeAsync(topic.Cluster.NodeIndex(leader));
        Kills++;
        plan.Say($"SIGKILL to {leader}, which led {led} partitions, with {_producers.Sum(p => p.InFlight):N0} messages in flight");
    }

    private Task OnEachAsync(Action<RecordingProducer> run) => Task.WhenAll(_producers.Select(p => ClientThread.RunAsync(() => run(p))));

    private string Describe(double rate) => $"{rate:N0} a second, {rate * shape.MessageBytes / 1e6:0.0} MB/s";
}
