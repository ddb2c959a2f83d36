using System.Collections.Frozen;
using System.Reflection;
using Baton.Edge.Queries;

namespace Baton.Functions.Hosting;

/// <summary>The query parameters that an HTTP function accepts. Without this attribute it accepts none.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class KnowsQueryAttribute(params string[] names) : Attribute
{
    public string[] Names => names;
}

/// <summary>Applies <see cref="QueryNames"/> to a request before its function runs.</summary>
internal static class KnownQuery
{
    private static readonly FrozenDictionary<string, string[]> ByFunction = WorkerSetup.Functions
        .ToFrozenDictionary(
            method => method.GetCustomAttribute<FunctionAttribute>()!.Name,
            method => method.GetCustomAttribute<KnowsQueryAttribute>()?.Names ?? [],
            StringComparer.Ordinal);

    /// <exception cref="Core.Api.ApiException">The request changes state and has an unknown parameter.</exception>
    public static void Check(HttpContext http, string function) => QueryNames.Check(http, ByFunction[function]);
}
