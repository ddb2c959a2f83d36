using System.Security.Cryptography;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Edge.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Oidc;

/// <summary>Section <c>Oidc</c>: whose access tokens are accepted. Off unless there is an issuer. The same in all programs.</summary>
public sealed class OidcSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Oidc";

    private const string EntraLogin = "https://login.microsoftonline.com/", EntraV2 = "/v2.0", EntraV1 = "https://sts.windows.net/";
    private const string AppIdUri = "api://";
    private const int DigestBytes = 8;

    /// <summary>The tokens' <c>iss</c>. An issuer that has several names gets them all, separated by commas.</summary>
    public string Issuer { get; set; } = "";

    /// <summary>The tokens' <c>aud</c>; several are separated by commas.</summary>
    public string Audience { get; set; } = "";

    /// <summary>The issuer's discovery document, if it is not at the well-known path below the first <see cref="Issuer"/>.</summary>
    public Uri? MetadataUrl { get; set; }

    /// <summary>The claim that identifies a caller. It must be one that the issuer never gives to another.</summary>
    public string IdClaim { get; set; } = "oid";

    /// <summary>The claim with a caller's roles.</summary>
    public string RolesClaim { get; set; } = "roles";

    /// <summary>A token that has scopes needs one of these, separated by commas. Empty accepts any.</summary>
    public string Scopes { get; set; } = "";

    /// <summary>Object ids and roles that have every right, as ACLs name them, separated by commas.</summary>
    public string Superusers { get; set; } = "";

    /// <summary>Object ids and roles that may read at the control plane, separated by commas.</summary>
    public string Readers { get; set; } = "role:Baton.ControlPlane.Read";

    /// <summary>Object ids and roles that may read and operate at the control plane, separated by commas.</summary>
    public string Operators { get; set; } = "role:Baton.ControlPlane.Operate";

    /// <summary>Whether tokens are accepted.</summary>
    public bool IsOn => Issuer.Length > 0;

    /// <summary>See <see cref="OidcSummary.Digest"/>. Clusters of different versions compare it, so its input must not change.</summary>
    public string Digest()
    {
        if (!IsOn)
        {
            return OidcSummary.Off;
        }

        // Validation ignores a slash at the end of an audience, but not at the end of an issuer.
        List<IEnumerable<string>> lists = [Issuers(), Audiences().Select(a => a.TrimEnd('/')), [IdClaim], [RolesClaim], SuperuserNames()];
        if (ScopeNames() is [_, ..] scopes)
        {
            lists.Add(scopes);
        }

        var sets = lists.Select(list => list.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        return Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(sets)), 0, DigestBytes);
    }

    /// <summary>The object ids and roles that have this right at the control plane.</summary>
    public string[] HoldersOf(TokenRight right) => right switch
    {
        TokenRight.Read => [.. Split(Readers), .. Split(Operators)],
        TokenRight.Operate => Split(Operators),
        _ => [],
    };

    /// <summary>An Entra tenant has one name in v1 tokens and another in v2 tokens. Either stands for both.</summary>
    internal string[] Issuers() => [.. Split(Issuer).SelectMany(issuer => TenantOf(issuer) is { } tenant
        ? new[] { $"{EntraLogin}{tenant}{EntraV2}", $"{EntraV1}{tenant}/" }
        : [issuer])];

    /// <summary>Likewise: v2 tokens name an application by its client id, and v1 tokens mostly by <c>api://</c> and that id.</summary>
    internal string[] Audiences() => [.. Split(Audience).SelectMany(audience => GuidIn(audience, AppIdUri, "") is { } app
        ? new[] { app, AppIdUri + app }
        : GuidIn(audience, "", "") is { } id ? [id, AppIdUri + id] : [audience])];

    internal string[] SuperuserNames() => Split(Superusers);

    internal string[] ScopeNames() => Split(Scopes);

    internal Uri? DiscoveryUrl() => MetadataUrl ?? (Issuers() is [var first, ..]
        && Uri.TryCreate($"{first.TrimEnd('/')}/.well-known/openid-configuration", UriKind.Absolute, out var url) ? url : null);

    /// <summary>Whoever can change the keys on their way can issue tokens, so plain HTTP must not leave the machine.</summary>
    internal static bool IsSecure(Uri? url) =>
        url is { IsAbsoluteUri: true } && (url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && url.IsLoopback));

    internal static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string? TenantOf(string issuer) =>
        GuidIn(issuer.TrimEnd('/'), EntraLogin, EntraV2) ?? GuidIn(issuer.TrimEnd('/'), EntraV1, "");

    private static string? GuidIn(string text, string before, string after) =>
        text.Length > before.Length + after.Length
        && text.StartsWith(before, StringComparison.Ordinal) && text.EndsWith(after, StringComparison.Ordinal)
        && Guid.TryParseExact(text[before.Length..^after.Length], "D", out var id) ? id.ToString() : null;
}

/// <summary>Names the setting, its value and the fix.</summary>
public sealed class OidcSettingsCheck : IValidateOptions<OidcSettings>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, OidcSettings options)
    {
        var wrong = new SettingProblems();
        if (options.IsOn ? options.Issuers() is [] || (options.MetadataUrl is null && !OidcSettings.IsSecure(options.DiscoveryUrl()))
            : options.Audience.Length > 0 || options.Superusers.Length > 0 || options.Scopes.Length > 0 || options.MetadataUrl is not null)
        {
            wrong.Add("Oidc:Issuer", options.Issuer, "give an https address, such as https://login.microsoftonline.com/TENANT_ID/v2.0.");
        }

        if (options.MetadataUrl is { } url && !OidcSettings.IsSecure(url))
        {
            wrong.Add("Oidc:MetadataUrl", url.OriginalString, "give an https address. Only a loopback host may use http.");
        }

        if (options.IsOn && options.Audiences() is [])
        {
            wrong.Add("Oidc:Audience", options.Audience, "give the tokens' audience: in Entra ID, the app registration's client id.");
        }

        CheckNames("Oidc:Superusers", options.Superusers);
        CheckNames("Oidc:Readers", options.Readers);
        CheckNames("Oidc:Operators", options.Operators);

        // Clients ask for api://CLIENT_ID/NAME or for .default, but Entra ID puts only the name into a token.
        if (options.ScopeNames().Any(scope => scope.Contains(' ', StringComparison.Ordinal)
            || scope.StartsWith("api://", StringComparison.Ordinal) || scope.EndsWith(".default", StringComparison.Ordinal)))
        {
            wrong.Add("Oidc:Scopes", options.Scopes, "give names as tokens have them, such as user_impersonation, separated by commas.");
        }

        return wrong.Result();

        void CheckNames(string setting, string names)
        {
            if (!OidcSettings.Split(names).All(TokenNames.IsValid))
            {
                wrong.Add(setting, names, "give names such as role:Baton.Admin or oid:OBJECT_ID, separated by commas.");
            }
        }
    }
}
