using System.Diagnostics;
using System.Net;
using Baton.Core.Http;
using Baton.DevHost.FunctionsHost.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.DevHost.Chaos;

/// <summary>
/// A proxy on loopback in front of Azurite. It adds what a storage service has and Azurite lacks: outages, and the latencies and limits of
/// a <see cref="StorageProfile"/>. A shared key signs an account's name and path but not its host, so clients need only
/// <see cref="ConnectionString"/>.
/// </summary>
public sealed class FlakyStorage : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>How long the connection of a lost response stays open: longer than any of Baton's clients waits.</summary>
    private static readonly TimeSpan LostResponseTimeout = TimeSpan.FromMinutes(1);

    private readonly HttpClient _http = new(new ConnectFaults(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, UseCookies = false })) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly List<WebApplication> _services = [];
    private readonly List<(string Direct, string Proxied)> _origins = [];
    private readonly AppendedBlocks _blocks = new();
    private Outage? _outage;
    private long _refused;
    private long _lostResponses;

    private FlakyStorage(string connectionString) => ConnectionString = connectionString;

    /// <summary>The account's connection string, by way of this proxy. It holds the account's key.</summary>
    public string ConnectionString { get; private set; }

    /// <summary>How much later each request goes on to the storage.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Applies to the requests that arrive from now on. Null adds no latency and no limit.</summary>
    public StorageProfile? Profile { get; set; }

    /// <summary>Appends whose response the profile has dropped, since the start.</summary>
    public long LostResponses => Interlocked.Read(ref _lostResponses);

    /// <summary>Hears of each request that the storage has answered, before the answer goes back.</summary>
    public Action<StorageCall>? Answered { get; set; }

    /// <summary>Requests that got no answer of the storage, since the start.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Starts the proxy before the account of a connection string with explicit endpoints.</summary>
    /// <exception cref="ArgumentException">The connection string names no endpoint.</exception>
    public static async Task<FlakyStorage> StartAsync(string connectionString, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        var parts = connectionString.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(p => p.Split('=', 2)).ToDictionary(p => p[0], p => p[1], StringComparer.OrdinalIgnoreCase);
        var proxy = new FlakyStorage(connectionString);
        try
        {
            foreach (var service in Enum.GetValues<StorageService>())
            {
                if (!parts.TryGetValue($"{service}Endpoint", out var endpoint))
                {
                    throw new ArgumentException($"The connection string has no {service}Endpoint.", nameof(connectionString));
                }

                var origin = new Uri(endpoint).GetLeftPart(UriPartial.Authority);
                proxy._origins.Add((origin, await proxy.ListenAsync(service, origin, cancellationToken)));
            }

            proxy.ConnectionString = proxy.ConnectionStringOf(connectionString);
            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    /// <summary>The connection string of any account of the same Azurite, through this proxy.</summary>
    public string ConnectionStringOf(string direct) =>
        _origins.Aggregate(direct, (text, origin) => text.Replace($"{origin.Direct}/", $"{origin.Proxied}/", StringComparison.Ordinal));

    /// <summary>From now on, for <paramref name="time"/>, every request is answered 503 ServerBusy, and does nothing.</summary>
    public void AnswerBusyFor(TimeSpan time) => Begin(new Outage(time, Swallows: false, Stopwatch.GetTimestamp()));

    /// <summary>From now on, for <paramref name="time"/>, every request is taken, does nothing, and gets no answer; its connection is cut when the time is over.</summary>
    public void SwallowFor(TimeSpan time) => Begin(new Outage(time, Swallows: true, Stopwatch.GetTimestamp()));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var service in _services)
        {
            using var atOnce = new CancellationTokenSource();
            await atOnce.CancelAsync();
            await service.StopAsync(atOnce.Token);
            await service.DisposeAsync();
        }

        _http.Dispose();
    }

    private void Begin(Outage outage) => Volatile.Write(ref _outage, outage);

    private async Task<string> ListenAsync(StorageService service, string origin, CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, OwnedLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.AddServerHeader = false;
        });
        var app = builder.Build();
        app.Run(context => HandleAsync(context, service, origin));
        _services.Add(app);
        await app.StartAsync(cancellationToken);
        return app.Urls.First();
    }

    private async Task HandleAsync(HttpContext context, StorageService service, string origin)
    {
        try
        {
            if (Volatile.Read(ref _outage) is { } outage && outage.Left() is var left && left > TimeSpan.Zero)
            {
                Interlocked.Increment(ref _refused);
                await (outage.Swallows
                    ? SwallowAsync(context, left)
                    : RejectAsync(context, StatusCodes.Status503ServiceUnavailable, "ServerBusy", "The server is busy (chaos)."));
            }
            else
            {
                await ForwardAsync(context, service, origin, Profile ?? new StorageProfile("none"));
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            // Either side has gone away: the other sees the same.
            context.Abort();
        }
    }

    private async Task ForwardAsync(HttpContext context, StorageService service, string origin, StorageProfile profile)
    {
        var (began, target) = (DateTimeOffset.UtcNow, context.Features.Get<IHttpRequestFeature>()!.RawTarget);
        var (bytes, isAppend) = (context.Request.ContentLength ?? 0, context.Request.Query["comp"] == "appendblock");
        await Task.Delay(Delay + profile.LatencyOf(service, bytes, Random.Shared.NextDouble()), context.RequestAborted);
        if (isAppend && bytes > profile.MaxBlockBytes)
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            var reason = $"The block has {bytes} bytes, and storage profile {profile.Name} allows {profile.MaxBlockBytes}.";
            await RejectAsync(context, StatusCodes.Status413PayloadTooLarge, "RequestBodyTooLarge", reason);
            return;
        }

        using var request = Copy(context.Request, origin, target);
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, context.RequestAborted);
        var blocks = service == StorageService.Blob ? _blocks.Observe(context.Request, response) : 0;
        var readTime = service == StorageService.Table
            ? profile.TimeOfTableResponse(await response.Content.ReadAsByteArrayAsync(context.RequestAborted))
            : profile.PerBlockRead * blocks;
        Answered?.Invoke(new StorageCall(context.Request.Method, target, began, DateTimeOffset.UtcNow + readTime, blocks));
        if (isAppend && Random.Shared.NextDouble() < profile.LostAppendShare)
        {
            Interlocked.Increment(ref _lostResponses);
            await SwallowAsync(context, LostResponseTimeout);
            return;
        }

        await (readTime > TimeSpan.Zero ? StreamAsync(context, response, readTime) : Forwarding.WriteAsync(context, response));
    }

    // Spreads the body evenly over the time, so that a long read is slow but never silent.
    private static async Task StreamAsync(HttpContext context, HttpResponseMessage response, TimeSpan time)
    {
        Forwarding.WriteHead(context, response);
        var (body, clock) = (await response.Content.ReadAsByteArrayAsync(context.RequestAborted), Stopwatch.StartNew());
        for (var sent = 0; sent < body.Length;)
        {
            var piece = body.AsMemory(sent, Math.Min(BufferBytes, body.Length - sent));
            sent += piece.Length;
            while ((time * sent / body.Length) - clock.Elapsed is { TotalMilliseconds: >= 1 } early)
            {
                await Task.Delay(early, context.RequestAborted);
            }

            await context.Response.Body.WriteAsync(piece, context.RequestAborted);
        }
    }

    private static async Task SwallowAsync(HttpContext context, TimeSpan time)
    {
        await Task.Delay(time, context.RequestAborted);
        context.Abort();
    }

    private static Task RejectAsync(HttpContext context, int status, string code, string message)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/xml";
        context.Response.Headers["x-ms-error-code"] = code;
        return context.Response.WriteAsync(
            $"""<?xml version="1.0" encoding="utf-8"?><Error><Code>{code}</Code><Message>{message}</Message></Error>""",
            context.RequestAborted);
    }

    private static HttpRequestMessage Copy(HttpRequest original, string origin, string rawTarget)
    {
        // As it was sent, escapes and all: it is signed.
        var target = new Uri(origin + rawTarget, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(new HttpMethod(original.Method), target);
        if (original.ContentLength is > 0 || original.Headers.TransferEncoding.Count > 0)
        {
            request.Content = new StreamContent(original.Body, BufferBytes);
        }
        else if (original.ContentLength is 0)
        {
            request.Content = new ByteArrayContent([]);
        }

        foreach (var (name, value) in original.Headers)
        {
            if (!Forwarding.IsHopByHop(name) && !name.Equals("Host", StringComparison.OrdinalIgnoreCase) && !request.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value))
            {
                request.Content?.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value);
            }
        }

        return request;
    }

    /// <summary>Leaves Ctrl-C and SIGTERM to the program: its clusters need their storage while they stop.</summary>
    private sealed class OwnedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed record Outage(TimeSpan Time, bool Swallows, long Began)
    {
        public TimeSpan Left() => Time - Stopwatch.GetElapsedTime(Began);
    }
}

/// <summary>A request to a storage account.</summary>
/// <param name="Method">Its verb.</param>
/// <param name="Target">Its path and query, as they were sent.</param>
/// <param name="Began">When it came (UTC).</param>
/// <param name="Ended">When its response is complete (UTC).</param>
/// <param name="Blocks">How many appended blocks it read.</param>
public sealed record StorageCall(string Method, string Target, DateTimeOffset Began, DateTimeOffset Ended, int Blocks);
