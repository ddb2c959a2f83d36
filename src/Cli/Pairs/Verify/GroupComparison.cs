using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Compares the committed offsets of one group on two clusters.</summary>
/// <param name="run">The clusters.</param>
/// <param name="id">The group.</param>
/// <param name="topics">The compared topics: Kafka's name for each.</param>
internal sealed class GroupComparison(VerifyRun run, string id, IReadOnlyDictionary<string, string> topics)
{
    /// <summary>The metadata has the next LSN to read, and 0 for an offset that was removed.</summary>
    private const long None = 0;

    private Dictionary<(string Topic, int Partition), MovingOffset>? _offsets;
    private string? _name;

    /// <summary>Whether it has an offset on a compared topic.</summary>
    public bool HasOffsets => _offsets is { Count: > 0 };

    /// <summary>The differences that stayed.</summary>
    public IEnumerable<Difference> Differences =>
        from offset in _offsets ?? []
        where !offset.Value.Agrees
        let name = _name ?? id
        let values = run.Values(Shown(offset.Value.A), Shown(offset.Value.B))
        select new Difference(
            DifferenceKind.CommittedOffset, topics[offset.Key.Topic], offset.Key.Partition, $"committed offset of group {name}: {values}")
        {
            Group = name,
        };

    /// <summary>Reads it on both clusters. True where all offsets that it had at the first read agree.</summary>
    public async Task<bool> ReadAsync(CancellationToken ct)
    {
        var (a, b) = await VerifyRun.BothAsync(run.A.GroupAsync(id, ct), run.B.GroupAsync(id, ct));
        var (ofA, ofB) = (OffsetsOf(a), OffsetsOf(b));
        _name = a?.Name ?? b?.Name ?? _name;
        _offsets ??= ofA.Keys.Union(ofB.Keys).ToDictionary(key => key, _ => new MovingOffset());
        foreach (var (key, offset) in _offsets)
        {
            offset.See(ofA.GetValueOrDefault(key, None), ofB.GetValueOrDefault(key, None));
        }

        return _offsets.Values.All(o => o.Agrees);
    }

    private static string Shown(long lsn) => lsn == None ? "none" : Lines.Number(Offsets.Of(lsn));

    private Dictionary<(string Topic, int Partition), long> OffsetsOf(GroupView? group) =>
        (group?.Offsets ?? []).Where(o => o.Offset != None && topics.ContainsKey(o.Topic))
            .ToDictionary(o => (o.Topic, o.Partition), o => o.Offset);
}
