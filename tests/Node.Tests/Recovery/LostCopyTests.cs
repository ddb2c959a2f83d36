using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Node.Tests.Harness;
using Baton.Storage.Disks;

namespace Baton.Node.Tests.Recovery;

/// <summary>What becomes of a copy whose files somebody takes away, changes, or makes unusable while its node runs.</summary>
public sealed class LostCopyTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string)[] ManyFiles = [("Replicas:SegmentBytes", "1")];

    [Theory]
    [ExtraData("first file", false)]
    [ExtraData("last file", true)]
    [ExtraData("all but the lock", false)]
    [ExtraData("cut", false)]
    [ExtraData("cut", true)]
    [ExtraData("changed", false)]
    [InlineData("changed", true)]
    public Task A_copy_that_has_lost_records_fetches_them_again(string what, bool written) => FetchesAgainAsync(what, written);

    // Windows lets nobody do this to files that a node has open.
    [Theory, Needs(Tool.Unix)]
    [InlineData("folder", false)]
    [ExtraData("folder", true)]
    [ExtraData("replaced", true)]
    public Task A_copy_whose_files_are_moved_away_or_replaced_fetches_them_again(string what, bool written) =>
        FetchesAgainAsync(what, written);

    private async Task FetchesAgainAsync(string what, bool written)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        await using (var follower = await scene.StartFollowerAsync(what is "first file" or "last file" ? ManyFiles : []))
        {
            var last = 0L;
            for (var i = 0; i < 5; i++)
            {
                last = (await leader.AppendAsync(scene.Channel, $"m{i}", new string('x', 200))).LastLsn;
                await scene.FollowsAsync(follower, last);
            }

            var folder = scene.Folder;
            Spoil(folder, what);
            if (written)
            {
                last = (await leader.AppendAsync(scene.Channel, "behind it")).LastLsn;
            }

            await Eventually.HoldsAsync(() => ReplicaFiles.HoldAsync(folder, scene.Channel, 1, last), "the files hold all again");
            await scene.FollowsAsync(follower, last);
            Assert.Equal((int)last,
                (await TestNode.OkAsync<ReadResponse>(
                    follower.Client.GetAsync($"channels/{scene.Channel}/messages?local=true&from=1"))).Messages.Count);
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_copy_that_cannot_be_written_says_for_how_long_it_does_not_follow_and_goes_on_when_it_can()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        using var disk = new ModelReplicaDisk();
        await using var follower = await scene.StartFollowerWithAsync<IReplicaDisk>(disk);
        var held = (await leader.AppendAsync(scene.Channel, "a")).LastLsn;
        await scene.FollowsAsync(follower, held);
        IReadOnlyList<HeartbeatChannel>? Said() => scene.Plane.Heartbeats.GetValueOrDefault(ReplicaScene.Follower)?.Channels;

        await Eventually.HoldsAsync(() => Said() is [{ State: FollowState.Following, AwayMs: null }], "it follows, and is not away");

        disk.FailsWrites = true;
        var last = (await leader.AppendAsync(scene.Channel, "b")).LastLsn;
        await Eventually.HoldsAsync(
            () => Said() is [{ State: not FollowState.Following, AwayMs: > 1_000, Role: Assignments.Replica }], "it says that it is away");
        disk.FailsWrites = false;

        await scene.FollowsAsync(follower, last);
        await Eventually.HoldsAsync(
            () => scene.Plane.Heartbeats.GetValueOrDefault(ReplicaScene.Follower)?.Channels is [{ AwayMs: null }], "it is back");
    }

    private static void Spoil(string folder, string what)
    {
        var files = ReplicaFiles.In(folder);
        switch (what)
        {
            case "folder":
                // In one step, since the node creates it again.
                Directory.Move(folder, folder + "-gone");
                Directory.Delete(folder + "-gone", recursive: true);
                break;
            case "first file":
                File.Delete(files[0]);
                break;
            case "last file":
                File.Delete(files[^1]);
                break;
            case "all but the lock":
                files.ForEach(File.Delete);
                break;
            case "replaced":
                File.Copy(files[^1], files[^1] + "x");
                File.Move(files[^1] + "x", files[^1], overwrite: true);
                break;
            case "cut":
                using (var file = new FileStream(files[^1], FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
                {
                    file.SetLength(file.Length / 2);
                }

                break;
            default:
                ReplicaFiles.Corrupt(folder, "xxxxxxxx"u8);
                break;
        }
    }
}
