using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs;

/// <summary><c>detach</c>: ends the replication to a secondary.</summary>
internal static class DetachCommand
{
    private static readonly Argument<string?> Left =
        new("cluster-id") { Description = "The secondary to detach. Default: all.", Arity = ArgumentArity.ZeroOrOne };

    private static readonly Option<bool> Gone = new("--gone")
    {
        Description = "The secondary is permanently lost: stop retaining the log for it.",
    };

    private static readonly Option<bool> ReadOnly = new("--read-only")
    {
        Description = "Fail unless the command only detaches secondaries. They are read-only with or without this option.",
    };

    public static Command Create() => ClusterCommand.Create(
        "detach",
        "Stop replication to one secondary, or to all. A detached secondary is read-only. On such a cluster, on a former primary, "
        + "or on one that is not attached yet: make it a standalone cluster that accepts writes.",
        RunAsync,
        Left,
        Gone,
        ReadOnly,
        WitnessCommand.Ignore,
        ClusterCommand.Reason,
        Confirmation.Yes);

    /// <summary>The configuration of <paramref name="primary"/> without one secondary, or without all if that is null.</summary>
    public static ReplicateConfiguration Without(ReplicateConfiguration configuration, string primary, string? secondary)
    {
        var kept = configuration.Clusters!.Where(c => c!.ClusterId == primary || (secondary ?? c.ClusterId) != c.ClusterId).ToList();
        var edges = configuration.Edges.Where(e => kept.Exists(c => c!.ClusterId == e!.Target)).ToList();
        return edges.Count == 0 ? new(kept) : configuration with { Clusters = kept, Topology = new ReplicateTopology(edges) };
    }

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        await OverrideRisk.WarnAsync(asked);
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);
        var (id, left) = (view.ClusterId, asked.Parsed.GetValue(Left));
        if (view is { ReadOnlyCopyOf: not null } or { AwaitsAttach: true } && left is null)
        {
            return asked.Parsed.GetValue(ReadOnly)
                ? throw new RefusedException($"{id} is read-only already.")
                : await AllowWritesAsync(asked, view.ReadOnlyCopyOf, cancellationToken);
        }

        if (left is not null && asked.Parsed.GetValue(Gone) && view.Configuration?.Find(left) is null
            && await RetainsLogAsync(asked, left, cancellationToken))
        {
            return await ReleaseLogAsync(asked, id, left, cancellationToken);
        }

        if (view.Configuration?.Find(id) is null || (left is not null && (left == id || view.Configuration.Find(left) is null)))
        {
            throw new RefusedException(
                left is null ? $"{id} was never configured to replicate." : $"{Printable.Plain(left)} does not follow {id}.");
        }

        if (view.Role == ClusterRole.Secondary)
        {
            throw new RefusedException(
                $"{id} is a secondary. Run this on its primary, with --cluster. If the primary is gone, use `baton promote`. "
                + $"If the primary has just detached {id}, repeat this when the detach has arrived.");
        }

        var kept = Without(view.Configuration, id, left);
        List<string> detached = [.. view.Configuration.Clusters!.Except(kept.Clusters!).Select(c => c!.ClusterId!)];
        var successor = view.ReplacedBy?.ClusterId ?? view.Superseded?.By;
        var note = successor is not null ? Warning(successor, id) : asked.Parsed.GetValue(Gone) ? null : ReadOnlyNote(detached);
        var what = (left is null ? $"{id} will become a standalone cluster." : $"{left} will no longer replicate from {id}.")
            + (view.Configuration.Witness is null ? "" : " The witness is removed.")
            + (note is null ? "" : $" {note}");
        if (asked.Parsed.GetValue(Gone) && view.ReplacedBy is null && CommandRules.ClusterToReplace(view) is { } lost && detached.Count > 0)
        {
            what += $" If {lost.ClusterId} may have been promoted, run `baton promote --take-back` instead: it then stops when it returns.";
        }

        // A former primary leaves the name to its successor. With a witness, its detach takes the primary's place back.
        if (view is { ReplacedBy.ClusterId: { } keeper, Configuration.Witness: null })
        {
            await PairNameAdvice.SayBeforeDetachAsync(asked, keeper, cancellationToken);
        }

        if (!await Confirmation.AskAsync(asked, id, what, cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var readOnly = asked.Parsed.GetValue(ReadOnly);
        var answer = await ConfigurationChange.ApplyAsync(
            asked, new(kept) { ReadOnly = readOnly, IgnoreWitness = asked.Parsed.GetValue(WitnessCommand.Ignore) }, cancellationToken);
        foreach (var gone in asked.Parsed.GetValue(Gone) ? detached : [])
        {
            await EndTasksAsync(asked, gone, cancellationToken);
        }

        if (view.Configuration.MaxLagMs == 0 && !asked.Json
            && (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Sync == SyncPhase.Unconfirmed)
        {
            foreach (var line in RpoCommand.Unconfirmed)
            {
                asked.Output.Line(Printable.Plain(line));
            }
        }

        return Report(asked, answer, note);
    }

    private static async Task<bool> RetainsLogAsync(Asked asked, string secondary, CancellationToken cancellationToken)
    {
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadCdcTasks, cancellationToken);
        return view.Tasks.Any(task => task.TargetCluster == secondary && task.State != CdcTaskState.Ended);
    }

    // It is detached already: without --gone, or by a command that was interrupted.
    private static async Task<int> ReleaseLogAsync(Asked asked, string id, string secondary, CancellationToken cancellationToken)
    {
        if (!await Confirmation.AskAsync(asked, id, $"{id} will stop retaining its log for {secondary}.", cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var ended = await EndTasksAsync(asked, secondary, cancellationToken);
        asked.Print(ended, () => asked.Output.Line(Printable.Plain($"{id} no longer retains its log for {secondary}.")));
        return ExitCode.Clean;
    }

    private static Task<CdcTasksGivenUp> EndTasksAsync(Asked asked, string secondary, CancellationToken cancellationToken) =>
        asked.Cluster.CallAsync(PairRoutes.GiveUpTarget.At(secondary), cancellationToken);

    // No configuration names the cluster. Any configuration of its own lets it take writes.
    private static async Task<int> AllowWritesAsync(Asked asked, string? formerPrimary, CancellationToken cancellationToken)
    {
        var cluster = await AttachedCluster.ReadAsync(asked.Cluster, cancellationToken);
        var warning = Warning(formerPrimary ?? "the pair's other cluster", cluster.Id);
        if (formerPrimary is not null)
        {
            await PairNameAdvice.SayBeforeDetachAsync(asked, formerPrimary, cancellationToken);
        }

        if (!await Confirmation.AskAsync(asked, cluster.Id, $"{cluster.Id} will no longer be read-only. {warning}", cancellationToken))
        {
            return ExitCode.Wrong;
        }

        // The configuration travels on a channel.
        cluster = await cluster.WithPlainChannelsAsync(1, cancellationToken);
        var alone = new ReplicateConfiguration([cluster.Entry([.. cluster.Plain.Select(c => c.Name)], withKafka: false)]);
        return Report(asked, await ConfigurationChange.ApplyAsync(asked, new(alone), cancellationToken), warning);
    }

    private static string? ReadOnlyNote(List<string> detached) => detached.Count == 0
        ? null
        : $"Read-only once detached: {InWords.Few(detached)}. "
            + $"`baton detach --cluster {(detached is [var only] ? only : "ID")}` then allows writes there.";

    private static string Warning(string primary, string detached) =>
        $"Warning: {primary} and {detached} each accept writes from then on, and a Kafka client that knows both may write to either. "
        + "Remove one address from bootstrap.servers, and restart the clients that have run since the two were a pair: "
        + "they have learnt both addresses.";

    private static int Report(Asked asked, UpdateReplicateConfigurationResponse response, string? note)
    {
        asked.Print(response, () =>
        {
            if (note is not null)
            {
                asked.Output.Line(Printable.Plain(note));
            }

            asked.Output.Line(Printable.Plain($"{response.Meta.ClusterId} is {response.Meta.Role.ToString().ToLowerInvariant()}."));
        });
        return ExitCode.Clean;
    }
}
