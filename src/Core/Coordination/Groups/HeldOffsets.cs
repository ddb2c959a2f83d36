using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.Groups;

/// <summary>The end of a partition from its first open transaction on. Readers of committed messages see none of it yet.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="StableOffset">The last stable offset.</param>
/// <param name="HighWatermark">The end offset.</param>
public sealed record HeldOffsets(int Partition, long StableOffset, long HighWatermark)
{
    /// <summary>Says that they were not read, and what to do.</summary>
    public static string Describe(IEnumerable<HeldOffsets> held)
    {
        var places = held.Select(h => FormattableString.Invariant($"{h.StableOffset} to {h.HighWatermark - 1} of partition {h.Partition}"));
        return $"Offsets {InWords.Few([.. places])} were not read: an open transaction holds them back, "
            + "also from read_committed consumers. `baton transactions` lists it.";
    }
}
