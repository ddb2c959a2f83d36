using System.Collections.Frozen;
using System.Reflection;
using Baton.Edge.Queries;

namespace Baton.Functions.Hosting;

/// <summary>The names that an HTTP function knows in a query. One without this knows none.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class KnowsQueryAttribute(params string[] names) : Attribute
{
    /// <summary>The names.</summary>
    public string[] Names => names;
}

/// <summary>What becomes of the other names: <see cref="QueryNames"/>.</summary>
internal static class KnownQuery
{
    private static readonly FrozenDictionary<string, string[]> ByFunction = WorkerSetup.Functions
        .ToFrozenDictionary(
            method => method.GetCustomAttribute<FunctionAttribute>()!.Name,
            method => method.GetCustomAttribute<KnowsQueryAttribute>()?.Names ?? [],
            StringComparer.Ordinal);

    /// <summary>Looks at a request before its function does.</summary>
    /// <param name="http">The request.</param>
    /// <param name="function">The function's name.</param>
    /// <exception cref="Core.Api.ApiException">It is an order with a name that the function does not know.</exception>
    public static void Check(HttpContext http, string function) =>
        QueryNames.Check(http, ByFunction[function]);
}
