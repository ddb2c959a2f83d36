using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Baton.Core.Cluster.Hooks;

/// <summary>
/// The secrets that webhooks are signed with, as the Standard Webhooks specification says. While a secret is being changed there are two,
/// and both sign.
/// </summary>
public sealed class HookKeys
{
    private const string Prefix = "whsec_";
    private const int LeastBytes = 24;
    private const int MostBytes = 64;

    private readonly byte[][] _keys;

    private HookKeys(byte[][] keys) => _keys = keys;

    /// <summary>Reads secrets that stand one behind the other, with spaces between them.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out HookKeys? keys)
    {
        ArgumentNullException.ThrowIfNull(text);
        var read = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(KeyOf).ToArray();
        keys = read.Length > 0 && read.All(k => k is { Length: >= LeastBytes and <= MostBytes }) ? new HookKeys(read!) : null;
        return keys is not null;
    }

    /// <summary>The header <c>webhook-signature</c>: a signature by each secret.</summary>
    /// <param name="id">The header <c>webhook-id</c>.</param>
    /// <param name="timestamp">The header <c>webhook-timestamp</c>.</param>
    /// <param name="body">The body, byte by byte as it is sent.</param>
    public string Sign(string id, long timestamp, ReadOnlySpan<byte> body)
    {
        byte[] signed = [.. Encoding.UTF8.GetBytes($"{id}.{timestamp}."), .. body];
        return string.Join(' ', _keys.Select(key => $"v1,{Convert.ToBase64String(HMACSHA256.HashData(key, signed))}"));
    }

    private static byte[]? KeyOf(string secret)
    {
        var bytes = new byte[MostBytes + 2];
        return secret.StartsWith(Prefix, StringComparison.Ordinal)
            && Convert.TryFromBase64String(secret[Prefix.Length..], bytes, out var length)
            ? bytes[..length]
            : null;
    }
}
