using System.Text;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Platform;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Scenarios;

/// <summary>Damage to a log in storage.</summary>
internal static class LogDamage
{
    /// <summary>Each append is a block of its channel's own segment, and no node keeps it in memory.</summary>
    public static string[] Settings => ["Node:UseJournal=false", "Node:MaxRecentBytes=0"];

    /// <summary>Flips a bit of a message in the first segment of a channel of region a.</summary>
    /// <remarks>A journal's name may stand for the channel.</remarks>
    public static async Task DamageMessageAsync(this TestCluster cluster, string channel, string text)
    {
        var options = new BlobClientOptions();
        StorageService.Connect(options, cluster.Test, cluster.Accounts);
        var blob = new AppendBlobClient(cluster.A.Storage.ConnectionString, "wal", new WalSegment(1, 1).BlobName(channel), options);
        var bytes = (await blob.DownloadContentAsync()).Value.Content.ToArray();
        bytes[bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))] ^= 1;
        await blob.DeleteAsync();
        await blob.CreateAsync();
        using var damaged = new MemoryStream(bytes);
        await blob.AppendBlockAsync(damaged);
    }
}
