using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Queues;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Baton.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Harness;

/// <summary>An HTTP answer.</summary>
internal sealed record Answer(int Status, string Body)
{
    public T Read<T>() => JsonSerializer.Deserialize<T>(Body, BatonJson.Options)!;

    public Problem Problem => Read<Problem>();
}

/// <summary>
/// The control plane of cluster "b" in the test's process: the app's own composition on a model account, with a model of the
/// engine and no node. A second one on the same account is the same cluster after a restart.
/// </summary>
/// <remarks>A call of a function returns when no code can run, so what it started in the background has had its effects.</remarks>
internal sealed class ControlPlane : IAsyncDisposable
{
    public const string ClusterId = "b";
    public const string Secret = "control-secret-of-the-tests";

    private static readonly IReadOnlyList<Type> FunctionClasses = [.. WorkerSetup.FunctionClasses.Where(t => !t.IsAbstract)];
    private static int _started;

    private readonly ServiceProvider _services;

    private ControlPlane(string account, ServiceProvider services, CallCounter storage)
    {
        Account = account;
        _services = services;
        Storage = storage;
        Engine = new InProcessEngine(new EngineWorker(services), typeof(Composition).Assembly);
    }

    public string Account { get; }

    public InProcessEngine Engine { get; }

    public TimeProvider Time => Get<TimeProvider>();

    /// <summary>Counts calls to the table service.</summary>
    public CallCounter Storage { get; }

    public static Task<ControlPlane> StartAsync(string account, params (string Name, string Value)[] settings) =>
        StartAtAsync(account, TestMachine.Time, settings);

