using System.Security.Cryptography;
using System.Text;
using Baton.Core.Http.Messages;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// A gateway numbers the offset writes of each client connection. It sends those of one group one at a time, but those of different groups
/// concurrently. So sequences rise only within a group, and each group needs a producer id of its own.
/// </summary>
internal static class GroupStamps
{
    private const int HashBytes = 12;

    /// <summary>The producer id and sequence under which a write of <paramref name="groupId"/> is logged.</summary>
    public static ProducerStamp? For(this ProducerStamp? stamp, string groupId) => stamp is null ? null : stamp with
    {
        Id = $"group-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{stamp.Id};{groupId}")), 0, HashBytes)}",
    };
}
