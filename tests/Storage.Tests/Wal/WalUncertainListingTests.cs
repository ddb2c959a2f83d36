using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal;

/// <summary>A writer's first append lands beside the listing of its segment, and another opener comes before it hears of that.</summary>
public sealed class WalUncertainListingTests
{
    private const string Channel = "ch";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_append_is_called_fenced_only_where_it_is_not_in_the_log(bool listingLands)
    {
        var model = new ModelWalStorage();
        var storage = new HeldListing(model.Direct(), listingLands);
        await using var old = await Store(storage).OpenAsync(Channel, 1);

        var append = old.AppendAsync("a");
        await storage.Appended.AtOnceAsync();
        var replayed = new List<(long Lsn, string Text)>();
        await using var next = await Store(model.Direct()).OpenAsync(Channel, 2, replayed);
        storage.Release();

        var failure = await Record.ExceptionAsync(() => append);
        Assert.Equal(listingLands ? 1 : 0, replayed.Count);
        Assert.IsType(listingLands ? typeof(WalFaultedException) : typeof(WalFencedException), failure);
        Assert.Equal(WalEndReason.Fenced, (await old.Ended).Reason);
    }

    private static WalStore Store(IWalStorage storage) =>
        TestWalStore.On(storage, WalTestExtensions.Quick);

    /// <summary>The listing lands and its response is lost, or it is sent only after the release.</summary>
    private sealed class HeldListing(IWalStorage inner, bool lands) : IWalStorage
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly HeldStorage _segments = new(inner);

        public Task Appended => _segments.FirstAppended;

        public ICheckpointRows Checkpoints => inner.Checkpoints;

        public IRemovalRows Removals => inner.Removals;

        public IAppendBlobs Segments => _segments;

        public IAppendBlobs TableSegments => inner.TableSegments;

        public IAppendBlobs Snapshots => inner.Snapshots;

        public void Release() => _released.SetResult();

        public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
            inner.ReadManifestAsync(channel, cancellationToken);

        public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) =>
            inner.ListChannelsAsync(cancellationToken);

        public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
            inner.ReadManifestsAsync(channels, cancellationToken);

        public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) =>
            inner.ReadDirectoryAsync(cancellationToken);

        public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) =>
            inner.ReadDirectoryVersionAsync(cancellationToken);

        public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken) =>
            inner.WriteDirectoryAsync(directory, expected, cancellationToken);

        public async Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken)
        {
            if (manifest.Segments.Count > 0 && lands)
            {
                await inner.WriteManifestAsync(manifest, expected, cancellationToken);
                await _released.Task;
                throw new WalStorageUncertainException("write the manifest");
            }

            await (manifest.Segments.Count > 0 ? _released.Task : Task.CompletedTask);
            return await inner.WriteManifestAsync(manifest, expected, cancellationToken);
        }
    }
}
