using System.Text;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Confluent.Kafka with <c>group.protocol=consumer</c> at a healthy cluster with the default timings.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ConsumerProtocolTests(KafkaCluster fixture) : IClassFixture<KafkaCluster>
{
    private Clients Clients => new($"{fixture.Cluster.Kafka}");

    private ClientConfig Connection => new() { BootstrapServers = $"{fixture.Cluster.Kafka}" };

    [Fact, Tier(Tier.Nightly)]
    public async Task The_uniform_assignor_moves_only_the_partitions_that_a_new_member_needs_and_admin_clients_see_the_group()
    {
        using var admin = Clients.Admin();
        await CreateAsync(admin, 6, "Uniform");
        await using var group = new ConsumerProtocolGroup("Uniform Group", Connection, "Uniform");
        var first = group.Join();
        await group.BalancedAsync(6);

        var second = group.Join();
        await group.BalancedAsync(6);

        Assert.Equal(3, group.Revocations);
        var described = await StableAsync(admin, group.Id);
        Assert.Equal((ConsumerGroupType.Consumer, "uniform"), (described.GroupType, described.PartitionAssignor));
        Assert.Equal(
            [group.OwnedBy(first), group.OwnedBy(second)],
            described.Members.OrderBy(m => m.ClientId, StringComparer.Ordinal).Select(m => m.Assignment.TopicPartitions.Order().ToArray()));
        Every.Item(described.Members, m => Assert.Equal(m.Assignment.TopicPartitions, m.TargetAssignment.TopicPartitions));
        Assert.Contains(group.Id, await ListAsync(admin, ConsumerGroupType.Consumer));
        Assert.DoesNotContain(group.Id, await ListAsync(admin, ConsumerGroupType.Classic));
        var kept = await Assert.ThrowsAsync<DeleteGroupsException>(() => admin.DeleteGroupsAsync([group.Id]));
        Assert.Equal(ErrorCode.NonEmptyGroup, kept.Results.Single().Error.Code);

        await first.LeaveAsync();
        await group.BalancedAsync(6);
        await second.LeaveAsync();
        await admin.DeleteGroupsAsync([group.Id]);
        Assert.DoesNotContain(group.Id, await ListAsync(admin, ConsumerGroupType.Consumer));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_range_assignor_gives_a_member_the_same_partitions_of_each_topic()
    {
        using var admin = Clients.Admin();
        await CreateAsync(admin, 4, "left", "right");
        await using var group = new ConsumerProtocolGroup("range", Connection, "left", "right");

        var member = group.Join(c => c.GroupRemoteAssignor = "range");
        group.Join(c => c.GroupRemoteAssignor = "range");
        await group.BalancedAsync(8);

        Assert.Equal("range", (await StableAsync(admin, group.Id)).PartitionAssignor);
        Assert.Equal([2, 2], group.OwnedBy(member).CountBy(p => p.Partition).Select(c => c.Value));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_pattern_follows_new_grown_and_deleted_topics_and_matches_only_those_that_the_user_may_describe()
    {
        const string User = "patterns";
        const string Password = "password-of-the-test";
        using var admin = Clients.Admin();
        await CreateAsync(admin, 1, "Event.a", "Event.secret", "no.Event.a");
        await admin.AlterUserScramCredentialsAsync([Clients.Credential(User, Password)]);
        await admin.CreateAclsAsync([Clients.Allow(User, ResourceType.Group, User, AclOperation.Read), .. Read("Event.a", "Event.b")]);
        await admin.CreateAclsAsync(Read("no.Event.a"));
        var login = Clients.LogIn(Connection, SaslMechanism.ScramSha512, User, Password);
        await using var group = new ConsumerProtocolGroup(User, login, @"^Event\..*");
        var member = group.Join();
        await OwnsAsync("Event.a");

        await CreateAsync(admin, 1, "Event.b");
        await admin.CreatePartitionsAsync([new() { Topic = "Event.a", IncreaseTo = 2 }]);
        await OwnsAsync("Event.a", "Event.a", "Event.b");

        await admin.CreateAclsAsync(Read("Event.secret"));
        await OwnsAsync("Event.a", "Event.a", "Event.b", "Event.secret");

        // Until its next heartbeat the member may report that the topic is gone.
        await admin.DeleteTopicsAsync(["Event.a"]);
        await ClusterClient.UntilAsync(
            "the topic is revoked", () => Task.FromResult(group.OwnedBy(member).Length == 2), KafkaCluster.Patience, default);

        Task OwnsAsync(params string[] topics) => group.UntilAsync(
            $"it owns {string.Join(", ", topics)}", () => group.OwnedBy(member).Select(p => p.Topic).SequenceEqual(topics));

        static AclBinding[] Read(params string[] topics) =>
            [.. topics.Select(t => Clients.Allow(User, ResourceType.Topic, t, AclOperation.Read))];
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_static_member_gets_its_partitions_back_after_a_restart_and_a_duplicate_is_rejected()
    {
        using var admin = Clients.Admin();
        await CreateAsync(admin, 4, "static");
        await using var group = new ConsumerProtocolGroup("static", Connection, "static");
        var restarted = group.Join(c => c.GroupInstanceId = "one");
        group.Join(c => c.GroupInstanceId = "two");
        await group.BalancedAsync(4);
        var (owned, revocations) = (group.OwnedBy(restarted), group.Revocations);

        await restarted.LeaveAsync();
        restarted = group.Join(c => c.GroupInstanceId = "one");
        await group.BalancedAsync(4);

        Assert.Equal(owned, group.OwnedBy(restarted));
        Assert.Equal(revocations + owned.Length, group.Revocations);
        Assert.Contains("instance", await FatalErrorAsync(group.Id, "static", c => c.GroupInstanceId = "two"), StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task An_empty_group_changes_protocol_in_both_directions_and_keeps_its_offsets()
    {
        const string Name = "migrating";
        using var admin = Clients.Admin();
        await CreateAsync(admin, 1, Name);
        using var producer = Clients.Producer();

        await ReadClassicAsync("first");
        await using (var group = new ConsumerProtocolGroup(Name, Connection, Name))
        {
            await producer.ProduceAsync(Name, Clients.Message("second"));
            group.Join();
            await group.UntilAsync("it has consumed", () => !group.Consumed.IsEmpty);
            Assert.Equal(["second"], group.Consumed);
            Assert.Equal(ConsumerGroupType.Consumer, (await StableAsync(admin, Name)).GroupType);
        }

        await ReadClassicAsync("third");

        async Task ReadClassicAsync(string value)
        {
            await producer.ProduceAsync(Name, Clients.Message(value));
            using var consumer = Clients.Consumer(c => (c.GroupId, c.EnablePartitionEof) = (Name, false));
            consumer.Subscribe(Name);
            var record = consumer.Consume(KafkaCluster.Patience);
            Assert.Equal(value, Encoding.UTF8.GetString(record.Message.Value!));
            Assert.Equal(ConsumerGroupType.Classic, (await StableAsync(admin, Name)).GroupType);
            consumer.Commit(record);
            consumer.Close();
        }
    }

    private static Task CreateAsync(IAdminClient admin, int partitions, params string[] topics) =>
        admin.CreateTopicsAsync(topics.Select(t => new TopicSpecification { Name = t, NumPartitions = partitions }));

    private static async Task<IEnumerable<string>> ListAsync(IAdminClient admin, ConsumerGroupType type) =>
        (await admin.ListConsumerGroupsAsync(new() { MatchTypes = [type] })).Valid.Select(g => g.GroupId);

    private static async Task<ConsumerGroupDescription> StableAsync(IAdminClient admin, string group)
    {
        ConsumerGroupDescription described = null!;
        await ClusterClient.UntilAsync($"{group} is stable", IsStableAsync, KafkaCluster.Patience, CancellationToken.None);
        return described;

        async Task<bool> IsStableAsync() =>
            (described = (await admin.DescribeConsumerGroupsAsync([group])).ConsumerGroupDescriptions.Single()).State
            == ConsumerGroupState.Stable;
    }

    private async Task<string> FatalErrorAsync(string id, string topic, Action<ConsumerConfig>? configure = null)
    {
        await using var group = new ConsumerProtocolGroup(id, Connection, topic);
        group.Join(configure);
        return await group.FirstErrorAsync();
    }
}
