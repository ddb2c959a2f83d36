using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Edge.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>Ordinary events are no alarm.</summary>
public sealed class JobStatusTests
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(20);

    [Fact]
    public Task Status_is_well_right_after_a_topic_is_created() => TestCluster.RunAsync(new(), async cluster =>
    {
        await new AdminClient(new KafkaClient(cluster, "admin", new ClientOptions())).CreateTopicAsync("orders", 8);

        Assert.True((await cluster.Operator.RunAsync("status")).Succeeded);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_job_is_a_problem_during_a_failover_or_a_promotion() => TestCluster.RunAsync(new() { Regions = 2 }, async cluster =>
    {
        await cluster.Operator.InsistAsync("attach b -c a --yes");
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        await cluster.Operator.InsistAsync($"witness set {cluster.WitnessUrl} --delay 10s -c a --yes");
        var client = new KafkaClient(cluster, "producer", new ClientOptions());
        await new AdminClient(client).CreateTopicAsync("orders", 1);
        var (producer, _) = await Producer.InitAsync(client);
        Action[] faults =
        [
            () => cluster.A.BusiestNode.Kill(Outage),
            () => cluster.B.BusiestNode.Kill(Outage),
            () => cluster.A.Lose(Outage, isSilent: true),
        ];

        foreach (var inject in faults)
        {
            await producer.SendAsync("orders", 0, new Message(-1, "key", $"at {cluster.Now}"));
            inject();
            for (var began = cluster.Now; cluster.Now - began < 2 * Outage; await cluster.AdvanceAsync(TimeSpan.FromSeconds(1)))
            {
                var servers = cluster.Regions.SelectMany(r => r.Nodes.Concat(r.Gateways)).Where(server => server.IsStarted);
                Assert.Empty(servers.SelectMany(server => server.Services.GetRequiredService<JobProblems>().Problems()));
            }
        }
    });
}
