using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Access;
using Baton.Edge.Bodies;
using Baton.Edge.Compat;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Gateway.Tests.Harness;

/// <summary>A request as a fake node got it.</summary>
internal sealed record ReceivedRequest(
    string Method, string Path, string Query, string? ContentType, string? Authorization, string? Term, string? Stamp, byte[] Body)
{
    /// <summary>It came on a link or a produce stream.</summary>
    public bool IsStreamed { get; init; }

    /// <summary>The transaction that such a batch is bound to; 0 for none.</summary>
    public long TxnId { get; init; }
}

/// <summary>A node whose answers the test writes. Its address stays its own while it is down.</summary>
internal sealed class FakeNode : IAsyncDisposable
{
    private WebApplication? _app;
    private Socket? _place;
    private int _upgrades;

    private FakeNode(string id) => (Id, Name) = (id, AnswerOrigin.NameOf("a", id));

    public string Id { get; }

    /// <summary>What its answers call it; null of a node of the first release, and of what is no node.</summary>
    public string? Name { get; set; }

    public Uri Address { get; private set; } = new("http://127.0.0.1:1");

    /// <summary>What came, in the order it came; the body was read before.</summary>
    public ConcurrentQueue<ReceivedRequest> Received { get; } = new();

    /// <summary>Answers a request; the number counts those before it.</summary>
    public Func<HttpContext, ReceivedRequest, int, Task> Answer { get; set; } = (context, _, _) => Appended(context);

    /// <summary>Answers <c>GET /route</c>, which does not count as received. Without it 404, as a node of the first releases.</summary>
    public Func<HttpContext, Task>? Route { get; set; }

    /// <summary>Serves <c>GET /metadata/users</c>, which does not count as received. By default 404, as an old node does.</summary>
    public Func<HttpContext, Task> Users { get; set; } = context => Refused(context, ApiErrorCode.NotFound);

    /// <summary>Whether it serves the link. Otherwise 404, as a node before 0.4.0 does.</summary>
    public bool ServesLink { get; set; } = true;

    /// <summary>Whether it serves the produce stream. Otherwise 404, as a still older node does.</summary>
    public bool ServesStream { get; set; } = true;

    /// <summary>The links and produce streams that it has accepted.</summary>
    public int Upgrades => Volatile.Read(ref _upgrades);

    /// <summary>Delays the response to a batch on the link, but not the batches behind it.</summary>
    public Func<ReceivedRequest, Task> Durable { get; set; } = _ => Task.CompletedTask;

    /// <summary>Has a channel's next change added to a fetch session.</summary>
    public Action<string, ChangeLog> Watch { get; set; } = (_, _) => { };

    /// <summary>Gets each fetch call on the link with its bytes in both directions, and delays its response.</summary>
    public Func<SessionRequest, int, Task> Fetched { get; set; } = (_, _) => Task.CompletedTask;

    public static async Task<FakeNode> StartAsync(string id)
    {
        var node = new FakeNode(id);
        await node.UpAsync();
        return node;
    }

    /// <summary>A node that nobody can connect to, but whose address is its own.</summary>
    public static async Task<FakeNode> DownAsync(string id)
    {
        var node = await StartAsync(id);
        await node.DownAsync();
        return node;
    }

    /// <summary>200 as for an append.</summary>
    public static Task Appended(HttpContext context, long lsn = 1) => context.Response.WriteAsJsonAsync(new AppendResponse(lsn, lsn, 1_024, 1), BatonJson.Options);

    /// <summary>An error as a node answers it.</summary>
    public static Task Refused(HttpContext context, ApiErrorCode code, string detail = "as the test wants it", LeaderHint? leader = null, int? retryAfter = null)
    {
        context.Response.StatusCode = code.Status();
        if (retryAfter is { } seconds)
        {
            context.Response.Headers.RetryAfter = seconds.ToString(System.Globalization.CultureInfo.InvariantCulture);
        }

        return context.Response.WriteAsJsonAsync(Problem.From(new ApiError(code, detail), leader), BatonJson.Options, Problem.MediaType);
    }

    /// <summary>No answer until the caller gives up.</summary>
    public static Task Silent(HttpContext context) => Task.Delay(Timeout.Infinite, context.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);

    /// <summary>Cuts the connection without an answer.</summary>
    public static Task Reset(HttpContext context)
    {
        context.Abort();
        return Task.CompletedTask;
    }

    /// <summary>Cuts the connection in the midst of a good answer.</summary>
    public static async Task HalfAnAnswer(HttpContext context)
    {
        var whole = JsonSerializer.SerializeToUtf8Bytes(new AppendResponse(1, 1, 1_024, 1), BatonJson.Options);
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = whole.Length;
        await context.Response.Body.WriteAsync(whole.AsMemory(0, whole.Length / 2));
        await context.Response.Body.FlushAsync();
        context.Abort();
    }

