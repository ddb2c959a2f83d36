using Baton.Core.Api;
using Baton.Node.Hosting.Compat;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Replicas;

/// <summary>What a replica makes of what a leader of the first releases says, and of what it does not say.</summary>
public sealed class LeadersWordTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly HttpFeedTap _tap = new();

    [Fact]
    public async Task A_batch_is_on_the_disk_when_it_is_called_durable_and_not_before()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);
        var inFlight = FeedFrame.WithPayload(FeedFrameKind.Batch, ReplicaScene.Batch(2, "b"));
        _tap.Rewrite = (kind, frame) => kind == FeedFrameKind.Durable ? [.. frame, .. inFlight] : frame;
        await using (var follower = await scene.StartFollowerAsync())
        {
            var feed = await _tap.NextAsync();
            Assert.Equal($"?term=1&replica={ReplicaScene.Follower}&mode=sync", feed.Query);
            await leader.AppendAsync(scene.Channel, "a");
            await scene.FollowsAsync(follower, 1);
            await Eventually.HoldsAsync(
                async () => (await leader.StatusAsync(scene.Channel)).Replicas is [{ FlushedLsn: 1 }], "it has told its leader");
            Assert.Equal(1, (await follower.StatusAsync(scene.Channel)).LastLsn);

            // The feed breaks with the second in flight.
            feed.Abort();
            await _tap.NextAsync();
            Assert.Equal(1, (await follower.StatusAsync(scene.Channel)).LastLsn);
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_leader_that_falls_silent_is_given_up_and_asked_again()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);
        _tap.Rewrite = (kind, frame) => kind == FeedFrameKind.Start ? frame : [];
        await using var follower = await scene.StartFollowerAsync(("Follow:SilenceMs", "400"));

        await (await _tap.NextAsync()).ClosedAsync();

        await _tap.NextAsync();
    }

    [Fact]
    public async Task What_was_not_pushed_is_fetched_from_the_storage_when_it_is_durable()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);

        // It hears of the third batch alone, and then that all are durable.
        var frames = 0;
        _tap.Rewrite = (kind, frame) => kind is FeedFrameKind.Batch or FeedFrameKind.Durable && ++frames <= 4 ? [] : frame;
        await using (var follower = await scene.StartFollowerAsync())
        {
            await _tap.NextAsync();
            foreach (var text in new[] { "a", "b", "c" })
            {
                await leader.AppendAsync(scene.Channel, text);
            }

            await scene.FollowsAsync(follower, 3);
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_leader_that_calls_durable_what_the_storage_does_not_have_is_left()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);
        _tap.Rewrite = (kind, frame) => kind == FeedFrameKind.Idle ? FeedFrame.Of(FeedFrameKind.Durable, 7) : frame;
        await using var follower = await scene.StartFollowerAsync();

        await (await _tap.NextAsync()).ClosedAsync();

        Assert.Equal(0, (await follower.StatusAsync(scene.Channel)).LastLsn);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(2, 1_000_000_000)]
    [ExtraData(3, 7)]
    [ExtraData(1, 24)]
    public async Task A_stream_that_is_none_is_left(byte kind, int length)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);
        byte[] invalid = [kind, .. BitConverter.GetBytes(length), .. new byte[Math.Min(length, 64)]];
        _tap.Rewrite = (sent, frame) => sent == FeedFrameKind.Start ? [.. frame, .. invalid] : frame;
        await using var follower = await scene.StartFollowerAsync();

        await (await _tap.NextAsync()).ClosedAsync();

        await _tap.NextAsync();
    }

    [Fact]
    public async Task A_batch_that_is_damaged_on_its_way_is_fetched_from_the_storage()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene);
        _tap.Rewrite = (kind, frame) => kind == FeedFrameKind.Batch ? [.. frame[..^1], (byte)(frame[^1] ^ 1)] : frame;
        await using (var follower = await scene.StartFollowerAsync())
        {
            var feed = await _tap.NextAsync();
            await leader.AppendAsync(scene.Channel, "a");
            await feed.ClosedAsync();
            await scene.FollowsAsync(follower, 1);
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_leader_of_another_term_is_not_listened_to()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await LeadAsync(scene, term: 2);
        _tap.Rewrite = (kind, frame) => kind == FeedFrameKind.Start ? FeedFrame.Of(FeedFrameKind.Start, 1, 1, 0) : frame;
        await using var follower = await scene.StartFollowerAsync();
        await (await _tap.NextAsync()).ClosedAsync();
        await scene.IsAsync(follower, FollowState.Disconnected);

        _tap.Rejects = true;
        await Eventually.HoldsAsync(() => _tap.Rejected >= 3, "it asks again, a leader may be about to open");

        (_tap.Rewrite, _tap.Rejects) = ((_, frame) => frame, false);
        await scene.FollowsAsync(follower, 0);
    }

    private async Task<TestNode> LeadAsync(ReplicaScene scene, long term = 1)
    {
        var leader = await scene.LeadAsReleasedAsync(_tap, term);
        scene.AssignFollower();
        return leader;
    }
}
