using Aspire.Hosting.ApplicationModel;
using Baton.Testing;

namespace Aspire.Hosting;

/// <summary>What the dashboard can do to a running cluster.</summary>
internal static class DashboardCommands
{
    private const string Topic = "topic", Partition = "partition";

    public static IResourceBuilder<BatonResource> WithDashboardCommands(this IResourceBuilder<BatonResource> builder) => builder
        .WithCommand("kill-leader", "Kill leader", context => KillLeaderAsync(builder.Resource, context), new CommandOptions
        {
            Description = "Kills the node that leads a partition. The next kill restarts it first.",
            IconName = "Flash",
            Arguments =
            [
                new() { Name = Topic, Label = "Topic", InputType = InputType.Text, Required = true },
                new() { Name = Partition, Label = "Partition", InputType = InputType.Number, Required = true, Value = "0" },
            ],
            UpdateState = WhileRunning,
        })
        .WithCommand(KnownResourceCommands.StopCommand, "Stop", context => StopAsync(builder.Resource, context), new CommandOptions
        {
            ConfirmationMessage = "Stop the cluster and delete its data? Only a restart of the app host starts a new one.",
            IconName = "Stop",
            UpdateState = WhileRunning,
        });

    private static ResourceCommandState WhileRunning(UpdateCommandStateContext context) =>
        context.ResourceSnapshot.State?.Text == KnownResourceStates.Running ? ResourceCommandState.Enabled : ResourceCommandState.Disabled;

    private static async Task<ExecuteCommandResult> KillLeaderAsync(BatonResource resource, ExecuteCommandContext context)
    {
        var cluster = await resource.GetClusterAsync(context.CancellationToken).ConfigureAwait(false);
        var (topic, partition) = (context.Arguments.GetString(Topic)!, context.Arguments.GetInt32(Partition));
        try
        {
            var node = await cluster.KillLeaderAsync(topic, partition, context.CancellationToken).ConfigureAwait(false);
            return CommandResults.Success($"Killed {node}.");
        }
        catch (BatonException e)
        {
            return CommandResults.Failure(e.Message);
        }
    }

    private static async Task<ExecuteCommandResult> StopAsync(BatonResource resource, ExecuteCommandContext context)
    {
        var cluster = await resource.GetClusterAsync(context.CancellationToken).ConfigureAwait(false);
        await cluster.DisposeAsync().ConfigureAwait(false);
        return CommandResults.Success();
    }
}
