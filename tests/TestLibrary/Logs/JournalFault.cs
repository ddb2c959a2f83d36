using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.TestLibrary;

/// <summary>A step of the journal's protocol that is left out or done wrong.</summary>
public enum JournalFault
{
    None,
    JournalIsNotSealed,
    OwnLogIsNotSealed,
    DirectoryWriteIsUnconditional,
    RollIgnoresAConflict,
    ResendIgnoresThePosition,
    HandOverForgetsEarlierTenures,
    TrimPassesUnflushedBatches,
    ManifestLosesTheJournalMark,
    FlushLosesTheTerm,
    CheckpointForgetsItsLastRange,
}

/// <summary>Plants a fault in the calls that the real code makes.</summary>
internal sealed class FaultyStorage(IWalStorage inner, JournalFault fault) : InterceptedStorage(inner), ICheckpointRows
{
    private JournalDirectory _written = JournalDirectory.Empty;

    public override IAppendBlobs TableSegments => new FaultyStorage(SegmentRouter.ToTable(Inner), fault);

    public override ICheckpointRows Checkpoints => fault == JournalFault.CheckpointForgetsItsLastRange ? this : base.Checkpoints;

    public Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken) =>
        base.Checkpoints.ReadAsync(journal, cancellationToken);

    public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken) =>
        base.Checkpoints.WriteAsync(journal, row is null ? null : row with { Ranges = [.. row.Ranges.SkipLast(1)] }, cancellationToken);

    public override Task SealAsync(string blob, CancellationToken cancellationToken) =>
        fault == (IsJournal(blob) ? JournalFault.JournalIsNotSealed : JournalFault.OwnLogIsNotSealed)
            ? Task.CompletedTask
            : base.SealAsync(blob, cancellationToken);

    public override async Task<AppendOutcome> AppendAsync(
        string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        var outcome = await base.AppendAsync(blob, position, block, cancellationToken);
        return fault == JournalFault.ResendIgnoresThePosition && outcome == AppendOutcome.PositionMoved && IsJournal(blob)
            ? await base.AppendAsync(blob, position + block.Length, block, cancellationToken)
            : outcome;
    }

    public override Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken) =>
        base.WriteManifestAsync(
            fault switch
            {
                JournalFault.ManifestLosesTheJournalMark => manifest with { JournalTerm = 0 },
                JournalFault.FlushLosesTheTerm =>
                    manifest with { Segments = [.. manifest.Segments.Select(s => s with { InheritedTerm = 0 })] },
                _ => manifest,
            },
            expected,
            cancellationToken);

    public override async Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken)
    {
        var isRoll = ReferenceEquals(directory.Channels, _written.Channels);
        _written = directory;
        if (fault == JournalFault.DirectoryWriteIsUnconditional)
        {
            expected = (await ReadDirectoryAsync(cancellationToken))?.ETag;
        }

        var stored = directory with { Channels = directory.Channels.ToDictionary(c => c.Key, c => Spoiled(c.Value)) };
        return await base.WriteDirectoryAsync(stored, expected, cancellationToken)
            ?? (fault == JournalFault.RollIgnoresAConflict && isRoll ? expected : null);

        IReadOnlyList<Tenure> Spoiled(IReadOnlyList<Tenure> tenures) => fault switch
        {
            JournalFault.HandOverForgetsEarlierTenures => [tenures[^1]],
            JournalFault.TrimPassesUnflushedBatches =>
                [.. tenures.SkipLast(1), tenures[^1] with { FirstSegment = Math.Max(1, directory.Find(tenures[^1].Journal)!.LastSegment) }],
            _ => tenures,
        };
    }
}
