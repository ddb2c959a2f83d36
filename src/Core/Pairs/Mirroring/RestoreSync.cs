using System.Text.Json;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// Gives a secondary the records of its primary's restores. They travel with the topics, ahead of the cut that has the groups' offsets. So
/// a secondary that has swapped topics also has the record with which its promotion completes the swap.
/// </summary>
public static class RestoreSync
{
    /// <summary>See <see cref="PortableMetadata.Restores"/>.</summary>
    internal static IReadOnlyList<RestoreRecord>? Between(MetadataState? before, MetadataState now)
    {
        var known = before?.Mirror == now.Mirror ? before!.Restores : MetadataState.Empty.Restores;
        return ReferenceEquals(known, now.Restores) ? null : now.Restores.FindAll(restore => IsMirrored(restore, now.Mirror!.Topics));
    }

    /// <summary>The commands that make the secondary's records those of the primary.</summary>
    internal static IEnumerable<MetadataCommand> Commands(MetadataState own, PortableMetadata primary)
    {
        if (primary is { Restores: null, IsComplete: false })
        {
            return [];
        }

        var wanted = primary.Restores ?? [];
        var gone = own.Restores.Where(restore => IsMirrored(restore, primary.State.Topics))
            .ExceptBy(wanted.Select(restore => restore.Id), restore => restore.Id, StringComparer.Ordinal);
        var changed = wanted.Where(restore => Json(restore) != Json(own.FindRestore(restore.Id)));
        return [.. gone.Select(restore => new ForgetRestore(restore.Id)), .. changed.Select(restore => new PutRestore(restore))];
    }

    /// <summary>What a secondary writes with its promotion for the swaps that its cut lacks.</summary>
    /// <param name="state">Its metadata.</param>
    /// <param name="clusterId">Its id.</param>
    internal static IEnumerable<MetadataCommand> AtPromotion(MetadataState state, string clusterId)
    {
        var swapped = state.Restores.Where(restore => restore.State is RestoreState.Swapped or RestoreState.Done);
        foreach (var restore in swapped.Where(restore => IsBeyondCut(restore, state)))
        {
            // The topics of a swapped restore were still closed, so no application has gone on from these offsets.
            foreach (var command in restore.State == RestoreState.Swapped ? RestorePosition.Commands(state, restore.Positions) : [])
            {
                yield return command;
            }

            if (restore.Unconfirmed.Contains(clusterId, StringComparer.Ordinal))
            {
                var problem = $"Cluster {clusterId} was promoted before it had copied the result.";
                yield return new PutRestore(restore with { Problem = problem });
            }
        }
    }

    private static bool IsBeyondCut(RestoreRecord restore, MetadataState state) =>
        restore.Topics.Select(member => member.PresentIn(state)).OfType<TopicState>()
            .Any(topic => state.Cut is null || state.Cut.Scope?.Covers(topic) == false);

    private static bool IsMirrored(RestoreRecord restore, TopicFilter topics) => restore.Topics.Any(member => topics.Matches(member.Name));

    private static string Json(RestoreRecord? restore) => JsonSerializer.Serialize(restore, BatonJson.Options);
}
