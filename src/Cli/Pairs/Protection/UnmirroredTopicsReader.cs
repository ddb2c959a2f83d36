using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Pairs.Protection;

/// <summary>Finds the names for <see cref="UnmirroredTopics"/> when a command runs on a secondary, which knows only the patterns.</summary>
internal static class UnmirroredTopicsReader
{
    /// <summary>A promotion must not wait long for its primary.</summary>
    private static readonly TimeSpan PrimaryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The warning, with names if <paramref name="primary"/> is connected on this machine and responds.</summary>
    /// <param name="patterns">The mirrored topics.</param>
    /// <param name="primary">Its entry in the configuration; null if it is known to be down.</param>
    /// <param name="ct">Ends the wait.</param>
    public static async Task<string?> DescribeAsync(TopicFilter? patterns, ReplicateCluster? primary, CancellationToken ct)
    {
        var withoutNames = UnmirroredTopics.Describe(patterns);
        if (withoutNames is null || primary is null)
        {
            return withoutNames;
        }

        using var limit = new Deadline(PrimaryTimeout, Machine.Time, ct);
        try
        {
            using var api = ClusterProfiles.Read().NameOf(primary) is { } name ? new ClusterApi(NamedCluster.Of(name)) : null;
            var status = api is null ? null : await api.CallAsync(PairRoutes.ReadMirror, limit.Token);
            return UnmirroredTopics.Describe(patterns, status?.Excluded);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return withoutNames;
        }
    }
}
