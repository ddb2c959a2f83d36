using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Replication;

namespace Baton.Cli.Promotion;

/// <summary><c>detach</c>: ends the replication to a secondary.</summary>
internal static class DetachCommand
{
    private static readonly Argument<string?> Left =
        new("cluster-id") { Description = "The secondary to detach. Default: all.", Arity = ArgumentArity.ZeroOrOne };

    private static readonly Option<bool> Gone = new("--gone")
    {
        Description = "The secondary is permanently lost: stop retaining the log for it.",
    };

    public static Command Create() => ClusterCommand.Create(
        "detach",
        "Stop replication to one secondary, or to all. On a former primary: keep it as a standalone cluster that accepts writes again.",
        RunAsync,
        Left,
        Gone,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var view = await asked.Cluster.GetAsync<ReplicateConfigurationView>("api/replicate-configuration", cancellationToken);
        var (id, left) = (view.ClusterId, asked.Parsed.GetValue(Left));
        if (view.Configuration?.Find(id) is not { } self || (left is not null && (left == id || view.Configuration.Find(left) is null)))
        {
            throw new RefusedException(
                left is null ? $"{id} was never configured to replicate." : $"{Printable.Plain(left)} does not follow {id}.");
        }

        if (view.Role == ClusterRole.Secondary)
        {
            throw new RefusedException(
                $"{id} is a secondary. Run this on its primary, with --cluster. If the primary is gone, use `baton promote`.");
        }

        if (!await Confirmation.AskAsync(
            asked,
            id,
            left is null ? $"{id} will become a standalone cluster." : $"{left} will no longer replicate from {id}.",
            cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var kept = view.Configuration.Clusters!.Where(c => c!.ClusterId == id || (left is not null && c.ClusterId != left)).ToList();
        var edges = view.Configuration.Edges.Where(
            e => kept.Exists(c => c!.ClusterId == e!.Target) && kept.Exists(c => c!.ClusterId == e!.Source)).ToList();
        var order = new UpdateReplicateConfigurationRequest(edges.Count == 0
            ? new ReplicateConfiguration(kept)
            : view.Configuration with { Clusters = kept, Topology = new ReplicateTopology(edges) });
        var answer = await ConfigurationChange.ApplyAsync(asked, order, cancellationToken);
        foreach (var gone in asked.Parsed.GetValue(Gone) ? view.Configuration.Clusters!.Except(kept).Select(c => c!.ClusterId!) : [])
        {
            await asked.Cluster.AdminAsync<CdcTasksGivenUp>(HttpMethod.Delete, $"api/cdc-tasks/{gone}", null, cancellationToken);
        }

        asked.Print(answer, () => asked.Output.Line(Printable.Plain($"{id} is {answer.Meta.Role.ToString().ToLowerInvariant()}.")));
        return ExitCode.Clean;
    }
}
