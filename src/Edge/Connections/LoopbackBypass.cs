using System.Net;

namespace Baton.Edge.Connections;

/// <summary>
/// A proxy for every address except loopback. .NET would send it those requests too, with their keys, although it cannot reach them.
/// </summary>
public sealed class LoopbackBypass(IWebProxy proxy) : IWebProxy
{
    private static readonly string[] Hosts = ["localhost", "127.0.0.1", "[::1]"];

    /// <inheritdoc/>
    public ICredentials? Credentials
    {
        get => proxy.Credentials;
        set => proxy.Credentials = value;
    }

    /// <summary>Applies to the environment's and the system's proxy, for the whole process. Call it before any client is created.</summary>
    public static void Install()
    {
        HttpClient.DefaultProxy = new LoopbackBypass(HttpClient.DefaultProxy);

        // The Azure SDKs' default transport reads the variables itself. Programs differ in the spelling that they prefer.
        var lower = Environment.GetEnvironmentVariable("no_proxy");
        var upper = Environment.GetEnvironmentVariable("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", AddTo(string.IsNullOrEmpty(lower) ? upper : lower));
        Environment.SetEnvironmentVariable("NO_PROXY", AddTo(string.IsNullOrEmpty(upper) ? lower : upper));
    }

    /// <summary>A value of <c>NO_PROXY</c> with the loopback hosts. Even <c>*</c> needs them, since the SDKs take it for a name.</summary>
    public static string AddTo(string? noProxy)
    {
        var given = noProxy?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        return string.Join(',', given.Union(Hosts, StringComparer.Ordinal));
    }

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) => destination is { IsLoopback: true } ? null : proxy.GetProxy(destination);

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => host is { IsLoopback: true } || proxy.IsBypassed(host);
}
