using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Baton.Edge.Telemetry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Baton.DevHost.Tests.DeadMachine;

[Flags]
internal enum Silent
{
    None = 0,
    Tokens = 1,
    CertificateAuthority = 2,
    Telemetry = 4,
    HalfOfNewConnections = 8,
}

/// <summary>
/// What a deployed cluster calls, on loopback: storage behind host names, TLS and a managed identity; a CA; collectors of telemetry.
/// </summary>
internal sealed class CloudServices : IAsyncDisposable
{
    public const string Domain = "baton.test";

    public static readonly string[] Hosts = [$"blob.{Domain}", $"table.{Domain}", $"ca.{Domain}", $"insights.{Domain}", $"otlp.{Domain}"];

    private readonly ModelAccount _account = new("account", TimeProvider.System);
    private readonly ConcurrentDictionary<ConnectionContext, bool> _connections = new();
    private WebApplication _app = null!;
    private NewCertificate _certificate = null!;
    private SslStreamCertificateContext _tls = null!;
    private volatile Silent _silent;
    private int _newConnections;

    public Uri CaAddress => new($"http://ca.{Domain}:{PortOf("http")}/");

    public ConcurrentQueue<string> CaRequests { get; } = new();

    /// <summary>The environment of a server that calls these services, and nothing outside this machine.</summary>
    public (string, string)[] Settings =>
    [
        ("Storage__ConnectionString", ""),
        ("Storage__BlobServiceUri", $"https://blob.{Domain}:{PortOf("https")}"),
        ("Storage__TableServiceUri", TableOrigin),
        ("Storage__ClientId", "00000000-0000-0000-0000-000000000001"),
        ("IDENTITY_ENDPOINT", $"http://127.0.0.1:{PortOf("http")}/token"),
        ("IDENTITY_HEADER", "test"),
        ("SSL_CERT_FILE", _certificate.RootFile),
        ("no_proxy", $".{Domain}"),
        (TelemetryExport.Endpoint, $"http://otlp.{Domain}:{PortOf("http")}"),
        ("OTEL_METRIC_EXPORT_INTERVAL", "1000"),
        .. InsightsReceiver.SettingsFor($"http://insights.{Domain}:{PortOf("http")}"),
    ];

    private string TableOrigin => $"https://table.{Domain}:{PortOf("https")}";

    public static async Task<CloudServices> StartAsync()
    {
        var cloud = new CloudServices();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Use(next => connection => cloud.AcceptAsync(connection, next)));
            kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                listen.Use(next => connection => cloud.AcceptAsync(connection, next));
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificateContext = cloud._tls }),
                });
            });
        });
        cloud._app = builder.Build();
        cloud._app.Run(context => context.Request.IsHttps ? cloud.ServeStorageAsync(context) : cloud.ServeOthersAsync(context));
        await cloud._app.StartAsync();

        var certificate = cloud._certificate = new NewCertificate($"*.{Domain}", caAddress: cloud.CaAddress);
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(certificate.File);
        var own = X509Certificate2.CreateFromPemFile(certificate.File, certificate.KeyFile);
        cloud._tls = SslStreamCertificateContext.Create(own, chain, offline: true);
        return cloud;
    }

    /// <summary>Also closes every connection, so that each call needs a lookup and a handshake.</summary>
    public void Silence(Silent services)
    {
        _silent = services;
        foreach (var connection in _connections.Keys)
        {
            connection.Abort();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _certificate.Dispose();
    }

    private static async Task IgnoreAsync(CancellationToken closed) =>
        await Task.Delay(Timeout.Infinite, closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private int PortOf(string scheme) => _app.Urls.Select(url => new Uri(url)).Single(url => url.Scheme == scheme).Port;

    private async Task AcceptAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        _connections[connection] = true;
        var isLost = _silent.HasFlag(Silent.HalfOfNewConnections) && Interlocked.Increment(ref _newConnections) % 2 == 0;
        await (isLost ? IgnoreAsync(connection.ConnectionClosed) : next(connection));
        _connections.TryRemove(connection, out _);
    }

    // The model takes the account from the path, also in a transaction's operations.
    private async Task ServeStorageAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        var body = await reader.ReadToEndAsync(context.RequestAborted);
        body = body.Replace(TableOrigin, $"{TableOrigin}/{_account.Name}", StringComparison.Ordinal);
        var target = $"/{_account.Name}{context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}";
        await ModelAccounts.RespondAsync(context, _account, target, Encoding.Latin1.GetBytes(body));
    }

    private Task ServeOthersAsync(HttpContext context)
    {
        var service = context.Request.Path == "/token" ? Silent.Tokens
            : context.Request.Host.Host == CaAddress.Host ? Silent.CertificateAuthority
            : Silent.Telemetry;
        if (service == Silent.CertificateAuthority)
        {
            CaRequests.Enqueue(context.Request.Path);
        }

        // The identity library does not use a cached token in its last five minutes.
        var expiry = DateTimeOffset.UtcNow.AddMinutes(5).ToUnixTimeSeconds();
        var token = $$"""{"access_token":"test","expires_on":"{{expiry}}","token_type":"Bearer"}""";
        return _silent.HasFlag(service)
            ? IgnoreAsync(context.RequestAborted)
            : context.Response.WriteAsync(service == Silent.Tokens ? token : "", context.RequestAborted);
    }
}
