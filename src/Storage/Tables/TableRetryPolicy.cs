using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage.Retries;

namespace Baton.Storage.Tables;

/// <summary>Bounded retries that never send again what may have been applied, unless applying it twice is the same as once.</summary>
/// <remarks>
/// An insert, a conditional update or delete and a transaction are not safe to repeat: if the answer to the first was lost,
/// the second reports a conflict with ourselves. Those are sent again only when the service said that it did not take them
/// (429, 503), or when no connection was made at all. For the rest the caller gets the error and must read before it decides.
/// </remarks>
internal sealed class TableRetryPolicy(RetryOptions options)
    : RetryPolicy(options.MaxRetries, DelayStrategy.CreateExponentialDelayStrategy(options.Delay, options.MaxDelay))
{
    protected override bool ShouldRetry(HttpMessage message, Exception? exception) =>
        MayRepeat(message, exception) && base.ShouldRetry(message, exception);

    protected override ValueTask<bool> ShouldRetryAsync(HttpMessage message, Exception? exception) =>
        MayRepeat(message, exception) ? base.ShouldRetryAsync(message, exception) : ValueTask.FromResult(false);

    private bool MayRepeat(HttpMessage message, Exception? exception) =>
        !RetryAfter.IsTooLong(message, options.MaxRetries) && IsSafeToRepeat(message, exception);

    private static bool IsSafeToRepeat(HttpMessage message, Exception? exception) =>
        IsTwiceTheSameAsOnce(message.Request)
        || (exception is null ? message.HasResponse && message.Response.Status is 429 or 503 : NeverLeft(exception))
        || TokenFaults.Is(exception);

    private static bool IsTwiceTheSameAsOnce(Request request)
    {
        if (request.Method == RequestMethod.Get)
        {
            return true;
        }

        // Of all that is posted only a new table: one that is there already is what was asked for.
        return request.Method == RequestMethod.Post
            ? request.Uri.Path.EndsWith("/Tables", StringComparison.Ordinal)
            : !request.Headers.TryGetValue("If-Match", out var version) || version == "*";
    }

    private static bool NeverLeft(Exception exception)
    {
        var cause = exception as HttpRequestException ?? exception.InnerException as HttpRequestException;
        return cause?.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;
    }
}
