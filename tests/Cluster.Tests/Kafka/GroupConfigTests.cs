using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Functions.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>The configs of groups, from Kafka's admin requests to the coordinator and to a secondary.</summary>
public sealed class GroupConfigTests
{
    private const string Name = "My Group", Session = GroupConfig.SessionTimeout, Interval = GroupConfig.HeartbeatInterval;
    private const sbyte Topic = 2, Group = 32;
    private const sbyte Set = 0, Delete = 1, Append = 2;

    private static readonly ConsumerGroupHeartbeatRequest Join = new(Name, "m", 0, null, null, 1_000, ["t"], null, null, []);

    [Fact]
    public Task Configs_are_set_listed_and_removed_before_their_group_exists() =>
        KafkaScenario.RunAsync(["Metadata:ConsumerHeartbeatIntervalMs=2000"], async s =>
        {
            await s.CreateTopicAsync("t");
            Assert.Equal("2000 from 4, 45000 from 5", await DescribeAsync(s.Client));

            Assert.Empty(await s.Client.ErrorsAsync(Change(new ConfigChange(Session, Set, "55000")) with { ValidateOnly = true }));
            Assert.Empty(await s.Client.ErrorsAsync(Change(new ConfigChange(Interval, Set, "3000"))));
            var partlyValid = Change(new(Interval, Set, "4000"), new(Session, Set, "1"));
            Assert.Equal([KafkaError.InvalidConfig], await s.Client.ErrorsAsync(partlyValid));
            Assert.Equal([KafkaError.InvalidConfig], await s.Client.ErrorsAsync(Change(new ConfigChange(Session, Append, "50000"))));
            Assert.Equal([KafkaError.InvalidRequest], await s.Client.ErrorsAsync(new AlterConfigsRequest([new(Group, "", [])], false)));
            Assert.Equal(400, (await s.Http.TryAsync(new GroupConfig(Name, SessionTimeoutMs: 1).ToCommand())).Status);
            Assert.Equal("3000 from 8, 45000 from 5", await DescribeAsync(s.Client));
            Assert.Equal([new(Name, Group), new("t", Topic)], await ListAsync(s.Client, Group, Topic));
            await s.Http.UntilTimelineSaysAsync($"Changed group {Name} ({Interval}=3000).");

            Assert.Empty(await s.Client.ErrorsAsync(new AlterConfigsRequest([new(Group, Name, [new(Session, "50000")])], false)));
            Assert.Equal("2000 from 4, 50000 from 8", await DescribeAsync(s.Client));

            Assert.Empty(await s.Client.ErrorsAsync(Change(new(Session, Delete, ""), new("unknown", Delete, null))));
            Assert.Empty(await ListAsync(s.Client, Group));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_changed_timeout_applies_to_its_group_from_each_members_next_heartbeat_and_after_a_restart() =>
        KafkaScenario.RunAsync(["Metadata:ConsumerMinSessionTimeoutMs=1000", "Metadata:ConsumerMinHeartbeatIntervalMs=100"], async s =>
        {
            await s.CreateTopicAsync("t");
            var epoch = (await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join)).MemberEpoch;
            Assert.Empty(await s.Client.ErrorsAsync(Change(new(Session, Set, "2000"), new(Interval, Set, "500"))));

            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
            var told = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(new ConsumerGroupHeartbeatRequest(Name, "m", epoch));
            var other = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join with { GroupId = "other" });
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(4));

            Assert.Equal((KafkaError.None, 500, 5_000), (told.Error, told.HeartbeatIntervalMs, other.HeartbeatIntervalMs));
            Assert.Equal([0, 1], await CountMembersAsync(s.Client));

            Assert.Empty(await s.Client.ErrorsAsync(Join));
            s.Node.Kill(downtime: TimeSpan.FromSeconds(1));
            await s.Node.UntilStartedAsync();
            await s.Cluster.EventuallyAsync("only the configured group is empty", async () => await CountMembersAsync(s.Client) is [0, 1]);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_gets_the_configs_and_applies_them_after_a_promotion() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            using var atA = await cluster.ConnectAsync(a.Region);
            using var atB = await cluster.ConnectAsync(b.Region);

            Assert.Empty(await atA.ErrorsAsync(Change(new ConfigChange(Interval, Set, "7000"))));

            await cluster.EventuallyAsync("the config is mirrored", async () => (await ListAsync(atB, Group)).Count == 1);
            Assert.Equal([KafkaError.NotController], await atB.ErrorsAsync(Change(new ConfigChange(Interval, Set, "8000"))));
            await pair.UntilEqualAsync();

            a.Region.KillForNow();
            await pair.PromoteAsync();
            using var member = await cluster.ConnectAsync(b.Region);
            await cluster.EventuallyAsync(
                "a member is told the group's interval",
                async () => await member.CallAsync<ConsumerGroupHeartbeatResponse>(Join with { SubscribedTopicNames = ["none"] })
                    is { Error: KafkaError.None, HeartbeatIntervalMs: 7_000 });
        });

    private static IncrementalAlterConfigsRequest Change(params ConfigChange[] changes) => new([new(Group, Name, changes)], false);

    private static async Task<string> DescribeAsync(KafkaConnection client)
    {
        var described = await client.CallAsync<DescribeConfigsResponse>(new DescribeConfigsRequest([new(Group, Name, null)], false));
        return string.Join(", ", described.Results[0].Configs.Select(c => $"{c.Value} from {c.Source}"));
    }

    private static async Task<IReadOnlyList<ListedConfigResource>> ListAsync(KafkaConnection client, params sbyte[] types) =>
        (await client.CallAsync<ListConfigResourcesResponse>(new ListConfigResourcesRequest(types))).Resources;

    private static async Task<List<int>> CountMembersAsync(KafkaConnection client)
    {
        var described = await client.CallAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest([Name, "other"]));
        return [.. described.Groups.Select(group => group.Members.Count)];
    }

    /// <summary>A node of 0.4.0 has no level.</summary>
    internal static async Task SetLevelAsync(RegionClient region, int? level) =>
        await region.Region.ControlPlane.Service<ClusterStateStore>().UpdateAsync(
            state => state with
            {
                Version = state.Version + 1,
                Nodes = state.Nodes.ToDictionary(node => node.Key, node => node.Value with { Level = level }, StringComparer.Ordinal),
            },
            CancellationToken.None);
}
