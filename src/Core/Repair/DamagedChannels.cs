using Baton.Core.Cluster;

namespace Baton.Core.Repair;

/// <summary>Maintains <see cref="ClusterState.Damaged"/>, so that what a scan has found outlasts the leader that scanned.</summary>
public static class DamagedChannels
{
    /// <summary>The most that are kept. Any one of them makes the status report damage.</summary>
    public const int MaxChannels = 100;

    /// <summary>The state, one version higher, with what a node's job has found and repaired; the same object if that is no news.</summary>
    public static ClusterState Update(ClusterState state, RepairRequest request, RepairView view)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(view);
        var before = state.Damaged ?? [];
        var found = view.Channels.Where(r => r.Damage.Count > 0).Select(r => r.Channel);
        List<string> after =
        [
            .. before.Union(found, StringComparer.Ordinal)
                .Except(Whole(request, view), StringComparer.Ordinal)
                .Where(state.Channels.ContainsKey)
                .Take(MaxChannels),
        ];
        return after.SequenceEqual(before, StringComparer.Ordinal)
            ? state
            : state with { Version = state.Version + 1, Damaged = after.Count == 0 ? null : after };
    }

    private static IEnumerable<string> Whole(RepairRequest request, RepairView view)
    {
        var repaired = view.Channels.Where(r => r.Status == RepairStatus.Repaired).Select(r => r.Channel);

        // A channel that was never scanned is not known to be whole.
        var finished = view.Scanned + view.Channels.Count(r => r.Status == RepairStatus.Failed);
        return request is { Scan: { } scan } && !view.Running && finished >= scan.Count
            ? repaired.Concat(scan.Except(view.Channels.Select(r => r.Channel), StringComparer.Ordinal))
            : repaired;
    }
}
