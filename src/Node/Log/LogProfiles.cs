using Baton.Core.Cluster;
using Baton.Storage.Wal;

namespace Baton.Node.Log;

/// <summary>What storage must know of each kind of channel.</summary>
internal static class LogProfiles
{
    /// <summary>Every node has the metadata in memory, groups and transactions wait for it, and its history is restorable.</summary>
    public static LogProfile Metadata { get; } = new() { HasTail = true, HasPriority = true, KeepsSnapshots = true };

    public static LogProfile Of(string channel) => MetadataChannel.Is(channel) ? Metadata : LogProfile.Default;
}
