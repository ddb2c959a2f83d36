using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Applications continue on the pair of 28618c5a, whose primary is b. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedImportingPairTests
{
    private const sbyte GroupResource = 32;

    private static readonly Release Data = new("28618c5a", PortOfA: 21_427, PortOfB: 21_429)
    {
        Primary = "b",
        Nodes = 2,
        Settings = Release.KeepsProducersAndMembers,
    };

    private static readonly Release WithSource = Data with { Regions = 3 };
    private static readonly string[] Imported = ["Legacy-0", "Legacy-1"];

    private static readonly string[] Writable =
        ["orders-0", "events-0", "tasks-0", "tasks-1", "early-restored-0", "early-renamed-0", "late-restored-0", "late-renamed-0"];

    /// <summary>What is in the metadata snapshot and what is behind it, with the config of its groups.</summary>
    private static readonly (string Prefix, int HeartbeatIntervalMs)[] Phases = [("early", 7_000), ("late", 8_000)];

    [Fact]
    public Task Every_record_is_at_its_offset_and_producers_continue_on_either_cluster() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("metadata");
        await clusters.AssertRecordsAsync(clusters.B, clusters.B, Writable);
        var producers = clusters.Fact<List<SentBatch>>("producers");
        Assert.NotEmpty(producers);
        var continued = new List<SentBatch>();
        foreach (var last in producers)
        {
            continued.Add(await last.AssertContinuesAsync(clusters.B));
        }

        await clusters.Pair.AssertEqualAsync();
        await clusters.Pair.SwitchOverAsync();

        await clusters.AssertRecordsAsync(clusters.A, clusters.B, Writable);
        foreach (var (stored, last) in producers.Zip(continued))
        {
            await stored.AssertRepeatedAsync(clusters.A);
            await last.AssertContinuesAsync(clusters.A);
        }
    });

    [Fact]
    public Task Restored_topics_keep_their_producers_unless_they_are_renamed() => Data.RunAsync(async clusters =>
    {
        // A client counts sequences by topic name, so its first batch under the new name is no repeat.
        var beforeRename = clusters.Fact<List<SentBatch>>("producers before a rename");
        Assert.NotEmpty(beforeRename);
        foreach (var before in beforeRename)
        {
            var first = await before.SendAsync(clusters.B, "new under this name", before.Sequence);
            await before.AssertStoredOnceAsync(clusters.B);
            await first.AssertStoredOnceAsync(clusters.B);
        }

        var deleted = (await clusters.B.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics!;
        Assert.Equal(["early-deleted", "late-deleted"], deleted.Select(topic => topic.Name), StringComparer.Ordinal);
        foreach (var topic in deleted)
        {
            await clusters.B.RunAsync(new RestoreTopic(topic.Name, topic.TopicId));

            await clusters.AssertRecordsAsync(clusters.B, clusters.B, $"{topic.Name}-0");
            var last = clusters.Fact<List<SentBatch>>("producers of deleted topics").Single(batch => batch.Topic == topic.Name);
            await last.AssertContinuesAsync(clusters.B);
        }

        await clusters.Pair.AssertEqualAsync();
    });

    [Fact]
    public Task Mixed_groups_keep_their_configs_and_partitions_and_become_classic_again() => Data.RunAsync(async clusters =>
    {
        await AssertGroupsAsync(clusters, clusters.B);
        await clusters.Pair.UntilEqualAsync();
        await clusters.Pair.SwitchOverAsync();
        await AssertGroupsAsync(clusters, clusters.A);

        foreach (var group in clusters.Fact<List<MixedGroup>>("groups"))
        {
            await group.HeartbeatConsumerAsync(clusters.A, epoch: -1);

            Assert.Equal(KafkaError.RebalanceInProgress, await group.HeartbeatClassicAsync(clusters.A));
            Assert.Equal([0, 1], await group.JoinClassicAsync(clusters.A));
            var described = await clusters.A.RequestAsync<DescribeGroupsResponse>(
                new DescribeGroupsRequest([group.Id]), r => r.Groups[0].Error);
            Assert.Equal(group.Classic.Id, Assert.Single(described.Groups[0].Members).MemberId);
        }
    });

    [Fact]
    public Task The_import_continues_and_the_cutover_makes_its_topic_writable() => WithSource.RunAsync(async clusters =>
    {
        var source = clusters.Cluster.Regions[2].Client;
        var options = $"{Move.OptionFor(clusters.Cluster, source.Region)} -c b";
        await clusters.AssertRecordsAsync(clusters.B, clusters.B, Imported);
        var early = await clusters.B.TryProduceAsync(Imported[0], clusters.B.BatchOf(producer: null, sequence: -1, "too early"));
        Assert.Equal(KafkaError.PolicyViolation, early.Error);

        await clusters.Cluster.ExpectAsync($"import --once {options}");
        await clusters.AssertRecordsAsync(clusters.B, source, Imported);
        await clusters.Cluster.ExpectAsync($"import verify {options}");
        await clusters.Cluster.ExpectAsync($"import cutover --quiet-time 1 --yes {options}");

        Assert.Equal("copied 2", await clusters.B.NextOfAsync("billing", Imported[0]));
        Assert.Equal(clusters.Recorded(source, Imported[0])[^1].Offset + 1, await clusters.B.ProduceAsync(Imported[0]));
        await clusters.Pair.AssertEqualAsync();
    });

    private static async Task AssertGroupsAsync(ReleasedClusters clusters, RegionClient region)
    {
        foreach (var (prefix, heartbeatIntervalMs) in Phases)
        {
            var group = clusters.Fact<List<MixedGroup>>("groups").Single(g => g.Id == $"{prefix}-mixed");
            await AssertConfigsAsync(region, group.Id, heartbeatIntervalMs);
            await AssertConfigsAsync(region, $"{prefix} Future Group", heartbeatIntervalMs);
            var heartbeat = await group.HeartbeatConsumerAsync(region, group.Consumer.Epoch);
            Assert.Equal((group.Consumer.Epoch, heartbeatIntervalMs), (heartbeat.MemberEpoch, heartbeat.HeartbeatIntervalMs));
            Assert.Equal(KafkaError.None, await group.HeartbeatClassicAsync(region));
            Assert.Equal([group.Classic.Partition], await group.SyncClassicAsync(region, group.Classic.Epoch, []));

            var described = await region.RequestAsync<ConsumerGroupDescribeResponse>(
                new ConsumerGroupDescribeRequest([group.Id]), r => r.Groups[0].Error);
            Assert.Equal(
                [(DescribedConsumer.ClassicType, group.Classic), (DescribedConsumer.ConsumerType, group.Consumer)],
                described.Groups[0].Members.OrderBy(member => member.MemberType).Select(member => (member.MemberType, StateOf(member))));

            // The committed offset lies in the gap before the first message, so the group is moved to that.
            Assert.Equal(clusters.Recorded(clusters.B, "tasks-0")[0].Offset, await region.CommittedAsync(group.Id, "tasks-0"));
            Assert.Equal(clusters.Recorded(clusters.B, "tasks-1")[0].Offset, await region.CommittedAsync(group.Id, "tasks-1"));
            await group.CommitAsync(region);
        }

        static MixedMember StateOf(DescribedConsumer member) =>
            new(member.MemberId, member.MemberEpoch, member.Assignment.TopicPartitions.Single().Partitions.Single());
    }

    private static async Task AssertConfigsAsync(RegionClient region, string group, int heartbeatIntervalMs)
    {
        var request = new DescribeConfigsRequest([new(GroupResource, group, null)], IncludeSynonyms: false);
        var configs = (await region.RequestAsync<DescribeConfigsResponse>(request, r => r.Results[0].Error)).Results[0].Configs;

        Assert.Equal($"{heartbeatIntervalMs}", configs.Single(config => config.Name == GroupConfig.HeartbeatInterval).Value);
        Assert.Equal("1700000", configs.Single(config => config.Name == GroupConfig.SessionTimeout).Value);
    }
}
