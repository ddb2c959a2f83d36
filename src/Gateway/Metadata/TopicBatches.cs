using System.Collections.Concurrent;
using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Gateway.Metadata;

/// <summary>Reads many topics from the metadata leader in few calls.</summary>
internal sealed class TopicBatches(Catalogue catalogue)
{
    /// <summary>Keeps the request line below the 8 KiB that any web server takes.</summary>
    public const int NamesPerCall = 100;

    private static readonly ParallelOptions EightAtOnce = new() { MaxDegreeOfParallelism = 8 };

    /// <summary>Those that exist, by their names in the metadata.</summary>
    /// <exception cref="ApiException">A call got no response within <c>Gateway:HoldMs</c>.</exception>
    public async Task<IReadOnlyDictionary<string, TopicView>> ReadAsync(IEnumerable<string> names)
    {
        var found = new ConcurrentDictionary<string, TopicView>(StringComparer.Ordinal);
        await Parallel.ForEachAsync(names.Chunk(NamesPerCall), EightAtOnce, async (batch, ct) =>
        {
            foreach (var topic in await ReadBatchAsync(batch, ct))
            {
                found[topic.Name] = topic;
            }
        });
        return found;
    }

    private async Task<List<TopicView>> ReadBatchAsync(string[] names, CancellationToken ct)
    {
        if (names is [var name])
        {
            var response = await catalogue.ReadAsync(MetadataRoutes.ReadTopic.At(name), QueryString.Empty, ct);
            return response is { Topic: { } topic } ? [topic] : [];
        }

        var query = QueryString.Create("names", string.Join(',', names)).Add("max", names.Length.ToString(CultureInfo.InvariantCulture));
        var listed = new List<TopicView>();
        string? after = null;
        do
        {
            var page = await catalogue.ReadAsync(MetadataRoutes.ListTopics, after is null ? query : query.Add("after", after), ct);
            listed.AddRange(page?.Topics ?? []);
            after = page?.Next;
        }
        while (after is not null);

        return listed;
    }
}
