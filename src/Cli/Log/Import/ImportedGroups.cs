using System.Collections.Concurrent;
using Baton.Cli.Kafka;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>A group of the source, with its offsets in the selected topics.</summary>
internal sealed record ImportedGroup(SourceGroup State, IReadOnlyDictionary<SourcePartition, FetchedOffset> Offsets)
{
    /// <summary>
    /// Moves each offset below the source's start to that start, if the source still serves it. Baton up to 0.9.0 does so for a group that
    /// has missed no message. The imported partition cannot, because it does not know what lay below its start.
    /// </summary>
    public async Task<ImportedGroup> WithinStartsAsync(
        ImportSession session, IReadOnlyDictionary<SourcePartition, SourceBounds> bounds, CancellationToken ct)
    {
        FetchPosition[] below =
        [
            .. Offsets.Where(o => o.Value.Offset < bounds.GetValueOrDefault(o.Key)?.Start)
                .Select(o => new FetchPosition(o.Key, o.Value.Offset, Guid.Empty)),
        ];
        if (below.Length == 0)
        {
            return this;
        }

        var offsets = Offsets.ToDictionary();
        var fetched = await session.ReadAsync((source, end) => source.FetchAsync(below, maxBytes: 1, TimeSpan.Zero, end), ct);
        foreach (var partition in fetched.Where(f => f.Error == KafkaError.None).Select(f => f.Partition))
        {
            offsets[partition] = offsets[partition] with { Offset = bounds[partition].Start };
        }

        return this with { Offsets = offsets };
    }
}

/// <summary>The source's groups that have offsets in the selected topics.</summary>
/// <param name="All">By name.</param>
/// <param name="Failures">What the source does not tell.</param>
internal sealed record ImportedGroups(IReadOnlyList<ImportedGroup> All, IReadOnlyList<string> Failures)
{
    private const int MaxRunning = 8;

    /// <summary>Every group that the source lists, whatever its type and its topics.</summary>
    public IReadOnlyList<ListedGroup> Listed { get; init; } = [];

    /// <summary>A warning for each group whose protocol Baton does not serve.</summary>
    public IEnumerable<string> Unsupported => Listed.Select(WarningOf).OfType<string>().Order(StringComparer.Ordinal);

    public static async Task<ImportedGroups> ReadAsync(ImportSession session, ImportPlan plan, CancellationToken ct)
    {
        IReadOnlyList<ListedGroup> listed;
        try
        {
            listed = await session.ReadAsync((source, end) => source.ListGroupsAsync(end), ct);
        }
        catch (SourceException e) when (e.Error == KafkaError.UnsupportedVersion)
        {
            return new([], ["the source does not list its groups, so no group's offsets can be copied"]);
        }

        var partitions = plan.Partitions;
        var (groups, failures) = (new ConcurrentBag<ImportedGroup>(), new ConcurrentBag<string>());
        await Parallel.ForEachAsync(
            listed.Where(group => group.ProtocolType is not ("connect" or "share")).Select(group => group.GroupId),
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (name, end) =>
            {
                try
                {
                    // In this order: a member commits before it leaves.
                    var state = await session.ReadAsync((source, token) => source.DescribeGroupAsync(name, token), end);
                    var offsets = await session.ReadAsync((source, token) => source.GroupOffsetsAsync(name, partitions, token), end);
                    if (offsets.Count > 0)
                    {
                        groups.Add(new ImportedGroup(state, offsets));
                    }
                }
                catch (SourceException e) when (!e.IsTransient)
                {
                    failures.Add($"the offsets of group {name} cannot be read: {e.Message} {e.Advice.TrimEnd('.')}");
                }
            });
        return new([.. groups.OrderBy(group => group.State.Id, StringComparer.Ordinal)], [.. failures.Order(StringComparer.Ordinal)])
        {
            Listed = listed,
        };
    }

    private static string? WarningOf(ListedGroup group) => group.Type.ToUpperInvariant() switch
    {
        "CLASSIC" or "CONSUMER" or "" => null,
        "SHARE" => $"share group {group.GroupId} will stop working: Baton has no share groups, and its position is not copied",
        "STREAMS" => $"streams group {group.GroupId} will stop working until its application sets group.protocol=classic",
        _ => $"group {group.GroupId} will stop working: Baton has no groups of type {group.Type}",
    };
}
