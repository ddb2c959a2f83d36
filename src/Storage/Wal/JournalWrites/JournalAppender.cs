using System.Buffers;
using Baton.Core.Log.Journals;
using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Status;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>A journal's segment in the table, and the timestamp at which the journal left it for a fault.</summary>
internal sealed record FailedSegment(long Number, long LeftAt);

/// <summary>
/// Appends blocks to one journal, one at a time. A seal does not end it: it rolls, and resends what it still holds.
/// <para>
/// While tables are down, a full or old segment is kept for at most 192 MiB beyond its length, and 49,980 appends. It is not kept if a
/// takeover has sealed it, or if the journal moves between the table and blobs.
/// </para>
/// <para>
/// A block that the table has refused goes to a blob. One whose outcome is unknown cannot: it might then be in both, or reach the table
/// after a successor has read it. The way back is prepared beside the open blob, so no block waits for a table that is still down.
/// </para>
/// </summary>
/// <remarks>
/// A successor seals only the last listed segment. So once a listing is sent, no block may go to the segment before, and a listing without
/// a response ends the journal. A roll that can wait therefore begins only after the directory's table has responded to a read.
/// </remarks>
internal sealed class JournalAppender(long id, WalDependencies wal, DirectoryClient directory, WriteBudget budget)
{
    private const int MaxSegmentBlocks = 45_000;

    /// <summary>A minute of writes. A table segment is deleted row by row.</summary>
    private const int MaxTableBlocks = 4_000;

    /// <summary>About so many windows cover the unflushed part of a busy journal. Each channel's state may list them all.</summary>
    private const int WindowsPerSpan = 256;
    private const long MaxWindowBytes = 16 * 1024 * 1024;

    /// <summary>Each seal is one hand-over, which takes longer than a roll.</summary>
    private const int MaxSealsPerBlock = 32;

    private const string NoTableSegment = "no segment could be created in the table";

    private readonly SegmentChoice _choice = new(id, wal, budget);
    private readonly TaskCompletionSource _hasChannel = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TableFootprint? _footprint = wal.Options.MaxTableBytes is { } maxBytes ? new(id, maxBytes) : null;
    private WalSegmentAppender? _segment;
    private volatile string? _listedBlob;
    private Task<WalSegmentAppender>? _first;
    private Task? _tableCheck;
    private Task<WalSegmentAppender>? _returning;
    private bool _isFirstInTable;
    private bool _isInTable;
    private volatile JournalPlace _end = new(0, 1, 0);
    private long _leastSegment = 1;

    /// <summary>Every block that is begun from now on lies at this place or after it.</summary>
    public JournalPlace End => _end.Segment >= Volatile.Read(ref _leastSegment) ? _end : new(Volatile.Read(ref _leastSegment), 1, 0);

    /// <summary>The window of the last durable block.</summary>
    public JournalWindow? Window { get; private set; }

    /// <summary>The length of the unflushed part of the journal. Windows grow with it.</summary>
    public long SpanBytes { get; set; }

    /// <summary>Where the last durable block begins and ends.</summary>
    public (JournalPlace Start, JournalPlace End) LastBlock { get; private set; }

    /// <summary>At least one block is durable.</summary>
    public bool HasWritten => Window is not null;

    /// <summary>The last segment that an append found deleted; 0 for none.</summary>
    public long MissedSegment { get; private set; }

    /// <summary>The next block goes to the table, unless it gives a reason to leave.</summary>
    public bool PrefersTable => _choice.PrefersTable && (!HasOpenBlob || _returning is { IsCompletedSuccessfully: true });

    /// <summary>The last one; null if the table has never failed under this journal.</summary>
    public FailedSegment? Failed { get; private set; }

    public JobHealth LowLatencyHealth => _choice.Health;

    /// <summary>What the next block may hold beside its headers.</summary>
    public int MaxBodyBytes => _choice.PrefersTable ? SegmentChoice.MaxTableBodyBytes : WalSegmentAppender.MaxBodyBytes(wal.Options);

    /// <summary>Completes when no call of <see cref="CreateFirstSegment"/> is in flight. Its failure is that of the first block.</summary>
    public Task FirstSegmentCreated => _first ?? Task.CompletedTask;

    private bool HasOpenBlob => _segment is not null && !_isInTable;

    /// <summary>Begins to create the first segment. It is listed after <see cref="ListFirstSegment"/>.</summary>
    /// <param name="followsBlob">The last leader wrote to a blob, so its load was high or the table has failed.</param>
    /// <param name="ct">Gives up.</param>
    public void CreateFirstSegment(bool followsBlob, CancellationToken ct)
    {
        _isFirstInTable = wal.Options.LowLatency && !followsBlob;
        _first = CreateFirstAsync(ct);
    }

