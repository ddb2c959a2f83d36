using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.TestLibrary;

/// <summary>Passes calls on to another storage. A test overrides those that it holds back, counts or gets wrong.</summary>
internal class InterceptedStorage(IWalStorage inner) : IWalStorage, IAppendBlobs
{
    public virtual ICheckpointRows Checkpoints => inner.Checkpoints;

    public IRemovalRows Removals => inner.Removals;

    public IAppendBlobs Segments => this;

    public virtual IAppendBlobs TableSegments => inner.TableSegments;

    public IAppendBlobs Snapshots => inner.Snapshots;

    protected IWalStorage Inner => inner;

    public static bool IsJournal(string blob) => blob.StartsWith(JournalFormat.Folder, StringComparison.Ordinal);

    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
        inner.ReadManifestAsync(channel, cancellationToken);

    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
        inner.ReadManifestsAsync(channels, cancellationToken);

    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) => inner.ListChannelsAsync(cancellationToken);

    public virtual Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken) =>
        inner.WriteManifestAsync(manifest, expected, cancellationToken);

    public virtual Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) =>
        inner.ReadDirectoryAsync(cancellationToken);

    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) =>
        inner.ReadDirectoryVersionAsync(cancellationToken);

    public virtual Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken) =>
        inner.WriteDirectoryAsync(directory, expected, cancellationToken);

    public Task CreateAsync(string blob, CancellationToken cancellationToken) => inner.Segments.CreateAsync(blob, cancellationToken);

    public virtual Task<AppendOutcome> AppendAsync(
        string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken) =>
        inner.Segments.AppendAsync(blob, position, block, cancellationToken);

    public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) => inner.Segments.IsOpenAsync(blob, cancellationToken);

    public virtual Task SealAsync(string blob, CancellationToken cancellationToken) => inner.Segments.SealAsync(blob, cancellationToken);

    public virtual Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken) =>
        inner.Segments.ReadAsync(blob, offset, target, cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        inner.Segments.ListAsync(prefix, cancellationToken);

    public Task DeleteAsync(string blob, CancellationToken cancellationToken) => inner.Segments.DeleteAsync(blob, cancellationToken);
}
