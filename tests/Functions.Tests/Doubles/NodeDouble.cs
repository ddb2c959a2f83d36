using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Cluster;
using Baton.Core.Drill;
using Baton.Core.Mirror;
using Baton.Core.Repair;
using Baton.Core.Replication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Functions.Tests.Doubles;

/// <summary>A call that a node received.</summary>
internal sealed record NodeCall(string NodeId, string Verb, string Channel, ControlRequest? Control = null, OpenChannelRequest? Open = null, IReadOnlyList<ChannelAtTerm>? Many = null, object? Order = null);

/// <summary>
/// The logs that all node doubles of a test share, as nodes share storage: a control message is appended once, whoever is asked, and a repeat gets the first answer.
/// </summary>
internal sealed class SharedLogs
{
    private readonly ConcurrentDictionary<(long BroadcastId, string VChannel), ControlResponse> _appended = new();
    private long _lsn = 100;

    /// <summary>Every control message that was appended, in order.</summary>
    public ConcurrentQueue<ControlRequest> Appended { get; } = new();

    /// <summary>Transactions that are open on a channel; a forced configuration ends them.</summary>
    public ConcurrentDictionary<string, IReadOnlyList<long>> OpenTransactions { get; } = new(StringComparer.Ordinal);

    /// <summary>Where a channel's replication stands.</summary>
    public ConcurrentDictionary<string, ReplicateCheckpoint> Checkpoints { get; } = new(StringComparer.Ordinal);

    public ControlResponse Append(string channel, ControlRequest request)
    {
        var isNew = false;
        var response = _appended.GetOrAdd((request.BroadcastId, request.VChannel), _ =>
        {
            isNew = true;
            var lsn = Interlocked.Increment(ref _lsn);
            Appended.Enqueue(request);
            var forced = request.Message.AlterReplicateConfig?.Forced == true;
            return new ControlResponse(
                new BroadcastAck(lsn, lsn, Core.Time.TimeTicks.FromInstant(DateTimeOffset.UtcNow) + lsn),
                Term: 1,
                Duplicate: false,
                forced ? OpenTransactions.GetValueOrDefault(channel, []) : [],
                Checkpoints.GetValueOrDefault(channel));
        });
        return isNew ? response : response with { Duplicate = true };
    }
}

/// <summary>A node: a little Kestrel on a free port that plays the control endpoints, records every call, and fails where a test says so.</summary>
internal sealed class NodeDouble : IAsyncDisposable
{
    private readonly WebApplication _app;

    private NodeDouble(string nodeId, WebApplication app)
    {
        NodeId = nodeId;
        Identity = new ProcessIdentity(nodeId, ControlPlane.ClusterId);
        _app = app;
    }

    public string NodeId { get; }

    public Uri Endpoint { get; private set; } = null!;

    /// <summary>Every call, in the order of arrival.</summary>
    public ConcurrentQueue<NodeCall> Calls { get; } = new();

    /// <summary>The term each channel is open at here.</summary>
    public ConcurrentDictionary<string, long> Open { get; } = new(StringComparer.Ordinal);

    /// <summary>Who it says it is.</summary>
    public ProcessIdentity Identity { get; set; }

    /// <summary>Its response to every repair request.</summary>
    public RepairView Repair { get; set; } = new(Running: false, 0, [], []);

    /// <summary>Answers a call in the node's stead; null lets it through.</summary>
    public Func<NodeCall, Task<ApiError?>> Intercept { get; set; } = _ => Task.FromResult<ApiError?>(null);

    /// <summary>The cluster's mirror status. Without it, this is a node of a version that cannot mirror.</summary>
    public Func<Task<MirrorStatus>>? Mirror { get; set; }

    /// <summary>Its response to <c>/mirror/peer</c> and <c>/mirror/in-sync</c>, by route and configuration version.</summary>
    public Func<string, long, Task<object>>? Witness { get; set; }

    /// <summary>The histories that it collects, by cluster. Without one, this is a node older than 0.4.0.</summary>
    public IReadOnlyList<ClusterHistory> Histories { get; set; } = [];

    /// <summary>Its part of the region drill. Without it, this is a node older than 0.5.0.</summary>
    public Func<NodeProbeRequest, NodeProbeResult>? Probe { get; set; }

    /// <summary>Calls of <paramref name="verb"/>.</summary>
    public IReadOnlyList<NodeCall> Of(string verb) => [.. Calls.Where(c => c.Verb == verb)];