    /// <summary>A channel is open, and its first block must need no table. Until now, a crash has left only empty tenures.</summary>
    public void ListFirstSegment() => _hasChannel.TrySetResult();

    /// <summary>The last listed segment, if the journal holds the channel. Null in a roll, which may have listed a later one.</summary>
    /// <remarks>The directory is read second, so it has every hand-over that will not seal that segment.</remarks>
    public string? BlobFor(string channel, long term) => _listedBlob is { } blob && directory.Known.Holds(id, channel, term) ? blob : null;

    /// <summary>Has the next block begin a new segment.</summary>
    /// <exception cref="WalFaultedException">The table did not respond. The present segment stays open.</exception>
    public async Task RollBeforeNextBlockAsync(CancellationToken ct)
    {
        await directory.RefreshAsync(ct).ConfigureAwait(false);
        Volatile.Write(ref _leastSegment, _end.Segment + 1);
    }

    /// <summary>Writes the entries whose channels this journal holds. The others are in no journal and never will be.</summary>
    /// <returns>The entries that are durable, in order, and their segment.</returns>
    /// <exception cref="WalFaultedException">Whether they are durable is unknown. Nothing may be appended after this.</exception>
    public async Task<(List<JournalEntry> Written, long Segment)> AppendAsync(IReadOnlyList<JournalEntry> entries, CancellationToken ct)
    {
        if (_footprint?.IsAboveLimit(directory.Known) == true)
        {
            _choice.TableIsFull();
        }

        var toTable = _choice.ChoosesTable(entries) && (!HasOpenBlob || IsReadyToReturn(ct));
        for (var seals = 0; seals <= MaxSealsPerBlock;)
        {
            // After a roll this is at least the revision that listed the segment, so it has every hand-over that will not seal it.
            var known = directory.Known;
            var held = entries.Where(e => e.IsCheckpoint ? known.Find(id) is not null : known.Holds(id, e.Channel, e.Term))
                .ToList();
            if (held.Count == 0)
            {
                return (held, 0);
            }

            try
            {
                if (_segment is not null && _isInTable == toTable && _end.Segment >= Volatile.Read(ref _leastSegment)
                    && TakesBlock(_segment, known.Journals.Count, ct))
                {
                    await WriteAsync(_segment, held, ct).ConfigureAwait(false);
                    return (held, _end.Segment);
                }

                await RollAsync(toTable, ct).ConfigureAwait(false);
                toTable &= _isInTable;
            }
            catch (WalAppendRefusedException refusal)
            {
                _choice.Retried(refusal);
                toTable = _choice.PrefersTable;
                await (toTable ? wal.Retry.AfterConflictAsync(0, ct) : Task.CompletedTask).ConfigureAwait(false);
            }
            catch (WalFencedException refused) when (_segment is not null)
            {
                MissedSegment = refused.IsBlobMissing ? _end.Segment : MissedSegment;
                (_segment, seals) = (null, seals + 1);
            }
            catch (WalFencedException)
            {
                // The new segment was swept, so the directory has dropped this journal.
                await directory.ReadAsync(ct).ConfigureAwait(false);
                seals++;
            }
        }

        throw new WalFaultedException($"Journal {id} was sealed {MaxSealsPerBlock} times while one block was written.");
    }

    private bool IsReadyToReturn(CancellationToken ct)
    {
        _returning ??= PrepareReturnAsync(_end.Segment + 1, ct);
        if (_returning.Exception?.InnerException is { } failure)
        {
            _choice.Leave(NoTableSegment, failure);
            _returning = null;
        }

        return _returning is { IsCompletedSuccessfully: true };
    }

    // The roll will write the directory, which is in another table.
    private async Task<WalSegmentAppender> PrepareReturnAsync(long number, CancellationToken ct)
    {
        var segment = await CreateInTableAsync(number, ct).ConfigureAwait(false);
        await directory.RefreshAsync(ct).ConfigureAwait(false);
        return segment;
    }

    private bool TakesBlock(WalSegmentAppender segment, int journals, CancellationToken ct)
    {
        if (segment.Length < JournalBudget.SegmentBytes(journals) && segment.Blocks < (_isInTable ? MaxTableBlocks : MaxSegmentBlocks))
        {
            return true;
        }

        if (_isInTable || segment.IsFull || segment.Length >= JournalBudget.SegmentBytes(journals) + JournalBudget.SegmentReserveBytes)
        {
            return false;
        }

        // No block waits for the read. The checkpoints, which write the same table, report its failures.
        if (_tableCheck is null or { IsFaulted: true })
        {
            _tableCheck = directory.RefreshAsync(ct);
        }

        return !_tableCheck.IsCompletedSuccessfully;
    }

