using System.Text;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Tests.Harness;
using static Baton.Node.Tests.Coordination.Groups.CoordinatorScene;

namespace Baton.Node.Tests.Coordination.Groups;

public sealed class LargeGroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Offsets = 10_000, BlockBytes = 4 * 1024 * 1024;

    [Fact, Tier(Tier.Nightly)]
    public async Task Commits_of_10000_offsets_are_mirrored_and_survive_a_failover_whether_plain_transactional_or_relayed()
    {
        await using var a = await StartAsync(fixture, 2, ("Cluster:Id", "a"));
        await using var b = await StartAsync(fixture, 1);
        await a.MirrorToAsync(b);
        await a.CreateTopicsAsync(10);

        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(Offsets, 1, new string('m', 400))));
        await Eventually.HoldsAsync(() => b.CountAt(1) == Offsets, "b has the commit");

        var producer = await a.Client.InitAsync(timeoutMs: 3_600_000);
        await producer.AddGroupAsync();
        var topics = Commit(Offsets, 2).Topics.Select(
            t => new TxnOffsetCommitTopic(t.Name, [.. t.Partitions.Select(p => new TxnOffsetCommitPartition(p.Index, 2, 0, "AgAAAYz3"))]));
        await producer.CallAsync<TxnOffsetCommitResponse>(
            $"transactions/commit-offsets?version={await producer.VersionAsync()}",
            new TxnOffsetCommitRequest(producer.Id, Group, producer.ProducerId, producer.Epoch, -1, "", null, [.. topics]));
        await a.FailOverAsync();
        Assert.Equal(KafkaError.None, await producer.EndAsync(commit: true));
        await Eventually.HoldsAsync(() => b.CountAt(2) == Offsets, "b has the transaction");

        var member = await a.JoinAsync(Join());
        await a.SyncAsync(member);
        var relayed = Commit(Offsets, 3) with { MemberId = member.MemberId, Generation = member.Generation };
        using var response = await b.Client.PostAsync("groups/commit", relayed);
        Assert.Equal(Offsets, a.CountAt(3));
        Assert.InRange(a.Blocks.Concat(b.Blocks).Max(), BlockBytes / 2, BlockBytes);
    }

    [Fact]
    public async Task An_oversized_commit_is_rejected_as_a_whole_also_in_a_transaction()
    {
        await using var a = await StartAsync(fixture, 1);
        await a.CreateTopicsAsync(1);
        var note = new string('m', MetadataLimits.MaxNoteLength);
        var producer = await a.Client.InitAsync();
        await producer.AddGroupAsync();
        TxnOffsetCommitPartition[] offsets = [.. Enumerable.Range(0, 1_000).Select(p => new TxnOffsetCommitPartition(p, 1, 0, note))];

        var plain = await a.CommitAsync(Commit(1_000, 1, note));
        var pending = await producer.CallAsync<TxnOffsetCommitResponse>(
            $"transactions/commit-offsets?version={await producer.VersionAsync()}",
            new TxnOffsetCommitRequest(producer.Id, Group, producer.ProducerId, producer.Epoch, -1, "", null, [new(Topic(0), offsets)]));
        await producer.EndAsync(commit: true);

        Assert.Equal([KafkaError.InvalidCommitOffsetSize], pending.Topics[0].Partitions.Select(p => p.Error).Append(plain).Distinct());
        Assert.Equal(0, a.CountAt(1));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_largest_group_commits_and_is_reset_and_a_successor_has_its_offsets()
    {
        const int All = MetadataLimits.MaxOffsetsPerGroup;
        await using var a = await StartAsync(fixture, 2);
        await a.CreateTopicsAsync(All / 1_000);
        var note = new string('m', 100);

        Assert.Equal(KafkaError.None, await a.CommitAsync(Commit(All, 1, note)));
        Assert.Equal(All, a.CountAt(1));

        var offsets = Enumerable.Range(0, All).Select(i => new OffsetReset(Topic(i / 1_000), i % 1_000, 2, Metadata: note));
        var reset = new OffsetResetRequest(Group, [.. offsets]);
        await TestNode.OkAsync<OffsetResetResponse>(a.Leader.PostAsync("metadata/reset-offsets", reset));
        await a.FailOverAsync();
        Assert.Equal(All, a.CountAt(2));
    }

    [Fact]
    public async Task A_commit_above_one_block_is_one_append()
    {
        await using var a = await StartAsync(fixture, 1);
        await a.CreateTopicsAsync(2);
        var offsets = Enumerable.Range(0, 2_000).Select(i => new CommitOffset("g", Topic(i / 1_000), i % 1_000, 1, new string('m', 2_000)));

        var written = await a.Coordinator.StoreAsync([new CreateConsumerGroup("g"), .. offsets]);

        Assert.Equal(2_000, written.LastLsn - written.FirstLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_late_retry_of_a_commit_above_one_block_overwrites_nothing()
    {
        await using var a = await StartAsync(fixture, 1);
        await a.CreateTopicsAsync(2);
        var large = Commit(2_000, 1, new string('m', 2_000));

        await a.Leader.HandleAsync(large, new() { Producer = new ProducerStamp("connection", 1) });
        await a.Leader.HandleAsync(Commit(1, 2), new() { Producer = new ProducerStamp("connection", 2) });
        await a.Leader.HandleAsync(large, new() { Producer = new ProducerStamp("connection", 1) });

        Assert.Equal((1_999, 1), (a.CountAt(1), a.CountAt(2)));
        Assert.InRange(a.Blocks.Max(), BlockBytes / 2, BlockBytes);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_group_of_500_members_on_200_topics_is_mirrored_and_survives_a_failover()
    {
        await using var a = await StartAsync(fixture, 1, ("Cluster:Id", "a"));
        await using var b = await StartAsync(fixture, 1);
        await a.MirrorToAsync(b);
        var (random, hosts) = (new Random(1), new byte[20_000]);
        random.NextBytes(hosts);
        var leader = await a.JoinAsync(Join());
        var joins = Enumerable.Range(1, 499)
            .Select(_ => a.Leader.HandleAsync(Join("", Subscription()), new() { ClientId = "c", ClientHost = "h" })).ToList();
        leader = await a.JoinAsync(Join(leader.MemberId, Subscription()));

        var synced = await a.SyncAsync(leader, leader.Members.Select(m => new SyncGroupAssignment(m.MemberId, Assignment(m.MemberId))));

        Assert.Equal((KafkaError.None, 500), (synced.Error, leader.Members.Count));
        await Eventually.HoldsAsync(() => b.Stored is not null, "b has the group");
        Assert.Equal(500, b.Stored!.Membership!.Expand().Members.Count(m => m.Assignment.AsSpan().SequenceEqual(Assignment(m.MemberId))));
        Assert.InRange(a.Blocks.Concat(b.Blocks).Max(), 1, BlockBytes / 4);

        await a.Cluster.AddAsync("n2", ("Cluster:Id", "a"));
        await a.Cluster.KnownByAllAsync();
        await a.FailOverAsync();
        var last = (JoinGroupResponse)await joins[^1];
        Assert.Equal(Assignment(last.MemberId), (await a.SyncAsync(last)).Assignment.ToArray());
        var described = await a.Client.CallAsync<DescribeGroupsResponse>("groups/describe", new DescribeGroupsRequest([Group]));
        Assert.Equal(leader.Members[^1].Metadata.ToArray(), described.Groups[0].Members[^1].Metadata.ToArray());

        byte[] Subscription() => Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 200).OrderBy(_ => random.Next()).Select(Topic)));

        byte[] Assignment(string memberId) => [.. Encoding.UTF8.GetBytes(memberId), .. hosts];
    }
}
