using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>Collects the values that the tests need, and writes them as <c>clusters.json</c>.</summary>
internal sealed class Scribe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly SortedDictionary<string, JsonNode> _facts = new(StringComparer.Ordinal);

    /// <summary>Waits for a condition.</summary>
    public static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        ClusterClient.UntilAsync(what, holds, Timeout, CancellationToken.None);

    /// <summary>Keeps a value.</summary>
    public void Keep(string fact, JsonNode value) => _facts[fact] = value;

    /// <summary>Writes the file.</summary>
    public Task WriteAsync(string file, string commit) =>
        File.WriteAllTextAsync(file, JsonSerializer.Serialize(new Manifest(commit, [], _facts, []), BatonJson.Options) + "\n");
}
