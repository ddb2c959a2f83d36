using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Pairs;

/// <summary>Puts a configuration in force and shows how that goes.</summary>
internal static class ConfigurationChange
{
    /// <summary>The answer at the end, a promotion's report included.</summary>
    /// <exception cref="RefusedException">It was given up.</exception>
    public static async Task<UpdateReplicateConfigurationResponse> ApplyAsync(
        Asked asked, UpdateReplicateConfigurationRequest order, CancellationToken cancellationToken)
    {
        var (done, id) = await asked.Cluster.ConfigureAsync(order with { WaitMs = 0 }, cancellationToken);
        if (done is not null)
        {
            return done;
        }

        // A promotion's report needs the screen.
        var operation = await OperationWatch.FollowAsync(asked, id!, showsOnlySlowSteps: order.ForceUpdate, cancellationToken);
        return operation.Status == OperationStatus.Succeeded
            ? operation.Result!
            : throw new RefusedException(Printable.Plain(operation.Error?.Detail ?? $"operation {id} was terminated by an operator."));
    }
}
