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
        await using var light = new LightApplication(topic.ClientConfig(), ct);
        try
        {
            var kinds = Enum.GetValues<ProducerKind>();
            _producers.AddRange(Enumerable.Range(0, shape.Producers).Select(id => new RecordingProducer(
                topic.ClientConfig(gateways[id % gateways.Length]), ReplicatedTopic.Name, shape, id, kinds[id % kinds.Length])));
            await OnEachAsync(p => p.Initialize());
            budgets.Add("light application, alone", await light.MeasureAloneAsync());
            var peak = await MeasurePeakAsync();
            foreach (var (index, multiple) in plan.Multiples.Index())
            {
                await BurstAsync(peak, multiple, light, killsLeader: plan.KillsLeader && index == plan.Multiples.Length - 1);
            }
        }
        finally
        {
            await OnEachAsync(p => p.Dispose());
        }

        await light.StopAsync();
        var audit = new MessageAudit();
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

    private async Task BurstAsync(double peak, int multiple, LightApplication light, bool killsLeader)
    {
        var name = $"{multiple} ×";
        var window = (int)Math.Clamp(peak * plan.Backlog.TotalSeconds / shape.Producers, 1, RecordingProducer.MaxWindow);
        var began = Stopwatch.GetTimestamp();
        var throughput = OfferAsync(name, multiple * peak, window, plan.Offer);
        await Task.WhenAll(throughput, killsLeader ? KillLeaderAsync() : Task.CompletedTask);
        var drained = Stopwatch.GetTimestamp();
        var recovery = await light.UntilNormalAsync(drained);

        budgets.AddRatio($"{name}: acknowledged throughput against the peak", await throughput / peak, LeastShareOfPeak);
        budgets.Add($"{name}: light application, meanwhile", light.Latencies(began, drained));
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

    private async Task KillLeaderAsync()
    {
        var halfway = Task.Delay(plan.Offer / 2, ct);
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
