using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Recovery;

/// <summary>What following costs in storage calls and connections, and what a failure of one channel or of the link does.</summary>
public sealed class LinkTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    /// <summary>No link times out and no leader counts as unreachable.</summary>
    private static readonly (string, string)[] NoTimeouts =
        [("Follow:SilenceMs", "600000"), ("Follow:RetryDelayMs", "10"), ("Follow:RetryMaxDelayMs", "100")];

    [Fact, Tier(Tier.Gate)]
    public async Task Many_channels_change_leader_with_one_connection_to_each_and_no_storage_call_of_the_follower()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        string[] channels = [scene.Channel, .. Enumerable.Range(0, 19).Select(_ => NodeFixture.NewChannel())];
        var calls = new ChannelCalls();
        await using var first = await StartAsync(scene, "node-1", new ChannelCalls());
        await using var next = await StartAsync(scene, "node-2", new ChannelCalls());
        await using var toFirst = await Relay.StartAsync(ReplicaScene.AddressOf(first));
        await using var toNext = await Relay.StartAsync(ReplicaScene.AddressOf(next));
        await scene.Plane.AdvertiseAsync(first, toFirst.Address);
        await scene.Plane.AdvertiseAsync(next, toNext.Address);
        await LeadAsync(scene, first, channels, 1);
        await AppendAsync(first, channels, "fetched");
        await using (var follower = await StartAsync(scene, ReplicaScene.Follower, calls, ("Replicas:Folder", scene.Folder)))
        {
            Follow(scene, channels);
            await AllAsync(follower, channels, FollowState.Following, 1);
            await AppendAsync(first, channels, "pushed");
            await AllAsync(follower, channels, FollowState.Following, 2);
            Assert.Equal(1, toFirst.Connections);

            toFirst.Cut();
            await AppendAsync(first, channels, "missed at term 1");
            await AllAsync(follower, channels, FollowState.Disconnected, 2);

            // The follower hears of the next leader before that node does.
            (first.Tables.IsDown, next.Tables.IsDown) = (true, true);
            scene.Plane.Assign(next.Id, term: 2, channels);
            await Eventually.HoldsAsync(() => toNext.Connections > 0, "the follower has connected");
            next.Tables.IsDown = false;
            await LeadAsync(scene, next, channels, 2);
            await AppendAsync(next, channels, "at term 2");
            await AllAsync(follower, channels, FollowState.Following, 4);
            await Eventually.HoldsAsync(
                async () => (await next.StatusAsync(scene.Channel)).Replicas is [{ FlushedLsn: 4 }], "the leader has the progress");
        }

        Assert.Equal((0, 1), (calls.Count, toNext.Connections));
        var stored = await scene.StoredAsync();
        Assert.Equal([1L, 1, 1, 2], stored.Select(r => r.Term));
        Assert.Equal(stored, await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_leader_verifies_an_empty_replica_and_one_at_its_own_end_without_a_storage_call()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        string[] channels = [scene.Channel];
        var (firstCalls, nextCalls) = (new ChannelCalls(), new ChannelCalls());
        await using var first = await StartAsync(scene, "node-1", firstCalls);
        await using var next = await StartAsync(scene, "node-2", nextCalls);
        await using var follower = await StartAsync(scene, ReplicaScene.Follower, new ChannelCalls());
        await LeadAsync(scene, first, channels, 1);
        await AssertNoReadAsync(firstCalls, first, term: 1, lsn: 0);
        await AppendAsync(first, channels, "a");
        await scene.FollowsAsync(follower, 1);

        scene.Plane.Unassign(ReplicaScene.Follower);
        first.Tables.IsDown = true;
        await LeadAsync(scene, next, channels, 2);
        await AssertNoReadAsync(nextCalls, next, term: 2, lsn: 1);
        await AppendAsync(next, channels, "b");
        await scene.FollowsAsync(follower, 2);
        await AssertNoReadAsync(nextCalls, next, term: 2, lsn: 2);

        async Task AssertNoReadAsync(ChannelCalls calls, TestNode leader, long term, long lsn)
        {
            scene.Plane.Unassign(ReplicaScene.Follower);
            await Eventually.HoldsAsync(() => scene.Inside(follower) is null, "it follows no more");
            await leader.FlushAsync();
            var before = calls.Reads;
            scene.AssignFollower();
            await Eventually.HoldsAsync(() => scene.Inside(follower)?.KnownTerm == term, "it has the assignment");
            await Eventually.HoldsAsync(async () => (await leader.StatusAsync(scene.Channel)).Replicas is [_], "it has subscribed");
            await scene.FollowsAsync(follower, lsn);
            Assert.Equal(before, calls.Reads);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_rebuild_of_more_than_one_read_makes_no_storage_call_of_the_follower()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        var calls = new ChannelCalls();
        await using var leader = await StartAsync(scene, "node-1", new ChannelCalls());
        await LeadAsync(scene, leader, [scene.Channel], 1);
        for (var i = 0; i < 7; i++)
        {
            await leader.AppendAsync(scene.Channel, new string('x', 900_000));
        }

        scene.AssignFollower();
        await using (var follower = await StartAsync(scene, ReplicaScene.Follower, calls, ("Replicas:Folder", scene.Folder)))
        {
            await scene.FollowsAsync(follower, 7);
            var replica = scene.Inside(follower)!;
            await replica.ConnectAsync(new ReplicaConnectRequest(1, 1), CancellationToken.None);
            var request = new ReplicaRebuildRequest(1, ReplicaRebuildRequest.FullBase, 7, 60_000);
            Assert.True(await replica.RebuildAsync(request, CancellationToken.None) is { Done: true, Bytes: > 7 * 900_000 });
        }

        Assert.Equal(0, calls.Count);
        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task A_replica_waits_for_an_unreachable_leader_without_scanning_its_journal_and_catches_up_afterwards()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        await using var proxy = await Relay.StartAsync(ReplicaScene.AddressOf(leader));
        var calls = new ChannelCalls();
        await scene.Plane.AdvertiseAsync(leader, proxy.Address);
        scene.AssignFollower();
        await using var follower = await StartAsync(
            scene, ReplicaScene.Follower, calls, ("Follow:SilenceMs", "500"), ("Follow:FeedIdleMs", "100"));
        await scene.FollowsAsync(follower, 0);

        proxy.Cut();
        await leader.AppendAsync(scene.Channel, "during the partition");
        var connections = proxy.Connections;
        await Eventually.HoldsAsync(() => proxy.Connections > connections, "it tries the leader again");
        Assert.Equal(0, scene.Inside(follower)!.FlushedLsn);

        proxy.Restore();
        await scene.FollowsAsync(follower, 1);
        Assert.Equal(0, calls.Count);
    }

    [Fact]
    public async Task Messages_writes_and_fsyncs_grow_with_blocks_and_not_with_channels()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        string[] channels = [.. Enumerable.Range(0, 50).Select(_ => NodeFixture.NewChannel())];
        var calls = new ChannelCalls();
        await using var leader = await StartAsync(scene, "node-1", calls, ("Follow:FeedIdleMs", "60000"));
        await using var follower = await StartAsync(scene, ReplicaScene.Follower, new ChannelCalls(), ("Replicas:Fsync", "Always"));
        await LeadAsync(scene, leader, channels, 1);
        Follow(scene, channels);
        await AllAsync(follower, channels, FollowState.Following, 0);

        // Two blocks: one that is held, and one with all that has queued up behind it. The last few appends may miss that.
        calls.HoldsAppends = true;
        var appends = AppendAsync(leader, channels, "a");
        var table = leader.Services.GetRequiredService<ChannelTable>();
        await Eventually.HoldsAsync(() => channels.All(c => table.Led(c).Log.Storage.QueuedBytes > 0), "all are queued");
        calls.Released.SetResult();
        await appends;
        await Eventually.HoldsAsync(() => channels.All(c => table.Led(c).Replicas.Status() is [{ FlushedLsn: 1 }]), "all have reported");

        var replicas = follower.Services.GetRequiredService<ReplicaTable>();
        Every.Item([replicas.Messages, replicas.Store.Writes, replicas.Store.Fsyncs], count => Assert.InRange(count, 1, 5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_leader_serves_a_lagging_consumer_from_its_replica_without_a_blob_read(bool missesTheLastBlock)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        var calls = new ChannelCalls();
        await using var first = await scene.LeadAsync();
        await using var relay = await Relay.StartAsync(ReplicaScene.AddressOf(first));
        await using var next = await StartAsync(scene, ReplicaScene.Follower, calls);
        await scene.Plane.AdvertiseAsync(first, relay.Address);
        scene.AssignFollower();
        await first.AppendAsync(scene.Channel, "a");
        await scene.FollowsAsync(next, (await first.AppendAsync(scene.Channel, "b")).LastLsn);
        await first.FlushAsync();
        await first.CheckpointAsync(rolls: true);
        if (missesTheLastBlock)
        {
            relay.Cut();
            await scene.IsAsync(next, FollowState.Disconnected);
            await first.AppendAsync(scene.Channel, "c");
        }

        var expected = await new TestPartition(() => first, scene.Channel).ConsumeAsync();
        first.Tables.IsDown = true;
        await LeadAsync(scene, next, [scene.Channel], 2);
        var before = calls.Reads;

        Assert.Equal(expected, await new TestPartition(() => next, scene.Channel).ConsumeAsync());
        Assert.Equal(before, calls.Reads);
    }

    [Fact]
    public async Task A_new_leader_does_not_serve_a_replica_that_has_diverged()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var first = await scene.LeadAsync();
        await first.AppendAsync(scene.Channel, "a");
        await first.AppendAsync(scene.Channel, "b");
        await first.FlushAsync();
        await first.CheckpointAsync(rolls: true);
        await scene.ForgeAsync(1, "foreign");
        scene.AssignFollower();
        await using var next = await scene.StartFollowerAsync();
        await scene.IsAsync(next, FollowState.Diverged);

        first.Tables.IsDown = true;
        await LeadAsync(scene, next, [scene.Channel], 2);

        Assert.Equal(["a", "b"], await next.TextsAsync(scene.Channel));
    }

    [Fact]
    public async Task A_channel_whose_log_hangs_at_the_leader_does_not_delay_the_others()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        var hanging = NodeFixture.NewChannel();
        var calls = new ChannelCalls();
        await using var leader = await StartAsync(scene, "node-1", calls, ("Node:MaxRecentBytes", "0"));
        await LeadAsync(scene, leader, [hanging, scene.Channel], 1);
        await AppendAsync(leader, [hanging, scene.Channel], "a");
        await leader.FlushAsync();
        calls.HeldChannel = hanging;
        Follow(scene, [hanging, scene.Channel]);
        await using var follower = await StartAsync(scene, ReplicaScene.Follower, new ChannelCalls());
        await calls.Holding.Task.WaitAsync(TimeSpan.FromSeconds(120), TestMachine.Time);

        await scene.FollowsAsync(follower, (await leader.AppendAsync(scene.Channel, "b")).LastLsn);

        Assert.Equal(0, (await follower.StatusAsync(hanging)).LastLsn);
        calls.Released.SetResult();
        await AllAsync(follower, [hanging], FollowState.Following, 1);
    }

    private static async Task LeadAsync(ReplicaScene scene, TestNode node, string[] channels, long term)
    {
        scene.Plane.Assign(node.Id, term, channels);
        foreach (var channel in channels)
        {
            await node.LeadsAsync(channel, term);
        }
    }

    private static void Follow(ReplicaScene scene, string[] channels) =>
        scene.Plane.AssignReplicas(ReplicaScene.Follower, ReplicaMode.Sync, channels);

    private static Task<AppendResponse[]> AppendAsync(TestNode leader, string[] channels, string text) =>
        Task.WhenAll(channels.Select(c => leader.AppendAsync(c, text)));

    private static Task AllAsync(TestNode follower, string[] channels, FollowState state, long lsn) => Eventually.HoldsAsync(
        () => channels.Select(follower.Services.GetRequiredService<ReplicaTable>().Find).All(r => r?.State == state && r.FlushedLsn == lsn),
        $"every replica is {state} at LSN {lsn}");

    private Task<TestNode> StartAsync(ReplicaScene scene, string id, ChannelCalls calls, params (string, string)[] settings) =>
        TestNode.StartAsync(
            fixture,
            scene.Plane,
            id,
            builder => builder.Services.AddSingleton<ILogInterceptor>(calls),
            [.. NoTimeouts, .. settings]);

    /// <summary>Counts the storage calls for channels and journals, and can hold the reads of one channel.</summary>
    private sealed class ChannelCalls : ILogInterceptor
    {
        private int _count;
        private int _reads;

        public int Count => Volatile.Read(ref _count);

        /// <summary>Reads of segments.</summary>
        public int Reads => Volatile.Read(ref _reads);

        public bool HoldsAppends { get; set; }

        public string? HeldChannel { get; set; }

        public TaskCompletionSource Holding { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            if (call.Target != MetadataChannel.Name)
            {
                Interlocked.Increment(ref _count);
            }

            if (call is { Kind: LogCallKind.Read, IsSegment: true })
            {
                Interlocked.Increment(ref _reads);
                if (HeldChannel is { } held && call.Target.Contains(held, StringComparison.Ordinal))
                {
                    Holding.TrySetResult();
                    await Released.Task.WaitAsync(ct);
                }
            }

            await (HoldsAppends && call.Bytes > 0 ? Released.Task.WaitAsync(ct) : Task.CompletedTask);
            return await send();
        }
    }
}
