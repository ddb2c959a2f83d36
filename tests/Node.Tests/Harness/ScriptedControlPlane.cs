using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Api;
using Baton.Core.Replication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Harness;

/// <summary>A control plane whose answers the test writes: it gives out what it is told to assign, and remembers what it was told.</summary>
internal sealed partial class ScriptedControlPlane : IAsyncDisposable
{
    public const string Key = "function-key-of-the-test";

    private readonly WebApplication _app;
    private readonly ConcurrentDictionary<string, Assignment[]> _assignments = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _incarnations = new(StringComparer.Ordinal);

    private ScriptedControlPlane(WebApplication app) => _app = app;

    public Uri Address => new(_app.Urls.First());

    /// <summary>Acks taken, in the order they came.</summary>
    public ConcurrentQueue<(long BroadcastId, BroadcastAckRequest Request)> Acks { get; } = new();

    /// <summary>Joins taken.</summary>
    public ConcurrentQueue<(string NodeId, JoinNodeRequest Request)> Joins { get; } = new();

    /// <summary>The last heartbeat of each node.</summary>
    public ConcurrentDictionary<string, HeartbeatRequest> Heartbeats { get; } = new(StringComparer.Ordinal);

    /// <summary>Heartbeats answered, in the order they came, those of leaving nodes not among them.</summary>
    public ConcurrentQueue<(string NodeId, HeartbeatRequest Beat)> Beats { get; } = new();

    /// <summary>Reads of assignments between heartbeats, failed ones included. Each is counted when its response is fixed.</summary>
    public int Reads;

    /// <summary>Heartbeats of nodes that said that they leave.</summary>
    public ConcurrentQueue<(string NodeId, HeartbeatRequest Beat)> Leavings { get; } = new();

    /// <summary>What a leaving node hears is taken over.</summary>
    public string[] TakenOver { get; set; } = [];

    /// <summary>Joins and heartbeats that were answered 503.</summary>
    public int Refused;

    /// <summary>Reports of nodes that something failed, in the order they came; those that were answered 503 among them.</summary>
    public ConcurrentQueue<(string NodeId, NodeFailedRequest Report)> Failures { get; } = new();

    /// <summary>While false, such reports are answered 503.</summary>
    public bool TakesFailures { get; set; } = true;

    /// <summary>While true, joins are answered 409, since the node was removed.</summary>
    public bool Removed { get; set; }

    /// <summary>While there is one, joins are answered 409, since another process at this address has the node's id.</summary>
    public Uri? IdHeldBy { get; set; }

    /// <summary>What <c>GET /api/route</c> answers.</summary>
    public RouteView Route { get; set; } = new(1, new Dictionary<string, RouteEntry>(StringComparer.Ordinal));

    /// <summary>What <c>GET /api/topology</c> answers; 503 while there is none.</summary>
    public TopologyView? Topology { get; set; }

    /// <summary>How often it was asked for.</summary>
    public int TopologiesAsked;

    /// <summary>How the cluster replicates, as joins and heartbeats tell it from now on.</summary>
    public ReplicateStanding? Replication { get; set; }

    /// <summary>What a joining node is told to go by where it looks at others.</summary>
    public WatchRules? Watch { get; set; }

    /// <summary>While false, acks are answered 503.</summary>
    public bool TakesAcks { get; set; } = true;

    /// <summary>Acks that were answered 503.</summary>
    public int AcksRefused;

    /// <summary>What a joining node is told. Without the journal, every channel appends to its own log.</summary>
    public bool UsesJournal { get; set; } = true;

    /// <summary>While false, joins are answered 503.</summary>
    public bool TakesJoins { get; set; } = true;

    /// <summary>Runs when a join or a heartbeat arrives, before its response.</summary>
    public Action? BeforeResponse { get; set; }

    /// <summary>While false, joins, heartbeats and reads of assignments are answered 503.</summary>
    public bool TakesHeartbeats { get; set; } = true;

