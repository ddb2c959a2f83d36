using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>Topics that are created in every way and through every node, and the metadata that each node has of them.</summary>
public sealed class MetadataTopicTests
{
    [Fact]
    public Task A_topic_is_created_through_any_node_and_the_response_has_the_leaders_of_its_partitions() => RunAsync(async (a, hosts) =>
    {
        for (var node = 0; node < a.Region.Nodes.Count; node++)
        {
            var name = $"asked{node}";

            var created = (await CommandAsync(a, hosts[node], new CreateTopic(name, 2, 3))).Value;

            var topic = Assert.Single(created.Topics!);
            Assert.Equal((name, created.FirstLsn, 2), (topic.Name, topic.TopicId, topic.Partitions.Count));
            Every.Item(topic.Partitions, p => Assert.True(p is { Leader: not null, Term: > 0, Replicas.Count: 3 }, $"{p}"));
            Every.Item(await EverywhereAsync(a, name, created.LastLsn), t => Assert.Equal(topic.TopicId, t.TopicId));
            Assert.Equal(200, (await a.AppendOnceAsync(topic.Partitions[1].Channel, "m", hosts[(node + 1) % 3])).Status);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_first_append_to_a_partition_creates_its_topic_at_any_node_and_through_the_gateway() => RunAsync(async (a, hosts) =>
    {
        for (var i = 0; i < hosts.Length; i++)
        {
            var channel = $"first{i}-0";

            Assert.Equal(200, (await a.AppendOnceAsync(channel, "first", hosts[i])).Status);
            Assert.Equal(200, (await a.AppendOnceAsync(channel, "second", hosts[(i + 1) % hosts.Length])).Status);

            Assert.Equal("first second", await a.TextsAsync(channel));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Thirty_two_callers_who_create_one_topic_at_once_get_one_topic_with_one_assignment() => RunAsync(async (a, hosts) =>
    {
        var callers = Enumerable.Range(0, 16).Select(i => (Host: hosts[i % hosts.Length], Text: $"m{i:D2}")).ToList();

        var creations = Task.WhenAll(callers.Select(c => CommandAsync(a, c.Host, new CreateTopic("together", 1, 3))));
        var appends = await Task.WhenAll(callers.Select(c => a.AppendOnceAsync("together-0", c.Text, c.Host)));

        Every.Item(appends, append => Assert.Equal(200, append.Status));
        Every.Item(await creations, creation => Assert.True(creation.Status is 200 or 409, $"{creation}"));
        Assert.InRange((await creations).Count(creation => creation.IsSuccess), 0, 1);
        Assert.Equal(callers.Select(c => c.Text), (await a.ReadAsync("together-0")).Select(e => e.Text).Order(StringComparer.Ordinal));
        var log = await ReadLogAsync(a);
        var (lsn, _) = Assert.Single(log, e => e.Command is CreateTopic);
        Assert.Single(log, e => e.Command is AssignPartition);
        Every.Item(
            await EverywhereAsync(a, "together", log[^1].Lsn),
            t => Assert.Equal((lsn, "together-0"), (t.TopicId, Assert.Single(t.Partitions).Channel)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Of_two_who_create_one_topic_at_once_one_is_told_that_it_did_and_one_that_it_exists() => RunAsync(async (a, hosts) =>
    {
        for (var round = 0; round < 3; round++)
        {
            var create = new CreateTopic($"twice{round}", 1, 1);

            var responses = await Task.WhenAll(CommandAsync(a, hosts[round], create), CommandAsync(a, hosts[(round + 1) % 3], create));

            Assert.Equal([200, 409], responses.Select(r => r.Status).Order());
            Assert.Equal(nameof(ApiErrorCode.Conflict), responses.Single(r => r.Status == 409).Problem!.Code);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_is_deleted_and_created_again_has_its_new_partitions_and_an_empty_log() => RunAsync(async (a, hosts) =>
    {
        var first = (await CommandAsync(a, hosts[0], new CreateTopic("again", 2, 2))).Value;
        Assert.Equal(200, (await a.AppendOnceAsync("again-0", "old")).Status);
        Assert.Equal(200, (await CommandAsync(a, hosts[1], new DeleteTopic("again"))).Status);

        var second = (await CommandAsync(a, hosts[2], new CreateTopic("again", 3, 2))).Value;

        var topic = Assert.Single(second.Topics!);
        Assert.True(topic.TopicId > first.FirstLsn);
        Assert.Equal(["again-0-g2", "again-1-g2", "again-2-g2"], topic.Partitions.Select(p => p.Channel));
        var everywhere = await EverywhereAsync(a, "again", second.LastLsn);
        Every.Item(everywhere, t => Assert.Equal((topic.TopicId, 3), (t.TopicId, t.Partitions.Count)));
        foreach (var partition in topic.Partitions)
        {
            Assert.Equal(200, (await a.AppendOnceAsync(partition.Channel, "new")).Status);
            Assert.Equal("new", await a.TextsAsync(partition.Channel));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_writer_reads_its_own_write_on_every_node() => RunAsync(async (a, hosts) =>
    {
        await a.RunAsync(new CreateTopic("own", 1, 1), new CreateConsumerGroup("own"));
        for (var offset = 1; offset <= 20; offset++)
        {
            var written = (await CommandAsync(a, hosts[offset % 3], new CommitOffset("own", "own", 0, offset))).Value;

            foreach (var node in a.Region.Nodes)
            {
                var read = (await a.CallAsync<MetadataAnswer>(node.Host, $"metadata/groups/own?local=true&minLsn={written.LastLsn}")).Value;

                Assert.Equal((node.Host, offset), (read.NodeId, Assert.Single(read.Group!.Offsets!).Offset));
            }
        }
    });

    /// <summary>The test gets the hosts of the three nodes, and then that of the gateway.</summary>
    private static Task RunAsync(Func<RegionClient, string[], Task> test) => TestCluster.RunAsync(new() { Gateways = 1 }, async cluster =>
    {
        var a = cluster.A.Client;

        // A node without the metadata does not create topics yet.
        foreach (var node in cluster.A.Nodes)
        {
            await cluster.EventuallyAsync(
                $"{node} has the metadata", async () => (await a.CallAsync<object>(node.Host, "metadata/topics?local=true")).IsSuccess);
        }

        await test(a, [.. cluster.A.Nodes.Select(node => node.Host), cluster.A.Address]);
    });

    private static Task<Response<MetadataCommandsResponse>> CommandAsync(RegionClient a, string host, MetadataCommand command) =>
        a.CallAsync<MetadataCommandsResponse>(host, "metadata/commands", new MetadataCommandsRequest([command]));

    /// <summary>A topic as each node's own copy has it.</summary>
    private static Task<TopicView[]> EverywhereAsync(RegionClient a, string topic, long minLsn) => Task.WhenAll(a.Region.Nodes.Select(
        async node => (await a.CallAsync<MetadataAnswer>(node.Host, $"metadata/topics/{topic}?local=true&minLsn={minLsn}")).Value.Topic!));

    private static async Task<List<(long Lsn, MetadataCommand Command)>> ReadLogAsync(RegionClient a)
    {
        var logs = (await a.LeaderAsync(MetadataChannel.Name)).Services.GetRequiredService<WalStore>();
        var commands = new List<(long, MetadataCommand)>();
        await foreach (var entry in logs.ReadAsync(MetadataChannel.Name, 1, long.MaxValue, CancellationToken.None))
        {
            if (entry.Record.Type == WalRecordType.Message)
            {
                commands.Add((entry.Lsn, MetadataCodec.Decode(entry.Record.Payload.Span)));
            }
        }

        return commands;
    }
}
