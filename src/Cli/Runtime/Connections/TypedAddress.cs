using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Runtime.Connections;

/// <summary>The base address of a server, as somebody typed or pasted it.</summary>
internal static class TypedAddress
{
    private const string Api = "api/";

    /// <summary>The address with a slash at its end, and without a query, which may hold a key.</summary>
    /// <param name="source">Where it was typed, for the error.</param>
    /// <param name="text">What was typed.</param>
    /// <exception cref="CannotLookException">It is no HTTP address.</exception>
    public static Uri Parse(string source, string text) =>
        Uri.TryCreate(text.Trim(), UriKind.Absolute, out var address) && address.Scheme is "http" or "https" && address.UserInfo.Length == 0
            ? new Uri(address.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/")
            : throw new CannotLookException(
                SettingText.Line(source, text, "not a valid URL."),
                "Start it with http:// or https://, as in http://127.0.0.1:7071 or https://<app>.azurewebsites.net.");

    /// <summary>A control plane's address without the <c>api/</c> with which its routes begin.</summary>
    public static Uri WithoutApi(Uri address) =>
        address.AbsolutePath.EndsWith($"/{Api}", StringComparison.OrdinalIgnoreCase) ? new Uri(address, "..") : address;
}
