using System.Globalization;
using System.Net;
using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Edge.Links;

/// <summary>
/// Requests to a node's routes as calls on its link. They pass the same access checks and endpoints as on a connection of their own. A
/// message is a list of strings (the method and target, or the status and reason; then the headers' names and values) and its body.
/// </summary>
/// <param name="routes">The node's request pipeline.</param>
/// <param name="connection">The request that opened the link.</param>
public sealed class HttpCalls(RequestDelegate routes, HttpContext connection) : ILinkHandler
{
    // Read once: a context is not thread-safe.
    private readonly IServiceProvider _services = connection.RequestServices;
    private readonly IPAddress? _remote = connection.Connection.RemoteIpAddress;

    /// <summary>Sends a request whose response is small enough to be held in memory.</summary>
    /// <exception cref="HttpRequestException">The link has ended; the inner exception says why.</exception>
    public static async Task<HttpResponseMessage> SendAsync(ILinks links, LinkPeer node, HttpRequestMessage request, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(links);
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(request);
        var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(ct);
        var target = request.RequestUri!.PathAndQuery[node.Endpoint.AbsolutePath.TrimEnd('/').Length..];
        var headers = request.Headers.NonValidated.Concat(request.Content?.Headers.NonValidated ?? default);
        var head = Write([(request.Method.Method, target), .. headers.Select(h => (h.Key, h.Value.ToString()))]);
        try
        {
            var (pairs, content) = Read(await links.To(node).CallAsync(LinkApi.Http, [head, body], ct));
            var status = (HttpStatusCode)int.Parse(pairs[0].Name, CultureInfo.InvariantCulture);
            var response = new HttpResponseMessage(status) { Content = new ReadOnlyMemoryContent(content) };
            foreach (var (name, value) in pairs.Skip(1))
            {
                _ = response.Headers.TryAddWithoutValidation(name, value) || response.Content.Headers.TryAddWithoutValidation(name, value);
            }

            return response;
        }
        catch (ApiException e)
        {
            var problem = JsonContent.Create(Problem.From(e.Error), options: BatonJson.Options);
            return new HttpResponseMessage((HttpStatusCode)e.Error.Code.Status()) { Content = problem };
        }
        catch (LinkException e)
        {
            throw new HttpRequestException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        // An endpoint may compute for long, as for a commit of thousands of offsets.
        await Task.Yield();
        using var body = new MemoryStream();
        var exchange = new Exchange(body) { RequestAborted = ct };
        var context = ContextOf(request, exchange);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(body));
        try
        {
            await routes(context);
            await context.Response.CompleteAsync();
        }
        finally
        {
            await exchange.CompleteAsync();
        }

        return exchange.RequestAborted.IsCancellationRequested
            ? throw new ApiException(ApiErrorCode.Unavailable, "the request was aborted, and may have taken effect")
            : [Write([($"{exchange.StatusCode}", ""), .. exchange.Headers.Select(h => (h.Key, h.Value.ToString()))]), body.ToArray()];
    }

    private static byte[] Write(List<(string Name, string Value)> pairs)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write((byte)pairs.Count);
        foreach (var (name, value) in pairs)
        {
            writer.Write(name);
            writer.Write(value);
        }

        return bytes.ToArray();
    }

    private static (List<(string Name, string Value)> Pairs, ReadOnlyMemory<byte> Body) Read(ReadOnlyMemory<byte> message)
    {
        using var reader = new BinaryReader(new ReadOnlyMemoryStream(message));
        var pairs = Enumerable.Range(0, Math.Max(1, (int)reader.ReadByte())).Select(_ => (reader.ReadString(), reader.ReadString()));
        return ([.. pairs], message[(int)reader.BaseStream.Position..]);
    }

    private DefaultHttpContext ContextOf(ReadOnlyMemory<byte> message, Exchange exchange)
    {
        var (pairs, body) = Read(message);
        var context = new DefaultHttpContext { RequestServices = _services };
        context.Features.Set<IHttpResponseFeature>(exchange);
        context.Features.Set<IHttpRequestLifetimeFeature>(exchange);
        context.Connection.RemoteIpAddress = _remote;
        var (request, target) = (context.Request, pairs[0].Value.Split('?', 2));
        (request.Method, request.Path) = (pairs[0].Name, PathString.FromUriComponent(target[0]));
        request.QueryString = target is [_, var query] ? new QueryString($"?{query}") : QueryString.Empty;
        pairs[1..].ForEach(header => request.Headers[header.Name] = header.Value);
        request.Body = new ReadOnlyMemoryStream(body);
        request.ContentLength = body.Length;
        return context;
    }

    /// <summary>What a web server does for a request besides its I/O.</summary>
    private sealed class Exchange(MemoryStream body) : HttpResponseFeature, IHttpRequestLifetimeFeature
    {
        private readonly Stack<(Func<object, Task> Callback, object State)> _completed = new();

        public CancellationToken RequestAborted { get; set; }

        public override bool HasStarted => body.Length > 0;

        public void Abort() => RequestAborted = new CancellationToken(canceled: true);

        public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Push((callback, state));

        public Task CompleteAsync() => Task.WhenAll(_completed.Select(completed => completed.Callback(completed.State)));
    }
}
