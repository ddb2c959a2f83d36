using System.Buffers;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Segments;

/// <summary>The blobs of snapshots: written block by block and sealed, read with every checksum verified. Which of them count is the manifest's to say.</summary>
internal sealed class WalSnapshots(IWalStorage storage, WalRetry retry)
{
    // Most snapshots are small, and read by an opening that somebody waits for: one call fetches them whole.
    private const int FirstReadBytes = 64 * 1024;

    /// <summary>Ends the name of a snapshot's second blob. A snapshot has one if it alone stands for deleted records.</summary>
    public const string CopySuffix = ".copy";

    /// <summary>Writes one whole. Doing so again with the same content goes on where it was, or finds all there.</summary>
    /// <returns>Length of the blob in bytes.</returns>
    /// <exception cref="WalFaultedException">The storage did not answer, or the blob holds something else.</exception>
    public async Task<long> WriteAsync(
        string channel, long term, long lsn, ReadOnlyMemory<byte> content, CancellationToken cancellationToken, string suffix = "")
    {
        var blob = new WalSnapshotEntry(lsn, term, 0, 0, 0).BlobName(channel) + suffix;
        await retry.RunAsync("create a snapshot", token => storage.Snapshots.CreateAsync(blob, token), cancellationToken).ConfigureAwait(false);
        var appender = new WalBlobAppender(storage.Snapshots, retry, blob);
        foreach (var block in FullAppends(WalSnapshotCodec.Encode(channel, term, lsn, content)))
        {
            if ((await appender.AppendAsync(block, cancellationToken).ConfigureAwait(false)).Outcome != AppendOutcome.Appended)
            {
                // An attempt before this one had another state at the same LSN. It may be listed yet, so it is not overwritten.
                throw new WalFaultedException(
                    $"Snapshot '{blob}' already exists with different content; a snapshot at a later LSN uses a new blob.");
            }
        }

        try
        {
            await retry.RunAsync("seal a snapshot", token => storage.Snapshots.SealAsync(blob, token), cancellationToken).ConfigureAwait(false);
        }
        catch (WalBlobMissingException failure)
        {
            throw new WalFaultedException($"Snapshot '{blob}' was deleted while it was written.", failure);
        }

        return appender.Length;
    }

