using System.Runtime.InteropServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Segments;

/// <summary>Reads one segment batch by batch, checking everything, from its start or from a batch whose place is known. One caller at a time.</summary>
/// <remarks>Every batch has an array of its own, of which its payloads are slices: they may be kept for as long as they are wanted.</remarks>
internal sealed class WalSegmentReader(
    IWalStorage storage, WalRetry retry, string channel, WalSegment segment, WalSegmentPlace start,
    int rangeBytes = WalOptions.DefaultReadRangeBytes) : IAsyncDisposable
{
    private readonly string _blob = segment.BlobName(channel);
    private WalRangeReader? _bytes;

    /// <summary>False for a reader that stops with the batch in which its first range ends.</summary>
    public bool ReadsAhead { get; init; } = true;

    /// <summary>Larger for a reader that expects much, and goes to the end.</summary>
    public int FirstRangeBytes { get; init; } = WalRangeReader.FirstRangeBytes;

    /// <inheritdoc cref="WalRangeReader.MaxRangesAhead"/>
    public int MaxRangesAhead { get; init; } = 1;

    /// <inheritdoc cref="WalRangeReader.NextRangeBytes"/>
    public Func<int>? NextRangeBytes { get; init; }

    /// <summary>The next batch's LSN and offset; offset 0 is before the header.</summary>
    public WalSegmentPlace Place { get; private set; } = start;

    /// <summary>The next batch, or null at the segment's end, as the look that reached it found it: what is appended later is for another reader. May be asked again after a failure of the storage.</summary>
    /// <exception cref="WalDamagedException">The next batch cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage does not answer.</exception>
    public Task<WalBatch?> NextAsync(CancellationToken cancellationToken) => NextAsync(WalBatchForm.Decoded, cancellationToken);

    /// <summary>The next batch as <see cref="NextAsync(CancellationToken)"/> gives it, in another form.</summary>
    public Task<T?> NextAsync<T>(WalBatchForm<T> form, CancellationToken cancellationToken)
        where T : class => retry.RunAsync(
        "read a batch",
        async token =>
        {
            try
            {
                return await ReadNextAsync(form, token).ConfigureAwait(false);
            }
            catch (WalBlobMissingException failure)
            {
                throw Damaged("the blob is missing", failure);
            }
            catch (WalStorageUncertainException)
            {
                // The next attempt asks anew from the batch that was being read.
                await DisposeAsync().ConfigureAwait(false);
                throw;
            }
        },
        cancellationToken);

    /// <summary>Gives memory and calls under way back.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_bytes is { } bytes)
        {
            _bytes = null;
            await bytes.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Asks for the first bytes before they are needed.</summary>
    public void BeginAhead()
    {
        _bytes = Bytes();
        _bytes.BeginAhead();
    }

    private WalRangeReader Bytes() =>
        new(storage.Segments, _blob, Place.Offset, rangeBytes, segment.LengthBytes ?? long.MaxValue, ReadsAhead, FirstRangeBytes)
        {
            MaxRangesAhead = MaxRangesAhead,
            NextRangeBytes = NextRangeBytes,
        };

    private async Task<T?> ReadNextAsync<T>(WalBatchForm<T> form, CancellationToken cancellationToken)
        where T : class
    {
        if (Place.Lsn - 1 == segment.LastLsn)
        {
            // Sealed and read through: there is no need to ask the storage if it goes on.
            return null;
        }

        _bytes ??= Bytes();
        if (Place.Offset == 0)
        {
            await ReadHeaderAsync(_bytes, cancellationToken).ConfigureAwait(false);
        }

        var (batch, read) = await ReadBlockAsync(_bytes, WalBatchCodec.PrefixSizeBytes, WalBatchCodec.SizeOf, cancellationToken)
            .ConfigureAwait(false);
        var isEnd = read == 0 || (read < batch.Length && !segment.Sealed && SplitBlocks.IsTorn(batch.AsMemory(0, read), Place.Lsn, form));
        return isEnd ? null : Accept(form, Whole(batch, read));
    }

    private T Accept<T>(WalBatchForm<T> form, byte[] bytes)
        where T : class
    {
        try
        {
            var batch = form.Open(bytes, segment.RecordTerm);
            if (form.FirstLsn(batch) != Place.Lsn)
            {
                throw Damaged($"the batch begins at LSN {form.FirstLsn(batch)}, not {Place.Lsn}");
            }

            Place = new WalSegmentPlace(form.LastLsn(batch) + 1, Place.Offset + bytes.Length);
            return batch;
        }
        catch (WalFormatException failure)
        {
            throw Damaged($"the batch is damaged: {failure.Message}", failure);
        }
    }

    private async Task ReadHeaderAsync(WalRangeReader source, CancellationToken cancellationToken)
    {
        var (block, read) = await ReadBlockAsync(source, WalSegmentHeader.PrefixSizeBytes, WalSegmentHeader.SizeOf, cancellationToken)
            .ConfigureAwait(false);
        var bytes = read > 0 ? Whole(block, read) : throw Damaged("the header is missing");
        try
        {
            var header = WalSegmentHeader.Decode(bytes);
            if (!string.Equals(header.Channel, channel, StringComparison.Ordinal)
                || header.Term != segment.Term || header.FirstLsn != segment.FirstLsn)
            {
                throw Damaged($"the header belongs to channel '{header.Channel}', term {header.Term}, LSN {header.FirstLsn}");
            }

            Place = Place with { Offset = bytes.Length };
        }
        catch (WalFormatException failure)
        {
            throw Damaged($"the header is damaged: {failure.Message}", failure);
        }
    }

    private delegate int SizeOf(ReadOnlySpan<byte> start);

    private byte[] Whole(byte[] block, int read) =>
        read == block.Length ? block : throw Damaged($"the segment ends {block.Length - read} bytes before the block does");

    private async Task<(byte[] Block, int Read)> ReadBlockAsync(
        WalRangeReader source, int prefixBytes, SizeOf sizeOf, CancellationToken cancellationToken)
    {
        var prefix = new byte[prefixBytes];
        var got = await source.ReadAsync(prefix, cancellationToken).ConfigureAwait(false);
        if (got == 0)
        {
            return ([], 0);
        }

        try
        {
            var block = GC.AllocateUninitializedArray<byte>(sizeOf(prefix.AsSpan(0, got)));
            prefix.AsSpan(0, got).CopyTo(block);
            var read = got < prefixBytes ? 0 : await source.ReadAsync(block.AsMemory(prefixBytes), cancellationToken).ConfigureAwait(false);
            return (block, got + read);
        }
        catch (WalFormatException failure)
        {
            throw Damaged($"no block begins here: {failure.Message}", failure);
        }
    }

    private WalDamagedException Damaged(string problem, Exception? cause = null) =>
        new(channel, _blob, Place.Offset, Place.Lsn, segment.LastLsn, problem, cause);
}

/// <summary>A place between two batches of a segment.</summary>
/// <param name="Lsn">LSN of the batch that begins there.</param>
/// <param name="Offset">Its offset in bytes; 0 for the first batch, before which the header stands.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct WalSegmentPlace(long Lsn, long Offset);
