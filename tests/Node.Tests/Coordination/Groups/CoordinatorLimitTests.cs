using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Metadata.Store;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Node.Tests.Coordination.Groups.CoordinatorScene;

namespace Baton.Node.Tests.Coordination.Groups;

public sealed class CoordinatorLimitTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_commit_above_a_limit_gets_a_permanent_error()
    {
        await using var a = await StartAsync(fixture, 1);
        await a.CreateTopicsAsync(21);
        var above = Commit(MetadataLimits.MaxOffsetsPerGroup + 1, 2);

        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(MetadataLimits.MaxOffsetsPerGroup, 1)));
        Assert.Equal(KafkaError.InvalidCommitOffsetSize, await a.CommitAsync(above with { Topics = [above.Topics[^1]] }));
        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(1, 1, new string('m', 4_096))));
        Assert.Equal(KafkaError.OffsetMetadataTooLarge, await a.CommitAsync(Commit(1, 2, new string('m', 4_097))));

        Assert.Equal((MetadataLimits.MaxOffsetsPerGroup, 0), (a.CountAt(1), a.CountAt(2)));
        await AssertReportedAsync(a, GroupCaps.OffsetsPerGroup, GroupCaps.OffsetMetadata);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_member_above_a_limit_gets_a_permanent_error_and_status_names_its_group()
    {
        await using var a = await StartAsync(fixture, 1, ("Metadata:GroupMaxSize", "1"));
        var noise = new byte[3_080_000];
        new Random(1).NextBytes(noise);

        Assert.Equal(KafkaError.InvalidSessionTimeout, (await a.JoinAsync(Join() with { SessionTimeoutMs = 1_800_001 })).Error);
        var member = await a.JoinAsync(Join() with { SessionTimeoutMs = 1_800_000 });
        Assert.Equal(KafkaError.None, (await a.SyncAsync(member, [new(member.MemberId, noise.AsMemory(10_000))])).Error);
        Assert.Equal(KafkaError.GroupMaxSizeReached, (await a.JoinAsync(Join())).Error);
        member = await a.JoinAsync(Join(member.MemberId));
        Assert.Equal(KafkaError.GroupMaxSizeReached, (await a.SyncAsync(member, [new(member.MemberId, noise)])).Error);

        var problem = Assert.Single(a.Problems, p => p.Kind == ServiceProblem.Group);
        Assert.Equal((Group, MetadataBatches.WriteBytes.Fix), (problem.Subject, problem.Fix));
        Assert.Equal(1, (await CatalogueScene.ReadAsync(a.Cluster.Leader, "topics")).Broker?.GroupMaxSize);
        await AssertReportedAsync(a, GroupCaps.SessionTimeout, GroupCaps.Members(1), MetadataBatches.WriteBytes);
    }

    [Fact]
    public async Task A_producer_above_a_limit_gets_a_permanent_error()
    {
        await using var a = await StartAsync(fixture, 1);
        await a.CreateTopicsAsync(6);

        var producer = await (a.Client with { Id = new string('x', 1_024) }).InitAsync(7_200_000);
        Assert.Equal(KafkaError.InvalidRequest, (await (a.Client with { Id = new string('x', 1_025) }).TryInitAsync(1)).Error);
        Assert.Equal(KafkaError.InvalidTransactionTimeout, (await a.Client.TryInitAsync(7_200_001)).Error);
        Assert.Equal((KafkaError.None, KafkaError.PolicyViolation), (await AddAsync(5_000), await AddAsync(5_001)));

        await AssertReportedAsync(a, TransactionCaps.IdLength, TransactionCaps.Timeout(7_200_000), TransactionCaps.Partitions);

        async Task<KafkaError> AddAsync(int count)
        {
            var topics = Commit(count, 0).Topics.Select(t => new TopicPartitions(t.Name, [.. t.Partitions.Select(p => p.Index)]));
            var response = await producer.CallAsync<AddPartitionsToTxnResponse>(
                $"transactions/add-partitions?version={await producer.VersionAsync()}",
                new AddPartitionsToTxnRequest(producer.Id, producer.ProducerId, producer.Epoch, [.. topics]));
            return response.Topics[0].Partitions[0].Error;
        }
    }

    [Theory]
    [InlineData("2147483647", 1)]
    [InlineData("60", 0)]
    public async Task Idle_ids_expire_and_offsets_only_if_a_retention_is_set(string minutes, int offsetsLeft)
    {
        await using var a = await StartAsync(
            fixture, 1, ("Metadata:OffsetsRetentionMinutes", minutes), ("Metadata:TransactionalIdExpirationMs", "3600000"));
        await a.CreateTopicsAsync(1);
        await a.Client.InitAsync();
        await a.CommitAsync(Commit(1, 7));
        var member = await a.JoinAsync(Join());

        Assert.Equal((1, 1), await SweepAfterAsync(TimeSpan.FromMinutes(30)));
        Assert.Equal((0, 1), await SweepAfterAsync(TimeSpan.FromDays(1)));
        await a.SyncAsync(member);
        await a.Client.CallAsync<LeaveGroupResponse>("groups/leave", new LeaveGroupRequest(Group, "", [new(member.MemberId, null)]));
        await Eventually.HoldsAsync(() => !a.Coordinator.Sessions.IsInUse(KafkaNames.GroupOf(Group)), "the group is empty");
        Assert.Equal((0, 1), await SweepAfterAsync(TimeSpan.FromMinutes(30)));
        Assert.Equal((0, offsetsLeft), await SweepAfterAsync(TimeSpan.FromDays(365)));

        async Task<(int Ids, int Offsets)> SweepAfterAsync(TimeSpan idle)
        {
            a.Time.Skew += idle;
            await a.Coordinator.SweepAsync();
            return (a.State.Transactions.Producers.Count, a.CountAt(7));
        }
    }

    [Fact]
    public async Task Members_that_never_reach_the_new_coordinator_expire()
    {
        await using var a = await StartAsync(fixture, 1);
        var gone = new KeptMember("m", null, "c", "h", SessionTimeoutMs: 1, 1, [new("range", [])], []);
        await a.Coordinator.StoreAsync([new SetGroupMembership("g", "g", new(1, "consumer", "range", "m", [gone]))]);
        await a.Coordinator.SweepAsync();

        await a.Time.PauseAsync(TimeSpan.FromMinutes(10));
        await a.Coordinator.SweepAsync();

        await Eventually.HoldsAsync(() => a.State.Groups["g"].Members.IsEmpty, "the member has expired");
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Status_warns_of_many_recent_groups_and_at_the_limit_newcomers_are_rejected_for_a_week()
    {
        await using var a = await StartAsync(fixture, 1, ("Node:SnapshotEveryRecords", "1000000"));
        await a.CreateTopicsAsync(1);
        await AddGroupsUntilAsync(79_000);
        Assert.Empty(await SweepAsync());
        await AddGroupsUntilAsync(80_000);
        Assert.Equal([(ServiceProblem.Capacity, GroupCaps.Groups.Fix)], await SweepAsync());
        await AddGroupsUntilAsync(MetadataLimits.MaxGroups);
        a.Time.Skew += TimeSpan.FromDays(6);

        Assert.Equal(KafkaError.PolicyViolation, await a.CommitAsync(Commit(1, 1)));
        var member = await a.JoinAsync(Join());
        Assert.Equal(KafkaError.PolicyViolation, (await a.SyncAsync(member)).Error);
        Assert.Equal(KafkaError.PolicyViolation, (await a.JoinAsync(Join())).Error);
        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(1, 1) with { GroupId = "pod-0" }));
        Assert.Equal([(ServiceProblem.Limit, GroupCaps.Groups.Fix)], await SweepAsync());
        Assert.Equal(MetadataLimits.MaxGroups, a.State.OffsetCount);
        await AssertReportedAsync(a, GroupCaps.Groups);

        a.Time.Skew += TimeSpan.FromDays(2);
        await a.Time.PauseAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(1, 1) with { GroupId = "new" }));
        Assert.Contains("pod-0", a.State.Groups.Keys);
        Assert.Empty(await SweepAsync());

        async Task AddGroupsUntilAsync(int count)
        {
            var ids = Enumerable.Range(a.State.Groups.Count, count - a.State.Groups.Count).Select(i => $"pod-{i}");
            foreach (var batch in ids.Chunk(5_000))
            {
                await a.Coordinator.StoreAsync(
                    [.. batch.Select(id => new CreateConsumerGroup(id)), .. batch.Select(id => new CommitOffset(id, Topic(0), 0, 1))]);
            }
        }

        async Task<List<(string, string)>> SweepAsync()
        {
            await a.Coordinator.SweepAsync();
            return [.. a.Problems.Where(p => p.Subject == GroupCaps.Groups.Name).Select(p => (p.Kind, p.Fix))];
        }
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Full_tables_evict_once_for_many_new_groups_and_producers_and_the_secondary_follows()
    {
        await using var a = await StartAsync(fixture, 1, ("Cluster:Id", "a"), ("Node:SnapshotEveryRecords", "1000000"));
        await using var b = await StartAsync(fixture, 1, ("Node:SnapshotEveryRecords", "1000000"));
        await a.CreateTopicsAsync(1);
        var first = TransactionIds.Next(0, a.Time.GetUtcNow().AddDays(-1));
        var old = Enumerable.Range(0, 100_000).SelectMany(i => new MetadataCommand[]
        {
            new CreateConsumerGroup($"pod-{i}"), new PutTransactionalProducer(new($"sink-{i}", i, 0, 1) { Version = first + (i * 1_024L) }),
        });
        foreach (var batch in old.Chunk(10_000))
        {
            await a.Coordinator.StoreAsync(batch);
        }

        await a.MirrorToAsync(b);
        await Task.WhenAll(Enumerable.Range(0, 50).Select(async i =>
        {
            await (a.Client with { Id = $"new-{i}" }).InitAsync();
            Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(1, 1) with { GroupId = $"new-{i}" }));
        }));

        await Eventually.HoldsAsync(
            () => b.State is { Groups.Count: 99_050, OffsetCount: 50, Transactions.Producers.Count: 99_050 }, "b has followed");
        Assert.Equal(first + 1_024_000, a.State.Transactions.Producers.Values.Min(p => p.Version));
        Assert.Equal(2, a.Log.Of<IdleEviction>().Count);
        Assert.Contains("evictions_total{table=\"groups\",reason=\"full\"} 1000", await a.MetricsAsync(), StringComparison.Ordinal);
    }

    private static async Task AssertReportedAsync(CoordinatorScene scene, params Limit[] limits)
    {
        var metrics = await scene.MetricsAsync();
        foreach (var limit in limits)
        {
            Assert.Single(scene.Log.Of<LimitMonitor>(), line => line.Contains($"{limit.Name} of {limit.Max}", StringComparison.Ordinal));
            Assert.Contains($"baton_limit_usage_ratio{{limit=\"{limit.Name}\"}} 1", metrics, StringComparison.Ordinal);
        }
    }
}
