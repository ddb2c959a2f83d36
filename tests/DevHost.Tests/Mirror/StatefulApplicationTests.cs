using System.Diagnostics;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Baton.DevHost.Tests.ReleasedPrograms;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>An application that restores its state up to an end offset loses updates if that offset is a slow secondary's.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class StatefulApplicationTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Clicks = "clicks";
    private const string Counts = "counts";
    private const int Partitions = 2;
    private const int Keys = 8;

    private readonly BalancedPair _pair = new();
    private readonly LogLines _warnings = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public ValueTask InitializeAsync() => _pair.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _pair.DisposeAsync();
        output.WriteLine(string.Join('\n', _warnings.All.Select(line => line.Split('\n')[0]).Distinct(StringComparer.Ordinal)));
        _warnings.Dispose();
    }

    [Fact]
    public async Task Counts_are_exact_after_five_redeployments_beside_a_slow_secondary_and_its_promotion()
    {
        await _pair.Primary.RunAsync(new CreateTopic(Clicks, Partitions), new CreateTopic(Counts, Partitions));
        await using var counter = new ExactlyOnceCounter(_pair.BootstrapServers, Clicks, Counts, _warnings);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var producing = ProduceAsync(pace);
        await counter.DeployAsync();
        await AssertCountsAsync(counter, "the start");
        await MirrorClient.UntilAsync("the secondary has counts", async () => (await ReadAsync(_pair.Secondary, Counts)).Count > 0);

        await _pair.WithSlowSecondaryAsync(async () =>
        {
            for (var i = 1; i <= 5; i++)
            {
                await counter.DeployAsync();
                await AssertCountsAsync(counter, $"redeployment {i}");
            }

            output.WriteLine($"the secondary's cut is {(await _pair.Primary.MirrorAsync()).Links[0].CutAgeMs} ms old");
            await _pair.KillPrimaryAsync();
        });
        await _pair.PromoteAsync();
        Assert.Equal(PromotionMode.Cut, (await _pair.Primary.MirrorAsync()).Cut?.Mode);
        await AssertCountsAsync(counter, "the promotion");

        pace.Dispose();
        output.WriteLine($"{await producing.WaitAsync(TwoClusters.Patience)} inputs were acknowledged");
        await AssertCountsAsync(counter, "the last input", more: 0);
        Assert.Equal(CountsByKey(await ReadAsync(_pair.Primary, Clicks)), CountsByKey(await ReadAsync(_pair.Primary, Counts)));
    }

    private static string KeyOf(string value) => value.Split(':')[0];

    private static Dictionary<string, int> CountsByKey(List<string> values) =>
        values.CountBy(KeyOf, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);

    private static async Task<List<string>> ReadAsync(LocalCluster cluster, string topic) =>
        [.. (await new TopicLog(cluster, topic).ReadAsync(CancellationToken.None)).Select(m => m.Value)];

    /// <summary>Sends an input at each tick until <paramref name="pace"/> is disposed of, and returns their number.</summary>
    private async Task<int> ProduceAsync(PeriodicTimer pace)
    {
        var config = new ProducerConfig { BootstrapServers = _pair.BootstrapServers, EnableIdempotence = true };
        using var producer = new ProducerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        var sent = new List<Task>();
        while (await pace.WaitForNextTickAsync())
        {
            var key = $"key{sent.Count % Keys}";
            sent.Add(producer.ProduceAsync(Clicks, new() { Key = key, Value = $"{key}:{sent.Count}" }));
        }

        await Task.WhenAll(sent);
        return sent.Count;
    }

    /// <summary>Waits until each key's input so far, and <paramref name="more"/>, is counted as 1, 2, 3 and so on.</summary>
    private async Task AssertCountsAsync(ExactlyOnceCounter counter, string after, int more = 1)
    {
        List<string> counts = [];
        Dictionary<string, int> inputs = [];
        await MirrorClient.UntilAsync(
            "every key has input", async () => (inputs = CountsByKey(await ReadAsync(_pair.Primary, Clicks))).Count == Keys);
        await MirrorClient.UntilAsync($"the input is counted after {after}", async () =>
        {
            if (counter.HasStopped)
            {
                Assert.True(_pair.Primary.ClusterId == "b", "Only the promotion may stop the application.");
                output.WriteLine("restarting the stopped application");
                await counter.DeployAsync();
            }

            var counted = CountsByKey(counts = await ReadAsync(_pair.Primary, Counts));
            return inputs.All(input => counted.GetValueOrDefault(input.Key) >= input.Value + more);
        });
        output.WriteLine($"{_clock.Elapsed.TotalSeconds:0} s: {counts.Count} counts after {after}");
        foreach (var key in counts.GroupBy(KeyOf, StringComparer.Ordinal))
        {
            Assert.Equal(key.Select((_, i) => $"{key.Key}:{i + 1}"), key, StringComparer.Ordinal);
        }
    }

    /// <summary>Two nodes and two balanced gateways in each cluster, with a deployment's storage latency and pacing.</summary>
    private sealed class BalancedPair : OpenPair
    {
        private readonly Dictionary<string, BalancedGateways> _gateways = new(StringComparer.Ordinal) { ["a"] = new(), ["b"] = new() };

        public string BootstrapServers => $"{_gateways["b"].Address.Authority},{_gateways["a"].Address.Authority}";

        protected override Conditions Conditions => PacedPair.DeployedWithoutTls;

        public override async ValueTask InitializeAsync()
        {
            await base.InitializeAsync();
            await Task.WhenAll(_gateways["a"].StartSecondAsync(Primary), _gateways["b"].StartSecondAsync(Secondary));
        }

        public Task KillPrimaryAsync() => Task.WhenAll(Primary.KillEverythingAsync(), _gateways[Primary.ClusterId].KillSecondAsync());

        public override async ValueTask DisposeAsync()
        {
            await Task.WhenAll(_gateways.Values.Select(gateways => gateways.DisposeAsync().AsTask()));
            await base.DisposeAsync();
        }

        protected override LocalClusterOptions Options(LocalClusterOptions options) => base.Options(options) with
        {
            Nodes = 2,
            GatewaySettings = new Dictionary<string, string>(options.GatewaySettings, StringComparer.Ordinal)
            {
                ["Kafka__AdvertisedPort"] = $"{_gateways[options.ClusterId].Address.Port}",
            },
        };
    }
}
