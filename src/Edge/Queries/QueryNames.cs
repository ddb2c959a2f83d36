using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Queries;

/// <summary>
/// What happens to a query's names that a path does not know. An order that changes something is refused: it would do something else than
/// its sender meant. A read is answered as if they were not there, as ever, and says so.
/// </summary>
public static class QueryNames
{
    /// <summary>The longest piece of a caller's text that an answer repeats.</summary>
    private const int ShownLength = 40;

    /// <summary>What Azure's Functions host reads for itself, a function's key among it: no path need know it.</summary>
    private static readonly string[] OfTheHost = ["code", "clientId"];

    /// <summary>Looks at the request's names, before anything else is done.</summary>
    /// <param name="context">The request.</param>
    /// <param name="known">What this path knows; case does not count.</param>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.InvalidArgument"/>: an order with a name that is not known.</exception>
    public static void Check(HttpContext context, params ReadOnlySpan<string> known)
    {
        ArgumentNullException.ThrowIfNull(context);
        if (!context.Request.QueryString.HasValue)
        {
            return;
        }

        List<string>? unknown = null;
        foreach (var name in context.Request.Query.Keys)
        {
            if (!Contains(known, name) && !Contains(OfTheHost, name))
            {
                (unknown ??= []).Add(Shown(name));
            }
        }

        if (unknown is null)
        {
            return;
        }

        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            var takes = known.IsEmpty
                ? "This path has no query parameters: leave it out."
                : $"This path accepts {string.Join(", ", known)}.";
            throw new ApiException(ApiErrorCode.InvalidArgument, $"Unknown query parameter '{unknown[0]}'. {takes}");
        }

        context.Response.Headers[BatonHeaders.IgnoredQuery] = string.Join(", ", unknown.Take(8));
    }

    private static bool Contains(ReadOnlySpan<string> known, string name)
    {
        foreach (var one in known)
        {
            if (string.Equals(one, name, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    // A name is whatever the caller wrote: what no header may hold is left out.
    private static string Shown(string name) =>
        string.Concat(name.Take(ShownLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' ? c : '?'));
}
