using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>Damage to a log in storage.</summary>
internal static class LogDamage
{
    /// <summary>No node keeps a flushed record in memory.</summary>
    public static string[] Settings => ["Node:MaxRecentBytes=0"];

    /// <summary>Leaves each record of a region, by default a, in its channel's own log, and in no journal.</summary>
    public static async Task FlushJournalsAsync(this TestCluster cluster, Region? region = null)
    {
        foreach (var journal in (region ?? cluster.A).Nodes.Select(node => node.Service<NodeJournal>().Current).OfType<Journal>())
        {
            await Task.WhenAll(journal.Writers.Select(writer => writer.FlushAsync(default)));
            await journal.CheckpointAsync(rolls: true);
        }
    }

    /// <summary>Kills a region, deletes the segments in some folders, such as <c>__journals</c>, and lets it restart.</summary>
    public static async Task CrashAndLoseAsync(this Region region, params string[] folders)
    {
        var start = region.LoseUntilReleased();
        var blobs = region.Storage.Account.Blobs("wal");
        foreach (var folder in folders)
        {
            var lost = blobs.Select(blob => blob.Key).Where(name => name.StartsWith($"{folder}/", StringComparison.Ordinal)).ToList();
            Assert.NotEmpty(lost);
            lost.ForEach(name => blobs.Remove(name));
        }

        start();
        await region.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
    }

    /// <summary>Flips a bit of a message in the first segment of a channel of region a.</summary>
    /// <remarks>A journal's name may stand for the channel.</remarks>
    public static void DamageMessage(this TestCluster cluster, string channel, string text) =>
        Assert.NotNull(cluster.A.Storage.DamageLog(new WalSegment(1, 1).BlobName(channel), text));
}
