using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Writers;

/// <summary>
/// A channel's own segments and manifest, held at one term, to which its leader flushes. After a failed append or roll the log's end is
/// unknown, so it takes no other: only a new term may open it again. A roll that lacks only its listing is the exception: the next append
/// or roll completes it first.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for holds nothing to dispose.")]
internal sealed partial class SegmentLog
{
    private readonly WalDependencies _wal;
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly WalHistoryKeeper _history;
    private readonly CancellationToken _stop;
    private readonly SemaphoreSlim _appending = new(1, 1);
    private volatile WalSegmentAppender _appender;
    private (WalSegment Ended, WalSegmentAppender Next)? _unlistedRoll;
    private Exception? _failure;
    private long _lastLsn;

    /// <summary>A log whose new segment is listed. <paramref name="stop"/> cancels all appends and rolls.</summary>
    public SegmentLog(
        FencedLog fenced, WalDependencies wal, WalFence fence, WalLogReader reader, WalHistoryKeeper history, CancellationToken stop)
    {
        _wal = wal;
        _fence = fence;
        _reader = reader;
        _history = history;
        _stop = stop;
        _held = fenced.Held;
        _appender = fenced.Appender;
        _lastLsn = fenced.Appender.Segment.FirstLsn - 1;
        _reader.Note(fenced.Held.Manifest);
    }

    public string Channel => Manifest.Channel;

    public long Term => Manifest.Term;

    public LogProfile Profile { get; init; } = LogProfile.Default;

    /// <summary>The last LSN that the segments have; 0 if the log is empty.</summary>
    public long LastLsn => Volatile.Read(ref _lastLsn);

    /// <summary>The segment that takes appends, with the end that it has now.</summary>
    public WalSegment OpenSegment
    {
        get
        {
            var appender = _appender;
            return appender.Segment with { LastLsn = LastLsn, LengthBytes = appender.Length };
        }
    }

    /// <summary>The bytes of all segments, compacted or not.</summary>
    public long SizeBytes => Manifest.SealedBytes + _appender.Length;

    /// <summary>Appends the next batches, all of one term, as one block. Their bytes and their term stay as replicas know them.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task AppendFlushedAsync(IReadOnlyList<WalRawBatch> batches)
    {
        var block = ArrayPool<byte>.Shared.Rent(batches.Sum(b => b.Bytes.Length));
        var filled = 0;
        foreach (var batch in batches)
        {
            batch.Bytes.CopyTo(block.AsMemory(filled));
            filled += batch.Bytes.Length;
        }

        if (await InOrderAsync(() => WriteAsync(batches, block.AsMemory(0, filled))).ConfigureAwait(false))
        {
            ArrayPool<byte>.Shared.Return(block);
        }
    }

    /// <summary>Seals the open segment, unless it is empty.</summary>
    public Task RollAsync() => InOrderAsync(async () =>
    {
        var hasRecords = _appender.Blocks > 1;
        if (hasRecords)
        {
            await RollAsync(LastLsn + 1, Term).ConfigureAwait(false);
        }

        return hasRecords;
    });

