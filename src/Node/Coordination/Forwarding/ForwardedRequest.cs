using System.Globalization;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Peers;

namespace Baton.Node.Coordination.Forwarding;

/// <summary>A request as this node sends it on to another, as often as need be.</summary>
/// <param name="Method">Its method.</param>
/// <param name="Target">Its path and query, escaped, from the slash on.</param>
/// <param name="Authorization">Its caller's own authority: the node that it goes to decides about it as about any other.</param>
/// <param name="ContentType">Of its body.</param>
/// <param name="Body">Its body.</param>
internal sealed record ForwardedRequest(HttpMethod Method, string Target, string Authorization, string? ContentType, ReadOnlyMemory<byte> Body)
{
    /// <summary>The client's stamp, or its gateway's.</summary>
    public string? Stamp { get; init; }

    /// <summary>Who asks, if it changes the metadata.</summary>
    public AuthorHeaders? Author { get; init; }

    /// <summary>Another node has sent it here: it goes no further.</summary>
    public bool WasForwarded { get; init; }

    /// <summary>The term of the route by which it came here; 0 = none.</summary>
    public long Term { get; init; }

    /// <summary>The topic that it is meant for; 0 = none.</summary>
    public long TopicId { get; init; }

    /// <summary>It is not a read.</summary>
    public bool ChangesSomething => Method != HttpMethod.Get;

    /// <summary>It changes something, and nothing would say whether it did when its answer is lost.</summary>
    public bool NeedsStamp => ChangesSomething && Stamp is null;

    /// <summary>A request of this node's own, with a JSON body.</summary>
    public static ForwardedRequest Of(HttpRoute route, string authorization, ReadOnlyMemory<byte> json) =>
        new(route.Method, route.Target, authorization, "application/json", json);

    /// <summary>A client's request.</summary>
    public static ForwardedRequest Of(HttpRequest request, ReadOnlyMemory<byte> body) => new(
        new HttpMethod(request.Method), request.Path.ToUriComponent() + request.QueryString.ToUriComponent(), request.Headers.Authorization.ToString(), request.ContentType, body)
    {
        Stamp = request.Headers[BatonHeaders.Producer].ToString() is { Length: > 0 } stamp ? stamp : null,
        WasForwarded = IsForwarded(request),
        Term = long.TryParse(request.Headers[BatonHeaders.Term], NumberStyles.None, CultureInfo.InvariantCulture, out var term) && ExactNumbers.IsPosition(term) ? term : 0,
    };

    /// <summary>Whether another node has sent it here.</summary>
    public static bool IsForwarded(HttpRequest request) => request.Headers.ContainsKey(BatonHeaders.Forwarded);

    /// <summary>An append to the partition that this node has resolved its path to; unchanged if that has no topic.</summary>
    public ForwardedRequest ToPartition(string channel, long topicId) =>
        topicId == 0 ? this : this with { Target = MessageRoutes.AppendMessages.At(channel).Target, TopicId = topicId };

    /// <summary>The request to a leader.</summary>
    /// <param name="to">The leader.</param>
    /// <param name="term">Its term.</param>
    /// <param name="nodeId">This node.</param>
    /// <param name="stamp">A stamp for one that has none.</param>
    public HttpRequestMessage To(Peer to, long term, string nodeId, string? stamp)
    {
        var message = to.OnBehalfOf(Authorization).CreateRequest(Method, Target);
        message.Headers.TryAddWithoutValidation(BatonHeaders.Forwarded, nodeId);
        Author?.AddTo(message);
        message.Headers.TryAddWithoutValidation(BatonHeaders.Term, term.ToString(CultureInfo.InvariantCulture));
        if (TopicId != 0)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.TopicId, TopicId.ToString(CultureInfo.InvariantCulture));
        }

        if ((Stamp ?? stamp) is { } producer)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.Producer, producer);
        }

        if (ChangesSomething)
        {
            message.Content = new ReadOnlyMemoryContent(Body);
            message.Content.Headers.TryAddWithoutValidation("Content-Type", ContentType);
        }

        return message;
    }
}

/// <summary>Another node's answer, as it came.</summary>
internal sealed class ForwardedAnswer(int status, string? contentType, string? retryAfter, byte[] body) : IResult
{
    /// <summary>Its status.</summary>
    public int Status => status;

    /// <summary>Its body.</summary>
    public ReadOnlyMemory<byte> Body => body;

    /// <summary>Reads it to its end.</summary>
    public static async Task<ForwardedAnswer> ReadAsync(HttpResponseMessage response, CancellationToken ct) =>
        new((int)response.StatusCode, response.Content.Headers.ContentType?.ToString(), response.Headers.RetryAfter?.ToString(), await response.Content.ReadAsByteArrayAsync(ct));

    /// <summary>Its error, if the other node rejected the request at a limit.</summary>
    public ApiError? ExceededLimit() => ReadError() is { LimitName: not null } error ? error : null;

    /// <summary>Its error; null if the body is no problem that this version knows.</summary>
    public ApiError? ReadError() =>
        contentType?.StartsWith(Problem.MediaType, StringComparison.Ordinal) == true
        && JsonSerializer.Deserialize<Problem>(body, BatonJson.Options) is { } problem
        && Enum.TryParse<ApiErrorCode>(problem.Code, out var code)
            ? new ApiError(code, problem.Detail) { LimitName = problem.Limit, Reason = problem.Reason }
            : null;

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.StatusCode = status;
        httpContext.Response.ContentType = contentType;
        httpContext.Response.ContentLength = body.Length;
        if (retryAfter is not null)
        {
            httpContext.Response.Headers.RetryAfter = retryAfter;
        }

        await httpContext.Response.Body.WriteAsync(body, httpContext.RequestAborted);
    }
}
