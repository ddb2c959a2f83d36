using Azure;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Calls;

/// <summary>The storage calls of the log, one method a call: Azure's, or the model's in which tests try every interleaving.</summary>
/// <remarks>
/// Every method, those of <see cref="IAppendBlobs"/> as well, may throw <see cref="WalStorageUncertainException"/>: the call was lost, or its answer was, or it still is
/// on its way and will be done later. Any other exception is final. No method retries a write that may have been applied.
/// </remarks>
internal interface IWalStorage
{
    /// <summary>The segments of all channels.</summary>
    public IAppendBlobs Segments { get; }

    /// <summary>The journal segments that are table partitions. See <see cref="WalOptions.LowLatency"/>.</summary>
    public IAppendBlobs TableSegments { get; }

    /// <summary>The snapshots of all channels.</summary>
    public IAppendBlobs Snapshots { get; }

    /// <summary>Where the journals' incremental checkpoints are.</summary>
    public ICheckpointRows Checkpoints { get; }

    /// <summary>What partitions keep for their restore windows.</summary>
    public IRemovalRows Removals { get; }

    /// <summary>The manifest with its version, or null when the channel has none.</summary>
    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken);

    /// <summary>The channels that have a log, in order: those whose manifest has an owner.</summary>
    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken);

    /// <summary>Writes the manifest if <paramref name="expected"/> is still its version (null: if there is none). Null when it is not.</summary>
    public Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken);

    /// <summary>The manifests of many channels, in few calls. One that is absent or cannot be decoded is left out.</summary>
    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken);

    /// <summary>The directory of the journals with its version, or null before the first journal.</summary>
    public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken);

    /// <summary>That version alone.</summary>
    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken);

    /// <summary>Writes the directory as <see cref="WriteManifestAsync"/> writes a manifest.</summary>
    /// <remarks>After a null, a hedged copy of this call may have written it: read it back.</remarks>
    public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken);
}

/// <summary>A manifest as it was read.</summary>
internal sealed record VersionedManifest(WalManifest Manifest, ETag ETag);

/// <summary>Whether a call was done is not known.</summary>
internal sealed class WalStorageUncertainException(string call, Exception? innerException = null)
    : Exception($"The outcome of storage call '{call}' is unknown.", innerException);

/// <summary>The table has refused an append, and has not stored it. So the block may go elsewhere.</summary>
internal sealed class WalAppendRefusedException(RequestFailedException refusal)
    : Exception($"The table refused an append with status {refusal.Status}.", refusal);

/// <summary>A blob is not there.</summary>
internal sealed class WalBlobMissingException(string blob, Exception? innerException = null)
    : Exception($"Blob '{blob}' does not exist.", innerException);
