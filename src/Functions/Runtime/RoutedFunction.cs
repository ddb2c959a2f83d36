using System.Collections.Frozen;
using System.Reflection;
using Baton.Core.Http.Routes;
using Baton.Edge.Queries;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;

namespace Baton.Functions.Runtime;

/// <summary>An HTTP function, with the definition that has one of its trigger's methods and its route.</summary>
internal sealed class RoutedFunction(MethodInfo method, HttpRoute route, string triggerRoute)
{
    private static readonly RoutedFunction[] All = [.. FindAll()];

    // The methods of one function, GET and HEAD, have the same caller and query.
    private static readonly FrozenDictionary<string, RoutedFunction> ByName =
        All.DistinctBy(f => f.Name, StringComparer.Ordinal).ToFrozenDictionary(f => f.Name, StringComparer.Ordinal);

    private readonly Lazy<TemplateMatcher> _matcher = new(() => new TemplateMatcher(TemplateParser.Parse(triggerRoute), []));

    public string Name { get; } = method.GetCustomAttribute<FunctionAttribute>()!.Name;

    public HttpRoute Route => route;

    public static RoutedFunction Named(string name) => ByName[name];

    /// <summary>The function of a request, and the values in its path; null if there is none.</summary>
    /// <param name="verb">The request's method.</param>
    /// <param name="path">What follows the API's prefix. It is decoded already, and is not decoded again.</param>
    public static (RoutedFunction Function, RouteValueDictionary Values)? Match(string verb, string path)
    {
        foreach (var function in All.Where(f => HttpMethods.Equals(f.Route.Method.Method, verb)))
        {
            var values = new RouteValueDictionary();
            if (function._matcher.Value.TryMatch(new PathString($"/{path}"), values))
            {
                return (function, values);
            }
        }

        return null;
    }

    /// <summary>Runs before each HTTP function that the host calls. <see cref="BearerAccess"/> does the same once it has a route.</summary>
    /// <inheritdoc cref="Begin" path="/exception"/>
    public static void BeginKeyed(HttpRequest request, string name, ClusterAccess access)
    {
        if (name != BearerAccess.FunctionName)
        {
            var function = Named(name);
            function.Begin(request, access.PrincipalOf(request, function.Route.Caller));
        }
    }

    /// <summary>Checks the names in the query, and sets the <see cref="CommandAuthor"/>.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">
    /// The request changes state, and has an unknown parameter or too long a header.
    /// </exception>
    public void Begin(HttpRequest request, string principal)
    {
        QueryNames.Check(request.HttpContext, route.QueryNames);
        CommandAuthor.Take(request, principal);
    }

    /// <summary>Calls the function as the worker does.</summary>
    public Task<IResult> RunAsync(IServiceProvider services, HttpRequest request, DurableTaskClient client, CancellationToken ct)
    {
        object[] inputs = [request, client, ct];
        var arguments = Array.ConvertAll(method.GetParameters(), p => Array.Find(inputs, p.ParameterType.IsInstanceOfType));
        var target = method.IsStatic ? null : services.GetRequiredService(method.DeclaringType!);
        return (Task<IResult>)method.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)!;
    }

    private static IEnumerable<RoutedFunction> FindAll()
    {
        var defined = RouteList.In(RouteList.OfControlPlane)
            .ToDictionary(d => $"{d.Route.Method} {d.Route.Path}", d => d.Route, StringComparer.OrdinalIgnoreCase);
        return from function in WorkerSetup.Functions
               where function.DeclaringType != typeof(BearerAccess)
               from trigger in function.GetParameters().SelectMany(p => p.GetCustomAttributes<HttpTriggerAttribute>())
               from verb in trigger.Methods!
               select new RoutedFunction(function, defined[$"{verb} {HttpRoute.ApiPrefix}{trigger.Route}"], trigger.Route!);
    }
}
