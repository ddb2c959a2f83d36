using System.Buffers;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Segments;

/// <summary>A blob's bytes from one offset to where a look finds its end, fetched in ranges. One caller at a time.</summary>
/// <remarks>
/// Ranges grow fourfold from 64 KiB to a bound: a look at a tail costs little memory, a way through a whole segment few calls. Who needs a
/// second full range in a row is on such a way: from then on the next is fetched while this one is in use. A range that comes short is the
/// end, whatever is appended behind it: whoever went on after a blob that grows as fast as it is read would never be through.
/// </remarks>
/// <param name="blobs">Where the blob is.</param>
/// <param name="blob">Its name.</param>
/// <param name="offset">The first byte to read.</param>
/// <param name="maxRangeBytes">Bytes of the largest range.</param>
/// <param name="endOffset">Where the blob ends for ever, if that is known: nothing is asked for behind it.</param>
/// <param name="readsAhead">False to fetch only what each read needs, once the first range is used up.</param>
/// <param name="firstRangeBytes">Bytes of the first range.</param>
internal sealed class WalRangeReader(
    IAppendBlobs blobs,
    string blob,
    long offset,
    int maxRangeBytes = WalOptions.DefaultReadRangeBytes,
    long endOffset = long.MaxValue,
    bool readsAhead = true,
    int firstRangeBytes = WalRangeReader.FirstRangeBytes) : IAsyncDisposable
{
    public const int FirstRangeBytes = 64 * 1024;

    private const int Growth = 4;

    private readonly CancellationTokenSource _stop = new();
    private readonly Queue<Fetch> _ahead = new();
    private int _rangesAhead = 1;
    private int _rangeBytes = Math.Min(firstRangeBytes, maxRangeBytes);
    private long _next = offset;
    private bool _hasRead;
    private bool _isThrough;
    private byte[]? _buffer;
    private ReadOnlyMemory<byte> _left;

    /// <summary>Above 1, the ranges in flight grow fourfold up to this, from the first full range on.</summary>
    public int MaxRangesAhead { get; init; } = 1;

    /// <summary>Gives the size of the next ranges, which then do not grow by themselves.</summary>
    public Func<int>? NextRangeBytes { get; init; }

    /// <summary>Asks for the next range before it is needed. A failure shows when it is.</summary>
    public void BeginAhead() => _ahead.Enqueue(Begin(_rangeBytes, _stop.Token));

    /// <summary>Fills <paramref name="target"/> as far as the blob goes; returns how many bytes there were. After a failure it cannot be used any more, only disposed of.</summary>
    /// <exception cref="WalStorageUncertainException">A range did not come; one that was fetched ahead says so here, where it is needed.</exception>
    public async ValueTask<int> ReadAsync(Memory<byte> target, CancellationToken cancellationToken)
    {
        var filled = 0;
        while (filled < target.Length)
        {
            if (_left.IsEmpty && !await FillAsync(target.Length - filled, cancellationToken).ConfigureAwait(false))
            {
                break;
            }

            var taken = Math.Min(_left.Length, target.Length - filled);
            _left[..taken].CopyTo(target[filled..]);
            _left = _left[taken..];
            filled += taken;
        }

        return filled;
    }

    /// <summary>Gives the memory back; a range that is still on its way is called off and waited for, since it is being written into that memory.</summary>
    public async ValueTask DisposeAsync()
    {
        Release();
        while (_ahead.TryDequeue(out var ahead))
        {
            await _stop.CancelAsync().ConfigureAwait(false);

            // Nobody needs these bytes any more, so nobody needs to know why they did not come.
            await ((Task)ahead.Read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ahead.Read.IsCompletedSuccessfully)
            {
                ArrayPool<byte>.Shared.Return(ahead.Buffer);
            }
        }

        _stop.Dispose();
    }

    private async ValueTask<bool> FillAsync(int neededBytes, CancellationToken cancellationToken)
    {
        Release();
        if (_isThrough)
        {
            return false;
        }

        if (_ahead.TryPeek(out var fetch))
        {
            await ((Task)fetch.Read).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            _ahead.Dequeue();
        }
        else
        {
            fetch = Begin(_hasRead ? Math.Clamp(neededBytes, _rangeBytes, maxRangeBytes) : _rangeBytes, cancellationToken);
        }

        // The buffer of a call that fails goes to the collector: its last bytes may still be on their way into it.
        var read = await fetch.Read.ConfigureAwait(false);
        if (read == 0)
        {
            ArrayPool<byte>.Shared.Return(fetch.Buffer);
        }
        else
        {
            (_buffer, _left) = (fetch.Buffer, fetch.Buffer.AsMemory(0, read));
        }

        _isThrough = read < fetch.AskedBytes;
        _rangeBytes = readsAhead ? Math.Min(NextRangeBytes?.Invoke() ?? (Growth * _rangeBytes), maxRangeBytes) : 0;
        _rangesAhead = Math.Min(Growth * _rangesAhead, MaxRangesAhead);
        while (readsAhead && (_hasRead || _rangesAhead > 1) && !_isThrough && _next < endOffset && _ahead.Count < _rangesAhead)
        {
            BeginAhead();
        }

        _hasRead = true;
        return read > 0;
    }

    private Fetch Begin(int bytes, CancellationToken cancellationToken)
    {
        var asked = (int)Math.Clamp(endOffset - _next, 0, bytes);
        var buffer = ArrayPool<byte>.Shared.Rent(asked);
        var read = asked == 0 ? Task.FromResult(0) : blobs.ReadAsync(blob, _next, buffer.AsMemory(0, asked), cancellationToken);
        _next += asked;
        return new Fetch(buffer, asked, read);
    }

    private void Release()
    {
        if (_buffer is { } buffer)
        {
            (_buffer, _left) = (null, default);
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private sealed record Fetch(byte[] Buffer, int AskedBytes, Task<int> Read);
}
