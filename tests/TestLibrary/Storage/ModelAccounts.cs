using System.Collections.Concurrent;
using System.Net;
using Azure.Core.Pipeline;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.TestLibrary;

/// <summary>
/// Storage for the tests of a class: <see cref="ModelAccount"/>s behind one server on a free port, which the classes of an assembly
/// share. Proxies and child processes reach them as they would reach Azure. Every test that asks gets an account of its own.
/// </summary>
public sealed class ModelAccounts : IAsyncLifetime
{
    private static readonly ConcurrentDictionary<string, ModelAccount> ByName = new(StringComparer.Ordinal);
    private static readonly ConcurrentDictionary<string, ModelAccount> ByConnectionString = new(StringComparer.Ordinal);
    private static readonly SharedServer Server = new(StartAsync);
    private static int _created;

    private readonly ConcurrentBag<string> _connectionStrings = [];
    private Uri? _address;

    /// <summary>The connection string of an account that nobody has used.</summary>
    public string NewAccount()
    {
        var address = _address ?? throw new InvalidOperationException("The fixture has not started.");
        var account = new ModelAccount($"test{Interlocked.Increment(ref _created):D4}", TestMachine.Time);
        var connectionString = account.ConnectionString(address, address);
        ByName[account.Name] = ByConnectionString[connectionString] = account;
        _connectionStrings.Add(connectionString);
        return connectionString;
    }

    /// <summary>A cheaper way to an account of <see cref="NewAccount"/>, without a socket. Null for a proxy's or any other.</summary>
    public static HttpPipelineTransport? TransportTo(string connectionString) =>
        ByConnectionString.TryGetValue(connectionString, out var account)
            ? new HttpClientTransport(new ModelAccountHandler(account))
            : null;

    public async ValueTask InitializeAsync() => _address = await Server.AddressAsync();

    public ValueTask DisposeAsync()
    {
        foreach (var connectionString in _connectionStrings)
        {
            if (ByConnectionString.TryRemove(connectionString, out var account))
            {
                ByName.TryRemove(account.Name, out _);
            }
        }

        return ValueTask.CompletedTask;
    }

    private static async Task<Uri> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MaxRequestLineSize = 32 * 1024;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
        });
        builder.Services.AddTestMachine();
        var app = builder.Build();
        app.Run(ServeAsync);
        await app.StartAsync();
        return new Uri(app.Urls.Single());
    }

    private static async Task ServeAsync(HttpContext context)
    {
        if (!ByName.TryGetValue(context.Request.Path.Value!.Split('/')[1], out var account))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        using var body = new MemoryStream((int)(context.Request.ContentLength ?? 0));
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);

        // The decoded path would lose the difference between a percent sign and an escape.
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        await RespondAsync(context, account, target, body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    /// <summary>Serves a request whose <paramref name="target"/> begins with the account's name.</summary>
    internal static async Task RespondAsync(HttpContext context, ModelAccount account, string target, ReadOnlyMemory<byte> body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(context.Request.Method), $"http://127.0.0.1{target}");
        foreach (var (name, values) in context.Request.Headers)
        {
            request.Headers.TryAddWithoutValidation(name, values.ToString());
        }

        using var response = account.Serve(request, body);
        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            context.Response.Headers[name] = values.ToString();
        }

        if (response.StatusCode != HttpStatusCode.NoContent)
        {
            context.Response.ContentLength = response.Content.Headers.ContentLength;
            await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
    }
}
