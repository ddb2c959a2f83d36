using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Edge.Hosting;
using Baton.Edge.Settings;
using Baton.Edge.Telemetry;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Drill;
using Baton.Node.Metadata;
using Baton.Node.Replicas;
using Baton.Node.Settings;
using Baton.Node.Time;
using Baton.Storage;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Baton.Node.Rehearsal;

/// <summary>
/// A node within the node, for a rehearsal: the same application on another port of this machine, without a membership and all else that
/// works by itself. It leads and follows one channel and a catalogue. It shares the connections to the storage, and nothing else: what it
/// counts, logs and remembers goes with it, and it calls nobody but itself.
/// </summary>
internal sealed class RehearsalNode : IAsyncDisposable
{
    private const string Channel = WalStore.RehearsedChannel;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private readonly WebApplication _app;
    private readonly MadeUpCluster _cluster;

    // Bound, and not listening: whoever calls is refused, as by a process that has ended. Nobody else can get the port meanwhile.
    private readonly Socket _nobody;
    private readonly HttpClient _client;
    private readonly HttpClient _control;

    private RehearsalNode(WebApplication app, MadeUpCluster made, Socket nobody, ClusterSettings cluster)
    {
        _app = app;
        _cluster = made;
        _nobody = nobody;
        _client = Caller(app, cluster.ClientSecret);
        _control = Caller(app, cluster.Secret);
    }

