using System.Net.Http.Headers;
using Baton.Core.Time;
using Baton.Edge.Connections;

namespace Baton.Functions.Messaging;

/// <summary>What became of a call to a hook.</summary>
/// <param name="Problem">Why it counts for nothing, with the hook's host; null where it was answered with success.</param>
/// <param name="Answer">The beginning of the answer, where it was asked for.</param>
internal sealed record HookReply(string? Problem, byte[] Answer);

/// <summary>
/// Posts to hooks, signed. It waits for <see cref="HookOptions.Timeout"/>, follows nobody to another address, and reads little of what
/// they say.
/// </summary>
internal sealed class HookClient(HookOptions options, TimeProvider time, Connector connector) : IDisposable
{
    /// <summary>The most bytes of an answer that are read.</summary>
    public const int MostAnswerBytes = 4 * 1024;

    private readonly HttpClient _http = connector.CreateClient(
        new ConnectionOptions { Lifetime = TimeSpan.FromMinutes(2), UsesSystemTrust = true, MaxDrainBytes = MostAnswerBytes });

    /// <summary>Posts <paramref name="body"/> once.</summary>
    /// <param name="hook">Where to.</param>
    /// <param name="id">The webhook's id.</param>
    /// <param name="body">The body, which is signed as it is.</param>
    /// <param name="wantsAnswer">Whether what comes back says anything.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<HookReply> PostAsync(Uri hook, string id, byte[] body, bool wantsAnswer, CancellationToken cancellationToken)
    {
        var timestamp = time.GetUtcNow().ToUnixTimeSeconds();
        using var request = new HttpRequestMessage(HttpMethod.Post, hook) { Content = new ByteArrayContent(body) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.UserAgent.Add(new ProductInfoHeaderValue("Baton", null));
        request.Headers.Add("webhook-id", id);
        request.Headers.Add("webhook-timestamp", $"{timestamp}");
        request.Headers.Add("webhook-signature", options.Keys!.Sign(id, timestamp, body));
        using var limit = new Deadline(options.Timeout, time, cancellationToken);
        try
        {
            using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            return answer switch
            {
                { IsSuccessStatusCode: true } => new HookReply(null, wantsAnswer ? await ReadAsync(answer, limit.Token) : []),
                { StatusCode: >= (System.Net.HttpStatusCode)300 and < (System.Net.HttpStatusCode)400 } =>
                    Failed($"redirected to another address (HTTP {(int)answer.StatusCode}); redirects are not followed"),
                _ => Failed($"returned HTTP {(int)answer.StatusCode}"),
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

    private static async Task<byte[]> ReadAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        var bytes = new byte[MostAnswerBytes];
        await using var body = await answer.Content.ReadAsStreamAsync(cancellationToken);
        return bytes[..await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken)];
    }
}
