using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Node.Access;
using Baton.Node.Runtime;

namespace Baton.Node.Http.Requests;

/// <summary>Reads a request's JSON within its limit and the node's.</summary>
internal static class JsonBody
{
    /// <summary>The body as <typeparamref name="T"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="maxObjects">JSON objects that the body may have.</param>
    /// <exception cref="ApiException">
    /// As of <see cref="RequestBody.ReadAsync(HttpRequest, bool, int)"/> and <see cref="Parse"/>; 400 where it is not JSON by its
    /// content type.
    /// </exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, int maxObjects = RequestLimits.Objects)
        where T : class, IRequestBody
    {
        if (!JsonText.IsJson(request.ContentType))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"this path requires content type application/json, not '{request.ContentType}'");
        }

        return Parse<T>((await RequestBody.ReadAsync(request, urgent: request.HttpContext.CallerOf() == Caller.Control)).Span, maxObjects);
    }

    /// <summary>The body as <typeparamref name="T"/>.</summary>
    /// <param name="body">The bytes.</param>
    /// <param name="maxObjects">JSON objects that it may have.</param>
    /// <exception cref="ApiException">
    /// 400 as of <see cref="RequestJson.Parse"/>, or when it has more than <paramref name="maxObjects"/> objects.
    /// </exception>
    public static T Parse<T>(ReadOnlySpan<byte> body, int maxObjects = RequestLimits.Objects)
        where T : class, IRequestBody
    {
        if (RequestJson.HasMoreObjects(body, maxObjects))
        {
            throw (RequestLimits.JsonObjects with { Max = maxObjects })
                .Exceeded(ApiErrorCode.InvalidArgument, $"the body has more than {maxObjects} JSON objects").ToException();
        }

        return RequestJson.Parse<T>(body);
    }
}
