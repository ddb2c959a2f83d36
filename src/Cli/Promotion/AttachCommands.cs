using System.CommandLine;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Replication;

namespace Baton.Cli.Promotion;

/// <summary><c>attach</c> and <c>detach</c>: who follows whom.</summary>
internal static class AttachCommands
{
    private static readonly Argument<string> Other =
        new("cluster") { Description = "The other cluster, by its name in `baton clusters`." };
    private static readonly Argument<string?> Left =
        new("cluster-id") { Description = "The secondary that is to go; all when left out.", Arity = ArgumentArity.ZeroOrOne };

    private static readonly Option<bool> Gone = new("--gone")
    {
        Description = "The secondary will never answer again: stop keeping the log for it.",
    };

    /// <summary><c>attach</c>.</summary>
    public static Command Attach() => ClusterCommand.Create(
        "attach",
        "Have another cluster follow this one as its secondary: a new one, or a former primary that is back.",
        AttachAsync,
        Other,
        ClusterCommand.Reason,
        Confirmation.Yes);

    /// <summary><c>detach</c>.</summary>
    public static Command Detach() => ClusterCommand.Create(
        "detach",
        "End the replication to a secondary, or to all. On a former primary: keep it as a cluster of its own, which takes writes again.",
        DetachAsync,
        Left,
        Gone,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> AttachAsync(Asked asked, CancellationToken cancellationToken)
    {
        using var other = new ClusterApi(NamedCluster.Of(asked.Parsed.GetValue(Other)!)) { Reason = asked.Cluster.Reason };
        var (mine, theirs) = (await Standing.OfAsync(asked.Cluster, cancellationToken), await Standing.OfAsync(other, cancellationToken));
        if (mine.View.Role == ClusterRole.Secondary)
        {
            throw new RefusedException($"{mine.Entry.ClusterId} is a secondary itself: ask its primary, with --cluster.");
        }

        var followed = ReplicateRoles.SourceOf(theirs.View.Configuration, theirs.Entry.ClusterId!);
        if (followed is not null && followed != mine.Entry.ClusterId)
        {
            throw new RefusedException(Printable.Plain($"{theirs.Entry.ClusterId} follows {followed}. `baton detach` it there first."));
        }

        var paired = ChannelPairing.Pair(mine.Side, theirs.Side);
        if (paired.Problem is { } problem)
        {
            throw new RefusedException(Printable.Plain(problem));
        }

        mine = mine with { Entry = mine.Entry with { PChannels = paired.Source } };
        var entry = theirs.Entry with { PChannels = paired.Target };
        var known = (mine.View.Configuration?.Clusters ?? []).OfType<ReplicateCluster>().Where(
            c => c.ClusterId != mine.Entry.ClusterId && c.ClusterId != theirs.Entry.ClusterId);
        ReplicateCluster[] clusters = [mine.Entry, .. known, entry];
        var configuration = new ReplicateConfiguration(
            clusters, new ReplicateTopology([.. clusters.Skip(1).Select(c => new ReplicateEdge(mine.Entry.ClusterId, c.ClusterId))]));
        var pairs = mine.Entry.PChannels!.Zip(entry.PChannels!, (from, to) => $"{from} to {to}");
        var what = $"{entry.ClusterId} will take no writes but those of {mine.Entry.ClusterId}: {InWords.Few([.. pairs])}.";
        if (!await Confirmation.AskAsync(asked, entry.ClusterId!, what, cancellationToken))
        {
            return ExitCode.Wrong;
        }

        // To the other one first: a former primary must have left its own ways before this one sends to it.
        // One that follows already gets it from here, and would wait for that.
        var order = new UpdateReplicateConfigurationRequest(configuration);
        if (followed is null)
        {
            await ConfigurationChange.ApplyAsync(asked with { Cluster = other }, order, cancellationToken);
        }

        var answer = await ConfigurationChange.ApplyAsync(asked, order, cancellationToken);
        asked.Print(answer, () =>
            asked.Output.Line(Printable.Plain($"{theirs.Entry.ClusterId} follows {mine.Entry.ClusterId}. `baton status` shows the lag.")));
        return ExitCode.Clean;
    }

    private static async Task<int> DetachAsync(Asked asked, CancellationToken cancellationToken)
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
            throw new RefusedException($"{id} is a secondary. Ask its primary, with --cluster; if that is gone: baton promote.");
        }

        if (!await Confirmation.AskAsync(
            asked, id, left is null ? $"{id} will stand alone." : $"{left} will get nothing more from {id}.", cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var kept = view.Configuration.Clusters!.Where(c => c!.ClusterId == id || (left is not null && c.ClusterId != left)).ToList();
        var edges = view.Configuration.Edges.Where(
            e => kept.Exists(c => c!.ClusterId == e!.Target) && kept.Exists(c => c!.ClusterId == e!.Source)).ToList();
        var order = new UpdateReplicateConfigurationRequest(
            new ReplicateConfiguration(kept, edges.Count == 0 ? null : new ReplicateTopology(edges)));
        var answer = await ConfigurationChange.ApplyAsync(asked, order, cancellationToken);
        foreach (var gone in asked.Parsed.GetValue(Gone) ? view.Configuration.Clusters!.Except(kept).Select(c => c!.ClusterId!) : [])
        {
            await asked.Cluster.AdminAsync<CdcTasksGivenUp>(HttpMethod.Delete, $"api/cdc-tasks/{gone}", null, cancellationToken);
        }

        asked.Print(answer, () => asked.Output.Line(Printable.Plain($"{id} is {answer.Meta.Role.ToString().ToLowerInvariant()}.")));
        return ExitCode.Clean;
    }

    /// <summary>A cluster with its entry for a configuration.</summary>
    private sealed record Standing(ReplicateConfigurationView View, ReplicateCluster Entry, IReadOnlySet<string> Partitions)
    {
        public PairingSide Side => new(View.ClusterId, View.Configuration, [.. Entry.PChannels!.OfType<string>()], Partitions);

        public static async Task<Standing> OfAsync(ClusterApi cluster, CancellationToken cancellationToken)
        {
            var view = await cluster.GetAsync<ReplicateConfigurationView>("api/replicate-configuration", cancellationToken);
            var topology = await cluster.GetAsync<TopologyView>("api/topology", cancellationToken);
            var token = cluster.Cluster.Secrets.ReplicationSecret;
            var known = view.Configuration?.Find(view.ClusterId);
            var added = topology.PChannels.Select(c => c.Name).Except(known?.PChannels ?? [], StringComparer.Ordinal).Order(
                StringComparer.Ordinal);
            var entry = new ReplicateCluster(
                view.ClusterId, known?.Uri
                    ?? $"{cluster.Cluster.Profile.ControlPlane}".TrimEnd('/'), [.. known?.PChannels ?? [], .. added], token);
            var partitions = topology.PChannels.Where(c => c.TopicId is not null).Select(c => c.Name);
            return new Standing(view, entry, partitions.ToHashSet(StringComparer.Ordinal));
        }
    }
}
