using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Audit;
using Baton.Edge.Oidc;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Runtime;

/// <summary>
/// <c>/api/bearer/…</c>: the control plane's routes for callers with an access token. This is the only place that enforces a
/// <see cref="TokenRight"/>.
/// </summary>
/// <remarks>
/// The Functions host checks its keys before the worker runs, and does not say which was sent. So one trigger cannot take either a key or a
/// token. No request with a key comes here, and so none depends on the issuer.
/// </remarks>
internal sealed class BearerAccess(TokenAuthenticator tokens, IOptions<OidcSettings> settings, IServiceProvider services)
{
    public const string FunctionName = "Bearer";

    private const int MaxSignInName = 120;

    /// <summary>The prefix of the URLs in a response, with which the caller can follow them.</summary>
    public static string PrefixOf(HttpRequest request) =>
        request.HttpContext.Features.Get<Identity>() is null ? HttpRoute.ApiPrefix : HttpRoute.BearerPrefix;

    /// <summary>The path is matched once, so the function that is authorized is the one that runs. No body is read before that.</summary>
    [Function(FunctionName)]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", "head", "put", "post", "delete", Route = "bearer/{*path}")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var identity = await AuthenticateAsync(request, cancellationToken);
        var (function, values) = RoutedFunction.Match(request.Method, $"{request.RouteValues["path"]}")
            ?? throw new ApiException(ApiErrorCode.NotFound, "No function has this path and method.");
        Authorize(identity, function.Route);

        request.RouteValues = values;
        request.HttpContext.Features.Set(identity);
        function.Begin(request, PrincipalOf(identity));
        return await function.RunAsync(services, request, client, cancellationToken);
    }

    private static string PrincipalOf(Identity identity) =>
        identity.SignInName is { } name ? $"{identity.Principal} [{AuthorHeaders.Clean(name, MaxSignInName)}]" : $"{identity.Principal}";

    private async Task<Identity> AuthenticateAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        if (tokens.TokenIn(request.Headers.Authorization) is not { } token)
        {
            var advice = tokens.IsOn
                ? "Send an access token as the bearer token."
                : "This control plane accepts no access tokens: set Oidc:Issuer and Oidc:Audience.";
            throw new ApiException(ApiErrorCode.Unauthorized, $"{advice} A key works only without 'bearer/' in the path.");
        }

        try
        {
            return await tokens.AuthenticateAsync(token, cancellationToken);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Unavailable)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"{e.Error.Detail}. The function key and the admin key still work.");
        }
    }

    private void Authorize(Identity identity, HttpRoute route)
    {
        if (route.TokenRight == TokenRight.None)
        {
            throw new ApiException(ApiErrorCode.Forbidden, $"No access token opens {route}, whatever its roles.");
        }

        var holders = settings.Value.HoldersOf(route.TokenRight);
        if (!identity.AclNames.Intersect(holders, StringComparer.Ordinal).Any())
        {
            var (action, setting) = route.TokenRight == TokenRight.Read ? ("read", "Oidc:Readers") : ("operate", "Oidc:Operators");
            var roles = string.Join(" or ", holders.Where(TokenNames.IsRole).DefaultIfEmpty($"an entry in {setting}"));
            throw new ApiException(
                ApiErrorCode.Forbidden,
                $"The {identity.Principal} may not {action} at the control plane: {route} needs {roles}. "
                + $"Have the issuer assign such an app role and get a new token, or add {identity.Name} to the setting {setting}.");
        }
    }
}
