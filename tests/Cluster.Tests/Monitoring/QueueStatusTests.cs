using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>What <c>status</c> says of the control plane's queues, in a cluster that has nothing to send to them.</summary>
public sealed class QueueStatusTests
{
    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Theory, Tier(Tier.Nightly)]
    [InlineData(QueueNames.Urgent, QueueNames.Routine)]
    [InlineData(QueueNames.Routine, QueueNames.Urgent)]
    public Task A_queue_that_is_not_consumed_is_named_and_checks_do_not_fill_it(string stuck, string other) =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            await cluster.ExpectAsync("status", 0, "All is well.");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            cluster.A.Queues.Triggers.Remove(stuck);

            await cluster.Operator.RunAsync("status");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(31));
            var waiting = (await QueueAsync(cluster, stuck)).Waiting;

            var status = await cluster.ExpectAsync("status", 1, $"! Queue {stuck} is not consumed");
            Assert.DoesNotContain(other, status, StringComparison.Ordinal);
            Assert.Equal(waiting, (await QueueAsync(cluster, stuck)).Waiting);
        });

    [Fact]
    public Task Queues_that_take_no_messages_are_named_at_once_and_no_longer_when_they_are_back() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var outage = TimeSpan.FromMinutes(1);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            cluster.Network.Cut((_, to) => to.Host == cluster.A.Queues.Host, outage);

            var status = await cluster.ExpectAsync("status", 1, $"! Queue {QueueNames.Urgent} cannot be reached");
            Assert.Contains($"! Queue {QueueNames.Routine} cannot be reached", status, StringComparison.Ordinal);

            await cluster.AdvanceAsync(outage);
            await cluster.ExpectAsync("status", 0, "All is well.");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_check_during_an_outage_of_the_storage_leaves_no_dead_letter() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var trigger = cluster.A.Queues.Triggers[QueueNames.Urgent];
        List<bool> outcomes = [];
        cluster.A.Queues.Triggers[QueueNames.Urgent] = async body =>
        {
            var isHandled = await trigger(body);
            if (body.AsSpan().IndexOf("\"probe\""u8) >= 0)
            {
                outcomes.Add(isHandled);
            }

            return isHandled;
        };
        cluster.A.Storage.Throttle();

        await cluster.ExpectAsync("status", 2);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal([true], outcomes.Distinct());
    });

    private static async Task<QueueView> QueueAsync(TestCluster cluster, string name) =>
        (await cluster.A.Client.GetAsync<IReadOnlyList<QueueView>>("api/queues")).Single(queue => queue.Name == name);
}
