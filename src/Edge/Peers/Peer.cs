using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Access;

namespace Baton.Edge.Peers;

/// <summary>
/// Another Baton server: its address together with the credential for it. The address cannot be changed, and no path leads away from it.
/// Each call is one attempt; retries are the caller's.
/// </summary>
public sealed record Peer
{
    private readonly PeerClient _client;
    private readonly string _root;

    internal Peer(PeerClient client, string name, Uri endpoint) =>
        (_client, Name, Endpoint, _root) = (client, name, endpoint, endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/'));

    /// <summary>What errors call it.</summary>
    public string Name { get; }

    /// <summary>Its address.</summary>
    public Uri Endpoint { get; }

    internal string? Authorization { private get; init; }

    internal string? FunctionKey { private get; init; }

    /// <summary>The node that must have sent each response.</summary>
    internal (string NodeId, Func<string?> ClusterId)? Origin { private get; init; }

    /// <summary>Null for all.</summary>
    private HttpStatusCode[]? CheckedStatuses { get; init; }

    /// <summary>The same peer with a client's Authorization header, even an empty one, in place of this process's credential.</summary>
    public Peer OnBehalfOf(string authorization) => this with { Authorization = authorization, FunctionKey = null };

    /// <summary>
    /// The same peer, with the origin checked only for <paramref name="statuses"/>. The check costs a second request at a node of the first
    /// release, which is too much for a poll that it declines.
    /// </summary>
    public Peer CheckingOriginOf(params HttpStatusCode[] statuses) => this with { CheckedStatuses = statuses };

    /// <summary>Sends a request and reads the whole response, whatever its status.</summary>
    /// <exception cref="PeerCallException">There is none.</exception>
    /// <exception cref="OperationCanceledException">Only by <paramref name="ct"/>.</exception>
    public async Task<PeerResponse> CallAsync(PeerRequest request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(request);
        using var deadline = new Deadline(request.Timeout, _client.Time, ct);
        using var message = CreateRequest(request.Method, request.Path);
        if (request.Body is { } body)
        {
            // Buffered, so that a Content-Length goes out: the Functions host loses chunked bodies.
            message.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, body.GetType(), BatonJson.Options));
            message.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        }

        try
        {
            using var response = request.OverLink is { } overLink
                ? await overLink(message, deadline.Token)
                : await SendAsync(message, deadline.Token);
            if (request.ReadStream is { } readAsync && response.IsSuccessStatusCode)
            {
                var (head, stream) = (new PeerResponse(Name, response, []), await response.Content.ReadAsStreamAsync(deadline.Token));
                await readAsync(head, new PeerBodyReader(stream, request.Timeout, deadline, _client.MaxResponseBytes));
                return head;
            }

            if (request.TimesOnlySilence)
            {
                response.Content = new ProgressContent(response.Content, () => deadline.Restart(request.Timeout));
            }

            await response.Content.LoadIntoBufferAsync(_client.MaxResponseBytes, deadline.Token);
            return new PeerResponse(Name, response, await response.Content.ReadAsByteArrayAsync(CancellationToken.None));
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            throw Classify(e, deadline.IsCancellationRequested);
        }
    }

    /// <summary>A request with the credential, for <see cref="SendAsync"/>.</summary>
    /// <param name="method">Its method.</param>
    /// <param name="path">Its path and query, below <see cref="Endpoint"/>.</param>
    /// <param name="options">Whether the path is sent as it is.</param>
    public HttpRequestMessage CreateRequest(HttpMethod method, string path, in UriCreationOptions options = default)
    {
        var request = new HttpRequestMessage(method, new Uri(AddressOf(path), options));
        if (FunctionKey is not null)
        {
            request.Headers.TryAddWithoutValidation("x-functions-key", FunctionKey);
        }

        if (Authorization is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", Authorization);
        }

        return request;
    }

    /// <summary>For streams and forwarded requests: returns when the headers have arrived, and has no timeout.</summary>
    /// <exception cref="HttpRequestException">The peer cannot be reached, or it is a <see cref="StrangerException"/>.</exception>
    /// <exception cref="OperationCanceledException">Also for the connect timeout.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(request);
        var response = await _client.SendAsync(request, ct);
        try
        {
            if (Origin is var (nodeId, clusterId)
                && CheckedStatuses?.Contains(response.StatusCode) != false
                && await AnswerOrigin.StrangerAsync(response, Endpoint, nodeId, clusterId(), _client.SendAsync, ct) is { } stranger)
            {
                throw new StrangerException($"the address of {Name} is served by {stranger}");
            }

            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    internal static string? Bearer(string? secret) => secret is null ? null : $"Bearer {secret}";

    // Concatenated: resolved as a relative reference, a path could name another host.
    private string AddressOf(string path) => string.Concat(_root, path.StartsWith('/') ? "" : "/", path);

    private PeerCallException Classify(Exception failure, bool isLate) => failure switch
    {
        StrangerException => new(PeerFault.Stranger, failure.Message, failure),
        _ when isLate || failure is OperationCanceledException => new(PeerFault.TimedOut, $"{Name} did not respond in time", failure),
        HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } =>
            new(PeerFault.InvalidResponse, $"the response of {Name} is too large: {failure.Message}", failure),
        _ => new(PeerFault.Unreachable, $"{Name} cannot be reached: {failure.Message}", failure),
    };
}
