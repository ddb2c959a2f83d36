using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Harness;

/// <summary>
/// One web server and one route table for all function apps of this process, so that an app starts in milliseconds. The first segment of a
/// path selects the app.
/// </summary>
internal static class FunctionServer
{
    private static readonly ConcurrentDictionary<PathString, Func<HttpContext, RequestDelegate, Task>> Apps = new();
    private static readonly SharedServer Server = new(StartAsync);
    private static int _added;

    /// <summary>Adds an app, and returns its address.</summary>
    /// <param name="serve">Runs between routing and the function. It must set the request's services.</param>
    public static async Task<Uri> AddAsync(Func<HttpContext, RequestDelegate, Task> serve)
    {
        var root = $"/app{Interlocked.Increment(ref _added)}";
        Apps[root] = serve;
        return new Uri(await Server.AddressAsync(), $"{root}/");
    }

    /// <summary>Later requests to the app get their connection reset.</summary>
    public static void Remove(Uri app) => Apps.TryRemove(app.AbsolutePath.TrimEnd('/'), out _);

    private static async Task<Uri> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRoutingCore().AddTestMachine();
        var server = builder.Build();
        server.Use(SplitPathAsync);
        server.UseRouting();
        server.Use(DispatchAsync);
        server.MapFunctions(http => http.RequestServices.GetRequiredService<DurableTaskClient>());
        await server.StartAsync();
        return new Uri(server.Urls.Single());
    }

    private static Task SplitPathAsync(HttpContext http, RequestDelegate next)
    {
        var path = http.Request.Path.Value!;
        var end = path.IndexOf('/', 1);
        (http.Request.PathBase, http.Request.Path) = (path[..end], path[end..]);
        return next(http);
    }

    private static Task DispatchAsync(HttpContext http, RequestDelegate function)
    {
        // Nodes check their clock against it, and Kestrel's own is the real date.
        http.Response.GetTypedHeaders().Date = TestMachine.Time.GetUtcNow();
        if (Apps.TryGetValue(http.Request.PathBase, out var serve))
        {
            return serve(http, function);
        }

        http.Abort();
        return Task.CompletedTask;
    }
}
