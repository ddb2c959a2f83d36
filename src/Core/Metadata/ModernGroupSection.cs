using System.Collections.Immutable;
using System.Text.Json;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Metadata;

/// <summary>The groups of the consumer protocol in a metadata snapshot, by id.</summary>
internal sealed record ModernGroupSection(IReadOnlyDictionary<string, ModernGroupChange> Groups)
{
    /// <summary>Null where there is nothing to write.</summary>
    public static ModernGroupSection? Of(MetadataState state) => state.Groups.Values.Where(g => g.Modern is not null)
        .ToImmutableSortedDictionary(g => g.GroupId, g => ModernGroupChange.Between(null, g.Modern!), StringComparer.Ordinal)
        is { IsEmpty: false } groups ? new(groups) : null;

    public MetadataState AddTo(MetadataState state) => state with
    {
        Groups = state.Groups.SetItems(Groups.Select(g => state.Groups.TryGetValue(g.Key, out var group)
            ? KeyValuePair.Create(g.Key, group with { Modern = g.Value.ApplyTo(null) })
            : throw new JsonException($"group '{g.Key}' has members but does not exist"))),
    };
}
