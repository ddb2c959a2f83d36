using System.Net;
using Baton.Core.Hooks;
using Baton.Functions.Hosting;

namespace Baton.Functions.Messaging;

/// <summary>Who is told what happens to the cluster, and who is asked.</summary>
/// <param name="Url">Where events go: <c>Hooks:Url</c>; null: nowhere.</param>
/// <param name="VetoUrl">Who may refuse a planned promotion: <c>Hooks:VetoUrl</c>; null: nobody.</param>
/// <param name="Keys">What both are signed with: <c>Hooks:Secret</c>; null only where there is no address.</param>
/// <param name="Timeout">How long an answer may take: <c>Hooks:TimeoutMs</c>.</param>
/// <param name="Failovers">Whether failovers of nodes are told, too: <c>Hooks:Failovers</c>.</param>
internal sealed record HookOptions(Uri? Url, Uri? VetoUrl, HookKeys? Keys, TimeSpan Timeout, bool Failovers)
{
    /// <summary>Whether a failover has to leave a note of itself.</summary>
    public bool TellsFailovers => Failovers && Url is not null;

    /// <summary>Reads and checks the settings.</summary>
    /// <exception cref="InvalidSettingException">One is missing or unfit.</exception>
    public static HookOptions From(IConfiguration configuration)
    {
        var options = new HookOptions(
            Address(configuration, "Hooks:Url"),
            Address(configuration, "Hooks:VetoUrl"),
            Secrets(configuration),
            configuration.Milliseconds("Hooks:TimeoutMs", byDefault: 10_000, min: 100, max: 15_000),
            configuration.Switch("Hooks:Failovers", byDefault: true));
        return (options.Url ?? options.VetoUrl) is null || options.Keys is not null
            ? options
            : throw new InvalidSettingException("Hooks:Secret", null, SecretFix);
    }

    /// <summary>Without addresses and secrets: options get logged, and an address may have a key in it.</summary>
    public override string ToString() => $"events to {Url?.Authority ?? "(none)"}, veto requests to {VetoUrl?.Authority ?? "(none)"}";

    private const string SecretFix =
        "use whsec_ followed by 24 to 64 random bytes in base64. To rotate it, give the new secret, a space and the old one.";

    private static Uri? Address(IConfiguration configuration, string name) => configuration[name] switch
    {
        null or "" => null,
        var text when Uri.TryCreate(text, UriKind.Absolute, out var address) && address.UserInfo.Length == 0 && IsSafe(address) => address,
        _ => throw new InvalidSettingException(
            name,
            InvalidSettingException.Hidden,
            "use an https URL without a user name; http is allowed only for 127.0.0.1, [::1] and localhost."),
    };

    private static bool IsSafe(Uri address) => address.Scheme == Uri.UriSchemeHttps
        || (address.Scheme == Uri.UriSchemeHttp
            && (address.Host == "localhost" || (IPAddress.TryParse(address.DnsSafeHost, out var ip) && IPAddress.IsLoopback(ip))));

    private static HookKeys? Secrets(IConfiguration configuration) => configuration["Hooks:Secret"] switch
    {
        null or "" => null,
        var text when HookKeys.TryParse(text, out var keys) => keys,
        _ => throw new InvalidSettingException("Hooks:Secret", InvalidSettingException.Hidden, SecretFix),
    };
}
