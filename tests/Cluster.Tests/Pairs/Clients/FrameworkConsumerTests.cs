using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A group of two <see cref="FrameworkConsumer"/>s on one partition, which gets a message each second.</summary>
public sealed class FrameworkConsumerTests
{
    private const string Topic = "orders";

    private static readonly ClusterPlan Single = new() { Settings = ["Kafka:MaxIdleMs=200000"] };
    private static readonly ClusterPlan Named = Single with { Regions = 2, Nodes = 1, HasPairName = true };
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact, Tier(Tier.Nightly)]
    public Task A_spare_instance_does_not_restart_in_a_healthy_cluster() => RunAsync(Single, async (cluster, service) =>
    {
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(5));

        await service.AssertAsync(restarts: 0, longestPauseSeconds: 3);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_and_a_rolling_restart_of_the_nodes_restart_nothing() => RunAsync(Single, async (cluster, service) =>
    {
        cluster.A.BusiestNode.Kill(TimeSpan.FromSeconds(10));
        await cluster.AdvanceAsync(Minute);
        foreach (var server in cluster.A.Nodes.Prepend(cluster.A.ControlPlane))
        {
            await server.RestartAsync();
        }

        await service.AssertAsync(restarts: 0, longestPauseSeconds: 5);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task With_the_pairs_name_a_rolling_restart_of_everything_and_a_switchover_restart_nothing() =>
        RunAsync(Named, async (cluster, service) =>
        {
            foreach (var server in cluster.A.Gateways.Concat(cluster.B.Servers))
            {
                await server.RestartAsync();
            }

            await cluster.Pair.SwitchOverAsync();
            await cluster.AdvanceAsync(Minute);

            await service.AssertAsync(restarts: 0, longestPauseSeconds: 15);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task With_the_pairs_name_neither_running_nor_new_instances_notice_a_lost_secondary(bool isSilent) =>
        RunAsync(Named, async (cluster, service) =>
        {
            cluster.B.Lose(TimeSpan.FromHours(1), isSilent);
            for (var added = 0; added < 4; added++)
            {
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
                service.Add();
            }

            await service.AssertAsync(restarts: 0, longestPauseSeconds: 5);
        });

    [Fact]
    public Task With_both_addresses_new_instances_restart_at_a_lost_secondary() => RunAsync(Named, async (cluster, service) =>
    {
        cluster.B.KillForNow();
        for (var added = 0; added < 8; added++)
        {
            service.Add(usesPairName: false);
        }

        await cluster.UntilAsync("an instance restarts", () => service.Restarts.Any());
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task With_the_pairs_name_they_follow_a_promotion_within_thirty_seconds_and_then_stay(bool isSilent) =>
        RunAsync(Named, async (cluster, service) =>
        {
            cluster.A.Lose(TimeSpan.FromHours(1), isSilent);
            service.Add();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            await cluster.Pair.PromoteAsync();
            var promotedAt = cluster.Now;

            await cluster.UntilAsync("the group reads again", () => service.CommittedAt[^1] > promotedAt, TimeSpan.FromSeconds(30));

            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
            var restarts = service.Restarts.Count();
            service.Add();
            await cluster.AdvanceAsync(Minute);
            await service.AssertAsync(restarts, longestPauseSeconds: 70);
        });

    private static Task RunAsync(ClusterPlan plan, Func<TestCluster, Service, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} --partitions 1 -c a");
        await (plan.Regions > 1 ? cluster.Pair.AttachAndVerifyAsync() : Task.CompletedTask);
        var service = new Service(cluster);
        service.Add();
        service.Add();
        cluster.Clock.Watch(service.FeedAsync());
        await cluster.UntilAsync("the group reads", () => service.CommittedAt.Count >= 10);
        await test(cluster, service);
    });

    private sealed class Service(TestCluster cluster)
    {
        private readonly List<FrameworkConsumer> _instances = [];

        public List<TimeSpan> CommittedAt { get; } = [];

        public IEnumerable<string> Restarts => _instances.SelectMany(instance => instance.Restarts);

        public void Add(bool usesPairName = true)
        {
            _instances.Add(new FrameworkConsumer(cluster, $"instance{_instances.Count}", "billing", Topic)
            {
                UsesPairName = usesPairName && cluster.Plan.HasPairName,
                OnCommit = _ => CommittedAt.Add(cluster.Now),
            });
            cluster.Clock.Watch(_instances[^1].RunAsync());
        }

        public async Task FeedAsync()
        {
            var options = new ClientOptions { RequestTimeout = TimeSpan.FromSeconds(10) };
            var producer = new Producer(new KafkaClient(cluster, "feed", options), id: null);
            while (cluster.Test.IsAlive)
            {
                await producer.SendAsync(Topic, 0, new Message(-1, "key", "order"));
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            }
        }

        /// <summary>Waits for the next commit first, so that a pause cannot still be running.</summary>
        public async Task AssertAsync(int restarts, int longestPauseSeconds)
        {
            var before = CommittedAt.Count;
            await cluster.UntilAsync("the group commits", () => CommittedAt.Count > before);
            Assert.True(Restarts.Count() == restarts, $"Expected {restarts} restarts, but got: {string.Join("; ", Restarts)}");
            Assert.InRange(CommittedAt.Zip(CommittedAt.Skip(1), (one, next) => next - one).Max().TotalSeconds, 0, longestPauseSeconds);
        }
    }
}