    public static async Task<ScriptedControlPlane> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var plane = new ScriptedControlPlane(app);
        plane.Map(app);
        await app.StartAsync();
        return plane;
    }

    /// <summary>Sets what a node should own, from its next heartbeat on.</summary>
    public void Assign(string nodeId, params Assignment[] assignments) => _assignments[nodeId] = assignments;

    /// <summary>
    /// Waits for the second join of a node, and then assigns. A term assigned earlier may reach the node in a heartbeat response, and be
    /// opened and closed before the rejoin. The real control plane raises the term at every join; this one would repeat the spent term.
    /// </summary>
    public async Task AssignAfterRejoinAsync(string nodeId, params Assignment[] assignments)
    {
        await Eventually.HoldsAsync(() => Joins.Count(j => j.NodeId == nodeId) >= 2, $"{nodeId} joins again");
        Assign(nodeId, assignments);
    }

    /// <summary>Makes the next heartbeat of a node hear that it must join again.</summary>
    public void Forget(string nodeId) => _incarnations[nodeId] = -1;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private void Map(WebApplication app)
    {
        app.Use((context, next) =>
        {
            if (IsForOtherClusters(context.Request))
            {
                return next(context);
            }

            if (context.Request.Headers["x-functions-key"] != Key || (context.Request.Method != "GET" && context.Request.ContentLength is null))
            {
                context.Response.StatusCode = 401;
                return Task.CompletedTask;
            }

            // As with Cluster:RequireNodeSecret.
            var isJoinOrAck = context.Request.Method == "PUT" || context.Request.Path.Value!.EndsWith("/acks", StringComparison.Ordinal);
            if (isJoinOrAck && !Bears(context.Request))
            {
                context.Response.StatusCode = 401;
                return Task.CompletedTask;
            }

            return next(context);
        });
        app.MapPut("/api/nodes/{id}", async (string id, HttpContext context) =>
        {
            if (!TakesHeartbeats || !TakesJoins)
            {
                Interlocked.Increment(ref Refused);
                return Results.StatusCode(503);
            }

            if (Removed || IdHeldBy is not null)
            {
                var detail = IdHeldBy is null ? $"Node '{id}' was removed from the cluster." : $"{IdHeldBy} has the id '{id}'.";
                var problem = Problem.From(ApiError.Conflict(detail) with { HeldBy = IdHeldBy });
                return Results.Json(problem, BatonJson.Options, Problem.MediaType, problem.Status);
            }

            var join = (await context.Request.ReadFromJsonAsync<JoinNodeRequest>(BatonJson.Options))!;
            BeforeResponse?.Invoke();
            Joins.Enqueue((id, join));
            var incarnation = Joins.Count(j => j.NodeId == id);
            _incarnations[id] = incarnation;
            var joined = new JoinNodeResponse(id, incarnation, _assignments.GetValueOrDefault(id, []), Replication)
            {
                Watch = Watch,
                UsesJournal = UsesJournal && join.KnowsJournal,
            };
            return Results.Json(joined, BatonJson.Options);
        });
        app.MapPost("/api/nodes/{id}/heartbeat", async (string id, HttpContext context) =>
        {
            if (!TakesHeartbeats)
            {
                Interlocked.Increment(ref Refused);
                return Results.StatusCode(503);
            }

            var beat = (await context.Request.ReadFromJsonAsync<HeartbeatRequest>(BatonJson.Options))!;
            if (beat.Leaving)
            {
                Leavings.Enqueue((id, beat));
                return Results.Json(new HeartbeatResponse([]) { TakenOver = TakenOver }, BatonJson.Options);
            }

            var mustRejoin = _incarnations.GetValueOrDefault(id) != beat.Incarnation;
            BeforeResponse?.Invoke();
            Heartbeats[id] = beat;
            Beats.Enqueue((id, beat));
            return Results.Json(
                new HeartbeatResponse(_assignments.GetValueOrDefault(id, []), mustRejoin) { Replication = mustRejoin ? null : Replication },
                BatonJson.Options);
        });
        app.MapGet("/api/assignments/{id}/{incarnation:long}", (string id, long incarnation) =>
        {
            var assigned = _incarnations.GetValueOrDefault(id) == incarnation ? _assignments.GetValueOrDefault(id, []) : [];
            var response = TakesHeartbeats ? Results.Json(assigned, BatonJson.Options) : Results.StatusCode(503);
            Interlocked.Increment(ref Reads);
            return response;
        });
        app.MapPost("/api/nodes/{id}/failed", async (string id, HttpContext context) =>
        {
            Failures.Enqueue((id, (await context.Request.ReadFromJsonAsync<NodeFailedRequest>(BatonJson.Options))!));
            return Results.StatusCode(TakesFailures ? 202 : 503);
        });
        app.MapPost("/api/broadcasts/{id:long}/acks", async (long id, HttpContext context) =>
        {
            var ack = (await context.Request.ReadFromJsonAsync<BroadcastAckRequest>(BatonJson.Options))!;
            if (!TakesAcks)
            {
                Interlocked.Increment(ref AcksRefused);
                return Results.StatusCode(503);
            }

            Acks.Enqueue((id, ack));
            return Results.Ok();
        });
        app.MapGet("/api/topology", () =>
        {
            Interlocked.Increment(ref TopologiesAsked);
            return Topology is { } topology ? Results.Json(topology, BatonJson.Options) : Results.StatusCode(503);
        });
        app.MapGet("/api/route", () => Results.Json(Route, BatonJson.Options));
        MapCdc(app);
    }
}
