using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Baton.Core.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Harness;

/// <summary>A control plane whose route the test writes, and which remembers what was reported.</summary>
internal sealed class ScriptedControlPlane : IAsyncDisposable
{
    public const string Key = "function-key-of-the-test";
    public const string GatewaySecret = "gateway-secret-of-the-test";

    private readonly WebApplication _app;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, RouteEntry> _channels = new(StringComparer.Ordinal);
    private readonly HashSet<string> _offline = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _version = 1;

    private ScriptedControlPlane(WebApplication app) => _app = app;

    public Uri Address => new(_app.Urls.First());

    /// <summary>Reports taken, in the order they came.</summary>
    public ConcurrentQueue<(string NodeId, NodeFailedRequest Report)> Reports { get; } = new();

    /// <summary>False for a released control plane.</summary>
    public bool HasGatewayRoutes { get; set; } = true;

    /// <summary>What the route says of whose it is; null of a control plane of the first release.</summary>
    public string? ClusterId { get; set; } = "a";

    /// <summary>Sees each report before it is answered: the control plane acts on it.</summary>
    public Action<string, NodeFailedRequest>? OnReport { get; set; }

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

    /// <summary>A channel is led by a node from now on.</summary>
    public void Lead(string channel, FakeNode node, long term, long incarnation = 1) => Lead(channel, node.Id, node.Address, term, incarnation);

    /// <summary>The same, where the node is none of the harness.</summary>
    public void Lead(string channel, string nodeId, Uri endpoint, long term, long incarnation = 1) => Change(() =>
    {
        _channels[channel] = new RouteEntry(endpoint, nodeId, term, incarnation);
        _offline.Remove(channel);
    });

    /// <summary>A channel has no leader from now on.</summary>
    public void TakeOffline(string channel) => Change(() =>
    {
        _channels.Remove(channel);
        _offline.Add(channel);
    });

    /// <summary>There is no such channel from now on.</summary>
    public void Delete(string channel) => Change(() =>
    {
        _channels.Remove(channel);
        _offline.Remove(channel);
    });

    /// <summary>Answers every poll that waits now.</summary>
    public void Wake() => Change(() => { });

    /// <summary>Answers <c>GET /route</c> as a node does that reads this cluster's state.</summary>
    public async Task AnswerAsNodeAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var since = long.Parse(query["since"].ToString(), CultureInfo.InvariantCulture);
        var wait = Task.Delay(int.Parse(query["waitMs"].ToString(), CultureInfo.InvariantCulture), context.RequestAborted);
        while (true)
        {
            var (view, changed) = Now();
            if (view.Version > since)
            {
                await context.Response.WriteAsJsonAsync(view, BatonJson.Options);
                return;
            }

            if (await Task.WhenAny(wait, changed) == wait)
            {
                context.Response.StatusCode = 304;
                return;
            }
        }
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private void Change(Action change)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            change();
            _version++;
            (changed, _changed) = (_changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        changed.SetResult();
    }

    private (RouteView View, Task Changed) Now()
    {
        lock (_lock)
        {
            var channels = new Dictionary<string, RouteEntry>(_channels, StringComparer.Ordinal);
            return (new RouteView(_version, channels, [.. _offline], ClusterId), _changed.Task);
        }
    }

    private void Map(WebApplication app)
    {
        app.Use((context, next) =>
        {
            var isAllowed = context.Request.Path.StartsWithSegments("/api/gateway", StringComparison.Ordinal)
                ? HasGatewayRoutes && context.Request.Headers.Authorization == $"Bearer {GatewaySecret}"
                : context.Request.Headers["x-functions-key"] == Key;
            if (!isAllowed || (context.Request.Method != "GET" && context.Request.ContentLength is null))
            {
                context.Response.StatusCode = 401;
                return Task.CompletedTask;
            }

            return next(context);
        });
        MapRoutes(app.MapGroup("/api"));
        MapRoutes(app.MapGroup("/api/gateway"));
    }

    private void MapRoutes(RouteGroupBuilder api)
    {
        api.MapGet("/route", async (HttpContext context) =>
        {
            var since = context.Request.Query["since"].ToString() is { Length: > 0 } text ? long.Parse(text, CultureInfo.InvariantCulture) : (long?)null;
            var waitMs = context.Request.Query["waitMs"].ToString() is { Length: > 0 } wait ? int.Parse(wait, CultureInfo.InvariantCulture) : 0;
            var (view, changed) = Now();
            if (since is not null && view.Version <= since)
            {
                // As the real one, but a change is answered whatever its version: the follower must see that for itself.
                await changed.WaitAsync(TimeSpan.FromMilliseconds(waitMs), context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!changed.IsCompletedSuccessfully)
                {
                    return Results.StatusCode(304);
                }
            }

            return Results.Json(Now().View, BatonJson.Options);
        });
        api.MapPost("/nodes/{id}/failed", async (string id, HttpContext context) =>
        {
            var report = (await context.Request.ReadFromJsonAsync<NodeFailedRequest>(BatonJson.Options))!;
            Reports.Enqueue((id, report));
            OnReport?.Invoke(id, report);
            return Results.StatusCode(202);
        });
    }
}
