using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>doctor</c> reports of its probe, webhooks, TLS and topics. Its first finding here is always the plain HTTP.</summary>
public sealed class DoctorCommandTests
{
    private const string Topics = "GET /metadata/topics";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Fact]
    public Task A_probe_that_is_not_handled_or_not_sent_is_a_problem() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            cluster.A.Queues.Triggers.Remove(QueueNames.Urgent);
            var run = await cluster.Operator.RunAsync("doctor --probe-timeout 1");
            run.Row("ok durable: handled a probe");
            Assert.Matches(" 1 s.*Failed nodes", run.Row("WRONG urgent-failover: did not handle"));
            Assert.Equal((1, "2 problems to fix."), (run.ExitCode, run.Rows[^1]));

            cluster.Network.Cut((_, to) => to.Host == cluster.A.Queues.Host, TimeSpan.FromHours(1));
            Assert.Matches(@"\nWRONG  probe: .*http://a-functions/ .*unavailable", await cluster.ExpectAsync("doctor", 1));
        });

    [Fact]
    public Task A_webhook_that_fails_is_named_until_one_is_delivered() => TestCluster.RunAsync(Plan, async cluster =>
    {
        const string failed = "Webhook cluster.primary (msg_1) could not be delivered: hooks.example returned HTTP 500.";
        var timeline = cluster.A.ControlPlane.Services.GetRequiredService<TimelineStore>();

        await timeline.AddAsync(new("msg_1-3", TimelineKinds.HookFailed, cluster.Test.GetUtcNow(), failed), CancellationToken.None);
        await cluster.ExpectAsync("doctor", 1, $"\nWRONG  webhooks: {failed}");

        await timeline.AddAsync(new("msg_1-4", TimelineKinds.HookDelivered, cluster.Test.GetUtcNow(), "Done."), CancellationToken.None);
        Assert.DoesNotContain("webhooks", await cluster.ExpectAsync("doctor", 1, "\nok     queues"), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_host_with_too_few_spellings_for_all_broker_ids_is_a_note() => TestCluster.RunAsync(Plan, async cluster =>
    {
        Assert.DoesNotContain("broker ids", await cluster.ExpectAsync("doctor", 1), StringComparison.Ordinal);
        foreach (var (host, ids) in new[] { ("kafka", 32), ("127.0.0.2", 1) })
        {
            await cluster.A.Gateways[0].RestartWithAsync($"Kafka:AdvertisedHost={host}");

            Assert.Matches($@"\nnote   broker ids: .*{host}.* {ids} of 64.*Kafka:AdvertisedHost", await cluster.ExpectAsync("doctor", 1));
        }
    });

    [Fact]
    public Task A_server_that_fails_the_TLS_handshake_is_named() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var (a, plainPort) = (cluster.A, $"{cluster.A.Address}:{Server.HttpPort}");
        await cluster.ExpectAsync($"connect {cluster.Operator.SaveSecrets(a)} --url {a.ControlPlaneUrl} --gateway https://{plainPort}");

        await cluster.ExpectAsync("doctor", 1, $"\nWRONG  TLS: {plainPort} failed the handshake: ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Of_the_topic_configs_it_names_only_those_that_are_not_in_force() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync("topics create short --config retention.ms=60000");
        await cluster.ExpectAsync("topics create typo");
        await cluster.ExpectAsync("topics create upgraded");

        // Only earlier releases store an invalid value, and only their topics are held.
        Tap.Rewrite<JsonNode>(cluster.A.Gateways[0], Topics, (_, page) =>
        {
            page["topics"]![1]!["config"]!["retention.ms"] = "soon";
            page["topics"]![2]!["config"]!["baton.cleanup"] = "held";
            return page;
        });

        Assert.Collection(
            (await cluster.Operator.RunAsync("doctor")).Rows.Where(row => row.Contains("topic", StringComparison.Ordinal)),
            row => Assert.Matches(@"^note topic config: typo: [^=]*retention\.ms='soon' .*invalid", row),
            row => Assert.Contains("`baton topics alter upgraded --config baton.cleanup=enabled`", row, StringComparison.Ordinal));
    });
}
