using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>A request that a <see cref="Tap"/> has seen.</summary>
internal sealed record TappedRequest(string Query, string Body)
{
    public string Path { get; init; } = "";

    public IHeaderDictionary Headers { get; init; } = new HeaderDictionary();

    public T BodyAs<T>() => JsonSerializer.Deserialize<T>(Body, BatonJson.Options)!;
}

/// <summary>Records one route of a real program, and may respond in its place, as a proxy, an older release or a fault would.</summary>
/// <remarks>
/// A route is a method and the end of a path, as in <c>GET /route</c> or <c>PUT *</c>, or a whole path, as in <c>GET ^/health</c>. Newer
/// taps come first.
/// </remarks>
internal sealed class Tap
{
    private readonly Server _server;
    private readonly string[] _route;
    private readonly Func<HttpContext, RequestDelegate, Task> _handle;

    private Tap(Server server, string route, Func<HttpContext, RequestDelegate, Task> handle)
    {
        (_server, _route, _handle) = (server, route.Split(' '), handle);
        server.Middleware.Add(InterceptAsync);
    }

    public List<TappedRequest> Requests { get; } = [];

    public int Count => Requests.Count;

    public static Tap Intercept(Server server, string route, Func<HttpContext, RequestDelegate, Task> handle) => new(server, route, handle);

    public static Tap Watch(Server server, string route) => new(server, route, (http, next) => next(http));

    /// <summary>Responds with a status and no body.</summary>
    public static Tap Reject(Server server, string route, int status) =>
        new(server, route, (http, _) => Results.StatusCode(status).ExecuteAsync(http));

    /// <summary>Responds with a problem.</summary>
    public static Tap Reject(Server server, string route, ApiError error) => new(server, route, (http, _) =>
        Results.Json(Problem.From(error), BatonJson.Options, Problem.MediaType, error.Code.Status()).ExecuteAsync(http));

    /// <summary>Changes the program's successful responses.</summary>
    public static Tap Rewrite<T>(Server server, string route, Func<HttpRequest, T, T> change) => new(server, route, async (http, next) =>
    {
        var bytes = await ResponseFaults.CaptureAsync(http, next);
        if (http.Response.StatusCode == StatusCodes.Status200OK)
        {
            var changed = change(http.Request, JsonSerializer.Deserialize<T>(bytes, BatonJson.Options)!);
            bytes = JsonSerializer.SerializeToUtf8Bytes(changed, BatonJson.Options);
        }

        http.Response.ContentLength = bytes.Length;
        await http.Response.Body.WriteAsync(bytes);
    });

    public void Remove() => _server.Middleware.Remove(InterceptAsync);

    private async Task InterceptAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        if (request.Method != _route[0] || !$"^{request.Path.Value}".EndsWith(_route[1].TrimStart('*'), StringComparison.Ordinal))
        {
            await next(http);
            return;
        }

        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        Requests.Add(new TappedRequest($"{request.QueryString}", Encoding.UTF8.GetString(body.ToArray()))
        {
            Path = request.Path.Value!,
            Headers = new HeaderDictionary(request.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase)),
        });
        body.Position = 0;
        request.Body = body;
        await _handle(http, next);
    }
}
