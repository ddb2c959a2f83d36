using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;

namespace Baton.Cli.Kafka;

/// <summary>The client's side of one SCRAM exchange (RFC 5802). Like Kafka, it does not normalize the password.</summary>
internal sealed class ScramClient(ScramMechanism mechanism, string user, string nonce, bool isDelegationToken = false)
{
    private const string NoChannelBinding = "n,,";

    /// <summary>Bounds the work that a server can ask for.</summary>
    private const int MaxIterations = 1_000_000;

    private string? _signature;

    public string First => NoChannelBinding + Bare;

    private string Bare => $"n={EscapedUser},r={nonce}{(isDelegationToken ? ",tokenauth=true" : "")}";

    private string EscapedUser => user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);

    public static string NewNonce() => RandomNumberGenerator.GetHexString(48);

    /// <summary>The last message; null if the challenge is malformed, is for another nonce, or has too few iterations.</summary>
    public string? Prove(string challenge, string password)
    {
        if (challenge.Split(',') is not [['r', '=', .. var nonces], ['s', '=', .. var salt], ['i', '=', .. var count], ..]
            || !nonces.StartsWith(nonce, StringComparison.Ordinal)
            || !Base64.IsValid(salt)
            || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            || iterations is < ScramVerifier.MinIterations or > MaxIterations)
        {
            return null;
        }

        var hash = ScramVerifier.HashOf(mechanism);
        var salted = ScramVerifier.Salted(mechanism, Encoding.UTF8.GetBytes(password), Convert.FromBase64String(salt), iterations);
        var keys = ScramKeys.OfSalted(mechanism, salted);
        var withoutProof = $"c={Convert.ToBase64String(Encoding.UTF8.GetBytes(NoChannelBinding))},r={nonces}";
        var all = Encoding.UTF8.GetBytes($"{Bare},{challenge},{withoutProof}");

        var proof = CryptographicOperations.HmacData(hash, Convert.FromBase64String(keys.StoredKey), all);
        var clientKey = CryptographicOperations.HmacData(hash, salted, "Client Key"u8);
        for (var i = 0; i < proof.Length; i++)
        {
            proof[i] ^= clientKey[i];
        }

        _signature = $"v={Convert.ToBase64String(CryptographicOperations.HmacData(hash, Convert.FromBase64String(keys.ServerKey), all))}";
        return $"{withoutProof},p={Convert.ToBase64String(proof)}";
    }

    /// <summary>Whether the server's last message proves that it has the password's verifier.</summary>
    public bool IsSigned(string last) => last.Split(',')[0] == _signature;
}