    public async Task UpAsync()
    {
        LeavePlace();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.Configure<HostOptions>(h => h.ShutdownTimeout = TimeSpan.Zero);
        builder.WebHost.ConfigureKestrel(k =>
        {
            k.Listen(IPAddress.Loopback, Address.Port == 1 ? 0 : Address.Port);
            k.Limits.MaxRequestBodySize = null;
        });
        _app = builder.Build();
        _app.Run(ServeAsync);
        await _app.StartAsync();
        Address = new Uri(_app.Urls.First());
    }

    public Task ReceiveAsync(HttpContext context, ReceivedRequest request)
    {
        var before = Received.Count;
        Received.Enqueue(request);
        return Answer(context, request, before);
    }

    /// <summary>Ends it as a kill does: connections are cut, and new ones refused.</summary>
    public async Task DownAsync()
    {
        if (await EndAsync())
        {
            // Some connection of this machine may have been given the port in this moment, and ends soon.
            await Eventually.HoldsAsync(KeepPlace, $"port {Address.Port} is free");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        LeavePlace();
    }

    private async Task ServeAsync(HttpContext context)
    {
        if (context.Request.Path == "/route")
        {
            await RouteAsync(context);
            return;
        }

        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var headers = context.Request.Headers;
        if (Name is not null)
        {
            context.Response.Headers[BatonHeaders.Node] = Name;
        }

        if (context.Request.Path == "/metadata/users")
        {
            await Users(context);
            return;
        }

        // The gateway's background calls do not count as received. It responds to pings, and otherwise as an old node does.
        if (context.Request.Path.Value is "/ready" or "/probe" or "/mirror/health")
        {
            await (context.Request.Path == "/ready" ? Task.CompletedTask : Refused(context, ApiErrorCode.NotFound));
            return;
        }

        if (context.Request.Path.Value is LinkPool.Path or ProduceStreamFrames.Path)
        {
            await (context.Request.Path == LinkPool.Path && ServesLink ? ServeLinkAsync(context)
                : context.Request.Path == LinkPool.Path || !ServesStream ? Refused(context, ApiErrorCode.NotFound)
                : new FakeProduce(this, context).ServeStreamAsync(await UpgradeAsync(context)));
            return;
        }

        var received = new ReceivedRequest(
            context.Request.Method,
            context.Request.Path,
            context.Request.QueryString.Value ?? "",
            context.Request.ContentType,
            headers.Authorization,
            headers[BatonHeaders.Term],
            headers[BatonHeaders.Producer],
            body.ToArray());
        await ReceiveAsync(context, received);
    }

    private async Task ServeLinkAsync(HttpContext connection)
    {
        var server = new LinkServer(new BodyBudget(long.MaxValue, "", TimeProvider.System), TimeProvider.System, NullLogger.Instance);
        await server.RunAsync(await UpgradeAsync(connection), CreateHandler, CancellationToken.None, connection.RequestAborted);

        ILinkHandler CreateHandler(LinkApi api) => api switch
        {
            LinkApi.Produce => new FakeProduce(this, connection),
            LinkApi.Fetch => new FakeFetch(this, connection),
            _ => new HttpCalls(ServeCallAsync, connection),
        };

        Task ServeCallAsync(HttpContext call)
        {
            call.Features.Set<IHttpRequestLifetimeFeature>(new CallLifetime(connection) { RequestAborted = call.RequestAborted });
            return ServeAsync(call);
        }
    }

    private Task<Stream> UpgradeAsync(HttpContext context)
    {
        Interlocked.Increment(ref _upgrades);
        context.Response.Headers.Upgrade = context.Request.Headers.Upgrade;
        return context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
    }

    private Task RouteAsync(HttpContext context)
    {
        if (Route is { } answer && context.Request.Headers.Authorization == $"Bearer {TestGateway.ClientSecret}")
        {
            context.Response.Headers[BatonHeaders.Node] = Name;
            return answer(context);
        }

        context.Response.StatusCode = Route is null ? 404 : 401;
        return Task.CompletedTask;
    }

    // Bound and not listening: connections are refused, and no other test is given the port.
    private bool KeepPlace()
    {
        var place = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        place.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        try
        {
            place.Bind(new IPEndPoint(IPAddress.Loopback, Address.Port));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            place.Dispose();
            return false;
        }

        _place = place;
        return true;
    }

    private async Task<bool> EndAsync()
    {
        if (_app is not { } app)
        {
            return false;
        }

        _app = null;
        await app.StopAsync();
        await app.DisposeAsync();
        return true;
    }

    private void LeavePlace()
    {
        _place?.Dispose();
        _place = null;
    }
}
