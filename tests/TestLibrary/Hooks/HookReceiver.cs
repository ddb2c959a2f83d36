using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Baton.TestLibrary;

/// <summary>A webhook that came, as its receiver sees it.</summary>
public sealed record ReceivedHook(string Path, string Id, string Timestamp, string Signature, string Body)
{
    public JsonElement Json => JsonSerializer.Deserialize<JsonElement>(Body);

    public string Type => Json.GetProperty("type").GetString()!;

    public JsonElement Data => Json.GetProperty("data");

    /// <summary>Whether it is signed with a secret.</summary>
    public bool IsSignedWith(string secret) => StandardWebhook.Verifies(secret, Id, Timestamp, Signature, Body);
}

/// <summary>Whoever is told, on a free port of this machine. Answers 200 where a test says nothing else.</summary>
public sealed class HookReceiver : IAsyncDisposable
{
    public const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    private readonly WebApplication _app;

    private HookReceiver(WebApplication app) => _app = app;

    public string Url => $"{_app.Urls.First()}/hook";

    /// <summary>All that came, in order.</summary>
    public ConcurrentQueue<ReceivedHook> Received { get; } = new();

    /// <summary>What it answers, once each and in order.</summary>
    public ConcurrentQueue<Func<HttpContext, Task>> Answers { get; } = new();

    public static async Task<HookReceiver> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        builder.Services.AddTestMachine();
        var app = builder.Build();
        var receiver = new HookReceiver(app);
        app.Run(receiver.TakeAsync);
        await app.StartAsync();
        return receiver;
    }

    public void Answer(int status) => Answers.Enqueue(http =>
    {
        http.Response.StatusCode = status;
        return Task.CompletedTask;
    });

    public void Answer(string body) => Answers.Enqueue(http => http.Response.WriteAsync(body));

    /// <summary>Says nothing until whoever asks has gone.</summary>
    public void Hang() => Answers.Enqueue(async http =>
    {
        var gone = new TaskCompletionSource();
        await using var registration = http.RequestAborted.Register(gone.SetResult);
        await gone.Task;
    });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task TakeAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body, Encoding.UTF8);
        var headers = http.Request.Headers;
        Received.Enqueue(new ReceivedHook(
            http.Request.Path,
            headers["webhook-id"].ToString(),
            headers["webhook-timestamp"].ToString(),
            headers["webhook-signature"].ToString(),
            await reader.ReadToEndAsync()));
        if (Answers.TryDequeue(out var answer))
        {
            await answer(http);
        }
    }
}
