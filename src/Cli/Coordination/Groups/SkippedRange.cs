using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Promotion;

namespace Baton.Cli.Coordination.Groups;

/// <summary>The retained offsets that a reset moves a group past.</summary>
/// <param name="Partition">Where.</param>
/// <param name="From">The first of them.</param>
/// <param name="End">The new offset.</param>
/// <param name="MaxMessages">How many lie outside the gaps. Markers, and aborted or compacted records, are among them.</param>
internal sealed record SkippedRange(SelectedPartition Partition, long From, long End, long MaxMessages)
{
    /// <summary>Null if nothing is skipped, or the group has no offset: then its consumers' settings decide what it reads.</summary>
    public static SkippedRange? Of(SelectedPartition partition, OffsetReset reset, FoundOffset start)
    {
        if (reset is not { Delete: false, IfOffset: { } committed } || (committed < 0 && committed != CommittedOffset.LogStart.Offset))
        {
            return null;
        }

        var from = Math.Max(committed, Offsets.Of(start.Lsn));
        var count = LogGaps.Between(from + 1, reset.Offset + 1, start.Gaps ?? []);
        return count > 0 ? new SkippedRange(partition, from, reset.Offset, count) : null;
    }
}
