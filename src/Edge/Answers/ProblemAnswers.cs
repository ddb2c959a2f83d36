using System.Globalization;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Edge.Connections;
using Baton.Edge.Limits;
using Baton.Edge.Naming;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Answers;

/// <summary>Every error leaves this process in one shape, and says nothing of its inside.</summary>
public static partial class ProblemAnswers
{
    private static readonly string TooSlow =
        "timed out reading the request body: it stalled or arrived too slowly; "
        + $"a body over {BodyLimits.SmallBytes} bytes must arrive at {BodyLimits.LeastRate.BytesPerSecond} bytes per second or faster";

    /// <summary>Middleware; goes first.</summary>
    public static IApplicationBuilder UseProblemAnswers(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var log = app.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(ProblemAnswers));
        var limits = app.ApplicationServices.GetRequiredService<LimitMonitor>();
        return app.Use(async (context, next) =>
        {
            try
            {
                await next(context);
                if (!context.Response.HasStarted && ForStatus(context.Response.StatusCode) is { } error)
                {
                    await WriteAsync(context, new ApiException(error), context.Response.StatusCode);
                }
            }
            catch (OperationCanceledException) when (context.IsAbandoned())
            {
                // The caller has gone: nobody is there to answer.
            }
            catch (Exception e) when (!context.Response.HasStarted)
            {
                var answer = e switch
                {
                    ApiException api => api,
                    BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } =>
                        new ApiException(ApiErrorCode.RequestTimeout, TooSlow),
                    BadHttpRequestException bad =>
                        new ApiException(ApiErrorCode.InvalidArgument, $"the request is not valid HTTP: {bad.Message}"),
                    _ => null,
                };
                if (answer is null)
                {
                    LogUnexpected(log, e, context.Request.Method, context.Request.Path);
                    answer = new ApiException(ApiErrorCode.Internal, "an unexpected error; the log has the details");
                }

                limits.Report(answer.Error, context.Request.Path);
                context.Response.Clear();
                await WriteAsync(context, answer, answer.Error.Code.Status());
            }
        });
    }

    private static ApiError? ForStatus(int status) => status switch
    {
        StatusCodes.Status404NotFound => new ApiError(ApiErrorCode.NotFound, "there is no such path"),
        StatusCodes.Status405MethodNotAllowed => new ApiError(ApiErrorCode.InvalidArgument, "this path does not support this method"),
        _ => null,
    };

    private static Task WriteAsync(HttpContext context, ApiException answer, int status)
    {
        context.Response.StatusCode = status;
        if (answer.RetryAfterSeconds is { } seconds)
        {
            context.Response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        }

        if (answer.Error.Code == ApiErrorCode.Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
        }

        var problem = Problem.From(answer.Error, answer.Leader) with
        {
            Status = status,
            Detail = DetailOf(context, answer.Error),
            FirstAvailable = answer.FirstAvailable,
            Departure = answer.Departure,
        };
        return context.Response.WriteAsJsonAsync(problem, BatonJson.Options, Problem.MediaType, context.RequestAborted);
    }

    private static string DetailOf(HttpContext context, ApiError error)
    {
        var detail = error.Detail;
        if (context.Features.Get<GivenTopics>() is { } given)
        {
            detail = KafkaText.WithTopics(detail, given.Names);
        }

        // A denial must not show what exists.
        if (error.Code == ApiErrorCode.Forbidden)
        {
            return detail;
        }

        // The other routes take channels, so their errors keep that word.
        var text = context.RequestServices.GetRequiredService<KnownNames>().Text;
        var takesTopics = context.Request.Path.StartsWithSegments("/topics", StringComparison.Ordinal);
        return takesTopics ? text.WithPartitions(detail) : text.WithNames(detail);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error in {Method} {Path}")]
    private static partial void LogUnexpected(ILogger log, Exception exception, string method, string path);
}
