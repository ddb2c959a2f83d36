using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>A start does not report success while a queue is dead.</summary>
[Tier(Tier.Gate)]
public sealed class BrokenQueueTests() : OneCluster("broken-queue")
{
    [Fact, Tier(Tier.Nightly)]
    public async Task The_check_names_a_queue_that_does_not_deliver_and_queues_that_take_no_message()
    {
        var undelivered = await CheckAsync(TimeSpan.FromSeconds(20));
        Assert.Contains($"Queue {QueueNames.Routine} did not deliver", undelivered, StringComparison.Ordinal);
        Assert.EndsWith(Cluster.LogOf("a-control-plane"), undelivered, StringComparison.Ordinal);

        await Cluster.ServiceBus.DisposeAsync();

        var unsent = await CheckAsync(TimeSpan.FromSeconds(1));
        Assert.Contains($"Failed to send the probe to {QueueNames.Urgent}", unsent, StringComparison.Ordinal);
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 0,
        Gateway = false,
        AppSettings = Settings(("AzureWebJobs.RoutineReconcile.Disabled", "true")),
    };

    private async Task<string> CheckAsync(TimeSpan timeout) => (await Assert.ThrowsAsync<TimeoutException>(
        () => QueueCheck.RunAsync(Cluster, timeout, warning => Assert.Fail(warning), CancellationToken.None))).Message;
}
