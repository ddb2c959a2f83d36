using System.Security.Cryptography;
using System.Text;

namespace Baton.TestLibrary;

/// <summary>What a receiver does with a signature, by the Standard Webhooks specification and nothing of Baton's own.</summary>
public static class StandardWebhook
{
    public static bool Verifies(string secret, string id, string timestamp, string signatures, string body)
    {
        using var mac = new HMACSHA256(Convert.FromBase64String(secret["whsec_".Length..]));
        var expected = mac.ComputeHash(Encoding.UTF8.GetBytes(string.Join('.', id, timestamp, body)));
        return signatures.Split(' ').Select(s => s.Split(',')).Any(
            s => s[0] == "v1" && CryptographicOperations.FixedTimeEquals(Convert.FromBase64String(s[1]), expected));
    }
}
