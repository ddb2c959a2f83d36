using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>Gives a secondary the group configs of its primary.</summary>
internal static class GroupConfigSync
{
    /// <summary>See <see cref="PortableMetadata.GroupConfigs"/>.</summary>
    public static IReadOnlyList<GroupConfig>? Between(MetadataState before, MetadataState now)
    {
        var (changed, deleted) = TableChanges.Between(before.GroupConfigs, now.GroupConfigs);
        changed.AddRange(deleted.Select(id => new GroupConfig(before.GroupConfigs[id].Name)));
        return changed.Count == 0 ? null : changed;
    }

    /// <summary>Removals come first, so that the table's limit is not exceeded on the way.</summary>
    public static IEnumerable<MetadataCommand> Commands(MetadataState own, PortableMetadata primary)
    {
        var wanted = primary.GroupConfigs ?? [];
        var unlisted = primary.IsComplete
            ? own.GroupConfigs.Values.Select(c => c.Name).Except(wanted.Select(c => c.Name), StringComparer.Ordinal)
            : [];
        return wanted.Concat(unlisted.Select(name => new GroupConfig(name)))
            .Where(config => config != own.ConfigOfGroup(config.Name))
            .OrderByDescending(config => config.IsEmpty)
            .Select(config => config.ToCommand());
    }
}
