using System.Text.Json.Nodes;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>
/// Whether an answer says all that an earlier one said. It may say more: an object may have further members, a list further entries.
/// </summary>
internal static class Containment
{
    /// <summary>What <paramref name="actual"/> lacks, or null.</summary>
    public static string? Difference(JsonNode? expected, JsonNode? actual, string at = "the answer") => (expected, actual) switch
    {
        (JsonObject then, JsonObject now) => First(then.Select(m => Difference(m.Value, now[m.Key], $"{at}.{m.Key}"))),
        (JsonArray then, JsonArray now) when then.Count == now.Count => First(then.Select((e, i) => Difference(e, now[i], $"{at}[{i}]"))),
        (JsonArray then, JsonArray now) => Missing(then, now, at),
        _ => JsonNode.DeepEquals(expected, actual) ? null : $"{at} was {Text(expected)}, and now is {Text(actual)}",
    };

    private static string? First(IEnumerable<string?> differences) => differences.FirstOrDefault(d => d is not null);

    // The entries of that time, in their order.
    private static string? Missing(JsonArray then, JsonArray now, string at)
    {
        var next = 0;
        foreach (var entry in then)
        {
            while (next < now.Count && Difference(entry, now[next]) is not null)
            {
                next++;
            }

            if (next++ == now.Count)
            {
                return $"{at} has {now.Count} entries, and lacks {Text(entry)}";
            }
        }

        return null;
    }

    private static string Text(JsonNode? node) => node?.ToJsonString() ?? "nothing";
}
