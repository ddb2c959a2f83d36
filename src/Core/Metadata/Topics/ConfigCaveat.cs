using System.Globalization;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata.Topics;

/// <summary>A valid config of a topic that does less than in Kafka. It is stored and described as given, since tools compare it.</summary>
/// <param name="Name">The config.</param>
/// <param name="Value">Its value.</param>
/// <param name="Reason">What Baton does instead.</param>
/// <param name="Fix">The change that ends the difference. A null value removes the config.</param>
public sealed record ConfigCaveat(string Name, string Value, string Reason, (string Name, string? Value) Fix)
{
    private static readonly ConfigCaveat Hold =
        new(CleanupHold.Key, CleanupHold.Held, "suspends retention and compaction", (CleanupHold.Key, CleanupHold.Enabled));

    /// <summary>Those of a topic with these configs.</summary>
    public static IEnumerable<ConfigCaveat> Of(IReadOnlyDictionary<string, string> config) =>
        TopicConfigTable.All.Select(row => row.Own(config) is { } value ? Find(row, value) : null)
            .Append(CleanupHold.IsHeld(config) ? Hold : null)
            .OfType<ConfigCaveat>();

    /// <summary>A sentence without its full stop.</summary>
    public override string ToString() => $"{Name}={Names.Shown(Value)} {Reason}";

    private static ConfigCaveat? Find(TopicConfig row, string value)
    {
        var largest = ChannelLimits.LargestKafkaBatchBytes.ToString(CultureInfo.InvariantCulture);
        return row.Name switch
        {
            "max.message.bytes" when long.Parse(value, CultureInfo.InvariantCulture) > ChannelLimits.LargestKafkaBatchBytes =>
                new(row.Name, value, $"is not applied in full: a batch above {largest} bytes is rejected", (row.Name, largest)),

            // These ask for durability, and every acknowledged write is in the storage account.
            "min.insync.replicas" or "flush.messages" or "flush.ms" or "unclean.leader.election.enable" => null,
            _ when row.Effect is not null || value == row.Default(TopicDefaults.Standard) => null,
            "compression.type" => new(row.Name, value, "has no effect: batches stay as their producer compressed them", (row.Name, null)),
            _ => new(row.Name, value, "has no effect", (row.Name, null)),
        };
    }
}
