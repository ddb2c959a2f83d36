using Baton.Core.Log.Wal;
using Baton.Node.Tests.Harness;
using Baton.Storage.Replicas;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Recovery;

public sealed class ReleasedReplicasTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task The_folders_of_a_released_node_move_into_the_store_and_foreign_ones_stay()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        Write("torn", "", 1, 5, ReplicaScene.Batch(5, "a"));
        Write("torn", "", 2, 6, [.. ReplicaScene.Batch(6, "b"), .. ReplicaScene.Batch(7, "c")[..^3]]);
        Write("empty", $"{TestNode.ClusterId}/{ReplicaScene.Follower}", 0, 9, []);
        Write("of-another-node", "b/other", 1, 1, ReplicaScene.Batch(1, "a"));
        Write("with-notes", "", 1, 1, ReplicaScene.Batch(1, "a"));
        File.WriteAllText(Path.Combine(scene.Folder, "with-notes", "notes"), "somebody's");

        await using var node = await scene.StartFollowerAsync();
        var store = node.Services.GetRequiredService<ReplicaStore>();
        await store.OpenAsync();

        Assert.Equal(
            ["empty 9-8 at 0", "torn 5-6 at 2"],
            store.Logs.Select(log => $"{log.Channel} {log.FirstLsn}-{log.LastLsn} at {log.Last.Term}").Order(StringComparer.Ordinal));
        Assert.Equal(
            ["__blocks 2", "of-another-node 2", "with-notes 3"],
            new DirectoryInfo(scene.Folder).GetDirectories().Select(d => $"{d.Name} {d.GetFiles().Length}").Order(StringComparer.Ordinal));

        void Write(string channel, string owner, long term, long lsn, byte[] batches)
        {
            var folder = Directory.CreateDirectory(Path.Combine(scene.Folder, channel)).FullName;
            byte[] segment = [.. new WalSegmentHeader(channel, term, lsn, DateTimeOffset.UnixEpoch).Encode(), .. batches];
            File.WriteAllText(Path.Combine(folder, "lock"), owner);
            File.WriteAllBytes(Path.Combine(folder, $"{term:D10}-{lsn:D20}.seg"), segment);
        }
    }
}
