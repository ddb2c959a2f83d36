using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.TestLibrary;

internal enum LogCallKind
{
    ReadRow,
    WriteRow,
    Create,
    Append,
    Seal,
    CheckSeal,
    Read,
    List,
    Delete,
}

/// <summary>A storage call of a node's logs. Its target is a blob, a prefix, or the channel of a manifest.</summary>
internal sealed record LogCall(LogCallKind Kind, string Target)
{
    /// <summary>The length of an append's block.</summary>
    public int Bytes { get; init; }

    /// <summary>Where an append or a read begins.</summary>
    public long Offset { get; init; }

    /// <summary>The target is a segment of a channel or of a journal.</summary>
    public bool IsSegment => Target.EndsWith(".seg", StringComparison.Ordinal);
}

/// <summary>Counts, holds or fails storage calls. A test's node uses the one among its services.</summary>
internal interface ILogInterceptor
{
    public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct);
}

/// <summary>One node's connection to the logs. Calls complete asynchronously and can be cancelled, as those over a network.</summary>
internal sealed class InterceptedLogs(IWalStorage inner, ILogInterceptor? interceptor) : IWalStorage
{
    public ICheckpointRows Checkpoints => new Rows(this, inner.Checkpoints);

    public IRemovalRows Removals => new RemovalRows(this, inner.Removals);

    public IAppendBlobs Segments => new Blobs(this, inner.Segments);

    public IAppendBlobs TableSegments => new Blobs(this, inner.TableSegments);

    public IAppendBlobs Snapshots => new Blobs(this, inner.Snapshots);

    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
        CallAsync(LogCallKind.ReadRow, channel, () => inner.ReadManifestAsync(channel, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
        CallAsync(LogCallKind.ReadRow, "", () => inner.ReadManifestsAsync(channels, cancellationToken), cancellationToken);

    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) =>
        CallAsync(LogCallKind.ReadRow, "", () => inner.ListChannelsAsync(cancellationToken), cancellationToken);

    public Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken) =>
        CallAsync(
            LogCallKind.WriteRow, manifest.Channel,
            () => inner.WriteManifestAsync(manifest, expected, cancellationToken), cancellationToken);

    public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) =>
        CallAsync(LogCallKind.ReadRow, JournalFormat.Folder, () => inner.ReadDirectoryAsync(cancellationToken), cancellationToken);

    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) =>
        CallAsync(LogCallKind.ReadRow, JournalFormat.Folder, () => inner.ReadDirectoryVersionAsync(cancellationToken), cancellationToken);

    public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken) =>
        CallAsync(
            LogCallKind.WriteRow, JournalFormat.Folder,
            () => inner.WriteDirectoryAsync(directory, expected, cancellationToken), cancellationToken);

    private Task<T> CallAsync<T>(LogCallKind kind, string target, Func<Task<T>> send, CancellationToken cancellationToken) =>
        CallAsync(new LogCall(kind, target), send, cancellationToken);

    private async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken cancellationToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        cancellationToken.ThrowIfCancellationRequested();
        return await (interceptor?.CallAsync(call, send, cancellationToken) ?? send());
    }

    private sealed class Rows(InterceptedLogs logs, ICheckpointRows rows) : ICheckpointRows
    {
        public Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.ReadRow, JournalFormat.Folder, () => rows.ReadAsync(journal, cancellationToken), cancellationToken);

        public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken) => logs.CallAsync(
            LogCallKind.WriteRow, JournalFormat.Folder,
            () => Blobs.DoneAsync(rows.WriteAsync(journal, row, cancellationToken)), cancellationToken);
    }

    private sealed class RemovalRows(InterceptedLogs logs, IRemovalRows rows) : IRemovalRows
    {
        public Task<VersionedRemovals?> ReadAsync(string channel, CancellationToken ct) =>
            logs.CallAsync(LogCallKind.ReadRow, $"{channel}/removals", () => rows.ReadAsync(channel, ct), ct);

        public Task<bool> WriteAsync(string channel, WalRemovals row, ETag? expected, CancellationToken ct) =>
            logs.CallAsync(LogCallKind.WriteRow, $"{channel}/removals", () => rows.WriteAsync(channel, row, expected, ct), ct);

        public Task DeleteAsync(string channel, CancellationToken ct) =>
            logs.CallAsync(LogCallKind.WriteRow, $"{channel}/removals", () => Blobs.DoneAsync(rows.DeleteAsync(channel, ct)), ct);
    }

    private sealed class Blobs(InterceptedLogs logs, IAppendBlobs blobs) : IAppendBlobs
    {
        public Task CreateAsync(string blob, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.Create, blob, () => DoneAsync(blobs.CreateAsync(blob, cancellationToken)), cancellationToken);

        public Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken) =>
            logs.CallAsync(
                new LogCall(LogCallKind.Append, blob) { Bytes = block.Length, Offset = position },
                () => blobs.AppendAsync(blob, position, block, cancellationToken), cancellationToken);

        public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.CheckSeal, blob, () => blobs.IsOpenAsync(blob, cancellationToken), cancellationToken);

        public Task SealAsync(string blob, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.Seal, blob, () => DoneAsync(blobs.SealAsync(blob, cancellationToken)), cancellationToken);

        public Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken) =>
            logs.CallAsync(
                new LogCall(LogCallKind.Read, blob) { Offset = offset },
                () => blobs.ReadAsync(blob, offset, target, cancellationToken), cancellationToken);

        public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.List, prefix, () => blobs.ListAsync(prefix, cancellationToken), cancellationToken);

        public Task DeleteAsync(string blob, CancellationToken cancellationToken) =>
            logs.CallAsync(LogCallKind.Delete, blob, () => DoneAsync(blobs.DeleteAsync(blob, cancellationToken)), cancellationToken);

        public static async Task<bool> DoneAsync(Task call)
        {
            await call;
            return true;
        }
    }
}
