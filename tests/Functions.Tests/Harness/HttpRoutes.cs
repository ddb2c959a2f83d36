using System.Reflection;
using System.Text;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Functions.Tests.Harness;

/// <summary>An HTTP function as it declares itself.</summary>
internal sealed record HttpFunction(string Name, MethodInfo Method, string Verb, string Route)
{
    /// <summary>The path's values, where this function answers it; else null.</summary>
    public RouteValueDictionary? Match(string verb, string path)
    {
        var values = new RouteValueDictionary();
        return string.Equals(verb, Verb, StringComparison.OrdinalIgnoreCase)
            && new TemplateMatcher(TemplateParser.Parse(Route), []).TryMatch($"/{path}", values) ? values : null;
    }
}

/// <summary>Requests by verb and path, which find their functions as in the host, and are looked at before as in the worker.</summary>
internal static class HttpRoutes
{
    /// <summary>One for each verb of each function that has a route of its own.</summary>
    public static IReadOnlyList<HttpFunction> All { get; } =
    [
        .. from method in WorkerSetup.Functions
           where method.DeclaringType != typeof(BearerAccess)
           from trigger in method.GetParameters().SelectMany(p => p.GetCustomAttributes<HttpTriggerAttribute>())
           from verb in trigger.Methods!
           select new HttpFunction(method.GetCustomAttribute<FunctionAttribute>()!.Name, method, verb.ToUpperInvariant(), trigger.Route!),
    ];

    /// <summary>Which function answers a request such as <c>POST channels/ch1/move</c>.</summary>
    public static HttpFunction Find(string request) =>
        All.Single(f => f.Match(request.Split(' ')[0], request.Split(' ')[1].Split('?')[0]) is not null);

    /// <summary>Sends one, with everything behind <c>/api/</c>.</summary>
    public static Task<Answer> SendAsync(
        this ControlPlane plane, string request, string? body = null, params (string Name, string Value)[] headers)
    {
        var function = Find(request);
        var (verb, path) = (request.Split(' ')[0], request.Split(' ')[1].Split('?'));
        return plane.AnswerAsync(
            (services, http) =>
            {
                http.Method = verb;
                foreach (var (name, value) in headers)
                {
                    http.Headers[name] = value;
                }

                RoutedFunction.BeginKeyed(http, function.Name, plane.Get<ClusterAccess>());
                var arguments = function.Method.GetParameters().Select(p =>
                    p.ParameterType == typeof(HttpRequest) ? http
                    : p.ParameterType == typeof(DurableTaskClient) ? plane.Engine
                    : (object)CancellationToken.None);
                var target = function.Method.IsStatic ? null : services.GetRequiredService(function.Method.DeclaringType!);
                return (Task<IResult>)function.Method.Invoke(
                    target, BindingFlags.DoNotWrapExceptions, binder: null, [.. arguments], culture: null)!;
            },
            body is null ? null : Encoding.UTF8.GetBytes(body),
            path.Length > 1 ? $"?{path[1]}" : null,
            bearer: null,
            [.. function.Match(verb, path[0])!.Select(v => (v.Key, (string)v.Value!))]);
    }
}
