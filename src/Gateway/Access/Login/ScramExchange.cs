using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;

namespace Baton.Gateway.Access.Login;

/// <summary>The two steps by which a client proves that it knows a password, and the server that it has its verifier (RFC 5802).</summary>
internal sealed class ScramExchange
{
    private const int NonceBytes = 18;

    private readonly string _nonce;
    private string _soFar;

    private ScramExchange(string user, string nonce, string first) => (User, _nonce, _soFar) = (user, nonce, first);

    /// <summary>The name that the client gave, unescaped.</summary>
    public string User { get; }

    /// <summary>Reads the client's first message; null if it is malformed, or asks to act as another user.</summary>
    public static ScramExchange? Begin(ReadOnlySpan<byte> first)
    {
        // The fields are: channel binding, the authorization id, and the part that the proof covers.
        if (Encoding.UTF8.GetString(first).Split(',', 3) is not [_, var actAs, var bare]
            || Field(bare, 'r') is not { Length: > 0 } nonce
            || Field(bare, 'n') is not { } name
            || (actAs is not ("" or "a=") && actAs != $"a={name}"))
        {
            return null;
        }

        var user = name.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        return new ScramExchange(user, nonce + Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes)), bare);
    }

    /// <summary>The server's first message.</summary>
    public byte[] Challenge(string salt, int iterations)
    {
        var challenge = $"r={_nonce},s={salt},i={iterations}";
        _soFar += $",{challenge}";
        return Encoding.UTF8.GetBytes(challenge);
    }

    /// <summary>The keys of the password that the client has proved, and the server's last message; null if it has proved none.</summary>
    public (ScramKeys Keys, byte[] Response)? End(ReadOnlySpan<byte> last, ScramVerifier verifier)
    {
        var text = Encoding.UTF8.GetString(last);
        var end = text.LastIndexOf(",p=", StringComparison.Ordinal);
        var proof = new byte[Convert.FromBase64String(verifier.Current.StoredKey).Length];

        // librdkafka before 2.6.1, such as Debian's kcat has it, puts its own part before the whole once more.
        if (end < 0 || Field(text, 'r')?.EndsWith(_nonce, StringComparison.Ordinal) != true
            || !Convert.TryFromBase64String(text[(end + 3)..], proof, out var length) || length != proof.Length)
        {
            return null;
        }

        var (hash, all) = (ScramVerifier.HashOf(verifier.Mechanism), Encoding.UTF8.GetBytes($"{_soFar},{text[..end]}"));
        var (isCurrent, isPrevious) = (Proves(verifier.Current), verifier.Previous is { } previous && Proves(previous));
        if ((isCurrent ? verifier.Current : isPrevious ? verifier.Previous : null) is not { } proved)
        {
            return null;
        }

        var signature = CryptographicOperations.HmacData(hash, Convert.FromBase64String(proved.ServerKey), all);
        return (proved, Encoding.UTF8.GetBytes($"v={Convert.ToBase64String(signature)}"));

        bool Proves(ScramKeys keys)
        {
            var storedKey = Convert.FromBase64String(keys.StoredKey);
            var clientKey = CryptographicOperations.HmacData(hash, storedKey, all);
            for (var i = 0; i < proof.Length; i++)
            {
                clientKey[i] ^= proof[i];
            }

            return CryptographicOperations.FixedTimeEquals(CryptographicOperations.HashData(hash, clientKey), storedKey);
        }
    }

    private static string? Field(string text, char name) =>
        Array.Find(text.Split(','), f => f.Length > 1 && f[0] == name && f[1] == '=')?[2..];
}
