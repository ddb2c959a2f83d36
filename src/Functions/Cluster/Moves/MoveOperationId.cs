using System.Security.Cryptography;
using System.Text;
using Baton.Core.Metadata;

namespace Baton.Functions.Cluster.Moves;

/// <summary>Equal requests get the same operation id, so a repeat joins the running operation, or runs the finished one again.</summary>
internal static class MoveOperationId
{
    private const int ReadableLength = 24;

    /// <summary><c>move-{channel}-{fingerprint}</c>.</summary>
    public static string OfMove(string channel, string to) => Create("move", KafkaText.WithoutHash(channel), $"{channel}\n{to}");

    /// <summary><c>remove-node-{node}-{fingerprint}</c>.</summary>
    public static string OfRemoval(string nodeId) => Create("remove-node", nodeId, nodeId);

    /// <summary><c>drain-node-{node}-{fingerprint}</c>.</summary>
    public static string OfDrain(string nodeId) => Create("drain-node", nodeId, nodeId);

    // An id is limited to 63 characters, and the name alone may have as many.
    private static string Create(string kind, string name, string request)
    {
        var fingerprint = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(request)))[..16];
        return $"{kind}-{(name.Length <= ReadableLength ? name : name[..ReadableLength])}-{fingerprint}";
    }
}