    /// <summary>Starts it beside <paramref name="node"/>.</summary>
    /// <param name="node">The node's services.</param>
    /// <param name="settings">What is to be set otherwise than there.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<RehearsalNode> StartAsync(
        IServiceProvider node, IReadOnlyDictionary<string, string?> settings, CancellationToken ct)
    {
        var id = node.GetRequiredService<IOptions<NodeSettings>>().Value.Id;
        var nobody = new Socket(SocketType.Stream, ProtocolType.Tcp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var gone = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{((IPEndPoint)nobody.LocalEndPoint!).Port}/"));
        var cluster = new MadeUpCluster(id, gone);
        var app = NodeApplication.Build([], builder =>
        {
            builder.Configuration.AddConfiguration(node.GetRequiredService<IConfiguration>()).AddInMemoryCollection(
            [
                new($"{NodeSettings.Section}:{nameof(NodeSettings.ListenAddress)}", "127.0.0.1"),
                new($"{NodeSettings.Section}:{nameof(NodeSettings.ListenPort)}", "0"),
                new(TelemetryExport.Endpoint, ""),
                new(TelemetryExport.AzureMonitor, ""),
                new(QueueNames.Connection, ""),
                new($"{QueueNames.Connection}:fullyQualifiedNamespace", ""),
                new($"{ControlPlaneSettings.Section}:{nameof(ControlPlaneSettings.Url)}", gone.ToString()),
                .. settings,
            ]);
            builder.Services.RemoveAll<IHostedService>();
            builder.Services.AddHostedService(s => s.GetRequiredService<MetadataFollower>());
            builder.Services.AddHostedService<CatalogueKeeper>();
            builder.Logging.ClearProviders().AddProvider(new UnseenLog());
            builder.Services.AddSingleton(node.GetRequiredService<AgreedTime>());
            builder.Services.AddSingleton(node.GetRequiredService<BatonStorage>());
            builder.Services.AddSingleton(node.GetRequiredService<WalStore>().Rehearsal(id));
            builder.Services.AddSingleton<ICluster>(cluster);
        });
        try
        {
            await app.StartAsync(ct);
            return new RehearsalNode(app, cluster, nobody, node.GetRequiredService<IOptions<ClusterSettings>>().Value);
        }
        catch
        {
            await app.DisposeAsync();
            nobody.Dispose();
            throw;
        }
    }

    /// <summary>
    /// As if the leader before a term had died: its connections break, and nobody listens there. This node works out that it will lead,
    /// and reads the log.
    /// </summary>
    public async Task LoseLeaderAsync(long term, CancellationToken ct)
    {
        _cluster.Lose(term);
        _app.Services.GetRequiredService<MetadataLeader>().Hear(_cluster.Lost);
        _app.Services.GetRequiredService<Outage>().Begin(TimeSpan.Zero);
        var replicas = _app.Services.GetRequiredService<ReplicaTable>();
        await UntilAsync(() => replicas.Find(Channel) is not { State: FollowState.Following }, ct);
        Follow(term, _cluster.Lost.Endpoint);
        _app.Services.GetRequiredService<LogsAhead>().LeaderLost(Channel);
    }

    /// <summary>Asks as clients and gateways do while nobody leads, and is refused.</summary>
    public async Task AskInVainAsync(CancellationToken ct)
    {
        using var refused = await _client.PostAsJsonAsync($"channels/{Channel}/messages", Message(0, null), BatonJson.Options, ct);
        using var route = await _client.GetAsync(new Uri("route?look=true&waitMs=30&since=0", UriKind.Relative), ct);
    }

    /// <summary>Has it lead at a term, as the control plane would.</summary>
    public async Task OpenAsync(long term, CancellationToken ct)
    {
        var order = new OpenChannelsRequest([new ChannelAtTerm(MetadataChannel.Name, term), new ChannelAtTerm(Channel, term)]);
        using var answer = await PostAsync(_control, "channels/open", order, null, ct);
    }

    /// <summary>Has it follow its own leader, and waits for a while until it does: a disk that is full is no reason to join late.</summary>
    public async Task FollowAsync(long term, CancellationToken ct)
    {
        var replicas = Follow(term, _client.BaseAddress!);
        await UntilAsync(() => replicas.Find(Channel) is { State: FollowState.Following }, ct);
    }

    /// <summary>Writes a message as a gateway that knows the term, and waits for its answer.</summary>
    public async Task AppendAsync(long term, int producer, long sequence, CancellationToken ct)
    {
        using var answer = await PostAsync(_client, $"channels/{Channel}/messages", Message(producer, sequence), term, ct);
        await answer.Content.ReadFromJsonAsync<AppendResponse>(BatonJson.Options, ct);
    }

    /// <summary>Writes a message in a transaction, and ends it.</summary>
    public async Task TransactAsync(long term, bool commit, CancellationToken ct)
    {
        var transaction = await BeginAsync(term, ct);
        using var ended = await PostAsync(_client, $"{transaction}/{(commit ? "commit" : "rollback")}", new { }, term, ct);
    }

    /// <summary>Writes a message in a transaction that stays open. Returns its path.</summary>
    public async Task<string> BeginAsync(long term, CancellationToken ct)
    {
        var transactions = $"channels/{Channel}/transactions";
        using var begun = await PostAsync(_client, transactions, new BeginTransactionRequest(), term, ct);
        var id = (await begun.Content.ReadFromJsonAsync<BeginTransactionResponse>(BatonJson.Options, ct))!.TxnId;
        var transaction = string.Create(CultureInfo.InvariantCulture, $"{transactions}/{id}");
        using var written = await PostAsync(_client, $"{transaction}/messages", Message(0, null), term, ct);
        return transaction;
    }

    /// <summary>Reads what is there, or waits for what comes next.</summary>
    public async Task<long> ReadAsync(long from, Isolation isolation, CancellationToken ct)
    {
        var shown = isolation == Isolation.All ? "all" : "committed";
        var path = string.Create(
            CultureInfo.InvariantCulture, $"channels/{Channel}/messages?from={from}&max=1000&waitMs=1000&isolation={shown}");
        return (await _client.GetFromJsonAsync<ReadResponse>(path, BatonJson.Options, ct))!.NextLsn;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.Services.GetRequiredService<ReplicaTable>().CloseAllAsync();
        await _app.Services.GetRequiredService<ChannelTable>().CloseAllAsync();
        _client.Dispose();
        _control.Dispose();
        await _app.DisposeAsync();
        _nobody.Dispose();
    }

    private ReplicaTable Follow(long term, Uri leader)
    {
        var replicas = _app.Services.GetRequiredService<ReplicaTable>();
        replicas.Follow([new Assignment(Channel, Assignments.Replica, term, leader, ReplicaMode.Sync)]);
        return replicas;
    }

    private static async Task UntilAsync(Func<bool> isSo, CancellationToken ct)
    {
        var began = Stopwatch.GetTimestamp();
        while (!isSo() && Stopwatch.GetElapsedTime(began) < Patience)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(5), ct);
        }
    }

    private static AppendRequest Message(int producer, long? sequence) => new(
        [new MessageBody("rehearsal"u8.ToArray())],
        sequence is null ? null : new ProducerStamp(string.Create(CultureInfo.InvariantCulture, $"rehearsal-{producer}"), sequence));

    private static HttpClient Caller(WebApplication app, string secret) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri(app.Urls.Single()),
        DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", secret) },
    };

    private static async Task<HttpResponseMessage> PostAsync<T>(
        HttpClient caller, string path, T body, long? term, CancellationToken ct)
    {
        using var content = JsonContent.Create(body, options: BatonJson.Options);
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = content };
        if (term is { } at)
        {
            request.Headers.Add(BatonHeaders.Term, at.ToString(CultureInfo.InvariantCulture));
        }

        var answer = await caller.SendAsync(request, ct);
        return answer.IsSuccessStatusCode
            ? answer
            : throw new InvalidOperationException($"{path}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(ct)}");
    }
}
