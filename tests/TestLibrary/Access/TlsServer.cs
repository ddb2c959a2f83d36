using System.Net;
using Baton.Edge.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>A server on a free port with the programs' own TLS code.</summary>
internal sealed class TlsServer : IAsyncDisposable
{
    private readonly LogLines _lines = new();
    private WebApplication _app = null!;
    private int _requests;

    public Uri Address => new(_app.Urls.Single());

    public int Requests => Volatile.Read(ref _requests);

    public RequestDelegate Respond { get; set; } = context => context.Response.WriteAsync("ok");

    /// <summary>The trust of its settings, as its outgoing connections would have it.</summary>
    public TlsTrust Trust => _app.Services.GetRequiredService<TlsTrust>();

    public IReadOnlyList<string> Log => [.. _lines.Of<ServerCertificate>(), .. _lines.Of<TlsTrust>()];

    public static async Task<TlsServer> StartAsync(params (string Name, string Value)[] settings)
    {
        var server = new TlsServer();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(server._lines);
        builder.Configuration.AddInMemoryCollection(settings.Select(s => new KeyValuePair<string, string?>(s.Name, s.Value)));
        builder.Services.AddTestMachine().AddSingleton(NewCertificate.NewClock());
        builder.Services.AddTlsTrust(builder.Configuration);
        builder.Services.AddServerCertificate(builder.Configuration, TlsSetting.Section);
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, listen => listen.UseCertificate(TlsSetting.Section)));
        server._app = builder.Build();
        server._app.Run(context =>
        {
            Interlocked.Increment(ref server._requests);
            return server.Respond(context);
        });
        await server._app.StartAsync();
        return server;
    }

    /// <summary>Lets one poll of the files run.</summary>
    public static Task PollAsync() => TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _lines.Dispose();
    }
}
