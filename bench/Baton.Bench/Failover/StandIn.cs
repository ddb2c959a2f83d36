using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.Storage.Cluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.Bench.Failover;

/// <summary>How a stand-in treats who calls it.</summary>
internal enum StandInKind
{
    /// <summary>It answers everything at once, and notes when writes came.</summary>
    Answers,

    /// <summary>As <see cref="Answers"/>, but a write never gets an answer.</summary>
    HoldsWrites,

    /// <summary>Once it has joined, it takes connections and never answers.</summary>
    Hangs,

    /// <summary>Once it has joined, it drops what it is sent: a connection is never made.</summary>
    Drops,
}

/// <summary>A node that this process plays: it joins and beats as a node does, so that the control plane takes it for a live one, and treats callers as it likes.</summary>
internal sealed class StandIn : IAsyncDisposable
{
    private static readonly TimeSpan BeatInterval = TimeSpan.FromMilliseconds(500);
    private readonly LocalCluster _cluster;
    private readonly HttpClient _http = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<IDisposable> _held = [];
    private readonly StandInKind _kind;
    private readonly string _instance = Guid.NewGuid().ToString("N");
    private WebApplication? _app;
    private bool _answersYet;
    private long _incarnation;
    private Task _beating = Task.CompletedTask;

    private StandIn(LocalCluster cluster, string nodeId, StandInKind kind)
    {
        (_cluster, _kind) = (cluster, kind);
        NodeId = nodeId;
        HoldsWrites = kind == StandInKind.HoldsWrites;
    }

    public string NodeId { get; }

    /// <summary>When writes arrived, by channel, with the term that they were sent at (UTC).</summary>
    public ConcurrentQueue<(string Channel, long Term, DateTimeOffset At)> Writes { get; } = new();

    /// <summary>It answers writes from now on, or keeps them.</summary>
    public bool HoldsWrites { get; set; }

    /// <summary>Starts one, joined and beating.</summary>
    /// <param name="cluster">Its cluster.</param>
    /// <param name="nodeId">Its id.</param>
    /// <param name="kind">What it does.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="answersYet">One that is not to answer does so until <see cref="FallSilentAsync"/>.</param>
    public static async Task<StandIn> StartAsync(
        LocalCluster cluster, string nodeId, StandInKind kind, CancellationToken cancellationToken, bool answersYet = false)
    {
        var node = new StandIn(cluster, nodeId, kind) { _answersYet = answersYet };
        await node.JoinAsync(cancellationToken);
        node._beating = node.BeatAsync();
        return node;
    }

    /// <summary>
    /// Joins, again after it was reported. It is called back meanwhile, so that one which does not answer has a new address each time,
    /// where it answers until then.
    /// </summary>
    public async Task JoinAsync(CancellationToken cancellationToken)
    {
        _app ??= await AnswerAsync(cancellationToken);
        var endpoint = new Uri(_app.Urls.First());
        var answer = await _cluster.Client.AsNodeAsync<JoinNodeResponse>(
            HttpMethod.Put,
            $"api/nodes/{NodeId}",
            ClusterClient.Json(new JoinNodeRequest(endpoint, Instance: _instance) { Level = Releases.Current }),
            cancellationToken);
        Volatile.Write(ref _incarnation, answer.Value.Incarnation);
        if (_kind is StandInKind.Hangs or StandInKind.Drops && !_answersYet)
        {
            await FallSilentAsync();
        }
    }

    /// <summary>From now on it does not answer.</summary>
    public async Task FallSilentAsync()
    {
        var port = new Uri(_app!.Urls.First()).Port;
        await _app.DisposeAsync();
        (_app, _answersYet) = (null, false);
        Hole(port);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _beating;
        if (_app is not null)
        {
            await _app.DisposeAsync();
        }

        foreach (var held in _held)
        {
            held.Dispose();
        }

        _http.Dispose();
        _stop.Dispose();
    }

    private async Task BeatAsync()
    {
        var rows = new TableClient(_cluster.StorageConnectionString, TableNames.Nodes);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await NodeRow.WriteAsync(rows, NodeId, new NodeBeat(DateTimeOffset.UtcNow, []), _stop.Token);
                await Task.Delay(BeatInterval, _stop.Token);
            }
            catch (Exception e) when (e is RequestFailedException or OperationCanceledException)
            {
                // A beat that is lost is a beat that is lost.
            }
        }
    }

    // A listener that accepts nothing. Once its queue is full, the kernel drops what else asks for a connection, as a host does that is
    // gone from its network.
    private void Hole(int port)
    {
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
        listener.Listen(_kind == StandInKind.Drops ? 0 : 1_000);
        _held.Add(listener);
        for (var i = 0; i < (_kind == StandInKind.Drops ? 8 : 0); i++)
        {
            var filler = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
            _held.Add(filler);
            try
            {
                filler.Connect(IPAddress.Loopback, port);
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                // On its way, for ever.
            }
        }
    }

    private async Task<WebApplication> AnswerAsync(CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.MapGet(
            "/health", () => Results.Json(new ProcessIdentity(NodeId, _cluster.ClusterId, _instance, _incarnation), BatonJson.Options));
        app.MapPost("/channels/open", () => Results.StatusCode(StatusCodes.Status202Accepted));
        app.MapPost("/channels/{channel}/messages", WriteAsync);
        await app.StartAsync(cancellationToken);
        return app;
    }

    private async Task<IResult> WriteAsync(string channel, HttpRequest request)
    {
        var at = DateTimeOffset.UtcNow;
        var term = long.TryParse(request.Headers[BatonHeaders.Term], System.Globalization.CultureInfo.InvariantCulture, out var sent) ? sent : 0;
        Writes.Enqueue((channel, term, at));
        if (HoldsWrites)
        {
            await Task.Delay(Timeout.Infinite, request.HttpContext.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Results.Json(new AppendResponse(1, 1, 1, term), BatonJson.Options);
    }
}
