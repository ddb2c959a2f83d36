using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>A group changes between the classic and the consumer protocol while its members read.</summary>
public sealed class ProtocolChangeTests
{
    private const string Group = "g", Topic = "t";
    private const int Partitions = 6;

    [Fact]
    public Task A_rolling_restart_changes_the_protocol_both_ways_through_failovers() =>
        KafkaScenario.RunAsync(new ClusterPlan { Nodes = 2, Gateways = 1 }, async s =>
        {
            await s.CreateTopicAsync(Topic, Partitions);
            var application = new Application(s.Cluster, members: 3);
            await application.UntilBalancedAsync();

            foreach (var (usesConsumerProtocol, type) in new[] { (true, ListedGroup.Consumer), (false, ListedGroup.Classic) })
            {
                await application.RestartAsync(0, usesConsumerProtocol);
                await application.UntilBalancedAsync();
                Assert.Equal(usesConsumerProtocol ? [0, 0, 1] : [0, 1, 1], await MemberTypesAsync(s.Client));
                Assert.Equal("Dead", (await DescribeClassicAsync(s.Client)).State);
                var written = Stored(s.Cluster.A).Modern;
                await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
                Assert.Same(written, Stored(s.Cluster.A).Modern);

                await application.RestartAsync(1, usesConsumerProtocol);
                var coordinator = s.Cluster.A.BusiestNode;
                coordinator.Kill(downtime: TimeSpan.FromSeconds(1));
                await application.RestartAsync(2, usesConsumerProtocol);
                await coordinator.UntilStartedAsync();
                await application.UntilBalancedAsync();
                var listed = Assert.Single((await s.Client.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], []))).Groups);
                Assert.Equal(type, listed.Type);
            }

            Assert.Equal(3, (await DescribeClassicAsync(s.Client)).Members.Count);
            Assert.Empty(application.Errors);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Members_of_both_protocols_keep_their_partitions_through_a_switchover() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var application = await StartMixedAsync(pair);
        var assignments = application.Assignments;

        await pair.SwitchOverAsync();
        await application.UntilHeardAsync();

        Assert.Equal(assignments, application.Assignments);
        await application.RestartAsync(0, usesConsumerProtocol: false);
        await application.UntilBalancedAsync();
        Assert.Null(Stored(pair.Cluster.B).Modern);
        Assert.Empty(application.Errors);
    });

    private static async Task<Application> StartMixedAsync(Pair pair)
    {
        await pair.Primary.RunAsync(new CreateTopic(Topic, Partitions));
        var application = new Application(pair.Cluster, members: 2);
        await application.UntilBalancedAsync();
        await application.RestartAsync(0, usesConsumerProtocol: true);
        await application.UntilBalancedAsync();
        return application;
    }

    private static ConsumerGroup Stored(Region region) =>
        region.BusiestNode.Services.GetRequiredService<MetadataCopy>().State.Groups[Group];

    private static async Task<DescribedGroup> DescribeClassicAsync(KafkaConnection client) =>
        (await client.CallAsync<DescribeGroupsResponse>(new DescribeGroupsRequest([Group], false))).Groups[0];

    private static async Task<int[]> MemberTypesAsync(KafkaConnection client)
    {
        var described = await client.CallAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest([Group]));
        return [.. described.Groups[0].Members.Select(member => (int)member.MemberType).Order()];
    }

    /// <summary>The members of the group. A member fails the test if it gets a partition that another still reads.</summary>
    private sealed class Application
    {
        private readonly TestCluster _cluster;
        private readonly Instance[] _instances;
        private int _started;

        public Application(TestCluster cluster, int members)
        {
            (_cluster, _instances) = (cluster, [.. Enumerable.Range(0, members).Select(_ => new Instance())]);
            Array.ForEach(_instances, instance => Start(instance, usesConsumerProtocol: false));
        }

        /// <summary>How often a member has got an assignment.</summary>
        public int Assignments { get; private set; }

        /// <summary>What members were told beside calls to rebalance.</summary>
        public List<KafkaError> Errors { get; } = [];

        public async Task RestartAsync(int index, bool usesConsumerProtocol)
        {
            _instances[index].IsStopping = true;
            await _instances[index].Running;
            Start(_instances[index] = new Instance(), usesConsumerProtocol);
        }

        public async Task UntilBalancedAsync()
        {
            await _cluster.UntilAsync("all read their part", () => _instances.All(i => i.Owned.Length == Partitions / _instances.Length));
            await UntilHeardAsync();
        }

        public Task UntilHeardAsync()
        {
            var since = _cluster.Now;
            return _cluster.UntilAsync("all have sent a heartbeat", () => _instances.All(i => i.HeardAt > since));
        }

        private void Start(Instance instance, bool usesConsumerProtocol)
        {
            var client = new KafkaClient(_cluster, $"member{_started++}", new() { UsesConsumerProtocol = usesConsumerProtocol });
            _cluster.Clock.Watch(instance.Running = RunAsync(instance, client));
        }

        private async Task RunAsync(Instance instance, KafkaClient client)
        {
            var member = new Harness.Clients.GroupMember(client, Group, Topic);
            while (!instance.IsStopping)
            {
                try
                {
                    int[] assigned = [.. (await member.JoinAsync()).Select(partition => partition.Index)];
                    Assert.Empty(assigned.Intersect(_instances.SelectMany(other => other.Owned)));
                    (instance.Owned, Assignments) = (assigned, Assignments + 1);
                    while (!instance.IsStopping)
                    {
                        var sentAt = _cluster.Now;
                        await member.HeartbeatAsync();
                        instance.HeardAt = sentAt;
                        await client.Process.SleepAsync(TimeSpan.FromMilliseconds(500));
                    }
                }
                catch (KafkaException e)
                {
                    Errors.AddRange(e.Error == KafkaError.RebalanceInProgress ? [] : [e.Error]);
                }

                instance.Owned = [];
            }

            await member.LeaveAsync();
        }
    }

    private sealed class Instance
    {
        public int[] Owned { get; set; } = [];

        /// <summary>When it sent its last heartbeat that found nothing to do.</summary>
        public TimeSpan HeardAt { get; set; }

        public bool IsStopping { get; set; }

        public Task Running { get; set; } = Task.CompletedTask;
    }
}
