using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Mirroring;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>Both clusters have offsets 1 to 5 of a topic. Only the primary has 6 and 7, so the cut stands still.</summary>
public sealed class FirstCommitTests
{
    private const string Topic = "signups";

    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(3);

    [Theory, Tier(Tier.Nightly)]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData(" --keep-all", false)]
    public Task A_group_whose_first_commit_is_lost_starts_at_the_logs_start(string flag, bool restarts) => RunAsync(async cluster =>
    {
        await ConsumeAsync(cluster, "Classic", from: 2, joins: true);
        await ConsumeAsync(cluster, "modern", from: 3, joins: true, isModern: true);
        await ConsumeAsync(cluster, "assigner", from: 4);
        await ConsumeAsync(cluster, "exact", from: 5, isTransactional: true);
        await ConsumeAsync(cluster, "beyond", from: 7);
        await ConsumeAsync(cluster, "unknown", from: null);
        await ConsumeAsync(cluster, "deleted", from: 2);
        await cluster.ExpectAsync("groups delete deleted --yes -c a");
        await cluster.ExpectAsync($"groups reset placed --topic {Topic} --to-offset 3 --yes -c a");
        await (restarts ? cluster.B.Nodes[0].RestartAsync() : Task.CompletedTask);
        await cluster.AdvanceAsync(AWhile);

        await PromoteAsync(cluster, flag);

        string[] groups = ["Classic", "modern", "assigner", "exact", "beyond", "unknown", "deleted", "placed"];
        Assert.Equal("1 1 1 1 1 1 -1 1", string.Join(' ', await Task.WhenAll(groups.Select(group => OffsetAtBAsync(cluster, group)))));
    });

    [Fact]
    public Task A_group_that_has_read_and_never_committed_gets_no_offset() => RunAsync(async cluster =>
    {
        await ConsumeAsync(cluster, "cache", from: 4, joins: true, commits: false);
        await cluster.AdvanceAsync(AWhile);

        await PromoteAsync(cluster, "");

        Assert.Equal(-1, await OffsetAtBAsync(cluster, "cache"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_first_commit_while_the_link_was_down_still_arrives() => RunAsync(async cluster =>
    {
        var resume = await SyncTopicsTests.StallAsync(cluster.A, SyncTopicsTests.Metadata);
        await ConsumeAsync(cluster, "welcome", from: 3, joins: true);
        resume();
        await cluster.AdvanceAsync(AWhile);

        await PromoteAsync(cluster, "");

        Assert.Equal(1, await OffsetAtBAsync(cluster, "welcome"));
    });

    /// <summary>Reads from an offset, and commits the end. Without one, it only commits.</summary>
    private static async Task ConsumeAsync(
        TestCluster cluster,
        string group,
        long? from,
        bool joins = false,
        bool isModern = false,
        bool isTransactional = false,
        bool commits = true)
    {
        var client = new KafkaClient(cluster, group, new() { PinnedTo = cluster.A, UsesConsumerProtocol = isModern });
        var (member, consumer) = (new GroupMember(client, group, Topic), new Consumer(client));
        var partitions = joins ? await member.JoinAsync() : [.. Partition.Of(await client.RetryAsync(() => client.TopicAsync(Topic)))];
        if (from is { } start)
        {
            await member.FetchOffsetsAsync(partitions);
            await consumer.OffsetAtAsync(await client.LeaderAsync(Topic, 0), partitions[0], -1);
            consumer.Positions[partitions[0]] = start;
            await consumer.PollAsync(partitions, TimeSpan.Zero);
        }

        if (isTransactional)
        {
            var producer = await TransactionalProducer.InitAsync(client, group);
            await producer.SendOffsetsAsync(member.Metadata, Topic, new TxnOffsetCommitPartition(0, 8));
            await producer.EndAsync(commits: true);
        }
        else if (commits)
        {
            Assert.Equal(KafkaError.None, await member.CommitAsync(0, 8));
        }
    }

    private static Task<string> PromoteAsync(TestCluster cluster, string flag)
    {
        cluster.A.KillForNow();
        return cluster.Operator.InsistAsync($"promote --force --primary-timeout 1 --yes -c b{flag}");
    }

    private static async Task<long> OffsetAtBAsync(TestCluster cluster, string group)
    {
        var client = new KafkaClient(cluster, $"{group}-at-b", new() { PinnedTo = cluster.B });
        return (await new GroupMember(client, group, Topic).FetchCommitsAsync([0]))[0].Offset;
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, a) = (pair.Cluster, pair.Primary);
        await a.RunAsync(new CreateTopic(Topic, 1));
        await a.AppendAsync($"{Topic}-0", "0", "1", "2", "3", "4", "5");
        await a.CallAsync<DeletedMessages>(cluster.A.Nodes[0].Host, $"channels/{Topic}-0/messages/delete", new DeleteMessagesRequest(2));
        await cluster.Operator.InsistAsync("verify a b");
        await SyncTopicsTests.StallAsync(cluster.A, SyncTopicsTests.Records);
        await a.AppendAsync($"{Topic}-0", "6", "7");
        await test(cluster);
    });
}
