using System.Globalization;
using Baton.Edge.Connections;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Metrics;

/// <summary>The label <c>code</c> of request counters.</summary>
public static class CodeLabel
{
    private static readonly string[] Codes = [.. Enumerable.Range(0, 600).Select(code => code.ToString(CultureInfo.InvariantCulture))];

    /// <summary>The response status, or <c>abandoned</c> if the caller disconnected first. Allocates nothing.</summary>
    public static string Of(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return Of(context.Response.StatusCode, context.IsAbandoned());
    }

    /// <summary>The same without a request.</summary>
    public static string Of(int status, bool isAbandoned) => isAbandoned ? "abandoned" : Codes[Math.Min(status, Codes.Length - 1)];
}
