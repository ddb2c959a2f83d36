using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Node.Recovery.Feed;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Recovery;

/// <summary>What a subscriber gets from a real leader, and who gets nothing.</summary>
public sealed class FeedTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string)[] FewAttempts = [("Wal:MaxAttempts", "2"), ("Wal:RetryDelayMs", "1")];

    [Theory]
    [InlineData(ReplicaMode.Sync)]
    [InlineData(ReplicaMode.Async)]
    public async Task A_subscriber_gets_the_start_and_then_each_batch(ReplicaMode mode)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        await leader.AppendAsync(scene.Channel, "before");
        using var feed = new Subscriber(leader, scene.Channel, mode: mode);
        Assert.Equal(1, (await feed.NextAsync(FeedEvent.Started)).Lsn);

        await leader.AppendAsync(scene.Channel, "one", "two");

        var batch = WalBatchCodec.Decode((await feed.NextAsync(FeedEvent.Batch)).Batch!.Bytes);
        Assert.Equal((2, 3), (batch.FirstLsn, batch.LastLsn));
        Assert.Equal("one"u8.ToArray(), batch.Records[0].Payload.ToArray());
    }

    [Theory]
    [InlineData(ReplicaMode.Sync)]
    [InlineData(ReplicaMode.Async)]
    public async Task No_subscriber_gets_a_batch_that_never_becomes_durable(ReplicaMode mode)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        var fault = new StorageFault();
        await using var leader = await scene.LeadAsync(1, "node-1", fault, FewAttempts);
        await leader.SaveStateAsync(scene.Channel);
        using var feed = new Subscriber(leader, scene.Channel, mode: mode);
        await feed.NextAsync(FeedEvent.Started);

        fault.Broken = true;
        var append = leader.PostRawAsync($"channels/{scene.Channel}/messages", """{"messages":[{"payload":"YQ=="}]}""");

        await TestNode.ProblemAsync(append, ApiErrorCode.Unavailable);
        await feed.NextAsync(FeedEvent.Ended);
    }

    [Fact]
    public async Task A_subscription_ends_when_the_leader_closes_the_channel()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        using var feed = new Subscriber(leader, scene.Channel);
        await feed.NextAsync(FeedEvent.Started);

        var close = leader.PostAsync($"channels/{scene.Channel}/close", new CloseChannelRequest(1), leader.Control);

        await TestNode.OkAsync<ChannelStatus>(close);
        await feed.NextAsync(FeedEvent.Ended);
    }

    [Fact]
    public async Task A_subscriber_that_does_not_poll_is_dropped_and_nobody_waits_for_it()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync(settings: ("Follow:FeedQueueBytes", "65536"));
        using var slow = new Subscriber(leader, scene.Channel, "slow");
        Assert.Equal("slow", Assert.Single((await leader.StatusAsync(scene.Channel)).Replicas!).NodeId);

        for (var i = 0; i < 5; i++)
        {
            await leader.AppendAsync(scene.Channel, new string('x', 500_000));
        }

        await Eventually.HoldsAsync(async () => (await leader.StatusAsync(scene.Channel)).Replicas is [], "it is dropped");
    }

    [Fact]
    public async Task A_replica_that_was_too_slow_heals_by_itself()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using (var leader = await scene.LeadAsync(settings: ("Follow:FeedQueueBytes", "1024")))
        {
            scene.AssignFollower();
            await using var follower = await scene.StartFollowerAsync();
            await scene.FollowsAsync(follower, 0);
            AppendResponse[] answers = [];
            for (var round = 0; round < 10; round++)
            {
                answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => leader.AppendAsync(scene.Channel, new string('x', 2_000))));
            }

            await scene.FollowsAsync(follower, answers.Max(a => a.LastLsn));
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact]
    public async Task No_more_than_sixteen_follow_and_a_node_that_comes_again_takes_its_own_place()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        var feeds = Enumerable.Range(0, 16).Select(i => new Subscriber(leader, scene.Channel, $"r{i}")).ToList();

        using var tooMany = new Subscriber(leader, scene.Channel, "r16");
        using var again = new Subscriber(leader, scene.Channel, "r3", ReplicaMode.Async);

        Assert.Equal(ApiErrorCode.Overloaded, await tooMany.RefusalAsync());
        await feeds[3].NextAsync(FeedEvent.Started);
        await feeds[3].NextAsync(FeedEvent.Ended);
        var replicas = (await leader.StatusAsync(scene.Channel)).Replicas!;
        Assert.Equal(16, replicas.Count);
        Assert.Equal(ReplicaMode.Async, replicas.Single(r => r.NodeId == "r3").Mode);
        feeds.ForEach(feed => feed.Dispose());
    }

    [Fact]
    public async Task Only_the_leader_of_the_subscribers_term_feeds_it()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();

        using var otherTerm = new Subscriber(leader, scene.Channel, term: 2);
        using var otherChannel = new Subscriber(leader, NodeFixture.NewChannel());

        Assert.Equal(ApiErrorCode.Conflict, await otherTerm.RefusalAsync());
        Assert.Equal(ApiErrorCode.NotLeader, await otherChannel.RefusalAsync());
        Assert.Empty((await leader.StatusAsync(scene.Channel)).Replicas!);
    }

    [Fact]
    public async Task The_leader_shows_its_subscribers_progress()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        await leader.AppendAsync(scene.Channel, "a", "b", "c");
        using var feed = new Subscriber(leader, scene.Channel, "r1");

        feed.Report(2);

        Assert.Equal([new ReplicaStatus("r1", ReplicaMode.Sync, 2, 1)], (await leader.StatusAsync(scene.Channel)).Replicas);
        var metrics = await leader.Client.GetStringAsync("metrics");
        Assert.Contains($"baton_replica_feeds{{channel=\"{scene.Channel}\"}} 1", metrics, StringComparison.Ordinal);
    }

    /// <summary>A session in the leader's process with one subscription, which begins at the log's end.</summary>
    private sealed class Subscriber : IDisposable
    {
        private const long Id = 1;

        private readonly Queue<FeedEntry> _entries = new();
        private readonly FeedSession _session;
        private readonly Task _subscribed;

        public Subscriber(TestNode leader, string channel, string nodeId = "r", ReplicaMode mode = ReplicaMode.Sync, long term = 1)
        {
            var settings = leader.Services.GetRequiredService<IOptions<FollowSettings>>().Value;
            _session = new FeedSession(leader.Services.GetRequiredService<ILeaderLogs>(), nodeId, settings, TestMachine.Time);
            _subscribed = _session.SubscribeAsync(new FeedRequest(Id, channel, term, mode, LastLsn: long.MaxValue), default);
        }

        public async Task<ApiErrorCode> RefusalAsync() => (await Assert.ThrowsAsync<ApiException>(() => _subscribed)).Error.Code;

        /// <summary>The next entry, which must be of this kind.</summary>
        public async Task<FeedEntry> NextAsync(FeedEvent expected)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(120), TestMachine.Time);
            while (_entries.Count == 0)
            {
                (await _session.PollAsync(int.MaxValue, limit.Token)).ForEach(_entries.Enqueue);
            }

            Assert.Equal(expected, _entries.Peek().Event);
            return _entries.Dequeue();
        }

        public void Report(long lsn) => _session.Report([(Id, lsn)]);

        public void Dispose() => _session.Dispose();
    }
}
