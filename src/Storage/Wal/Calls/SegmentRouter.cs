using Azure;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Calls;

/// <summary>A storage whose <see cref="Segments"/> reach both kinds of segments by name, so that no reader has to know the kind.</summary>
internal sealed class SegmentRouter(IWalStorage inner, Func<string, bool> isInTable) : IWalStorage, IAppendBlobs
{
    public IAppendBlobs Segments => this;

    public IAppendBlobs TableSegments => inner.TableSegments;

    public IAppendBlobs Snapshots => inner.Snapshots;

    public ICheckpointRows Checkpoints => inner.Checkpoints;

    public IRemovalRows Removals => inner.Removals;

    /// <summary>
    /// Routes by the newest known directory. A reader learns of a segment from the directory, and so knows its kind. A table segment that
    /// the directory has dropped since is obsolete, and counts as deleted.
    /// </summary>
    public static SegmentRouter ByDirectory(IWalStorage inner, DirectoryClient directory) => new(
        inner,
        blob => directory.Known is { UsesTable: true } known
            && blob.StartsWith(JournalFormat.Folder, StringComparison.Ordinal)
            && JournalFormat.ParseBlobName(blob) is var (journal, segment)
            && known.Find(journal)?.TableSegments?.Contains(segment) == true);

    /// <summary>Routes every name to the table: for the writer, which creates a segment before the directory lists it.</summary>
    public static SegmentRouter ToTable(IWalStorage inner) => new(inner, static _ => true);

    public Task CreateAsync(string blob, CancellationToken cancellationToken) => Of(blob).CreateAsync(blob, cancellationToken);

    public Task<AppendOutcome> AppendAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken) =>
        Of(blob).AppendAsync(blob, position, block, cancellationToken);

    public Task SealAsync(string blob, CancellationToken cancellationToken) => Of(blob).SealAsync(blob, cancellationToken);

    public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) => Of(blob).IsOpenAsync(blob, cancellationToken);

    public Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken) =>
        Of(blob).ReadAsync(blob, offset, target, cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        Of(prefix).ListAsync(prefix, cancellationToken);

    public Task DeleteAsync(string blob, CancellationToken cancellationToken) => Of(blob).DeleteAsync(blob, cancellationToken);

    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
        inner.ReadManifestAsync(channel, cancellationToken);

    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
        inner.ReadManifestsAsync(channels, cancellationToken);

    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) => inner.ListChannelsAsync(cancellationToken);

    public Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken) =>
        inner.WriteManifestAsync(manifest, expected, cancellationToken);

    public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) => inner.ReadDirectoryAsync(cancellationToken);

    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) =>
        inner.ReadDirectoryVersionAsync(cancellationToken);

    public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken) =>
        inner.WriteDirectoryAsync(directory, expected, cancellationToken);

    private IAppendBlobs Of(string blob) => isInTable(blob) ? inner.TableSegments : inner.Segments;
}
