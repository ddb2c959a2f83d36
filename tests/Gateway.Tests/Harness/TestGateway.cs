using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Gateway.Cluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Harness;

/// <summary>A whole gateway in this process: real Kestrel on the test's machine, and no peers.</summary>
internal sealed class TestGateway : IAsyncDisposable
{
    public const string ClientSecret = "client-secret-of-the-test";

    private readonly WebApplication _app;

    private TestGateway(WebApplication app)
    {
        _app = app;
        Address = new Uri(app.Urls.First());
        Client = NewClient(ClientSecret);
        Anonymous = NewClient(null);
    }

    public Uri Address { get; }

    public HttpClient Client { get; }

    public HttpClient Anonymous { get; }

    /// <summary>All that is listened on.</summary>
    public ICollection<string> Addresses => _app.Urls;

    public IServiceProvider Services => _app.Services;

    public RouteTable Routes => Services.GetRequiredService<RouteTable>();

    /// <summary>Starts one without peers: its control plane refuses connections. It has no route, unless the test gives it one.</summary>
    public static Task<TestGateway> StartAsync(params (string Key, string Value)[] settings) => StartAtAsync(TestMachine.Time, settings);

    /// <summary>The same on a clock of its own.</summary>
    public static async Task<TestGateway> StartAtAsync(TimeProvider time, params (string Key, string Value)[] settings)
    {
        var values = Good();
        foreach (var (key, value) in settings)
        {
            values[key] = value;
        }

        var app = GatewayApplication.Build(["--hostBuilder:reloadConfigOnChange=false"], builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(values);
            builder.Services.AddTestMachine(time).AddSingleton<Random>(new SeededRandom());
        });
        await app.StartAsync();
        return new TestGateway(app);
    }

    /// <summary>Settings of a gateway whose requests are held for as long as a slow machine needs.</summary>
    public static Dictionary<string, string?> Good() => new(StringComparer.OrdinalIgnoreCase)
    {
        ["Gateway:Id"] = "gateway-1",
        ["Gateway:ListenPort"] = "0",
        ["Gateway:HoldMs"] = "60000",
        ["Gateway:AttemptTimeoutMs"] = "60000",
        ["Gateway:ConnectTimeoutMs"] = "30000",
        ["Cluster:ClientSecret"] = ClientSecret,
        ["ControlPlane:Url"] = ClosedPort.Address.ToString(),
        ["Cluster:GatewaySecret"] = "gateway-secret-of-the-test",
    };

    /// <summary>An append of one message.</summary>
    public async Task<HttpResponseMessage> AppendAsync(string channel, CancellationToken ct = default)
    {
        using var body = new StringContent("""{"messages":[{"payload":"AAAA"}]}""", Encoding.UTF8, "application/json");
        return await Client.PostAsync(new Uri($"channels/{channel}/messages", UriKind.Relative), body, ct);
    }

    public Task<HttpResponseMessage> GetAsync(string path) => Client.GetAsync(new Uri(path, UriKind.Relative));

    /// <summary>The gateway's metrics.</summary>
    public Task<string> MetricsAsync() => Client.GetStringAsync(new Uri("metrics", UriKind.Relative));

    /// <summary>Gives it a route by which <c>node-1</c>, at this address, leads the channel <c>ch</c>.</summary>
    public Task RouteToAsync(Uri leader)
    {
        var channels = new Dictionary<string, RouteEntry>(StringComparer.Ordinal) { ["ch"] = new(leader, "node-1", 1, Incarnation: 11) };
        return Routes.TakeAsync(new RouteView(Routes.Version + 1, channels, ClusterId: "a"));
    }

    /// <summary>Whether an attempt has failed for this reason.</summary>
    public async Task<bool> HasRetriedAsync(string reason) =>
        (await MetricsAsync()).Contains($"baton_gateway_retries_total{{reason=\"{reason}\"}}", StringComparison.Ordinal);

    /// <summary>Whether it has tried to report a node.</summary>
    public async Task<bool> HasReportedAsync() => (await MetricsAsync()).Contains("baton_gateway_reports_total{", StringComparison.Ordinal);

    /// <summary>Sends an append, and disconnects when <paramref name="holds"/>. It must not have a response by then.</summary>
    public async Task AppendUntilAsync(Func<Task<bool>> holds, string what)
    {
        using var client = new CancellationTokenSource();
        var append = AppendAsync("ch", client.Token);
        await Eventually.HoldsAsync(holds, what);
        await client.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => append);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        Anonymous.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    private HttpClient NewClient(string? secret)
    {
        var client = TestMachine.NewClient(Address);
        client.DefaultRequestHeaders.Authorization = secret is null ? null : new AuthenticationHeaderValue("Bearer", secret);
        return client;
    }
}

/// <summary>Reads answers.</summary>
internal static class Answers
{
    public static async Task<Problem> ProblemAsync(this Task<HttpResponseMessage> answer, ApiErrorCode code)
    {
        using var response = await answer;
        Assert.True(response.Content.Headers.ContentType?.MediaType == Problem.MediaType, $"{(int)response.StatusCode} {response.Content.Headers.ContentType}: {await response.Content.ReadAsStringAsync()}");
        var problem = (await response.Content.ReadFromJsonAsync<Problem>(BatonJson.Options))!;
        Assert.Equal(code.ToString(), problem.Code);
        Assert.Equal(code.Status(), (int)response.StatusCode);
        return problem;
    }
}
