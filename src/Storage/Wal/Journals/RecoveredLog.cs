using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Journals;

/// <summary>What a takeover found of a channel.</summary>
/// <param name="Manifest">Its manifest, read after the hand-over.</param>
/// <param name="Term">The new term.</param>
/// <param name="Owner">The node.</param>
/// <param name="OpenId">Under which its manifest is claimed at this term, by the takeover or at the first flush.</param>
/// <param name="FlushedLsn">Its own log reaches at least this far.</param>
/// <param name="LastLsn">The end of the log.</param>
/// <param name="EarlierTenures">Where the records between the two are.</param>
/// <param name="Windows">Finds single ones of them, and later batches.</param>
internal sealed record RecoveredLog(
    WalManifest Manifest,
    long Term,
    string Owner,
    string OpenId,
    long FlushedLsn,
    long LastLsn,
    IReadOnlyList<Tenure> EarlierTenures,
    JournalWindows Windows)
{
    /// <summary>Snapshots that did not verify. They leave the manifest at the first flush, so that they push out no intact one.</summary>
    public IReadOnlyList<WalSnapshotEntry> DamagedSnapshots { get; init; } = [];
}
