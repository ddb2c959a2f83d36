using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Core.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Groups and transactions while a large group changes, or while the journal is slow.</summary>
public sealed class BusyCoordinatorTests
{
    private const string Markers = "POST /transactions/partitions";

    private static readonly ConsumerGroupHeartbeatRequest Join = new("g", "m", 0, null, null, 60_000, ["t"], null, null, []);
    private static readonly JoinGroupRequest ClassicJoin = new("g", 45_000, 60_000, "", "pod", "other", [new("range", new byte[1])]);
    private static readonly OffsetCommitRequest Commit = new("g", -1, "", null, -1, [new("t", [new(0, 1)])]);

    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public Task Joins_of_a_large_group_share_writes_and_get_their_targets_afterwards(bool failsOver) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.CreateTopicAsync("late");
        var clients = await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => s.ConnectAsync()));
        var began = s.Cluster.Now;

        Every.Item(await Task.WhenAll(clients.Select((client, i) => client.ErrorsAsync(Join with { MemberId = $"m{i}" }))), Assert.Empty);
        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 0, 0.3);
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(400));
        var last = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join with { SubscribedTopicNames = ["late"] });
        Assert.Empty(last.Assignment!.TopicPartitions);
        Assert.Equal("Assigning", await StateAsync(s));
        if (failsOver)
        {
            s.Node.Kill(downtime: TimeSpan.FromSeconds(1));
            await s.Node.UntilStartedAsync();
        }

        await s.Cluster.EventuallyAsync("the group is assigned", async () => await StateAsync(s) == "Reconciling");
        var next = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(new ConsumerGroupHeartbeatRequest("g", "m", last.MemberEpoch));
        Assert.Single(next.Assignment!.TopicPartitions);
        Array.ForEach(clients, client => client.Dispose());
    });

    [Fact]
    public Task A_member_joins_and_commits_although_each_write_takes_longer_than_its_session() => KafkaScenario.RunAsync(
        ["Metadata:ConsumerSessionTimeoutMs=6000"],
        async s =>
        {
            await s.CreateTopicAsync("t");

            StallJournal(s);
            var joined = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join);
            Assert.Equal(KafkaError.None, joined.Error);
            StallJournal(s);
            Assert.Empty(await s.Client.ErrorsAsync(Commit with { MemberId = "m", Generation = joined.MemberEpoch }));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            Assert.Empty(await s.Client.ErrorsAsync(new ConsumerGroupHeartbeatRequest("g", "m", joined.MemberEpoch)));
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(null, KafkaError.None)]
    [ExtraData(45_000, KafkaError.None)]
    [InlineData(6_000, KafkaError.CoordinatorLoadInProgress)]
    public Task A_commit_waits_for_a_slow_journal_unless_that_would_end_a_classic_session(int? sessionMs, KafkaError error) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("t");
            var commit = Commit;
            if (sessionMs is { } timeoutMs)
            {
                var joined = await s.Client.CallAsync<JoinGroupResponse>(ClassicJoin with { SessionTimeoutMs = timeoutMs });
                await s.Client.ErrorsAsync(new SyncGroupRequest("g", joined.Generation, joined.MemberId, "pod", null, null, []));
                commit = Commit with { MemberId = joined.MemberId, Generation = joined.Generation };
            }

            StallJournal(s);

            Assert.Equal(error, (await s.Client.ErrorsAsync(commit)).SingleOrDefault());
        });

    [Fact]
    public Task A_commit_behind_its_members_queued_removal_is_rejected_in_one_attempt() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        using var other = await s.ConnectAsync();
        await other.ErrorsAsync(Join with { MemberId = "stays" });
        var joined = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join);
        var attempts = Tap.Watch(s.Node, "POST /groups/commit");
        StallJournal(s, seconds: 1.5);
        var leave = other.ErrorsAsync(new ConsumerGroupHeartbeatRequest("g", "m", -1));
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));

        var errors = await s.Client.ErrorsAsync(Commit with { MemberId = "m", Generation = joined.MemberEpoch });

        Assert.Equal((KafkaError.UnknownMemberId, 1), (errors.Single(), attempts.Count));
        Assert.Empty(await leave);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_slow_leader_gets_a_marker_once_and_its_successor_gets_it_without_that_wait(bool moves) => KafkaScenario.RunAsync(
        KafkaScenario.Smallest with { Nodes = 2, Settings = ["Placement:AutoRebalance=false"] },
        async s =>
        {
            await s.CreateTopicAsync("t");
            var coordinator = await s.Http.LeaderAsync(MetadataChannel.Name);
            var slow = s.Cluster.A.OtherThan(coordinator);
            await s.LeadAsync("t-0", slow);
            var app = await TransactionSteps.BeginAsync(s.Client, 0);
            var backlog = Task.Delay(TimeSpan.FromSeconds(15), s.Cluster.Test);
            var calls = Tap.Intercept(slow, Markers, ResponseFaults.DelayUntil(backlog));

            await TransactionSteps.SucceedAsync(s.Client, app.Produce(0, 0), app.Commit);
            if (moves)
            {
                await s.LeadAsync("t-0", coordinator);
            }

            await s.Cluster.EventuallyAsync("the next transaction begins", async () => await s.Client.ErrorsAsync(app.Add(0)) is []);
            Assert.Equal((1, !moves), (calls.Count, backlog.IsCompleted));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Under_RPO_0_a_group_forms_in_one_rebalance_although_the_secondary_is_slow() => TestCluster.RunAsync(
        KafkaScenario.Smallest with { Regions = 2 },
        async cluster =>
        {
            await cluster.Operator.InsistAsync("topics create t -c a");
            await cluster.Pair.AttachAsync();
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            using var client = await cluster.ConnectAsync(cluster.A);
            var joined = await client.CallAsync<JoinGroupResponse>(ClassicJoin);

            cluster.B.Pause(TimeSpan.FromSeconds(3));

            Assert.Empty(await client.ErrorsAsync(new SyncGroupRequest("g", joined.Generation, joined.MemberId, "pod", null, null, [])));
        });

    private static void StallJournal(KafkaScenario s, double seconds = 8)
    {
        var backlog = Task.Delay(TimeSpan.FromSeconds(seconds), s.Cluster.Test);
        s.Cluster.A.Storage.Before =
            request => request.RequestUri!.Query.Contains("appendblock", StringComparison.Ordinal) ? backlog : Task.CompletedTask;
    }

    private static async Task<string> StateAsync(KafkaScenario s) =>
        (await s.Client.CallAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest(["g"]))).Groups[0].State;
}