    /// <summary>One that goes by <paramref name="time"/>.</summary>
    public static async Task<ControlPlane> StartAtAsync(string account, TimeProvider time, params (string Name, string Value)[] settings)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
            [
                new("Cluster:Id", ClusterId),
                new("Cluster:Secret", Secret),
                new("Storage:ConnectionString", account),
                new(
                    "ServiceBusConnection",
                    $"Endpoint=sb://{ClosedPort.Address.Authority};SharedAccessKeyName=n;SharedAccessKey=k;UseDevelopmentEmulator=true"),
            ])
            .AddInMemoryCollection(settings.Select(s => new KeyValuePair<string, string?>(s.Name, s.Value)))
            .Build();
        var storage = new CallCounter();
        var services = new ServiceCollection();
        services.AddLogging(l => l.ClearProviders());
        services.AddCapabilities(configuration).AddKeyedSingleton(MachineTime.Key, time).AddSingleton<Random>(new SeededRandom());
        services.AddSingleton(TestMachine.Ids);
        services.AddSingleton<IHostApplicationLifetime, ApplicationLifetime>();
        services.Replace(ServiceDescriptor.Singleton(time));
        services.Replace(ServiceDescriptor.Singleton<IMessageQueues>(new SentMessages()));
        var network = new NodeNetwork();
        services.AddSingleton(network).AddSingleton<ITransport>(network);
        services.Replace(ServiceDescriptor.Singleton(s => new HttpClient(
            new JoiningNodes(network.InFrontOf(s.GetRequiredService<Connector>().CreateHandler(NodeClient.Connections))))
        {
            Timeout = Timeout.InfiniteTimeSpan,
        }));
        services.Replace(ServiceDescriptor.Singleton(BatonStorage.Open(
            new StorageOptions { ConnectionString = account },
            o =>
            {
                o.AddPolicy(storage, HttpPipelinePosition.PerRetry);
                if (time is StorageTime heard)
                {
                    o.AddPolicy(heard.Listener, HttpPipelinePosition.PerRetry);
                }
            },
            setup: client => Connect(client, account))));
        foreach (var type in FunctionClasses)
        {
            services.TryAddScoped(type);
        }

        // The registrations are the same in every test, and validating them costs more than most tests.
        var isFirst = Interlocked.Increment(ref _started) == 1;
        var provider = services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = isFirst, ValidateScopes = true });
        await provider.GetRequiredService<ControlPlaneTables>().StartAsync(CancellationToken.None);
        return new ControlPlane(account, provider, storage);
    }

    /// <summary>Lets a client of the SDK reach the account. A test repeats no call that a slow machine has let time out.</summary>
    public static void Connect(ClientOptions client, string account)
    {
        TestMachine.Connect(client);
        client.Transport = ModelAccounts.TransportTo(account) ?? client.Transport;
        client.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan;
    }

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>What HTTP functions have put into queues.</summary>
    public SentMessages Sent => (SentMessages)Get<IMessageQueues>();

    /// <summary>What it has sent to nodes.</summary>
    public NodeNetwork Network => Get<NodeNetwork>();

    public ReplicateConfigurationStore Configurations => Get<ReplicateConfigurationStore>();

    public ClusterStateStore States => Get<ClusterStateStore>();

    public BroadcastStore Broadcasts => Get<BroadcastStore>();

    public OperationStore Operations => Get<OperationStore>();

    public async Task<ReplicateConfigurationMeta> MetaAsync() => (await Configurations.ReadAsync(CancellationToken.None)).Meta;

    public async Task<ClusterState> StateAsync() => (await States.ReadAsync(CancellationToken.None)).State;

    public async Task<BroadcastTask> BroadcastAsync(long id) => (await Broadcasts.ReadAsync(id, CancellationToken.None))!.Task;

    public Task<IReadOnlyList<TimelineEntry>> TimelineAsync() => Get<TimelineStore>().ReadAsync(100, CancellationToken.None);

    public Task<IReadOnlyList<HeldLock>> LocksAsync() => Get<LockStore>().ListAsync(CancellationToken.None);

    /// <summary>The join of a process that responds at its address while it joins, whatever is there before and after.</summary>
    public async Task<Answer> JoinAsync(string nodeId, Uri endpoint, string? instance = null, int? level = Releases.Current)
    {
        using (JoiningNodes.Answer(endpoint, new ProcessIdentity(nodeId, ClusterId, instance, 0)))
        {
            return await ApplyAsync(nodeId, endpoint, instance, level);
        }
    }

    /// <summary><c>PUT /api/nodes/{nodeId}</c>.</summary>
    public Task<Answer> ApplyAsync(string nodeId, Uri endpoint, string? instance = null, int? level = Releases.Current) =>
        CallAsync<Functions.Cluster.NodeJoin>(
            (f, r) => f.RunAsync(r, default),
            new JoinNodeRequest(endpoint, Instance: instance) { Level = level },
            ("nodeId", nodeId));

    /// <summary>Writes a node's heartbeat row, and returns what that node then reads from the state.</summary>
    public async Task<HeartbeatResponse> BeatAsync(string nodeId, long incarnation, params HeartbeatChannel[] channels)
    {
        await Get<Functions.Cluster.HeartbeatStore>().WriteAsync(nodeId, channels, CancellationToken.None);
        return Assignments.Answer(await StateAsync(), nodeId, incarnation);
    }

    public async Task AddChannelAsync(string name)
    {
        var answer = await CallAsync<Functions.Metadata.ChannelCreate>(
            (f, r) => f.RunAsync(r, default), new CreateChannelRequest(), ("name", name));
        Assert.Equal(201, answer.Status);
    }

    /// <summary>Puts a configuration in force as if it had been for long.</summary>
    public async Task PutInForceAsync(Configuration configuration)
    {
        var read = await Configurations.ReadAsync(default);
        var meta = read.Meta with { Configuration = configuration, ForceUpdated = false };
        var happened = PairEvent.Of(configuration, Get<ClusterOptions>().Id);
        await Configurations.PutInForceAsync(
            read, read with { ChangeId = $"{TestMachine.Ids.NewGuid():N}", Meta = meta }, happened, default);
    }

    public async Task ApplyAsync(PairEvent happened) =>
        await Configurations.ApplyAsync(await Configurations.ReadAsync(default), happened, default);

    /// <summary>Calls an HTTP function with the cluster secret, as the host's adapter would.</summary>
    public Task<Answer> CallAsync<TFunction>(Func<TFunction, HttpRequest, Task<IResult>> call, object? body = null, params (string Name, string Value)[] route)
        where TFunction : notnull => CallAsync(call, body, query: null, route);

    public Task<Answer> CallAsync<TFunction>(Func<TFunction, HttpRequest, Task<IResult>> call, object? body, string? query, params (string Name, string Value)[] route)
        where TFunction : notnull => CallAsync(call, body, query, Secret, route);

    public Task<Answer> CallAsync<TFunction>(
        Func<TFunction, HttpRequest, Task<IResult>> call,
        object? body,
        string? query,
        string? bearer,
        params (string Name, string Value)[] route)
        where TFunction : notnull =>
        AnswerAsync((services, request) => call(services.GetRequiredService<TFunction>(), request), body, query, bearer, route);

    /// <summary>The answer to a request, whichever function <paramref name="call"/> finds for it.</summary>
    public async Task<Answer> AnswerAsync(
        Func<IServiceProvider, HttpRequest, Task<IResult>> call,
        object? body,
        string? query,
        string? bearer,
        params (string Name, string Value)[] route)
    {
        await using var scope = _services.CreateAsyncScope();
        var context = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
        context.Request.Scheme = "http";
        context.Request.Host = new HostString("127.0.0.1", 7071);
        context.Request.QueryString = new QueryString(query);
        context.Request.Headers.Authorization = bearer is null ? default : $"Bearer {bearer}";
        foreach (var (name, value) in route)
        {
            context.Request.RouteValues[name] = value;
        }

        if (body is not null)
        {
            var bytes = body as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(body, body.GetType(), BatonJson.Options);
            context.Request.Body = new MemoryStream(bytes);
            context.Request.ContentLength = bytes.Length;
        }

        using var answer = new MemoryStream();
        context.Response.Body = answer;
        IResult result;
        try
        {
            result = await call(scope.ServiceProvider, context.Request);
        }
        catch (ApiException e)
        {
            result = ProblemResult.From(e);
        }

        await result.ExecuteAsync(context);
        await SettleAsync();
        return new Answer(context.Response.StatusCode, System.Text.Encoding.UTF8.GetString(answer.ToArray()));
    }

    /// <summary>Runs a function that is no HTTP function.</summary>
    public async Task<TResult> RunAsync<TFunction, TResult>(Func<TFunction, Task<TResult>> call)
        where TFunction : notnull
    {
        await using var scope = _services.CreateAsyncScope();
        var result = await call(scope.ServiceProvider.GetRequiredService<TFunction>());
        await SettleAsync();
        return result;
    }

    /// <summary><c>PUT /api/replicate-configuration</c>.</summary>
    public Task<Answer> UpdateAsync(Configuration? configuration, bool force = false, int waitMs = 30_000, bool dryRun = false) =>
        CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, Engine, default), new UpdateReplicateConfigurationRequest(configuration, force, waitMs, dryRun));

    /// <summary>One run of the operation sweep.</summary>
    public async Task SweepAsync()
    {
        await Get<OperationSweep>().RunAsync(Engine, default);
        await SettleAsync();
    }

    /// <summary>Refuses the first insert into the operations' table that finds such a state. The task completes then.</summary>
    public Task RefuseOperationInsertAsync(Func<ClusterState, bool> when)
    {
        const string Insert = "POST Operations";
        var (refused, isDue) = (new TaskCompletionSource(), false);
        Storage.Before = async call =>
        {
            if (call == Insert && when(await StateAsync()))
            {
                isDue = true;
            }
        };
        Storage.Refuse = call => call == Insert && isDue && refused.TrySetResult() ? 400 : null;
        return refused.Task;
    }

    public async ValueTask DisposeAsync()
    {
        await Engine.DisposeAsync();
        await _services.DisposeAsync();
    }

    // Unlike UntilIdleAsync, it also works in the few tests that run in real time.
    private static Task SettleAsync() => TestMachine.UntilNextPollAsync(TimeSpan.Zero);
}

