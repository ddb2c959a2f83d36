using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Azure.Core;
using Azure.Data.Tables;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Log.Channels;
using Baton.Storage;
using Baton.Storage.Disks;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Baton.Storage.Wal.Unflushed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Harness;

/// <summary>A whole node in this process: Kestrel on the test machine, the fixture's logs, and the tables of a control plane.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    public const string ClusterId = "b";
    public const string ControlSecret = "control-secret-of-the-test";
    public const string ClientSecret = "client-secret-of-the-test";
    public const string ReplicationSecret = "replication-secret-of-the-test";

    private readonly WebApplication _app;
    private readonly TestControlPlane _plane;
    private readonly TempFolder _replicas;
    private readonly OwnNodes _nodes;

    private TestNode(WebApplication app, TestControlPlane plane, string id, TempFolder replicas)
    {
        (_app, _plane, _replicas) = (app, plane, replicas);
        Instance = app.Services.GetRequiredService<Membership>().Instance;
        Id = id;
        var address = new Uri(app.Urls.First());
        Client = NewClient(address, ClientSecret);
        Control = NewClient(address, ControlSecret);
        Anonymous = NewClient(address, null);
        Peer = new LinkPeer(id, address);
        _nodes = new OwnNodes(new PeerClient(TestMachine.NewHandler(), TestMachine.Time), ClientSecret, () => null);
        Links = new LinkPool(
            _nodes, new LinkPoolOptions(TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(2)), TestMachine.Time, NullLogger.Instance);
    }

    public LinkPeer Peer { get; }

    /// <summary>The links of a gateway.</summary>
    public LinkPool Links { get; }

    public ILink Link => Links.To(Peer);

    public string Id { get; }

    /// <summary>Tells this process from others with the same id.</summary>
    public string Instance { get; }

    /// <summary>A test that needs it from the node's start on registers its own.</summary>
    public TableTap Tables => Services.GetRequiredService<TableTap>();

    public HttpClient Client { get; }

    public HttpClient Control { get; }

    public HttpClient Anonymous { get; }

    public IServiceProvider Services => _app.Services;

    public static Task<TestNode> StartAsync(
        NodeFixture fixture, TestControlPlane plane, string id = "node-1", params (string Key, string Value)[] settings) =>
        StartAsync(fixture, plane, id, configure: null, settings);

    public static Task<TestNode> StartAsync(
        NodeFixture fixture, TestControlPlane plane, string id, StorageFault? fault, params (string Key, string Value)[] settings) =>
        StartAsync(fixture, plane, id, fault, TestMachine.Time, settings);

    /// <summary>A node whose clock the test sets.</summary>
    public static Task<TestNode> StartAsync(
        NodeFixture fixture, TestControlPlane plane, string id, StorageFault? fault, TimeProvider time,
        params (string Key, string Value)[] settings) =>
        StartAsync(
            fixture,
            plane,
            id,
            builder =>
            {
                builder.Services.AddSingleton(time);
                if (fault is not null)
                {
                    builder.Services.AddSingleton<ILogInterceptor>(fault);
                }
            },
            settings);

    public static async Task<TestNode> StartAsync(
        NodeFixture fixture,
        TestControlPlane plane,
        string id,
        Action<WebApplicationBuilder>? configure,
        params (string Key, string Value)[] settings)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["Node:Id"] = id,
            ["Node:ListenPort"] = "0",
            ["Node:HeartbeatIntervalMs"] = "50",
            ["Node:SlowReadMs"] = "600000",
            ["Node:RejoinTimeoutMs"] = "3600000",

            // A control plane that a test has silenced does not say goodbye either.
            ["Node:DrainTimeoutMs"] = "300",
            ["Cluster:Id"] = plane.ClusterId,
            ["Cluster:Secret"] = ControlSecret,
            ["Cluster:ClientSecret"] = ClientSecret,
            ["ControlPlane:Url"] = plane.Address.ToString(),
            ["ControlPlane:Key"] = HttpFunctions.FunctionKey,
            ["Storage:ConnectionString"] = plane.Account,
        };
        // Its own unless the test gives it one, in which it then finds what an earlier node has left.
        var replicas = new TempFolder();
        values["Replicas:Folder"] = replicas.Path;
        foreach (var (key, value) in settings)
        {
            values[key] = value;
        }

        var app = NodeApplication.Build(["--hostBuilder:reloadConfigOnChange=false"], builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(values);
            builder.Services.AddTestMachine().AddSingleton(plane.Service<Random>());

            // With these the node starts no thread, which the virtual clock would not wait for.
            builder.Services.AddSingleton(new ConcurrentExclusiveSchedulerPair().ConcurrentScheduler);
            builder.Services.AddSingleton<IReplicaDisk>(_ => new InlineReplicaDisk(values["Replicas:Folder"]!));
            builder.Services.AddKeyedSingleton<IReplicaDisk>(
                SpillFiles.FolderName, (_, _) => new InlineReplicaDisk(Path.Combine(values["Replicas:Folder"]!, SpillFiles.FolderName)));
            builder.Services.AddSingleton<TableTap>();
            builder.Services.AddSingleton<StorageClientSetup>(s => client =>
            {
                NodeFixture.Connect(client, plane.Account);
                if (client is TableClientOptions)
                {
                    client.AddPolicy(s.GetRequiredService<TableTap>(), HttpPipelinePosition.PerCall);
                }
            });
            configure?.Invoke(builder);

            // With logs in the account the node keeps its own storage clients, unless the test intercepts their calls.
            if (fixture is not AzureNodeFixture || builder.Services.Any(s => s.ServiceType == typeof(ILogInterceptor)))
            {
                builder.Services.AddSingleton(s => new WalStore(
                    new InterceptedLogs(fixture.Logs(plane.LogAccount), s.GetService<ILogInterceptor>()),
                    s.GetRequiredService<IOptions<WalOptions>>().Value,
                    s.GetRequiredService<TimeProvider>(),
                    s.GetRequiredService<ILoggerFactory>(),
                    s.GetRequiredService<Random>()));
            }
        });
        plane.PrepareRestart(id);
        await app.StartAsync();
        return new TestNode(app, plane, id, replicas);
    }

    /// <summary>A node that leads <paramref name="channel"/> at <paramref name="term"/>, from its join on.</summary>
    public static async Task<TestNode> LeadingAsync(
        NodeFixture fixture, TestControlPlane plane, string channel, long term = 1, string id = "node-1",
        params (string Key, string Value)[] settings)
    {
        plane.Assign(id, term, channel);
        var node = await StartAsync(fixture, plane, id, settings);
        await node.LeadsAsync(channel, term);
        return node;
    }

    public Task JoinedAsync() => Eventually.HoldsAsync(() => Services.GetRequiredService<Membership>().Incarnation > 0, $"{Id} has joined");

    /// <summary>Waits until the node has read the cluster state as it is now.</summary>
    public Task ReadsStateAsync()
    {
        var version = _plane.State.Version;
        return Eventually.HoldsAsync(() => Services.GetRequiredService<ICluster>().Known?.Version >= version, $"{Id} has read the state");
    }

    /// <summary>Waits for this many more heartbeats.</summary>
    public Task HeartbeatsAsync(int count)
    {
        var wanted = Tables.Heartbeats + count;
        return Eventually.HoldsAsync(() => Tables.Heartbeats >= wanted, $"{Id} writes {count} more heartbeats");
    }

    /// <summary>Waits until the node's metrics count at least this many calls of one kind to its cluster.</summary>
    public Task CalledAsync(string call, int count, string outcome = "ok") =>
        Eventually.HoldsAsync(async () => await CountCallsAsync(call, outcome) >= count, $"{count} {call} calls of {Id} are {outcome}");

    public async Task<int> CountCallsAsync(string call, string outcome = "ok") => (int)PrometheusText
        .Parse(await Client.GetStringAsync("metrics"))
        .Value("baton_node_control_plane_calls_total", ("call", call), ("outcome", outcome));

    /// <summary>Waits until the node leads a channel.</summary>
    public Task LeadsAsync(string channel, long term) =>
        Eventually.HoldsAsync(async () => await StatusAsync(channel) is { Role: "leader" } status && status.Term == term, $"{Id} leads {channel} at term {term}");

    /// <summary>An opening writes its state to the journal in the background. After this, a storage fault cannot hit that write.</summary>
    public Task SaveStateAsync(string channel) =>
        _app.Services.GetRequiredService<ChannelTable>().Led(channel).Snapshots.SaveStateAsync(CancellationToken.None);

    public async Task<ChannelStatus> StatusAsync(string channel) => await OkAsync<ChannelStatus>(Client.GetAsync($"channels/{channel}/status"));

    public Task<HttpResponseMessage> PostAsync(string path, object body, HttpClient? by = null) =>
        PostRawAsync(path, JsonSerializer.Serialize(body, body.GetType(), BatonJson.Options), by);

    public async Task<HttpResponseMessage> PostRawAsync(string path, string body, HttpClient? by = null)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        return await (by ?? Client).PostAsync(new Uri(path, UriKind.Relative), content);
    }

    public Task<AppendResponse> AppendAsync(string channel, params string[] messages) =>
        OkAsync<AppendResponse>(PostAsync($"channels/{channel}/messages", new AppendRequest([.. messages.Select(m => new MessageBody(Encoding.UTF8.GetBytes(m)))])));

    public Task<ReadResponse> ReadAsync(string channel, string isolation = "committed", long from = 1, int max = 1000, int waitMs = 0) =>
        OkAsync<ReadResponse>(SendReadAsync(channel, isolation, from, max, waitMs));

    public Task<HttpResponseMessage> SendReadAsync(string channel, string isolation, long from, int max, int waitMs = 0) =>
        Client.GetAsync($"channels/{channel}/messages?from={from}&max={max}&waitMs={waitMs}&isolation={isolation}");

    /// <summary>Moves the journalled records of all its channels from memory to their own segments.</summary>
    public Task FlushAsync() =>
        Task.WhenAll(Services.GetRequiredService<NodeJournal>().Current!.Writers.Select(w => w.FlushAsync(CancellationToken.None)));

    /// <summary>Writes the states from which successors open its journalled channels, if it has any.</summary>
    public Task CheckpointAsync(bool rolls = false) =>
        Services.GetRequiredService<NodeJournal>().Current?.CheckpointAsync(rolls) ?? Task.CompletedTask;

    /// <summary>Reads that wait for the channel to grow.</summary>
    public int WaitingReaders(string channel) => Services.GetRequiredService<ChannelTable>().Find(channel)?.PChannel!.Reads.Waiting ?? 0;

    /// <summary>Payloads as text, of what a reader sees.</summary>
    public async Task<string[]> TextsAsync(string channel, string isolation = "committed") =>
        [.. (await ReadAsync(channel, isolation)).Messages.Select(m => Encoding.UTF8.GetString(m.Payload))];

    /// <summary>The body of a successful answer.</summary>
    public static async Task<T> OkAsync<T>(Task<HttpResponseMessage> call)
    {
        using var answer = await call;
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{(int)answer.StatusCode}: {text}");
        return JsonSerializer.Deserialize<T>(text, BatonJson.Options)!;
    }

    /// <summary>The problem of an answer that must be this error.</summary>
    public static async Task<Problem> ProblemAsync(Task<HttpResponseMessage> call, ApiErrorCode code)
    {
        using var answer = await call;
        var text = await answer.Content.ReadAsStringAsync();
        Assert.Equal(Problem.MediaType, answer.Content.Headers.ContentType?.MediaType);
        var problem = JsonSerializer.Deserialize<Problem>(text, BatonJson.Options)!;
        Assert.Equal(code.ToString(), problem.Code);
        Assert.Equal((HttpStatusCode)code.Status(), answer.StatusCode);
        Assert.Equal(code.Status(), problem.Status);
        Assert.Equal($"urn:baton:error:{code}", problem.Type);
        return problem;
    }

    public Task StopAsync()
    {
        _plane.RejectJoinsOf(this);
        return _app.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _app.DisposeAsync();
        Links.Dispose();
        _nodes.Dispose();
        Client.Dispose();
        Control.Dispose();
        Anonymous.Dispose();
        _replicas.Dispose();
    }

    private static HttpClient NewClient(Uri address, string? secret)
    {
        var client = TestMachine.NewClient(address);
        if (secret is not null)
        {
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", secret);
        }

        return client;
    }
}
