using Azure.Messaging.ServiceBus;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>The urgent queue accepts messages, but its trigger does not run. HTTP functions and storage work.</summary>
[Tier(Tier.Gate)]
public sealed class StoppedTriggerTests() : OneCluster("stopped-trigger")
{
    [Fact, Tier(Tier.Nightly)]
    public async Task A_dead_leader_is_replaced_while_its_report_stays_in_the_queue()
    {
        var (client, channel, ct) = (Cluster.Client, Cluster.Channels[0], CancellationToken.None);
        var dead = (await client.RouteAsync(ct)).Channels[channel].NodeId;

        await Cluster.KillNodeAsync(Cluster.NodeIndex(dead));

        await ClusterClient.UntilAsync("the gateway acknowledges a write", WritesAsync, Patience, ct);
        Assert.NotEqual(dead, (await client.RouteAsync(ct)).Channels[channel].NodeId, StringComparer.Ordinal);
        await using var queues = new ServiceBusClient(Cluster.ServiceBus.ConnectionString);
        await using var urgent = queues.CreateReceiver(QueueNames.Urgent);

        // The queue's very first message is delivered for the first time.
        var report = await urgent.ReceiveMessageAsync(Patience, ct);
        Assert.Equal((1L, 1), (report.SequenceNumber, report.DeliveryCount));

        async Task<bool> WritesAsync()
        {
            using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1])]));
            var path = $"channels/{channel}/messages";
            return (await client.StampedAsync<AppendResponse>(Cluster.Gateway, HttpMethod.Post, path, body, "writer;1", ct)).Status == 200;
        }
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        options with { ReplicationFactor = 2, AppSettings = Settings(("AzureWebJobs.UrgentFailover.Disabled", "true")) };
}
