using System.Collections.Immutable;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>The restorable and the restored topics in a metadata snapshot.</summary>
internal sealed record RestoreSection(IReadOnlyList<RestorableTopic> Restorable, IReadOnlyDictionary<string, TopicRestore> Restored)
{
    /// <summary>Null where there is nothing to write.</summary>
    public static RestoreSection? Of(MetadataState state) => !state.UsesRestore ? null : new(
        [.. state.Restorable.All],
        state.RestoredByLogs.Values.ToImmutableSortedDictionary(n => n, n => state.Topics[n].Restored!, StringComparer.Ordinal));

    public MetadataState AddTo(MetadataState state) => Restored.Aggregate(
        state with { Restorable = Restorable.Aggregate(RestorableTopics.Empty, (all, topic) => all.Put(topic)) },
        (next, restored) => next.WithRestore(next.Topics[restored.Key], restored.Value));
}
