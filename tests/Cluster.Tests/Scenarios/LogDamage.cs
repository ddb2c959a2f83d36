using Baton.Cluster.Tests.Clusters;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Scenarios;

/// <summary>Damage to a log in storage.</summary>
internal static class LogDamage
{
    /// <summary>Each append is a block of its channel's own segment, and no node keeps it in memory.</summary>
    public static string[] Settings => ["Node:UseJournal=false", "Node:MaxRecentBytes=0"];

    /// <summary>Flips a bit of a message in the first segment of a channel of region a.</summary>
    /// <remarks>A journal's name may stand for the channel.</remarks>
    public static void DamageMessage(this TestCluster cluster, string channel, string text) =>
        Assert.NotNull(cluster.A.Storage.DamageLog(new WalSegment(1, 1).BlobName(channel), text));
}
