using Azure;
using Baton.Core.Repair;
using Baton.Core.Runtime.Text;
using Baton.Storage;
using Baton.Storage.Status;

namespace Baton.Node.Repair;

/// <summary>An entry of the timeline. It is dated when its command is durable, so a little after that command's record.</summary>
internal sealed record LostChange(string Kind, DateTimeOffset At, string Summary)
{
    private static readonly string[] DefinitionNouns = ["topic", "user", "acl", "quota"];

    public bool ChangesDefinitions => Array.Exists(DefinitionNouns, noun => Kind.StartsWith(noun, StringComparison.Ordinal));

    public bool ChangesGroups => Kind.StartsWith("group", StringComparison.Ordinal);
}

/// <summary>What the timeline knows of the metadata's lost commands.</summary>
internal sealed class LostChanges(BatonStorage storage)
{
    private const int EntriesRead = 1_000, EntriesListed = 100;

    /// <summary>Whether a change of definitions is lost although at most one copy is: a release up to 0.10.0 has stored only one.</summary>
    public static bool ProveLostDefinitions(IReadOnlyList<LostChange> timeline, RebuiltMetadata rebuilt) =>
        timeline.Any(change => change.ChangesDefinitions && rebuilt.Periods.Any(period => period.Includes(change.At)));

    /// <summary>A line for each change that may be lost, oldest first.</summary>
    public static IEnumerable<string> Describe(IReadOnlyList<LostChange> timeline, RebuiltMetadata rebuilt)
    {
        var lost = timeline.Where(change => change.ChangesGroups || (change.ChangesDefinitions && rebuilt.MayLackDefinitions))
            .Where(change => rebuilt.Periods.Any(period => period.MayInclude(change.At)))
            .Reverse()
            .ToList();
        foreach (var change in lost.Take(EntriesListed))
        {
            yield return $"This change of {InWords.Time(change.At)} may be lost: {change.Summary}";
        }

        if (lost.Count > EntriesListed)
        {
            yield return $"`baton timeline` has {lost.Count - EntriesListed} more changes that may be lost.";
        }
    }

    /// <summary>The newest entries, newest first. If they cannot be read, the reason is added to <paramref name="unreachable"/>.</summary>
    public async Task<IReadOnlyList<LostChange>> ReadAsync(List<string> unreachable, CancellationToken ct)
    {
        try
        {
            return await TimelineRow.ReadAsync<LostChange>(storage.Tables.GetTableClient(TimelineRow.Table), EntriesRead, ct);
        }
        catch (RequestFailedException e)
        {
            unreachable.Add($"the timeline: the storage responded {e.Status} {e.ErrorCode}");
            return [];
        }
    }
}
