using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Monitoring.Alerts;

/// <summary>The alerts of a single cluster. The control plane's fires until the timer's second run, ten minutes after the start.</summary>
public sealed class ClusterAlertTests
{
    private const string Durable = "durable", Topic = "Orders";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Theory, Tier(Tier.Nightly)]
    [InlineData(QueueNames.Urgent)]
    [ExtraData(QueueNames.Routine)]
    [ExtraData(Durable)]
    public Task A_trigger_that_does_not_run_is_an_alert_until_it_runs_again(string trigger) =>
        AzureMonitor.RunAsync(Plan, async (cluster, monitor) =>
        {
            var resume = Stop(cluster.A, trigger);

            await monitor.UntilAsync(10.5);
            Assert.Equal([AzureMonitor.ControlPlane], monitor.Firing(cluster.A));
            var failed = Assert.Single(monitor.Samples(cluster.A, AzureMonitor.ControlPlane), row => row.Value == 0);
            Assert.Equal(trigger, failed.Dimensions["trigger"]);

            resume();
            await monitor.UntilAsync(20.5);
            Assert.Empty(monitor.Firing(cluster.A));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_may_miss_one_run_of_its_timer_and_is_an_alert_when_it_stays_down() =>
        AzureMonitor.RunAsync(Plan, async (cluster, monitor) =>
        {
            await monitor.UntilAsync(10.5);
            cluster.A.ControlPlane.KillUntilReleased();

            await monitor.UntilAsync(20.5);
            Assert.Empty(monitor.Firing(cluster.A));
            await monitor.UntilAsync(25.5);
            Assert.Equal([AzureMonitor.ControlPlane], monitor.Firing(cluster.A));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_abandoned_group_is_an_alert_until_it_is_deleted_and_one_that_has_read_everything_is_none() =>
        AzureMonitor.RunAsync(Plan, async (cluster, monitor) =>
        {
            var client = new KafkaClient(cluster, "producer", new());
            await new AdminClient(client).CreateTopicAsync(Topic, 4);
            var (producer, _) = await Producer.InitAsync(client);
            await producer.SendAsync(Topic, 0, new Message(-1, "k", "first"), new Message(-1, "k", "second"));
            await CommitAsync(cluster, "Abandoned", 1);
            await CommitAsync(cluster, "Current", 2);

            await monitor.UntilAsync(11.5);
            Assert.Equal([$"{AzureMonitor.Lag} Abandoned"], monitor.Firing(cluster.A));
            Assert.Equal(2, monitor.Samples(cluster.A, AzureMonitor.Lag).Count(row => row.At.TotalMinutes > 11.4));

            await cluster.ExpectAsync("groups delete Abandoned --yes");
            await monitor.UntilAsync(20);
            Assert.Empty(monitor.Firing(cluster.A));
        });

    [Fact]
    public Task Each_certificate_is_an_alert_of_its_own_in_its_last_two_weeks() => AzureMonitor.RunAsync(Plan, async (cluster, monitor) =>
    {
        var (node, gateway) = (cluster.A.Nodes[0], cluster.A.Gateways[0]);
        gateway.Settings.AddRange([$"Kafka:Certificate={Expiring(cluster, days: 13)}", $"Tls:Ca={Expiring(cluster, days: 15)}"]);
        await gateway.RestartAsync();
        await monitor.UntilAsync(5.5);
        Assert.Equal([$"{AzureMonitor.Certificate} kafka-certificate", AzureMonitor.ControlPlane], monitor.Firing(cluster.A));

        // The simulated network has no TLS, so nothing reaches this node any more.
        node.Settings.AddRange(
        [
            $"Tls:Certificate={Expiring(cluster, days: 13)}", $"Tls:Ca={Expiring(cluster, days: 13)}", $"Node:Endpoint=https://{node.Host}",
        ]);
        await node.RestartAsync();
        await monitor.UntilAsync(11.5);
        Assert.Equal(
            ["certificate ca-certificate", "certificate http-certificate", "certificate kafka-certificate"],
            monitor.Firing(cluster.A).Where(alert => alert != "job-failing").Order(StringComparer.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_an_exporter_the_timer_starts_no_probe() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(5.5));

        Assert.Equal(0, cluster.A.Engine.Runs("RecordProbe"));
    });

    private static Action Stop(Region region, string trigger)
    {
        if (trigger == Durable)
        {
            var resumed = new TaskCompletionSource();
            region.Engine.BeforeActivity = _ => resumed.Task;
            return resumed.SetResult;
        }

        Assert.True(region.Queues.Triggers.Remove(trigger, out var function));
        return () => region.Queues.Triggers[trigger] = function;
    }

    private static async Task CommitAsync(TestCluster cluster, string group, long offset)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new OffsetCommitRequest(group, -1, "", null, -1, [new(Topic, [new(0, offset)])])));
    }

    /// <summary>A self-signed certificate of two years with its key, as the templates pass one.</summary>
    private static string Expiring(TestCluster cluster, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={cluster.A.Address}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.CreateSelfSigned(cluster.Clock.Now.AddYears(-2), cluster.Clock.Now.AddDays(days));
        return Convert.ToBase64String(Encoding.ASCII.GetBytes($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}"));
    }
}
