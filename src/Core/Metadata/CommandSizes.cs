using Baton.Core.Runtime.Limits;

namespace Baton.Core.Metadata;

/// <summary>Measures a metadata command against the limits that do not depend on the state.</summary>
public static class CommandSizes
{
    /// <summary>What <paramref name="command"/> uses of each such limit.</summary>
    public static IEnumerable<(Limit Limit, int Used)> Of(MetadataCommand? command) => command switch
    {
        CreateTopic c => [(Caps.PartitionsPerTopic, c.Partitions ?? 0), (Caps.TopicConfigs, c.Config?.Count ?? 0)],
        GrowTopic c => [(Caps.PartitionsPerTopic, c.Partitions)],
        UpdateTopicConfig c => [(Caps.TopicConfigs, c.Config?.Count ?? 0)],
        _ => [],
    };

    /// <summary>The first of them that it exceeds, or null.</summary>
    public static Limit? Exceeded(MetadataCommand? command) => Of(command).FirstOrDefault(size => size.Used > size.Limit.Max).Limit;
}
