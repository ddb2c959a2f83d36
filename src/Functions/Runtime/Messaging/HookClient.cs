using System.Net.Http.Headers;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>The result of a webhook call.</summary>
/// <param name="Problem">Why it failed, with the receiver's host; null on success.</param>
/// <param name="Body">The start of the response body, if the caller asked for it.</param>
internal sealed record HookReply(string? Problem, byte[] Body);

/// <summary>Posts signed webhooks within <see cref="HookOptions.Timeout"/>. It follows no redirects.</summary>
internal sealed class HookClient(HookOptions options, TimeProvider time, Connector connector) : IDisposable
{
    public const int MaxResponseBytes = 4 * 1024;

    private readonly HttpClient _http = connector.CreateClient(
        new ConnectionOptions { Lifetime = TimeSpan.FromMinutes(2), UsesSystemTrust = true, MaxDrainBytes = MaxResponseBytes });

    /// <summary>Makes one attempt.</summary>
    public async Task<HookReply> PostAsync(Uri hook, string id, byte[] body, bool readBody, CancellationToken cancellationToken)
    {
        var timestamp = time.GetUtcNow().ToUnixTimeSeconds();
        using var request = new HttpRequestMessage(HttpMethod.Post, hook) { Content = new ByteArrayContent(body) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.UserAgent.Add(new ProductInfoHeaderValue("Baton", null));
        request.Headers.Add("webhook-id", id);
        request.Headers.Add("webhook-timestamp", $"{timestamp}");
        request.Headers.Add("webhook-signature", options.Keys!.Sign(id, timestamp, body));
        using var deadline = new Deadline(options.Timeout, time, cancellationToken);
        try
        {
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
            return response switch
            {
                { IsSuccessStatusCode: true } => new HookReply(null, readBody ? await ReadAsync(response, deadline.Token) : []),
                { StatusCode: >= (System.Net.HttpStatusCode)300 and < (System.Net.HttpStatusCode)400 } =>
                    Failed($"redirected to another address (HTTP {(int)response.StatusCode}); redirects are not followed"),
                _ => Failed($"returned HTTP {(int)response.StatusCode}"),
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Failed($"did not respond within {options.Timeout.TotalSeconds:0.#} s");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return Failed($"cannot be reached ({e.Message.TrimEnd('.')})");
        }

        HookReply Failed(string how) => new($"{hook.Authority} {how}", []);
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private static async Task<byte[]> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var bytes = new byte[MaxResponseBytes];
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        return bytes[..await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken)];
    }
}
