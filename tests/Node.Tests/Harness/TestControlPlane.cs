using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Functions;
using Baton.Functions.Runtime;
using Baton.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Harness;

/// <summary>
/// The real HTTP functions of one cluster, on a model account. Nothing delivers its queues or runs its orchestrations, so no failover or
/// reconciliation happens by itself. The test writes the tables instead.
/// </summary>
internal sealed partial class TestControlPlane : IAsyncDisposable
{
    private const string AccountSetting = "Storage:ConnectionString";

    private readonly ConcurrentDictionary<string, FunctionTap> _taps = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _endedProcesses = new(StringComparer.Ordinal);
    private readonly ServiceProvider _services;
    private int _requestsInFlight;

    private TestControlPlane(IConfiguration configuration, string logAccount)
    {
        (ClusterId, Account, LogAccount) = (configuration["Cluster:Id"]!, configuration[AccountSetting]!, logAccount);
        var services = new ServiceCollection().AddLogging().AddMetrics().AddSingleton(configuration);
        services.AddFunctionApp(configuration);
        services.AddTestMachine().AddSingleton<Random, SeededRandom>();
        services.AddSingleton<IMessageQueues>(Queue);
        services.AddSingleton<DurableTaskClient>(_ => new InProcessEngine(new StoppedWorker(), typeof(Composition).Assembly));
        services.AddSingleton<StorageClientSetup>(client => NodeFixture.Connect(client, Account));
        _services = services.BuildServiceProvider();
        _taps["NodeJoin"] = Joins;
        _taps["NodeLeave"] = Leaves;
        _taps["BroadcastAck"] = Acks;
        _taps["CdcReport"] = CdcReports;
        _taps["TopicChannelsCreate"] = TopicCreations;
        _taps["TopicChannelsDelete"] = TopicDeletions;
        Joins.Filter = join => HasEnded(join.Instance) ? Results.StatusCode(StatusCodes.Status503ServiceUnavailable) : null;
    }

    public string ClusterId { get; }

    public Uri Address { get; private set; } = null!;

    /// <summary>The connection string of the cluster's tables.</summary>
    public string Account { get; }

    /// <summary>Names the cluster's logs to <see cref="NodeFixture.Logs"/>.</summary>
    public string LogAccount { get; }

    public UrgentQueue Queue { get; } = new();

    public FunctionTap<JoinNodeRequest> Joins { get; } = new();

    /// <summary>The requests by which stopping nodes ask for a handover.</summary>
    public FunctionTap Leaves { get; } = new();

    public FunctionTap<BroadcastAckRequest> Acks { get; } = new();

    public FunctionTap<CdcReport> CdcReports { get; } = new();

    public FunctionTap TopicCreations { get; } = new();

    public FunctionTap<DeleteTopicChannelsRequest> TopicDeletions { get; } = new();

    private ControlPlaneTables Tables => Service<ControlPlaneTables>();

    /// <summary>
    /// A cluster in which only <see cref="Assign"/> chooses leaders. No node leads the metadata, and one that stops hands nothing over.
    /// </summary>
    /// <param name="fixture">The cluster's logs are the fixture's, unless the settings name an account.</param>
    /// <param name="settings">Of the function app.</param>
    public static async Task<TestControlPlane> StartAsync(NodeFixture fixture, params (string Key, string Value)[] settings)
    {
        var plane = await CreateAsync(fixture, settings);
        plane.SkipHandovers();
        plane.Assign(AbsentNode, term: 1, MetadataChannel.Name);
        return plane;
    }

    /// <summary>A cluster with logs of its own, whose functions choose leaders when a node joins or leaves, and for new topics.</summary>
    public static Task<TestControlPlane> StartPlacingAsync(NodeFixture fixture, params (string Key, string Value)[] settings) =>
        CreateAsync(fixture, [(AccountSetting, fixture.NewAccount()), .. settings]);

    /// <summary>The tap of any other function, by its name. It counts from the first call of this method.</summary>
    public FunctionTap Tap(string function) => _taps.GetOrAdd(function, _ => new FunctionTap());

    /// <summary>Nodes stop at once, and the state keeps them: they get the response of a release that does not know of leaving.</summary>
    public void SkipHandovers() => (Leaves.IsDown, Leaves.Response) = (false, Results.Json(new HeartbeatResponse([]), BatonJson.Options));

    public int JoinsOf(string nodeId) => Joins.Count(join => Equals(join.Route["nodeId"], nodeId));

    /// <summary>This process of a node joins no more. <see cref="Assign"/> then means its successor.</summary>
    public void RejectJoinsOf(TestNode node) => _endedProcesses[node.Instance] = true;

    public T Service<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public async ValueTask DisposeAsync()
    {
        FunctionServer.Remove(Address);

        // The next test may use the same account.
        await Eventually.HoldsAsync(() => Volatile.Read(ref _requestsInFlight) == 0, "the control plane's requests end");
        await _services.DisposeAsync();
    }

    private static async Task<TestControlPlane> CreateAsync(NodeFixture fixture, (string Key, string Value)[] settings)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
        configuration["Cluster:Id"] = TestNode.ClusterId;
        configuration["Cluster:Secret"] = TestNode.ControlSecret;
        configuration["Cluster:ReplicationSecret"] = TestNode.ReplicationSecret;
        foreach (var (key, value) in settings)
        {
            configuration[key] = value;
        }

        var logAccount = configuration[AccountSetting] ?? fixture.ConnectionString;
        configuration[AccountSetting] ??= await fixture.NewClusterAccountAsync();
        var plane = new TestControlPlane(configuration, logAccount);
        await plane.Tables.StartAsync(CancellationToken.None);
        await plane.Tables.ExecuteTask!;
        plane.Address = await FunctionServer.AddAsync(plane.ServeAsync);
        return plane;
    }

    private bool HasEnded(string? instance) => instance is not null && _endedProcesses.ContainsKey(instance);

    private async Task ServeAsync(HttpContext http, RequestDelegate function)
    {
        // Only the test moves channels.
        if (http.Request.Query.ContainsKey("direct"))
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }

        Interlocked.Increment(ref _requestsInFlight);
        try
        {
            http.RequestServices = _services;
            var tap = _taps.GetValueOrDefault(http.GetEndpoint()?.DisplayName ?? "");
            await (tap is null ? function(http) : tap.ServeAsync(http, function));
        }
        finally
        {
            Interlocked.Decrement(ref _requestsInFlight);
        }
    }

    /// <summary>Orchestrations are scheduled, and never get a turn.</summary>
    private sealed class StoppedWorker : IEngineWorker
    {
        public TimeProvider Time => TestMachine.Time;

        public Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work) => new TaskCompletionSource<T>().Task;
    }
}