/// <summary>Configurations of the tests: a has ch1 and ch2 as x1 and x2.</summary>
internal static class Clusters
{
    public static ReplicateCluster A { get; } = new("a", "http://a.example:7071", ["x1", "x2"]);

    public static ReplicateCluster B { get; } = new("b", "http://b.example:7171", ["ch1", "ch2"]);

    public static ReplicateCluster C { get; } = new("c", "http://c.example:7271", ["y1", "y2"]);

    public static Configuration AToB { get; } = new([A, B], new ReplicateTopology([new ReplicateEdge("a", "b")]));

    public static Configuration BToA { get; } = new([A, B], new ReplicateTopology([new ReplicateEdge("b", "a")]));

    public static Configuration AToBAndC { get; } = new([A, B, C], new ReplicateTopology([new ReplicateEdge("a", "b"), new ReplicateEdge("a", "c")]));

    public static Configuration BAlone { get; } = new([B]);
}

/// <summary>Counts the calls to a storage service by verb and path, and can fail them.</summary>
internal sealed class CallCounter : HttpPipelinePolicy
{
    private readonly Lock _lock = new();
    private readonly List<string> _calls = [];

    /// <summary>Runs before each call.</summary>
    public Func<string, Task>? Before { get; set; }

    /// <summary>Answers a call in the service's stead with an error of this status; null lets it through.</summary>
    public Func<string, int?> Refuse { get; set; } = _ => null;

    /// <summary>Lets a call through and loses its answer: an error of this status takes its place.</summary>
    public Func<string, int?> LoseAnswer { get; set; } = _ => null;

    public void Clear()
    {
        lock (_lock)
        {
            _calls.Clear();
        }
    }

    /// <summary>The calls since the last <see cref="Clear"/>: verb and table.</summary>
    public IReadOnlyList<string> Calls
    {
        get
        {
            lock (_lock)
            {
                return [.. _calls];
            }
        }
    }

    public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => throw new NotSupportedException();

    public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
    {
        var path = message.Request.Uri.ToUri().AbsolutePath.Split('/')[^1];
        var call = $"{message.Request.Method.Method} {path.Split('(')[0]}";
        if (Before is { } before)
        {
            await before(call);
        }

        lock (_lock)
        {
            _calls.Add(call);
        }

        if (Refuse(call) is { } refused)
        {
            message.Response = new ErrorResponse(refused);
            return;
        }

        await ProcessNextAsync(message, pipeline);
        if (LoseAnswer(call) is { } lost)
        {
            message.Response = new ErrorResponse(lost);
        }
    }

    private sealed class ErrorResponse(int status) : Response
    {
        public override int Status => status;

        public override bool IsError => true;

        public override string ReasonPhrase => "not now";

        public override Stream? ContentStream { get; set; }

        public override string ClientRequestId { get; set; } = string.Empty;

        public override void Dispose()
        {
        }

        protected override bool ContainsHeader(string name) => false;

        protected override IEnumerable<HttpHeader> EnumerateHeaders() => [];

        protected override bool TryGetHeader(string name, [NotNullWhen(true)] out string? value)
        {
            value = null;
            return false;
        }

        protected override bool TryGetHeaderValues(string name, [NotNullWhen(true)] out IEnumerable<string>? values)
        {
            values = null;
            return false;
        }
    }
}
