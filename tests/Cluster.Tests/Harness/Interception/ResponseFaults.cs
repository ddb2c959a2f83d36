using System.IO.Pipelines;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>Handlers for <see cref="Tap.Intercept"/>: what a network or a proxy does to a request.</summary>
internal static class ResponseFaults
{
    /// <summary>Applies <paramref name="fault"/> to the first <paramref name="count"/> requests only.</summary>
    public static Func<HttpContext, RequestDelegate, Task> First(int count, Func<HttpContext, RequestDelegate, Task> fault) =>
        (http, next) => count-- > 0 ? fault(http, next) : next(http);

    /// <summary>The program gets the request when <paramref name="arrival"/> has completed.</summary>
    public static Func<HttpContext, RequestDelegate, Task> DelayUntil(Task arrival) => async (http, next) =>
    {
        await arrival;
        await next(http);
    };

    /// <summary>The response's body arrives at this rate, as over a thin link.</summary>
    public static Func<HttpContext, RequestDelegate, Task> Trickle(VirtualProcess server, int bytesPerSecond) => async (http, next) =>
    {
        var (body, link) = (http.Response.Body, new Pipe());
        http.Response.Body = link.Writer.AsStream();
        await Task.WhenAll(ServeAsync(), CarryAsync());

        async Task ServeAsync()
        {
            await using var sent = http.Response.Body;
            await next(http);
        }

        async Task CarryAsync()
        {
            await using var sent = link.Reader.AsStream();
            var chunk = new byte[bytesPerSecond / 4];
            while (await sent.ReadAsync(chunk) is > 0 and var bytes)
            {
                await server.SleepAsync(TimeSpan.FromSeconds((double)bytes / bytesPerSecond));
                await body.WriteAsync(chunk.AsMemory(0, bytes));
            }
        }
    };

    /// <summary>The program never gets the request, and the caller no response.</summary>
    public static async Task LoseRequestAsync(HttpContext http, RequestDelegate _) =>
        await Task.Delay(Timeout.InfiniteTimeSpan, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>The program serves the request, and the connection is reset before the response.</summary>
    public static async Task ResetBeforeResponseAsync(HttpContext http, RequestDelegate next)
    {
        await CaptureAsync(http, next);
        http.Abort();
    }

    /// <summary>The program serves the request, and the connection is reset after half of the response.</summary>
    public static async Task ResetInResponseAsync(HttpContext http, RequestDelegate next)
    {
        var bytes = await CaptureAsync(http, next);
        await http.Response.Body.WriteAsync(bytes.AsMemory(0, bytes.Length / 2));
        http.Abort();
    }

    /// <summary>Responds with an error in the program's place.</summary>
    public static Task RejectAsync(HttpContext http, ApiErrorCode code, LeaderHint? leader = null)
    {
        http.Response.StatusCode = code.Status();
        var problem = Problem.From(new ApiError(code, "rejected by the test"), leader);
        return http.Response.WriteAsJsonAsync(problem, BatonJson.Options, Problem.MediaType);
    }

    /// <summary>The program serves the request. Returns the body of its response, which is not sent.</summary>
    public static async Task<byte[]> CaptureAsync(HttpContext http, RequestDelegate next)
    {
        using var buffer = new MemoryStream();
        var body = http.Response.Body;
        http.Response.Body = buffer;
        await next(http);
        http.Response.Body = body;
        return buffer.ToArray();
    }
}
