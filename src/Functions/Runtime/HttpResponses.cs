using Baton.Core.Runtime.Errors;
using Baton.Edge.Connections;
using Baton.Edge.Limits;
using Microsoft.Azure.Functions.Worker.Middleware;

namespace Baton.Functions.Runtime;

/// <summary>Writes an HTTP function's result, or its exception as a problem response.</summary>
internal sealed class HttpResponses(ClusterAccess access, IHostApplicationLifetime lifetime, ILogger<HttpResponses> logger)
    : IFunctionsWorkerMiddleware
{
    /// <inheritdoc/>
    public async Task Invoke(FunctionContext context, FunctionExecutionDelegate next)
    {
        if (context.GetHttpContext() is not { } http)
        {
            await next(context);
            return;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken, http.RequestAborted, lifetime.ApplicationStopping);
        HttpCancellation.Set(context, ended.Token);
        try
        {
            RoutedFunction.BeginKeyed(http.Request, context.FunctionDefinition.Name, access);
            await next(context);
            await TakeResult(context).ExecuteAsync(http);
        }
        catch (Exception) when (http.IsAbandoned())
        {
            logger.LogDebug("The caller of {Function} disconnected", context.FunctionDefinition.Name);
        }
        catch (Exception e)
        {
            await FailAsync(context, http, e, stopping: e is OperationCanceledException && ended.IsCancellationRequested);
        }
    }

    private async Task FailAsync(FunctionContext context, HttpContext http, Exception exception, bool stopping)
    {
        if (!stopping && !ProblemResult.IsCallers(exception))
        {
            logger.LogError(exception, "The function {Function} failed", context.FunctionDefinition.Name);
        }

        if (exception is ApiException { Error: { Limit: { } limit } error })
        {
            LimitMonitor.Log(logger, limit, $"{context.FunctionDefinition.Name}: {error.Detail}");
        }

        if (http.Response.HasStarted)
        {
            http.Abort();
            return;
        }

        http.Response.Clear();
        var problem = stopping
            ? new ProblemResult(new ApiError(ApiErrorCode.Unavailable, "This instance is shutting down. Retry the request."))
            : ProblemResult.From(exception);
        await problem.ExecuteAsync(http);
    }

    // Clears the result, because the worker would also send it to the host as JSON.
    private static IResult TakeResult(FunctionContext context)
    {
        var returned = context.GetInvocationResult();
        var result = returned.Value as IResult ?? throw new InvalidOperationException("The function returned no response.");
        returned.Value = null;
        return result;
    }
}
