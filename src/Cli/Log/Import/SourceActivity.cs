using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary>The source's offsets and groups at one time. Two of them show whether applications still use the topics.</summary>
internal sealed record SourceActivity(IReadOnlyDictionary<SourcePartition, SourceBounds> Bounds, ImportedGroups Groups)
{
    /// <summary>No broker tells a stopped member from an idle one, so the advice covers both.</summary>
    public const string MembersExpire = "A stopped Kafka Streams, static or crashed member stays until its session times out, "
        + "by default after 45 s: wait for that, and repeat the command";

    public static async Task<SourceActivity> ReadAsync(ImportSession session, ImportPlan plan, CancellationToken ct)
    {
        var groups = await ImportedGroups.ReadAsync(session, plan, ct);
        return new(await session.BoundsAsync(plan.Partitions, ct), groups);
    }

    /// <summary>Signs of producers.</summary>
    public IEnumerable<string> WritesSince(SourceActivity before)
    {
        if (Bounds.Where(p => p.Value.End != before.Bounds.GetValueOrDefault(p.Key)?.End).ToList() is { Count: > 0 } moved)
        {
            yield return $"the source is still being written to: {Few(moved)}. Stop the producers";
        }

        if (Bounds.Where(p => p.Value.Stable < p.Value.End).ToList() is { Count: > 0 } open)
        {
            yield return $"a transaction is open at the source: {Few(open)}. Wait until it has ended or timed out";
        }
    }

    /// <summary>Signs of consumers. One that assigns its own partitions, as Flink does, commits without being a member.</summary>
    public IEnumerable<string> ReadsSince(SourceActivity before)
    {
        var earlier = before.Groups.All.ToDictionary(group => group.State.Id, group => group.Offsets, StringComparer.Ordinal);
        foreach (var (state, offsets) in Groups.All)
        {
            if (state.IsActive)
            {
                var members = state.Members > 0 ? $"with {Lines.Count(state.Members, "member")}" : $"in state {state.State}";
                yield return $"group {state.Id} is active at the source, {members}. Stop any consumer that still runs. {MembersExpire}";
            }
            else if (offsets.Any(o => o.Value.Offset != earlier.GetValueOrDefault(state.Id)?.GetValueOrDefault(o.Key)?.Offset))
            {
                yield return $"group {state.Id} is still committing offsets at the source. Stop its consumers";
            }
        }
    }

    private static string Few(List<KeyValuePair<SourcePartition, SourceBounds>> partitions) =>
        InWords.Few(partitions.ConvertAll(p => p.Key.ToString()));
}
