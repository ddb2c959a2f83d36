using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Runtime.Json;

namespace Baton.Cli.Metadata.Partitions;

/// <summary>For <c>--json</c>: released fields keep their stored names, and get <c>topic</c> and <c>partition</c> beside them.</summary>
internal static class PartitionJson
{
    /// <summary>As <see cref="Asked.Print"/>, for a body that names channels.</summary>
    public static void Print<T>(this Asked asked, PartitionNames names, T body, Action forPeople)
    {
        var json = asked.Json ? JsonSerializer.SerializeToNode(body, BatonJson.Options) : null;
        AddNames(json, names);
        asked.Print(json, forPeople);
    }

    private static void AddNames(JsonNode? node, PartitionNames names)
    {
        if (node is JsonArray array)
        {
            foreach (var item in array)
            {
                AddNames(item, names);
            }
        }
        else if (node is JsonObject members)
        {
            foreach (var (_, value) in members)
            {
                AddNames(value, names);
            }

            // A channel of the topology has its name in `name`.
            var field = members[members.ContainsKey("topicId") && !members.ContainsKey("channel") ? "name" : "channel"];
            if (field is JsonValue text && text.TryGetValue<string>(out var channel) && names.Find(channel) is { } partition)
            {
                members.TryAdd("topic", partition.Topic);
                members.TryAdd("partition", partition.Partition);
            }
        }
    }
}
