using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Restore;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// Keeps a secondary's cut for the other topics when one is restored, added or copied anew. Those commands drop the cut, as stored logs
/// must replay as they did, and a <see cref="SetCut"/> behind them puts it back. A crash between the two leaves a secondary without a cut.
/// The kept cut stands still until a restored or recopied topic has caught up. Beside <see cref="AddedTopics"/> it goes on,
/// as a partial cut that does not wait for them.
/// </summary>
public static class KeptCut
{
    /// <summary>The command that carries <paramref name="cut"/> over; null if the logs are now those of another history.</summary>
    /// <param name="cut">The cut of <paramref name="before"/>.</param>
    /// <param name="before">The metadata before the commands.</param>
    /// <param name="after">The metadata after them.</param>
    public static SetCut? Across(MirrorCut? cut, MetadataState before, MetadataState after)
    {
        if (cut is null || before.Mirror is not { } was || after.Mirror is not { IsCopy: true, Sync: not null } now
            || (was.Source ?? now.Source, was.Lineage, was.Epoch) != (now.Source, now.Lineage, now.Epoch))
        {
            return null;
        }

        var scope = cut.Scope is { OmitsOnlyAddedTopics: false } ? cut.Scope : new(cut.Scope?.Topics ?? was.Topics, before.LastLsn);

        // A synchronous cut would be continued without a barrier. A retired topic takes acknowledged records along.
        var holds = (cut.IsSynchronous || cut.WasSynchronous) && now.Sync.Phase == SyncPhase.On
            && before.Retired.Count == after.Retired.Count;
        var kept = cut with { IsSynchronous = false, WasSynchronous = holds, Scope = scope };
        return new SetCut(Staged: 0, after.Retired.Count, kept);
    }

    /// <summary>What a secondary stores for a partial cut.</summary>
    /// <param name="cut">The cut, as if it covered all topics.</param>
    /// <param name="incomplete">The Kafka names of those that it does not cover.</param>
    /// <param name="own">The secondary's metadata before it, with the primary's mirror state.</param>
    internal static MirrorCut Partial(MirrorCut cut, IReadOnlyList<string> incomplete, MetadataState own)
    {
        // Each topic is matched against each pattern. A narrower scope is true too: it only calls more topics incomplete.
        var mirrored = own.Mirror!.Topics;
        var scope = incomplete.Count <= TopicFilter.MaxPatterns
            ? new CutScope(mirrored with { Exclude = [.. mirrored.Exclude, .. incomplete] }, own.LastLsn)
            : own.Cut?.Scope ?? new CutScope(mirrored with { Exclude = ["*"] }, own.LastLsn);
        return cut with { Scope = scope with { OmitsOnlyAddedTopics = true } };
    }

    /// <summary>
    /// See <see cref="CutStatus.KeepsAcknowledged"/>. Under RPO 0 the primary acknowledges nothing beyond a cut that stands still. So only
    /// a topic outside the cut can lack anything, and not one that continues logs which the secondary had.
    /// </summary>
    public static bool KeepsAcknowledged(this MetadataState state) =>
        state is { Cut: { WasSynchronous: true, Scope: { } scope }, Mirror: { } mirror } && state.IsRecovered()
        && state.Topics.Values.Where(mirror.Topics.Matches)
            .All(topic => scope.Covers(topic) || topic.Restored is not null || mirror.Added?.Contains(topic) == true);

    /// <summary>The Kafka names of the topics that a secondary's cut does not cover; null for none, or without a cut.</summary>
    public static IReadOnlyList<string>? IncompleteTopics(this MetadataState state)
    {
        if (state.Cut is not { Scope: var scope })
        {
            return null;
        }

        var added = state.Mirror!.Added;
        if (scope is null || (scope.OmitsOnlyAddedTopics && added is not null))
        {
            return added?.All;
        }

        var incomplete = state.Topics.Values.Where(t => state.Mirror.Topics.Matches(t) && (!scope.Covers(t) || added?.Contains(t) == true));
        return incomplete.Select(t => t.KafkaName).ToList() is { Count: > 0 } names ? names : null;
    }

    /// <summary>
    /// The offsets that an earlier cut had on the topics which <paramref name="primary"/> has restored. A group without one starts again,
    /// as after a lost first commit.
    /// </summary>
    internal static IEnumerable<CommitOffset> RestoredOffsets(MetadataState own, PortableMetadata primary) =>
        from topic in primary.Topics
        where own.Topics.GetValueOrDefault(topic.Name)?.Origin != topic.Origin
        from saved in GroupsOfSource(own, topic)
        from offset in saved.Offsets
        select new CommitOffset(saved.GroupId, topic.Name, offset.Partition, offset.Offset, offset.Note);

    // A restore's swap deletes its copy and restores that under the final name in one write, so the secondary still has the copy.
    private static IReadOnlyList<SavedGroup> GroupsOfSource(MetadataState own, PortableTopic restored)
    {
        if (restored.RestoredFrom is null)
        {
            return [];
        }

        var present = own.Topics.Values.FirstOrDefault(topic => topic.Origin == restored.RestoredFrom);
        return present is null ? own.Restorable.FindCopyOf(restored)?.Groups ?? [] : own.SavedGroupsOf(present.Name);
    }
}
