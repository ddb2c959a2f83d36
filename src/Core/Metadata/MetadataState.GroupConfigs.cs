using System.Collections.Immutable;
using Baton.Core.Access;

namespace Baton.Core.Metadata;

// The configs of groups.
public sealed partial record MetadataState
{
    /// <summary>The groups that have configs of their own, and the <see cref="StoredQuotas"/>, by id. None is empty.</summary>
    public ImmutableSortedDictionary<string, GroupConfig> GroupConfigs { get; private init; } =
        ImmutableSortedDictionary.Create<string, GroupConfig>(StringComparer.Ordinal);

    /// <summary>No quota has changed after this LSN. It is not stored: a state from a snapshot has the snapshot's LSN.</summary>
    public long QuotasLsn { get; internal init; }

    /// <summary>The configs of the group that Kafka clients call <paramref name="name"/>; empty if it has none.</summary>
    public GroupConfig ConfigOfGroup(string name) => GroupConfigs.GetValueOrDefault(KafkaNames.GroupOf(name)) ?? new GroupConfig(name);

    internal MetadataState WithGroupConfig(GroupConfig config)
    {
        var id = KafkaNames.GroupOf(config.Name);
        return this with { GroupConfigs = config.IsEmpty ? GroupConfigs.Remove(id) : GroupConfigs.SetItem(id, config) };
    }
}
