using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs.Protection;

/// <summary><c>rpo 0 --topic</c> and <c>rpo off --topic</c>.</summary>
internal static class TopicRpo
{
    public static async Task<int> RunAsync(Asked asked, ReplicateConfigurationView view, SyncTopicsChange change, CancellationToken ct)
    {
        if (change.Check() is { } invalid)
        {
            throw new RefusedException(Printable.Plain(invalid.Detail));
        }

        var isAlone = view.Role == ClusterRole.Standalone;
        if (!isAlone && (change.IsChosen || view.Role == ClusterRole.Secondary))
        {
            RpoCommand.CheckIsPrimary(view);
        }

        var names = InWords.Few(change.Patterns);
        var what = $"Writes to {names} will wait for every secondary. While one is down, they stop until you run `baton rpo off --topic`.";
        if (view.Configuration?.Edges.Any(edge => edge?.Since is not null) == true)
        {
            what += " If `attach --since` has shortened such a topic, the secondary retires it and copies it anew. Writes wait for that.";
        }

        if (change.IsChosen && !await Confirmation.AskAsync(asked, view.ClusterId, what, ct))
        {
            return ExitCode.Wrong;
        }

        if (change.IsChosen && isAlone)
        {
            await PrepareForMirroringAsync(asked, ct);
        }

        var changed = await SendAsync(asked.Cluster, change, ct);
        var status = change.IsChosen && !isAlone
            ? await MirrorWait.UntilSafeAsync(asked, change.Patterns, ct)
            : (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).SyncTopics;
        string[] warnings = change.IsChosen ? [] : [.. WarningsOfRemoval(view, changed)];
        var result = changed.Patterns.Count > 0 ? $"RPO 0 for {string.Join(", ", changed.Patterns)}" : "no topic is chosen for RPO 0";
        asked.Print(new { maxLagMs = view.Configuration?.MaxLagMs, syncTopics = status, warnings }, () =>
        {
            foreach (var line in warnings.Concat(SyncTopicsText.Lines(status)).Append($"{view.ClusterId}: {result}."))
            {
                asked.Output.Line(Printable.Plain(line));
            }
        });
        return ExitCode.Clean;
    }

    // The choice is part of the mirror state, which a cluster has once a configuration names its topics.
    private static async Task PrepareForMirroringAsync(Asked asked, CancellationToken ct)
    {
        if ((await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).Topics is not null)
        {
            return;
        }

        var cluster = await (await AttachedCluster.ReadAsync(asked.Cluster, ct)).WithPlainChannelsAsync(1, ct);
        var entry = cluster.Entry([.. cluster.Plain.Select(channel => channel.Name)], withKafka: true);
        await ConfigurationChange.ApplyAsync(asked, new(new ReplicateConfiguration([entry]) { Topics = TopicFilter.All }), ct);

        // This returns when the metadata leader has written the state.
        await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct);
    }

    private static IEnumerable<string> WarningsOfRemoval(ReplicateConfigurationView view, SyncTopicsChanged changed)
    {
        foreach (var secondary in changed.Unaware)
        {
            yield return $"{secondary} has not heard of this. Until it is back, its status and dry run may still call these topics safe.";
        }

        if (view.Configuration?.MaxLagMs is { } bound)
        {
            yield return $"The limit for all topics stays until `baton rpo off`: {RpoCommand.InWords(bound)}.";
        }
    }

    private static Task<SyncTopicsChanged> SendAsync(ClusterApi cluster, SyncTopicsChange change, CancellationToken ct) =>
        cluster.CallAsync(PairRoutes.ChangeSyncTopics.Sending(change), ct);
}