    public static async Task<NodeDouble> StartAsync(string nodeId, SharedLogs logs, string secret)
    {
        // Over a thousand are started. The other builders read settings, and watch every folder of the build output for changes.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, e => e.Protocols = HttpProtocols.Http1));
        var app = builder.Build();
        var node = new NodeDouble(nodeId, app);
        app.Use(async (context, next) =>
        {
            // Who is asked only who it is may be anybody, and gets no secret.
            if (context.Request.Headers.Authorization.ToString() != (context.Request.Path == "/health" ? "" : $"Bearer {secret}"))
            {
                await WriteAsync(context, new ApiError(ApiErrorCode.Unauthorized, "wrong secret"));
                return;
            }

            await next(context);
        });
        app.MapGet("/health", context =>
            node.AnswerAsync(context, new NodeCall(nodeId, "health", string.Empty), () => node.Identity));
        app.MapPost("/channels/{channel}/open", async context =>
        {
            var channel = Channel(context);
            var body = (await context.Request.ReadFromJsonAsync<OpenChannelRequest>(BatonJson.Options))!;
            await node.AnswerAsync(context, new NodeCall(nodeId, "open", channel, Open: body), () => node.OpenAt(channel, body.Term));
        });
        app.MapPost("/channels/open", async context =>
        {
            var body = (await context.Request.ReadFromJsonAsync<OpenChannelsRequest>(BatonJson.Options))!;
            await node.AnswerAsync(context, new NodeCall(nodeId, "open-many", string.Empty, Many: body.Channels), () => node.OpenAt(body.Channels));
        });
        app.MapPost("/repair", context => node.AnswerAsync(context, new NodeCall(nodeId, "repair", string.Empty), () => node.Repair));
        app.MapPost("/outage", async context =>
        {
            var body = (await context.Request.ReadFromJsonAsync<OutageRequest>(BatonJson.Options))!;
            await node.AnswerAsync(context, new NodeCall(nodeId, "outage", string.Empty, Order: body), () => body);
        });
        app.MapPost("/channels/{channel}/control", async context =>
        {
            var channel = Channel(context);
            var body = (await context.Request.ReadFromJsonAsync<ControlRequest>(BatonJson.Options))!;
            await node.AnswerAsync(context, new NodeCall(nodeId, "control", channel, Control: body), () => logs.Append(channel, body));
        });
        app.MapGet("/channels/{channel}/status", context =>
        {
            var channel = Channel(context);
            return node.AnswerAsync(context, new NodeCall(nodeId, "status", channel), () => node.Open.TryGetValue(channel, out var term)
                ? new ChannelStatus(
                    channel,
                    "leader",
                    term,
                    0,
                    0,
                    ClusterRole.Standalone,
                    logs.Checkpoints.GetValueOrDefault(channel),
                    logs.OpenTransactions.GetValueOrDefault(channel, []),
                    0)
                : new ApiError(ApiErrorCode.NotLeader, "not open here"));
        });
        app.MapGet("/mirror/{what}", async context =>
        {
            var status = context.Request.RouteValues["what"] is string route and ("peer" or "in-sync")
                ? await node.Witness!(route, long.Parse(context.Request.Query["version"]!, provider: null))
                : node.Mirror is null ? null : await node.Mirror();
            await node.AnswerAsync(context, new NodeCall(nodeId, "mirror", string.Empty), () => status is null
                ? new ApiError(ApiErrorCode.NotFound, "no such path")
                : context.Request.Path == "/mirror/role" ? new MirrorRoleView("b", "b", 1, "b", []) : status);
        });
        app.MapPost("/mirror/cluster-history", node.HistoryAsync);
        app.MapPost("/mirror/probe", node.ProbeAsync);
        await app.StartAsync();
        node.Endpoint = new Uri(app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
        return node;
    }

    /// <summary>The node is gone: its port refuses connections.</summary>
    public async Task KillAsync()
    {
        using var now = new CancellationTokenSource();
        await now.CancelAsync();
        await _app.StopAsync(now.Token);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    /// <summary>Opens what it is to lead.</summary>
    public object OpenAt(string channel, long term)
    {
        var opened = Open.AddOrUpdate(channel, term, (_, old) => Math.Max(old, term)) == term;
        return opened ? new object() : new ApiError(ApiErrorCode.Conflict, "a later term is open");
    }

    private object OpenAt(IReadOnlyList<ChannelAtTerm> channels)
    {
        foreach (var (channel, term) in channels)
        {
            OpenAt(channel, term);
        }

        return new object();
    }

    // Handlers take it from the route themselves: for typed parameters each node would compile code anew.
    private static string Channel(HttpContext context) => (string)context.Request.RouteValues["channel"]!;

    private async Task HistoryAsync(HttpContext context)
    {
        var id = (await context.Request.ReadFromJsonAsync<ClusterHistoryRequest>(BatonJson.Options))!.Peer?.ClusterId;
        await (Histories.FirstOrDefault(h => h.ClusterId == (id ?? ControlPlane.ClusterId)) is { } history
            ? context.Response.WriteAsJsonAsync(history, BatonJson.Options)
            : WriteAsync(context, new ApiError(ApiErrorCode.NotFound, "no such path")));
    }

    private async Task ProbeAsync(HttpContext context)
    {
        var request = (await context.Request.ReadFromJsonAsync<NodeProbeRequest>(BatonJson.Options))!;
        await (Probe is null
            ? WriteAsync(context, new ApiError(ApiErrorCode.NotFound, "no such path"))
            : context.Response.WriteAsJsonAsync(Probe(request), BatonJson.Options));
    }

    private async Task AnswerAsync(HttpContext context, NodeCall call, Func<object> answer)
    {
        Calls.Enqueue(call);
        var result = await Intercept(call) ?? answer();
        if (result is ApiError error)
        {
            await WriteAsync(context, error);
            return;
        }

        await context.Response.WriteAsJsonAsync(result, result.GetType(), BatonJson.Options);
    }

    private static Task WriteAsync(HttpContext context, ApiError error)
    {
        context.Response.StatusCode = error.Code.Status();
        return context.Response.WriteAsJsonAsync(Problem.From(error), BatonJson.Options);
    }
}
