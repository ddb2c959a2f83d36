using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;

namespace Baton.Cli.Pairs.Verify;

/// <summary>Checks that a secondary's consistent cut includes the compared records, so that a promotion would set none aside.</summary>
internal sealed class CutComparison(VerifyRun run, VerifiedCluster secondary, IReadOnlyList<PartitionComparison> partitions)
{
    /// <summary>A secondary that has caught up gets its first cut at once.</summary>
    private const int MaxReadsWithoutCut = 20;

    private readonly Dictionary<(string Topic, int Partition), long> _endOffsets = partitions.ToDictionary(p => p.Key, p => p.EndOffset);
    private MirrorStatus? _status;
    private int _readsWithoutCut;

    /// <summary>The partitions whose compared records the cut still lacks.</summary>
    public IEnumerable<Difference> Differences =>
        from partition in Pending
        let first = partition.NextOffset - partition.SetAside
        let last = partition.NextOffset - 1
        let detail = $"a promotion of {secondary.Name} would set aside offsets {first} to {last}"
        select new Difference(DifferenceKind.Cut, partition.Topic, partition.Partition, detail) { FirstOffset = first, LastOffset = last };

    /// <summary>Says so if it has no cut.</summary>
    public string? NotCompared => _status is { Cut: null or { Mode: PromotionMode.KeepAll } }
        ? $"The consistent cut: {secondary.Name} has none, so a promotion would keep all that arrived."
        : null;

    private IEnumerable<PartitionMirror> Pending => (_status?.Partitions ?? []).Where(p =>
        _endOffsets.TryGetValue((p.Topic, p.Partition), out var end)
        && (p.NextOffset is null || (p.SetAside > 0 && p.NextOffset - p.SetAside < end)));

    private bool IsUnknown => _status is { Topics: not null, Partitions: null } || Pending.Any(p => p.NextOffset is null);

    /// <summary>Reads the cut until it includes them, or the time is over.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        await run.SettleAsync("the consistent cut", [this], (_, token) => ReadAsync(token), ct);
        if (IsUnknown)
        {
            throw new CannotLookException(
                Printable.Plain($"The consistent cut of {secondary.Name} could not be checked."), "`baton status` shows its state.");
        }
    }

    private async Task<bool> ReadAsync(CancellationToken ct)
    {
        _status = await secondary.MirrorAsync(ct);
        var awaitsCut = _status is { Cut.Mode: PromotionMode.KeepAll } && ++_readsWithoutCut < MaxReadsWithoutCut;
        return !awaitsCut && !IsUnknown && !Pending.Any();
    }
}
