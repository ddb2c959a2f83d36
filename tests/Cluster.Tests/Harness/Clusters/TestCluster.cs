using Azure.Storage.Blobs;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Storage.Disks;
using Microsoft.Extensions.Logging;

[assembly: VirtualTime(HasOwnClocks = true)]
[assembly: Tier(Tier.Gate)]

namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>What a <see cref="TestCluster"/> consists of.</summary>
internal sealed record ClusterPlan
{
    /// <summary>Decides latencies, jitter, ids and the balancers' choices.</summary>
    public int Seed { get; init; }

    /// <summary>1 is region <c>a</c>; 2 adds <c>b</c>, and the witness' account in <c>w</c>; 3 adds <c>c</c>. None is attached.</summary>
    public int Regions { get; init; } = 1;

    public int Nodes { get; init; } = 3;

    public int Gateways { get; init; } = 2;

    /// <summary>A <see cref="TrafficManager"/> gives the regions one name, for which the gateways listen.</summary>
    public bool HasPairName { get; init; }

    /// <summary>No program runs, and the operator knows no cluster, until the test deploys one.</summary>
    public bool IsUndeployed { get; init; }

    /// <summary>Replaces <see cref="ModelReplicaDisk"/>, which copies a file with each write. Each process gets new ones.</summary>
    public Func<IReplicaDisk>? NewDisk { get; init; }

    /// <summary>Region <c>a</c> starts from it, and need not be healthy then. Use another seed than its cluster had.</summary>
    public RegionImage? Image { get; init; }

    /// <summary>The same for region <c>b</c>, from the same crash.</summary>
    public RegionImage? ImageOfB { get; init; }

    /// <summary>For every program, as in <c>Kafka:HoldMs=5000</c>. They win over the deployed defaults.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>The test fails when so much virtual time has passed.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(15);

    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>Gets each line of the log. Without it, a failure prints the log's end.</summary>
    public Action<string>? OnLog { get; init; }
}

/// <summary>
/// Real gateways, nodes, functions and orchestrations in this process, composed as in production, with the real <c>baton</c> as the
/// operator. Time, the network, disks and Azure's services are models.
/// <code>
/// port                              model             faults
/// TimeProvider, Random              VirtualProcess    kill, pause, SIGTERM
/// ITransport, Kestrel's listener    Network           cuts; late packets; nodes that return at new addresses
/// the storage SDKs' transport       ModelAccount      calls throttled, late, or failed after their effect; outages; flipped bits
/// ServiceBusClient                  QueueService      outages; stuck triggers; redelivery after a crash
/// the Functions host, the task hub  FunctionsHost     work runs again after a crash
/// IReplicaDisk                      ModelReplicaDisk  a crash loses what was not flushed
/// </code>
/// <para>
/// One contract suite runs on <c>ModelAccount</c> and on Azurite. The queues and the task hub have none: the tests with real processes run
/// the real extensions. The thread pool is left with one thread, and the clock advances when the pool's queue is empty.
/// </para>
/// </summary>
internal sealed class TestCluster
{
    private const int LogLinesShown = 300;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly List<StorageService> _accounts = [];
    private readonly List<Region> _regions = [];
    private readonly List<string> _lines = [];

    private TestCluster(ClusterPlan plan)
    {
        Plan = plan;
        Streams = new RandomStreams(plan.Seed);
        Network = new Network(Clock, Streams);
        Log = new TestLog(Clock, plan.LogLevel, plan.OnLog ?? _lines.Add);
        Test = Network.Spawn(Network.TestHost);
        Operator = new Operator(this);
    }

    public ClusterPlan Plan { get; }

    public VirtualClock Clock { get; } = new(isExact: false);

    public RandomStreams Streams { get; }

    /// <summary>For the test's own choices. What runs beside the test takes one of the <see cref="Streams"/>.</summary>
    public Random Random => Streams.Of("test");

    public Network Network { get; }

    public TestLog Log { get; }

    /// <summary>The test's own process, outside all regions.</summary>
    public VirtualProcess Test { get; }

    public Operator Operator { get; }

    public IReadOnlyList<Region> Regions => _regions;

    public IReadOnlyList<StorageService> Accounts => _accounts;

    public Region A => _regions[0];

    public Region B => _regions[1];

    /// <summary>The roles of <see cref="A"/> and <see cref="B"/>.</summary>
    public Pair Pair => field ??= new Pair(this);

    public TimeSpan Now => Clock.Elapsed;

    public StorageService WitnessAccount => _accounts[^1];