    /// <summary>Reads the snapshot that the manifest lists as <paramref name="entry"/>.</summary>
    /// <exception cref="WalFormatException">It is damaged, or another.</exception>
    /// <exception cref="WalBlobMissingException">It is not there.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalSnapshot> ReadAsync(
        string channel, WalSnapshotEntry entry, CancellationToken cancellationToken, string suffix = "")
    {
        var blob = entry.BlobName(channel) + suffix;
        var start = new byte[Math.Clamp(entry.LengthBytes, 0, FirstReadBytes)];
        await ReadAsync(blob, 0, start, default, cancellationToken).ConfigureAwait(false);
        var (header, offset) = DecodeHeader(start);
        if (!string.Equals(header.Channel, channel, StringComparison.Ordinal) || header.Term != entry.Term || header.Lsn != entry.Lsn || WalSnapshotCodec.SizeOf(header, offset) != entry.LengthBytes)
        {
            throw new WalFormatException(
                0,
                $"the header belongs to channel '{header.Channel}', term {header.Term}, "
                + $"LSN {header.Lsn} with {header.ContentLength} bytes of content");
        }

        // The whole length agrees with what was listed, so that no header asks for memory by itself.
        var content = new byte[header.ContentLength];
        var block = new byte[WalSnapshotCodec.BlockHeaderSizeBytes + Math.Min(content.Length, WalSnapshotCodec.BlockContentSizeBytes)];
        var at = offset;
        for (var filled = 0; filled < content.Length;)
        {
            var part = block.AsMemory(0, WalSnapshotCodec.BlockHeaderSizeBytes + Math.Min(content.Length - filled, WalSnapshotCodec.BlockContentSizeBytes));
            await ReadAsync(blob, at, part, start, cancellationToken).ConfigureAwait(false);
            var decoded = WalSnapshotCodec.DecodeBlock(part.Span, filled, at);
            decoded.CopyTo(content.AsSpan(filled));
            filled += decoded.Length;
            at += part.Length;
        }

        var end = new byte[WalSnapshotCodec.EndSizeBytes];
        await ReadAsync(blob, at, end, start, cancellationToken).ConfigureAwait(false);
        WalSnapshotCodec.CheckEnd(end, content, at);
        return new WalSnapshot(entry.Lsn, content);
    }

    /// <summary>The snapshot's second blob; null if it has none that verifies.</summary>
    public async Task<WalSnapshot?> TryReadCopyAsync(string channel, WalSnapshotEntry entry, CancellationToken ct)
    {
        try
        {
            return await ReadAsync(channel, entry, ct, CopySuffix).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
        {
            return null;
        }
    }

    /// <summary>Reads a snapshot whose length only its header tells; null if neither it nor its second blob verifies.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalSnapshot?> TryReadUnlistedAsync(string channel, WalSnapshotEntry entry, CancellationToken ct, string suffix = "")
    {
        try
        {
            var (blob, start) = (entry.BlobName(channel) + suffix, new byte[WalSnapshotHeader.MaxSizeBytes]);
            var read = await retry.RunAsync("read a snapshot", token => storage.Snapshots.ReadAsync(blob, 0, start, token), ct)
                .ConfigureAwait(false);
            var (header, size) = DecodeHeader(start[..read]);
            return await ReadAsync(channel, entry with { LengthBytes = WalSnapshotCodec.SizeOf(header, size) }, ct, suffix)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
        {
            return suffix == CopySuffix ? null : await TryReadUnlistedAsync(channel, entry, ct, CopySuffix).ConfigureAwait(false);
        }
    }

    /// <summary>Gives a snapshot its second blob, unless it has one.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond, or the snapshot cannot be read.</exception>
    public async Task CopyAsync(string channel, WalSnapshotEntry entry, CancellationToken ct)
    {
        try
        {
            if (await TryReadCopyAsync(channel, entry, ct).ConfigureAwait(false) is null)
            {
                var snapshot = await ReadAsync(channel, entry, ct).ConfigureAwait(false);
                await WriteAsync(channel, entry.Term, entry.Lsn, snapshot.Content, ct, CopySuffix).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
        {
            throw new WalFaultedException($"Snapshot '{entry.BlobName(channel)}' cannot be read, so the log before it is kept.", e);
        }
    }

    // Every append is billed, so the parts of a snapshot share them.
    private static IEnumerable<ReadOnlyMemory<byte>> FullAppends(IEnumerable<byte[]> parts)
    {
        var append = new ArrayBufferWriter<byte>();
        foreach (var part in parts)
        {
            for (var at = 0; at < part.Length;)
            {
                if (append.WrittenCount == AzureAppendBlobs.MaxBlockBytes)
                {
                    yield return append.WrittenMemory;
                    append = new ArrayBufferWriter<byte>();
                }

                var taken = Math.Min(part.Length - at, AzureAppendBlobs.MaxBlockBytes - append.WrittenCount);
                append.Write(part.AsSpan(at, taken));
                at += taken;
            }
        }

        yield return append.WrittenMemory;
    }

    private static (WalSnapshotHeader Header, int Size) DecodeHeader(byte[] start)
    {
        var size = WalSnapshotHeader.SizeOf(start);
        return size <= start.Length
            ? (WalSnapshotHeader.Decode(start.AsSpan(0, size)), size)
            : throw new WalFormatException(start.Length, $"the snapshot ends before its header of {size} bytes");
    }

    /// <summary>Fills <paramref name="target"/> from <paramref name="offset"/> on, out of <paramref name="start"/> where that holds all of it.</summary>
    private async Task ReadAsync(string blob, long offset, Memory<byte> target, ReadOnlyMemory<byte> start, CancellationToken cancellationToken)
    {
        if (offset + target.Length <= start.Length)
        {
            start.Slice((int)offset, target.Length).CopyTo(target);
            return;
        }

        var read = await retry.RunAsync("read a snapshot", token => storage.Snapshots.ReadAsync(blob, offset, target, token), cancellationToken).ConfigureAwait(false);
        if (read < target.Length)
        {
            throw new WalFormatException(offset + read, $"the snapshot ends {target.Length - read} bytes too early");
        }
    }
}
