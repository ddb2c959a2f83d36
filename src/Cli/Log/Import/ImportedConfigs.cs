using Baton.Cli.Runtime.Text;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>The configs that make a topic in Baton behave as it does at the source.</summary>
/// <param name="Values">What the topic gets.</param>
/// <param name="Notes">What Baton does differently.</param>
internal sealed record ImportedConfigs(IReadOnlyDictionary<string, string> Values, IReadOnlyList<string> Notes)
{
    private const sbyte SetOnTopic = 1;

    /// <summary>The values that the topic gets as its own, although they were defaults at the source.</summary>
    public IReadOnlyList<string> Inherited { get; private init; } = [];

    /// <summary>Translates the source's effective configs; null stands for a source that does not describe them.</summary>
    public static ImportedConfigs Of(IReadOnlyList<DescribedConfig>? source, TopicDefaults defaults)
    {
        // These are always set, so that no default of Baton, now or later or on a secondary, deletes what the source keeps.
        var values = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["cleanup.policy"] = "delete",
            ["retention.ms"] = "-1",
            ["retention.bytes"] = "-1",
        };
        if (source is null)
        {
            return new(values, ["the source does not describe its configs, so nothing expires. Set retention after the cutover"]);
        }

        var notes = new List<string>();
        foreach (var config in source.Where(c => c.Value is not null && !TopicCodec.IsHidden(c.Name)))
        {
            var (row, value, isOwn) = (TopicConfigTable.Find(config.Name), config.Value!, config.Source == SetOnTopic);
            if (!isOwn && (row?.Effect is null || (value == row.Default(defaults) && !values.ContainsKey(row.Name))))
            {
                continue;
            }

            if (row is null || row.Problem(value) is not null || row.Name.EndsWith(".throttled.replicas", StringComparison.Ordinal))
            {
                notes.Add($"{config.Name}={value} is not supported, and is not copied");
                continue;
            }

            values[row.Name] = value;
            if (row.Effect is null)
            {
                notes.Add($"{row.Name} is copied, but has no effect in Baton");
            }
        }

        if (long.TryParse(values.GetValueOrDefault("max.message.bytes"), out var bytes) && bytes > ChannelLimits.LargestKafkaBatchBytes)
        {
            notes.Add($"max.message.bytes is {Lines.Number(bytes)}, and Baton takes batches of up to "
                + $"{Lines.Number(ChannelLimits.LargestKafkaBatchBytes)} bytes. A larger one stops the import of its partition");
        }

        var own = source.Where(c => c.Source == SetOnTopic).Select(c => c.Name);
        return new(values, notes) { Inherited = [.. values.Keys.Except(own, StringComparer.Ordinal)] };
    }

    /// <summary>The changes that give a topic with <paramref name="stored"/> these configs. Null removes one.</summary>
    public Dictionary<string, string?> ChangesOf(IReadOnlyDictionary<string, string> stored) =>
        Values.Keys.Union(stored.Keys.Where(key => TopicConfigTable.Find(key) is not null), StringComparer.Ordinal)
            .Where(key => Values.GetValueOrDefault(key) != stored.GetValueOrDefault(key))
            .ToDictionary(key => key, Values.GetValueOrDefault, StringComparer.Ordinal);
}
