using Baton.Functions;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>The function app's HTTP triggers on a plain web server: its routes, the host's keys, and its error responses.</summary>
internal static class HttpFunctions
{
    public const string FunctionKey = "function-key", AdminKey = "admin-key";

    private static readonly Type[] Classes = [.. WorkerSetup.FunctionClasses.Where(type => !type.IsAbstract)];
    private static readonly (AppFunction, HttpTriggerAttribute)[] Routes =
        [.. AppFunction.TriggeredBy<HttpTriggerAttribute>(typeof(Composition).Assembly)];

    /// <summary>Registers the app's production services and all its function classes.</summary>
    public static void AddFunctionApp(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddCapabilities(configuration);
        Array.ForEach(Classes, type => services.AddTransient(type));
    }

    /// <summary>Maps every HTTP function. An endpoint's display name is the name of its function.</summary>
    public static void MapFunctions(this IEndpointRouteBuilder routes, Func<HttpContext, DurableTaskClient> engineOf)
    {
        foreach (var (function, trigger) in Routes)
        {
            routes.MapMethods($"api/{trigger.Route}", trigger.Methods!, Serve).WithDisplayName(function.Name);

            Task Serve(HttpContext http) => ServeAsync(http, function, trigger.AuthLevel, engineOf(http));
        }
    }

    public static void LogFailure(IServiceProvider services, AppFunction function, Exception e) =>
        services.GetRequiredService<ILogger<AppFunction>>().LogError(e, "The function {Function} failed", function.Name);

    // What the host and HttpResponses do, which needs the worker's own context.
    private static async Task ServeAsync(HttpContext http, AppFunction function, AuthorizationLevel level, DurableTaskClient engine)
    {
        var key = http.Request.Headers["x-functions-key"];
        if (level != AuthorizationLevel.Anonymous && key != AdminKey && (level == AuthorizationLevel.Admin || key != FunctionKey))
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        try
        {
            RoutedFunction.BeginKeyed(http.Request, function.Name, http.RequestServices.GetRequiredService<ClusterAccess>());
            var result = (IResult?)await function.RunAsync(http.RequestServices, http.Request, engine, http.RequestAborted);
            await result!.ExecuteAsync(http);
        }
        catch (Exception e) when (!http.RequestAborted.IsCancellationRequested)
        {
            if (!ProblemResult.IsCallers(e))
            {
                LogFailure(http.RequestServices, function, e);
            }

            await ProblemResult.From(e).ExecuteAsync(http);
        }
    }
}
