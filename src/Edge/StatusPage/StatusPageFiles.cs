using System.Collections.Frozen;
using System.Reflection;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Baton.Edge.StatusPage;

/// <summary>
/// The status page: a few files without anything of a cluster in them, so that anyone may have them. What the page shows it asks for
/// itself, at the routes beside it, with the credential that its reader types in.
/// </summary>
public static class StatusPageFiles
{
    private const string Page = "page.html";
    private const string Prefix = "status/";

    // Nothing but the files beside it, no text that runs as a script, and no form that would put the secret into an address.
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly FrozenDictionary<string, byte[]> Files = Read();

    /// <summary>Serves the page at <c>/status</c>.</summary>
    public static IEndpointConventionBuilder MapStatusPage(this IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("");
        group.For(StatusRoutes.OpenStatusPage).Map("", (HttpContext context) => Answer(context, Page));
        group.For(StatusRoutes.ReadStatusFile).Map("", (HttpContext context, string name) => Answer(context, name));
        return group;
    }

    /// <summary>One of the page's files; the page itself without a name.</summary>
    /// <exception cref="ApiException">There is none of that name.</exception>
    public static IResult Answer(HttpContext context, string name = Page)
    {
        ArgumentNullException.ThrowIfNull(context);
        if (!Files.TryGetValue(name, out var file))
        {
            throw new ApiException(ApiErrorCode.NotFound, "the status page has no such file");
        }

        if (name == Page && context.Request.Path.Value?.EndsWith('/') == true)
        {
            // The page's links lead on from where it is.
            return Results.Redirect("../status");
        }

        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = "no-cache";
        return Results.Bytes(file, Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            _ => "image/svg+xml",
        });
    }

    private static FrozenDictionary<string, byte[]> Read()
    {
        var assembly = Assembly.GetExecutingAssembly();
        return assembly.GetManifestResourceNames()
            .Where(n => n.StartsWith(Prefix, StringComparison.Ordinal))
            .ToFrozenDictionary(n => n[Prefix.Length..], n => Content(assembly, n), StringComparer.Ordinal);
    }

    private static byte[] Content(Assembly assembly, string name)
    {
        using var stream = assembly.GetManifestResourceStream(name)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }
}