    /// <summary>For <c>baton witness set</c>.</summary>
    public string WitnessUrl => $"{_accounts[^1].BlobEndpoint}batonw/witness/pair?sv=2024-08-04&sig=test";

    /// <summary>Starts a cluster, waits until every region serves, and runs <paramref name="test"/> in virtual time.</summary>
    public static async Task RunAsync(ClusterPlan plan, Func<TestCluster, Task> test)
    {
        // A program's main thread would run beside the pool's.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var cluster = new TestCluster(plan);
        try
        {
            await cluster.Clock.RunAsync(
                async () =>
                {
                    cluster.Clock.Schedule(plan.Timeout, () => cluster.Clock.Fail(new TimeoutException($"The test took {plan.Timeout}.")));
                    await cluster.StartAsync();
                    await test(cluster);
                },
                cluster.KillAll);
        }
        catch (Exception e) when (plan.OnLog is null)
        {
            var log = string.Join('\n', cluster._lines.TakeLast(LogLinesShown));
            throw new Xunit.Sdk.XunitException($"{e.Message}\nThe log ends:\n{log}", e);
        }
        finally
        {
            cluster.Operator.Dispose();
        }
    }

    /// <summary>Lets virtual time pass.</summary>
    public Task AdvanceAsync(TimeSpan duration) => Test.SleepAsync(duration);

    /// <summary>Lets virtual time pass until <paramref name="holds"/>.</summary>
    /// <exception cref="ViolationException">It does not hold within <paramref name="timeout"/>, two minutes by default.</exception>
    public async Task UntilAsync(string what, Func<bool> holds, TimeSpan? timeout = null)
    {
        var deadline = Now + (timeout ?? TimeSpan.FromMinutes(2));
        while (!holds())
        {
            if (Now > deadline)
            {
                throw new ViolationException(Promise.Recovers, $"timed out waiting until {what}");
            }

            await AdvanceAsync(PollInterval);
        }
    }

    /// <summary>The test's client of the container in <see cref="WitnessUrl"/>.</summary>
    public BlobContainerClient WitnessContainer()
    {
        var options = new BlobClientOptions();
        StorageService.Connect(options, Test, _accounts);
        return new BlobContainerClient(_accounts[^1].ConnectionString, "witness", options);
    }

    /// <summary>The other region of a pair.</summary>
    public Region PeerOf(Region region) => region == A ? B : A;

    /// <summary>The region of a broker's host, in any of its spellings.</summary>
    public Region RegionAt(string host) => _regions.First(region => region.Address.Equals(host, StringComparison.OrdinalIgnoreCase));

    /// <summary>The region that a connection has reached.</summary>
    public Region RegionOf(KafkaConnection connection) => _regions.First(region => region.Id == connection.Gateway.Region);

    /// <summary>Deletes a region with its storage and queues. An empty one, which is not started, gets its addresses.</summary>
    public async Task DeleteAsync(Region region)
    {
        region.LoseUntilReleased();
        foreach (var process in Network.Processes.Where(process => process.Region == region.Id).ToList())
        {
            process.Kill();
        }

        await UntilAsync($"{region} is gone", () => Network.Processes.All(process => process.Region != region.Id));
        var index = _regions.IndexOf(region);
        _regions[index] = new Region(this, region.Id);
        _accounts[index] = _regions[index].Storage;
    }

    private async Task StartAsync()
    {
        foreach (var id in "abc"[..Plan.Regions])
        {
            var region = new Region(this, $"{id}");
            _regions.Add(region);
            _accounts.Add(region.Storage);
        }

        if (Plan.Regions > 1)
        {
            _accounts.Add(new StorageService(Network, "w"));
            await WitnessContainer().CreateAsync();
        }

        if (Plan.IsUndeployed)
        {
            return;
        }

        if (Plan.ImageOfB is { } imageOfB)
        {
            B.Restore(imageOfB);
        }

        if (Plan.Image is { } image)
        {
            A.Restore(image);
            await AdvanceAsync(image.TakenAt + TimeSpan.FromSeconds(5));
        }

        await Task.WhenAll(_regions.Select(region => region.StartAsync()));
        foreach (var region in _regions)
        {
            // Status reports a cluster of a pair that is not attached yet.
            await Operator.ConnectAsync(region, mustBeHealthy: Plan.Image is null && !Plan.Settings.Contains("Cluster:Paired=true"));
        }

        if (Plan.HasPairName)
        {
            Clock.Watch(new TrafficManager(this).RunAsync());
        }
    }

    private void KillAll()
    {
        foreach (var process in Network.Processes.ToList())
        {
            process.Kill();
        }
    }
}
