using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Coordination.Groups;

/// <summary>One partition in the preview of <c>groups reset</c>.</summary>
internal sealed record ResetRow(OffsetReset Reset, long End, string? Note)
{
    /// <summary>What the group will not read.</summary>
    public SkippedRange? Skipped { get; private init; }

    /// <summary>The row with <see cref="Skipped"/>.</summary>
    public ResetRow WithSkipped(SelectedPartition partition, FoundOffset start) =>
        this with { Skipped = SkippedRange.Of(partition, Reset, start) };
}
