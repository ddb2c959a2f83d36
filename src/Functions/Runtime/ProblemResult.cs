using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Naming;

namespace Baton.Functions.Runtime;

/// <summary>An API error as <c>application/problem+json</c>. Overloaded and Unavailable always get a Retry-After header.</summary>
internal sealed class ProblemResult(ApiError error, int? retryAfterSeconds = null, LeaderHint? leader = null) : IResult
{
    private const int DefaultRetryAfterSeconds = 1;

    /// <summary>The response for an exception. It reveals no internals.</summary>
    public static ProblemResult From(Exception exception) => exception switch
    {
        ApiException api => new ProblemResult(api.Error, api.RetryAfterSeconds, api.Leader),
        BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } =>
            new ProblemResult(
                new ApiError(ApiErrorCode.PayloadTooLarge, $"The request body exceeds the limit of {WorkerSetup.MaxBodyBytes} bytes.")),
        BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } =>
            new ProblemResult(new ApiError(ApiErrorCode.RequestTimeout, "Timed out reading the request body. Retry the request.")),
        BadHttpRequestException => new ProblemResult(ApiError.InvalidArgument("The request could not be read completely.")),
        _ => new ProblemResult(new ApiError(ApiErrorCode.Internal, "Internal error. See the control plane's log for the cause.")),
    };

    /// <summary>Whether the exception is a regular error response, and no bug in Baton.</summary>
    public static bool IsCallers(Exception exception) =>
        exception is ApiException { Error.Code: not ApiErrorCode.Internal } or BadHttpRequestException;

    /// <inheritdoc/>
    public Task ExecuteAsync(HttpContext httpContext)
    {
        ArgumentNullException.ThrowIfNull(httpContext);
        var response = httpContext.Response;
        response.StatusCode = error.Code.Status();
        if (retryAfterSeconds is not null || error.Code is ApiErrorCode.Overloaded or ApiErrorCode.Unavailable)
        {
            response.Headers.RetryAfter = (retryAfterSeconds ?? DefaultRetryAfterSeconds).ToString();
        }

        var detail = httpContext.RequestServices?.GetService<KnownNames>()?.Text.WithNames(error.Detail) ?? error.Detail;
        var problem = Problem.From(error, leader) with { Detail = detail };
        return response.WriteAsJsonAsync(problem, BatonJson.Options, Problem.MediaType, CancellationToken.None);
    }
}