    private async Task WriteAsync(WalSegmentAppender segment, List<JournalEntry> entries, CancellationToken ct)
    {
        var size = JournalFormat.SizeOf(entries);
        var block = ArrayPool<byte>.Shared.Rent(size);
        JournalFormat.Encode(block.AsSpan(0, size), segment.Blocks, entries);
        var beganAt = wal.Time.GetTimestamp();
        if (await segment.AppendAsync(block.AsMemory(0, size), ct).ConfigureAwait(false))
        {
            ArrayPool<byte>.Shared.Return(block);
        }
        else if (_isInTable)
        {
            _choice.Retried();
        }

        if (_isInTable)
        {
            _choice.Appended(beganAt);
            _footprint?.Note(_end.Segment, segment.Length);
        }

        budget.CountBlock(entries.Sum(e => e.Kind == JournalEntryKind.Batch ? e.Body.Length : 0));
        var windowBytes = Math.Clamp(SpanBytes / WindowsPerSpan, JournalWindow.Bytes, MaxWindowBytes);
        Window = JournalWindow.Of(id, _end, segment.Length, Window, windowBytes);
        LastBlock = (_end, new JournalPlace(_end.Segment, segment.Blocks, segment.Length));
        _end = LastBlock.End;
    }

    // Created before it is listed: a paused writer must not bring back a segment that was sealed and deleted meanwhile.
    private async Task RollAsync(bool toTable, CancellationToken ct)
    {
        _segment = null;
        _listedBlob = null;
        _tableCheck = null;
        var (number, first) = (_end.Segment + 1, Interlocked.Exchange(ref _first, null));
        var returning = Interlocked.Exchange(ref _returning, null);

        // The first segment may be listed already, so it is taken as it is.
        toTable = first is null ? toTable : _isFirstInTable;
        var inTable = toTable ? await TryCreateInTableAsync(number, first ?? returning, ct).ConfigureAwait(false) : null;
        var firstBlob = toTable ? null : first;
        var next = inTable ?? await (firstBlob ?? CreateAsync(wal.Storage, number, wal.Retry, ct)).ConfigureAwait(false);
        if (directory.Known.Find(id)?.LastSegment != number)
        {
            await directory.ChangeAsync(d => d.WithSegment(id, number, inTable is not null), ct).ConfigureAwait(false);
        }

        if (inTable is not null && !_isInTable)
        {
            wal.Logger.LogInformation("Journal {Journal} is in the table from segment {Segment}", id, number);
        }

        if (inTable is null && _isInTable && _choice.Health.IsFailing)
        {
            Failed = new FailedSegment(_end.Segment, wal.Time.GetTimestamp());
        }

        (_segment, _isInTable, _end) = (next, inTable is not null, new JournalPlace(number, 1, 0));
        _listedBlob = next.Segment.BlobName(JournalFormat.NameOf(id));
    }

    private async Task<WalSegmentAppender> CreateFirstAsync(CancellationToken ct)
    {
        var first = await (_isFirstInTable ? CreateInTableAsync(1, ct) : CreateAsync(wal.Storage, 1, wal.Retry, ct)).ConfigureAwait(false);
        await _hasChannel.Task.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            await directory.ChangeAsync(d => d.WithSegment(id, 1, _isFirstInTable), ct).ConfigureAwait(false);
            _listedBlob = first.Segment.BlobName(JournalFormat.NameOf(id));
        }
        catch (WalFaultedException failure)
        {
            wal.Logger.LogWarning(failure, "Failed to list the first segment of journal {Journal}; its first block retries", id);
        }

        return first;
    }

    // What a failure leaves in the table has no entry and is not listed. It is swept with the blob of the same number.
    private async Task<WalSegmentAppender?> TryCreateInTableAsync(long number, Task<WalSegmentAppender>? begun, CancellationToken ct)
    {
        try
        {
            return await (begun ?? CreateInTableAsync(number, ct)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is WalFaultedException or WalAppendRefusedException)
        {
            _choice.Leave(NoTableSegment, failure);
            return null;
        }
    }

    private Task<WalSegmentAppender> CreateInTableAsync(long number, CancellationToken ct)
    {
        var once = new WalRetry(new WalOptions { MaxAttempts = 1 }, wal.Time);
        return CreateAsync(SegmentRouter.ToTable(wal.Storage), number, once, ct);
    }

    private async Task<WalSegmentAppender> CreateAsync(IWalStorage storage, long number, WalRetry createRetry, CancellationToken ct)
    {
        var name = JournalFormat.NameOf(id);
        var next = new WalSegmentAppender(storage, wal.Retry, name, JournalFormat.Segment(number));
        await createRetry.RunAsync("create a segment", token => storage.Segments.CreateAsync(next.Segment.BlobName(name), token), ct)
            .ConfigureAwait(false);
        await next.AppendAsync(new WalSegmentHeader(name, number, 1, wal.Time.GetUtcNow()).Encode(), ct).ConfigureAwait(false);
        return next;
    }
}
