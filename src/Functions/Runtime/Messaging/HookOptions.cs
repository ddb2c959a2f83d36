using System.Net;
using Baton.Core.Cluster.Hooks;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>The <c>Hooks</c> settings.</summary>
/// <param name="Url">The receiver of events, if any.</param>
/// <param name="VetoUrl">The receiver that may veto a planned promotion, if any.</param>
/// <param name="Keys">The signing keys; null only if there is no URL.</param>
/// <param name="Timeout">The timeout of a call.</param>
/// <param name="Failovers">Whether node failovers are events too.</param>
internal sealed record HookOptions(Uri? Url, Uri? VetoUrl, HookKeys? Keys, TimeSpan Timeout, bool Failovers)
{
    /// <summary>Whether a failover must leave a note in the cluster state.</summary>
    public bool SendsFailovers => Failovers && Url is not null;

    public static HookOptions From(IConfiguration configuration)
    {
        var options = new HookOptions(
            Address(configuration, "Hooks:Url"),
            Address(configuration, "Hooks:VetoUrl"),
            Secrets(configuration),
            configuration.Milliseconds("Hooks:TimeoutMs", byDefault: 10_000, min: 100, max: 15_000),
            configuration.Setting("Hooks:Failovers", byDefault: true));
        return (options.Url ?? options.VetoUrl) is null || options.Keys is not null
            ? options
            : throw new InvalidSettingException("Hooks:Secret", null, SecretFix);
    }

    /// <summary>Omits secrets and paths, because options are logged and a URL may contain a key.</summary>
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
