using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Simulation.Tests.Runtime;

/// <summary>A node's client of the storage account: every call crosses the network, and some fail with a server error.</summary>
internal sealed class RemoteStorage(World world, Actor caller, Actor server, IWalStorage account) : IWalStorage
{
    public ICheckpointRows Checkpoints => field ??= new Rows(this, account.Checkpoints);

    public IRemovalRows Removals => account.Removals;

    public IAppendBlobs Segments => field ??= new Blobs(this, account.Segments);

    public IAppendBlobs TableSegments => field ??= new Blobs(this, account.TableSegments);

    public IAppendBlobs Snapshots => field ??= new Blobs(this, account.Snapshots);

    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
        CallAsync("read manifest", channel, () => account.ReadManifestAsync(channel, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
        CallAsync("read", "manifests", () => account.ReadManifestsAsync(channels, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) =>
        CallAsync("list", "channels", () => account.ListChannelsAsync(cancellationToken), cancellationToken);

    public Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken) => CallAsync(
        "write manifest", manifest.Channel, () => account.WriteManifestAsync(manifest, expected, cancellationToken), cancellationToken);

    public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) =>
        CallAsync("read", "directory", () => account.ReadDirectoryAsync(cancellationToken), cancellationToken);

    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) =>
        CallAsync("read", "directory", () => account.ReadDirectoryVersionAsync(cancellationToken), cancellationToken);

    public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken) =>
        CallAsync("write", "directory", () => account.WriteDirectoryAsync(directory, expected, cancellationToken), cancellationToken);

    private async Task<T> CallAsync<T>(string what, string name, Func<Task<T>> apply, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var result = await world.Network.CallAsync(
            caller, server, () => Task.FromResult(Fails() ? null : ApplyAsync()), isStorage: true);
        return await (result ?? throw new WalStorageUncertainException(what));

        bool Fails()
        {
            var fails = world.Scheduler.Chance(world.Network.FaultPercent / 2);
            world.Note(fails ? "storage error" : what)?.Add($"{caller} {name}");
            return fails;
        }

        // The account's exception belongs in the response.
        async Task<T> ApplyAsync() => await apply();
    }

    private Task<bool> RunAsync(string what, string name, Func<Task> apply, CancellationToken ct) => CallAsync(
        what,
        name,
        async () =>
        {
            await apply();
            return true;
        },
        ct);

    private sealed class Rows(RemoteStorage storage, ICheckpointRows rows) : ICheckpointRows
    {
        public Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken) =>
            storage.CallAsync("read", "checkpoint", () => rows.ReadAsync(journal, cancellationToken), cancellationToken);

        public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken) =>
            storage.RunAsync("write", "checkpoint", () => rows.WriteAsync(journal, row, cancellationToken), cancellationToken);
    }

    private sealed class Blobs(RemoteStorage storage, IAppendBlobs blobs) : IAppendBlobs
    {
        public Task CreateAsync(string blob, CancellationToken cancellationToken) =>
            storage.RunAsync("create", blob, () => blobs.CreateAsync(blob, cancellationToken), cancellationToken);

        public Task<AppendOutcome> AppendAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            var sent = block.ToArray();
            return storage.CallAsync("append", blob, () => blobs.AppendAsync(blob, position, sent, cancellationToken), cancellationToken);
        }

        public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) =>
            storage.CallAsync("check", blob, () => blobs.IsOpenAsync(blob, cancellationToken), cancellationToken);

        public Task SealAsync(string blob, CancellationToken cancellationToken) =>
            storage.RunAsync("seal", blob, () => blobs.SealAsync(blob, cancellationToken), cancellationToken);

        public async Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
        {
            try
            {
                return await storage.CallAsync(
                    "read", blob, () => blobs.ReadAsync(blob, offset, target, cancellationToken), cancellationToken);
            }
            finally
            {
                // A late request must not fill a buffer that its caller uses again.
                target = Memory<byte>.Empty;
            }
        }

        public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) =>
            storage.CallAsync("list", prefix, () => blobs.ListAsync(prefix, cancellationToken), cancellationToken);

        public Task DeleteAsync(string blob, CancellationToken cancellationToken) =>
            storage.RunAsync("delete", blob, () => blobs.DeleteAsync(blob, cancellationToken), cancellationToken);
    }
}
