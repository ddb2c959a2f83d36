using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs;

/// <summary>
/// If both clusters have an unmirrored topic of one name, a switchover would move running clients to the other one, with other records at
/// their offsets. Neither cluster knows the other's unmirrored topics, so the command compares them.
/// </summary>
internal static class DuplicateTopicCheck
{
    /// <summary>The failed precondition; null if there is no such name. If the secondary cannot be asked, standard error says so.</summary>
    public static async Task<Precondition?> RunAsync(ClusterApi primary, string to, CancellationToken ct)
    {
        var view = await primary.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        if (view is not { Role: ClusterRole.Primary, Configuration.Topics: not null }
            || await primary.CallAsync(PairRoutes.ReadMirror, ct) is not { Excluded: { } own })
        {
            return null;
        }

        try
        {
            using var secondary = new ClusterApi((await ConnectedPeer.FindAsync(primary, view, to, ct)).Cluster);
            var theirs = (await secondary.CallAsync(PairRoutes.ReadMirror, ct)).Excluded ?? [];
            List<string> both = [.. own.Intersect(theirs, StringComparer.Ordinal)];
            return both.Count == 0 ? null : new Precondition(
                "no unmirrored name is on both clusters",
                Passed: false,
                $"each has its own {InWords.Few(both)}, so clients would silently get other records. "
                + $"Keep one: run `baton topics delete {both[0]}` with --cluster {view.ClusterId} or --cluster {to}");
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            await ExitCode.SayAsync($"Whether {to} has topics of its own with the names of unmirrored ones was not checked: {e.Message}");
            return null;
        }
    }
}
