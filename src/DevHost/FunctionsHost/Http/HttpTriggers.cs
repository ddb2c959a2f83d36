using Baton.Core.Runtime.Errors;
using Baton.DevHost.FunctionsHost.Worker;
using Baton.DevHost.FunctionsHost.Worker.Rpc;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Baton.DevHost.FunctionsHost.Http;

/// <summary>
/// The routes of the app's HTTP functions. A request goes to the worker's own web server; the call that it belongs to goes beside it.
/// </summary>
internal sealed class HttpTriggers(
    FunctionCalls calls,
    HostKeyCheck keys,
    string routePrefix,
    long bodyLimitBytes,
    IHttpForwarder forwarder,
    ILogger logger) : IDisposable
{
    private const string InvocationHeader = "x-ms-invocation-id";

    // From here on the worker is asked whether it wants a body before it is sent.
    private const long LongBodyBytes = 1024 * 1024;
    private static readonly string[] AllMethods = ["GET", "POST", "DELETE", "HEAD", "PATCH", "PUT", "OPTIONS"];
    private readonly HttpMessageInvoker _http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false, ActivityHeadersPropagator = null });

    public void Map(IEndpointRouteBuilder routes, IEnumerable<WorkerFunction> functions)
    {
        foreach (var function in functions.Where(f => f.Trigger.Is("httpTrigger")))
        {
            var level = Enum.Parse<KeyLevel>(function.Trigger.Text("authLevel") ?? nameof(KeyLevel.Function), ignoreCase: true);
            var methods = function.Trigger.Texts("methods");
            routes.MapMethods(
                $"{routePrefix}/{function.Trigger.Text("route") ?? function.Name}".TrimStart('/'),
                methods.Count == 0 ? AllMethods : methods.Select(m => m.ToUpperInvariant()),
                context => HandleAsync(context, function, level));
        }

        // Also takes known paths with another method: Azure's host answers 404 to those, not 405.
        routes.MapFallback("{*path}", context => ProblemAnswers.WriteAsync(context, ApiErrorCode.NotFound, "No function has this path and method."));
    }

    public void Dispose() => _http.Dispose();

    private async Task HandleAsync(HttpContext context, WorkerFunction function, KeyLevel level)
    {
        if (!keys.Allows(context.Request, level))
        {
            await ProblemAnswers.WriteAsync(context, ApiErrorCode.Unauthorized, $"The key is missing or wrong: send it in the header {HostKeyCheck.Header}.");
            return;
        }

        if (context.Request.ContentLength > bodyLimitBytes)
        {
            // Answered before it is read. The server goes on taking it in for some seconds, unless it is above its own limit: a client
            // that is still sending sees the answer then, and no reset.
            context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
            await AnswerTooLargeAsync(context);
            return;
        }

        try
        {
            var route = context.Request.RouteValues.Select(
                r => KeyValuePair.Create(r.Key, new TypedData { String = r.Value?.ToString() ?? string.Empty }));
            await calls.CallAsync(
                function,
                new TypedData { Http = new HttpInput() },
                route,
                (worker, id) => ForwardAsync(context, worker, id),
                CancellationToken.None);
        }
        catch (OperationCanceledException)
        {
            // The caller has gone, or this host goes.
            await AnswerAsync(ApiErrorCode.Unavailable, "The host is shutting down.");
        }
        catch (Exception e)
        {
            logger.LogError("{Function} failed: {Reason}", function.Name, e.Message);
            await AnswerAsync(ApiErrorCode.Internal, $"The function {function.Name} failed.");
        }

        async Task AnswerAsync(ApiErrorCode code, string detail)
        {
            if (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
            {
                context.Response.Clear();
                await ProblemAnswers.WriteAsync(context, code, detail);
            }
        }
    }

    private async Task ForwardAsync(HttpContext context, WorkerProcess worker, string invocationId)
    {
        context.Request.Headers[InvocationHeader] = invocationId;
        if (context.Request.ContentLength > LongBodyBytes)
        {
            context.Request.Headers.Expect = "100-continue";
        }

        var error = await forwarder.SendAsync(context, worker.HttpAddress, _http);
        if (error == ForwarderError.RequestBodyClient && !context.Response.HasStarted)
        {
            // The forwarder has set a status, and no words.
            await (context.Response.StatusCode switch
            {
                StatusCodes.Status408RequestTimeout =>
                    ProblemAnswers.WriteAsync(
                        context, ApiErrorCode.RequestTimeout, "Timed out reading the request body. Retry the request."),
                StatusCodes.Status413PayloadTooLarge => AnswerTooLargeAsync(context),
                _ => ProblemAnswers.WriteAsync(context, ApiErrorCode.InvalidArgument, "The request could not be read completely."),
            });
        }
    }

    private Task AnswerTooLargeAsync(HttpContext context) =>
        ProblemAnswers.WriteAsync(context, ApiErrorCode.PayloadTooLarge, $"The request body exceeds the limit of {bodyLimitBytes} bytes.");
}
