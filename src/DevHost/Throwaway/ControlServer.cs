using System.Globalization;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost;
using Baton.Edge.Access;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.DevHost.Throwaway;

/// <summary>The HTTP routes by which a test injects faults into a throwaway cluster: docs/reference/throwaway.md.</summary>
internal sealed class ControlServer : IAsyncDisposable
{
    private readonly WebApplication _server = HostListener.Create(0, HttpProtocols.Http1, 1024, NullLoggerFactory.Instance, _ => { });
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private readonly LocalCluster _cluster;
    private readonly ThrowawayPair? _pair;
    private readonly BearerSecret _secret;

    public ControlServer(LocalCluster cluster, ThrowawayPair? pair)
    {
        _cluster = cluster;
        _pair = pair;
        _secret = new BearerSecret(cluster.Secrets.ClientSecret);
        _server.Run(RespondAsync);
    }

    private ThrowawayPair Pair =>
        _pair ?? throw new ControlException(StatusCodes.Status409Conflict, "The cluster has no secondary. Start it with --pair.");

    /// <returns>Its address.</returns>
    public async Task<string> StartAsync(CancellationToken ct)
    {
        await _server.StartAsync(ct);
        return _server.Urls.First();
    }

    public async ValueTask DisposeAsync()
    {
        await _server.StopAsync(CancellationToken.None);
        await _server.DisposeAsync();
        _oneAtATime.Dispose();
    }

    private async Task RespondAsync(HttpContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _server.Lifetime.ApplicationStopping);
        string text;
        try
        {
            Check(context.Request);
            await _oneAtATime.WaitAsync(ended.Token);
            try
            {
                text = await RunAsync(context.Request, ended.Token);
            }
            finally
            {
                _oneAtATime.Release();
            }
        }
        catch (Exception e) when (!context.RequestAborted.IsCancellationRequested)
        {
            context.Response.StatusCode = (e as ControlException)?.Status ?? StatusCodes.Status500InternalServerError;
            text = ended.IsCancellationRequested ? "The cluster is stopping." : e.Message;
        }

        context.Response.ContentType = "text/plain; charset=utf-8";
        await context.Response.WriteAsync(text, context.RequestAborted);
    }

    private void Check(HttpRequest request)
    {
        if (!_secret.Is(BearerSecret.DigestOf(request.Headers.Authorization)))
        {
            throw new ControlException(StatusCodes.Status401Unauthorized, "Send the clientSecret of secretsFile as a bearer token.");
        }

        if (!HttpMethods.IsPost(request.Method))
        {
            throw new ControlException(StatusCodes.Status405MethodNotAllowed, $"{request.Method} is not allowed. Use POST.");
        }
    }

    private async Task<string> RunAsync(HttpRequest request, CancellationToken ct)
    {
        switch (request.Path.Value)
        {
            case "/kill-leader":
                return await KillLeaderAsync(request.Query, ct);
            case "/wait-for-secondary":
                await Pair.WaitForSecondaryAsync(ct);
                break;
            case "/cut-link":
                Pair.CutLink();
                break;
            case "/restore-link":
                Pair.RestoreLink();
                break;
            case "/kill-primary":
                await Pair.KillPrimaryAsync();
                break;
            case "/promote":
                await Pair.PromoteAsync(ct);
                break;
            default:
                throw new ControlException(
                    StatusCodes.Status404NotFound,
                    $"{request.Path} is unknown. Use /kill-leader, /wait-for-secondary, /cut-link, /restore-link, /kill-primary "
                    + "or /promote.");
        }

        return "";
    }

    private Task<string> KillLeaderAsync(IQueryCollection query, CancellationToken ct)
    {
        if (query["topic"] is not [{ Length: > 0 } topic])
        {
            throw new ControlException(StatusCodes.Status400BadRequest, "Give one topic, as in /kill-leader?topic=orders.");
        }

        var given = (string?)query["partition"] ?? "0";
        if (!int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var partition))
        {
            throw new ControlException(StatusCodes.Status400BadRequest, $"The partition is '{given}'. Give a whole number from 0.");
        }

        return LeaderKill.RunAsync(_pair?.FindWritable() ?? _cluster, topic, partition, ct);
    }
}