    private async Task<bool> InOrderAsync(Func<Task<bool>> change)
    {
        await _appending.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (_failure is not null)
            {
                throw WalEnd.By(_failure).Refusal(Channel, Term)();
            }

            await ListRollAsync().ConfigureAwait(false);
            return await change().ConfigureAwait(false);
        }
        catch (Exception failure) when (_unlistedRoll is null || failure is not WalFaultedException { IsRepeatable: true })
        {
            _failure ??= failure;
            throw;
        }
        finally
        {
            _appending.Release();
        }
    }

    private async Task<bool> WriteAsync(IReadOnlyList<WalRawBatch> batches, ReadOnlyMemory<byte> block)
    {
        if (batches is not [var first, ..] || first.FirstLsn != LastLsn + 1)
        {
            throw new WalFaultedException($"The batches of channel '{Channel}' do not follow LSN {LastLsn}.");
        }

        await RollIfDueAsync(first.FirstLsn, block.Length, first.Term).ConfigureAwait(false);
        var sentOnce = await AppendBlockAsync(first.FirstLsn, block).ConfigureAwait(false);
        var offset = _appender.Length - block.Length;
        var places = _reader.Index.Of(Channel, _appender.Segment);
        foreach (var batch in batches)
        {
            places.Note(new WalSegmentPlace(batch.FirstLsn, offset));
            offset += batch.Bytes.Length;
        }

        Volatile.Write(ref _lastLsn, batches[^1].LastLsn);
        return sentOnce;
    }

    // Only this writer knows where a deleted segment ended. It lists that end and goes on, so the loss stays exact.
    private async Task<bool> AppendBlockAsync(long firstLsn, ReadOnlyMemory<byte> block)
    {
        try
        {
            return await _appender.AppendAsync(block, _stop).ConfigureAwait(false);
        }
        catch (WalFencedException refused) when (refused.IsBlobMissing)
        {
            await RollAsync(firstLsn, _appender.Segment.RecordTerm).ConfigureAwait(false);

            // An empty segment comes back under its name, without the change of the manifest that would meet a successor.
            await _fence.ReadHeldAsync(_held.Manifest, _stop).ConfigureAwait(false);
            return await _appender.AppendAsync(block, _stop).ConfigureAwait(false);
        }
    }

    // A segment without records cannot be followed by another.
    private Task RollIfDueAsync(long nextLsn, long blockBytes, long recordTerm) =>
        _appender.Blocks > 1
        && (recordTerm != _appender.Segment.RecordTerm || _appender.IsFull
            || _appender.Blocks >= _wal.Options.MaxSegmentBlocks || _appender.Length + blockBytes > _wal.Options.MaxSegmentBytes)
            ? RollAsync(nextLsn, recordTerm)
            : Task.CompletedTask;

    // Nothing of the new segment is appended before the manifest has it.
    private async Task RollAsync(long nextLsn, long recordTerm)
    {
        var ended = _reader.Index.WithPlaces(Channel, _appender.Segment with { LastLsn = nextLsn - 1, LengthBytes = _appender.Length });
        try
        {
            await _fence.SealAsync(Channel, ended, _stop).ConfigureAwait(false);
        }
        catch (WalDamagedException damage)
        {
            // What a later holder has deleted is missed here, and is no damage: then this one is fenced.
            await _fence.ReadHeldAsync(_held.Manifest, _stop).ConfigureAwait(false);
            _wal.Logger.LogError(damage, "The open segment of channel {Channel} is missing; writing goes on in a new one", Channel);
            if (nextLsn > ended.FirstLsn)
            {
                _reader.Failures.Add(Channel, nextLsn - 1, damage);
            }
        }

        var next = await _fence.CreateSegmentAsync(_held.Manifest, nextLsn, recordTerm, _stop).ConfigureAwait(false);
        await _fence.WriteHeaderAsync(_held.Manifest, next, _stop).ConfigureAwait(false);
        _unlistedRoll = (ended, next);
        await ListRollAsync().ConfigureAwait(false);
    }

    private async Task ListRollAsync()
    {
        if (_unlistedRoll is not var (ended, next))
        {
            return;
        }

        Hold(await _fence.ListSegmentAsync(_held, ended, next.Segment, [], _stop).ConfigureAwait(false));
        _appender = next;
        _unlistedRoll = null;
        _wal.Logger.LogInformation(
            "Channel {Channel}, term {Term}: new segment at LSN {FirstLsn} after {LengthBytes} bytes",
            Channel, Term, next.Segment.FirstLsn, ended.LengthBytes);
    }
}

/// <summary>A log after step 5 or 6 of <see cref="WalFence"/>.</summary>
/// <param name="Held">Its manifest.</param>
/// <param name="SealedTail">The previous holder's last segment with its end; null if there was none.</param>
/// <param name="Appender">The new segment.</param>
internal sealed record FencedLog(VersionedManifest Held, WalSegment? SealedTail, WalSegmentAppender Appender);
