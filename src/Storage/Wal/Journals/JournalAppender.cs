using System.Buffers;
using Baton.Core.Status;
using Baton.Core.Wal;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>Appends blocks to one journal, one at a time. A seal does not end it: it rolls, and resends what it still holds.</summary>
internal sealed class JournalAppender(long id, WalStore store)
{
    private const long MaxSegmentBytes = 64 * 1024 * 1024;
    private const int MaxSegmentBlocks = 45_000;

    /// <summary>A minute of writes. A table segment is deleted row by row.</summary>
    private const int MaxTableBlocks = 4_000;

    /// <summary>Each seal is one hand-over, which takes longer than a roll.</summary>
    private const int MaxSealsPerBlock = 32;

    private readonly SegmentChoice _choice = new(id, store);
    private WalSegmentAppender? _segment;
    private Task<WalSegmentAppender>? _first;
    private bool _isInTable;
    private volatile JournalPlace _end = new(0, 1, 0);
    private long _leastSegment = 1;

    /// <summary>Every block that is begun from now on lies at this place or after it.</summary>
    public JournalPlace End => _end.Segment >= Volatile.Read(ref _leastSegment) ? _end : new(Volatile.Read(ref _leastSegment), 1, 0);

    /// <summary>The window of the last durable block.</summary>
    public JournalWindow? Window { get; private set; }

    /// <summary>The size after which the next window begins.</summary>
    public long WindowBytes { get; set; } = JournalWindow.Bytes;

    /// <summary>Where the last durable block begins and ends.</summary>
    public (JournalPlace Start, JournalPlace End) LastBlock { get; private set; }

    /// <summary>At least one block is durable.</summary>
    public bool HasWritten => Window is not null;

    /// <summary>The last segment that an append found deleted; 0 for none.</summary>
    public long MissedSegment { get; private set; }

    /// <inheritdoc cref="SegmentChoice.PrefersTable"/>
    public bool PrefersTable => _choice.PrefersTable;

    public JobHealth LowLatencyHealth => _choice.Health;

    /// <summary>What the next block may hold beside its headers.</summary>
    public int MaxBodyBytes => PrefersTable ? SegmentChoice.MaxTableBodyBytes : store.Options.MaxBlockBodyBytes;

    /// <summary>Completes when no call of <see cref="CreateFirstSegment"/> is in flight. Its failure is that of the first block.</summary>
    public Task FirstSegmentCreated => _first ?? Task.CompletedTask;

    /// <summary>Begins to create the first segment, so that the first block has only to list it.</summary>
    public void CreateFirstSegment(CancellationToken ct)
    {
        // In low-latency mode the first block decides between a table and a blob.
        if (!store.Options.LowLatency)
        {
            _first = CreateAsync(store.Storage, 1, store.Retry, ct);
        }
    }

    /// <summary>Has the next block begin a new segment.</summary>
    public void RollBeforeNextBlock() => Volatile.Write(ref _leastSegment, _end.Segment + 1);

    /// <summary>Writes the entries whose channels this journal holds. The others are in no journal and never will be.</summary>
    /// <returns>The entries that are durable, in order, and their segment.</returns>
    /// <exception cref="WalFaultedException">Whether they are durable is unknown. Nothing may be appended after this.</exception>
    public async Task<(List<JournalEntry> Written, long Segment)> AppendAsync(IReadOnlyList<JournalEntry> entries, CancellationToken ct)
    {
        var toTable = _choice.ChoosesTable(entries);
        for (var seals = 0; seals <= MaxSealsPerBlock;)
        {
            // After a roll this is at least the revision that listed the segment, so it has every hand-over that will not seal it.
            var directory = store.Directory.Known;
            var held = entries.Where(e => e.IsCheckpoint ? directory.Find(id) is not null : directory.Holds(id, e.Channel, e.Term))
                .ToList();
            if (held.Count == 0)
            {
                return (held, 0);
            }

            try
            {
                if (_segment is { Length: < MaxSegmentBytes }
                    && _isInTable == toTable
                    && _segment.Blocks < (toTable ? MaxTableBlocks : MaxSegmentBlocks)
                    && _end.Segment >= Volatile.Read(ref _leastSegment))
                {
                    await WriteAsync(_segment, held, ct).ConfigureAwait(false);
                    return (held, _end.Segment);
                }

                await RollAsync(toTable, ct).ConfigureAwait(false);
                toTable = _isInTable;
            }
            catch (WalFencedException refused) when (_segment is not null)
            {
                MissedSegment = refused.IsBlobMissing ? _end.Segment : MissedSegment;
                (_segment, seals) = (null, seals + 1);
            }
            catch (WalFencedException)
            {
                // The new segment was swept, so the directory has dropped this journal.
                await store.Directory.ReadAsync(ct).ConfigureAwait(false);
                seals++;
            }
        }

        throw new WalFaultedException($"Journal {id} was sealed {MaxSealsPerBlock} times while one block was written.");
    }

    private async Task WriteAsync(WalSegmentAppender segment, List<JournalEntry> entries, CancellationToken ct)
    {
        var size = JournalFormat.SizeOf(entries);
        var block = ArrayPool<byte>.Shared.Rent(size);
        JournalFormat.Encode(block.AsSpan(0, size), segment.Blocks, entries);
        var beganAt = store.Time.GetTimestamp();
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
        }

        store.JournalWrites.Add(1);
        store.JournalBytes.Add(entries.Sum(e => e.Kind == JournalEntryKind.Batch ? e.Body.Length : 0));
        Window = JournalWindow.Of(id, _end, segment.Length, Window, WindowBytes);
        LastBlock = (_end, new JournalPlace(_end.Segment, segment.Blocks, segment.Length));
        _end = LastBlock.End;
    }

    // Created before it is listed: a paused writer must not bring back a segment that was sealed and deleted meanwhile.
    private async Task RollAsync(bool toTable, CancellationToken ct)
    {
        _segment = null;
        var (number, first) = (_end.Segment + 1, Interlocked.Exchange(ref _first, null));
        var inTable = toTable && first is null ? await TryCreateInTableAsync(number, ct).ConfigureAwait(false) : null;
        var next = inTable ?? await (first ?? CreateAsync(store.Storage, number, store.Retry, ct)).ConfigureAwait(false);
        await store.Directory.ChangeAsync(d => d.WithSegment(id, number, inTable is not null), ct).ConfigureAwait(false);
        if (inTable is not null && !_isInTable)
        {
            store.Logger.LogInformation("Journal {Journal} is in low-latency mode from segment {Segment}", id, number);
        }

        (_segment, _isInTable, _end) = (next, inTable is not null, new JournalPlace(number, 1, 0));
    }

    // What a failure leaves in the table has no entry and is not listed. It is swept with the blob of the same number.
    private async Task<WalSegmentAppender?> TryCreateInTableAsync(long number, CancellationToken ct)
    {
        try
        {
            var once = new WalRetry(new WalOptions { MaxAttempts = 1 }, store.Time);
            return await CreateAsync(SegmentRouter.ToTable(store.Storage), number, once, ct).ConfigureAwait(false);
        }
        catch (WalFaultedException failure)
        {
            _choice.Leave("no segment could be created in the table", failure);
            return null;
        }
    }

    private async Task<WalSegmentAppender> CreateAsync(IWalStorage storage, long number, WalRetry createRetry, CancellationToken ct)
    {
        var name = JournalFormat.NameOf(id);
        var next = new WalSegmentAppender(storage, store.Retry, name, JournalFormat.Segment(number))
        {
            MaySplitBlocks = store.MaySplitBlocks,
        };
        await createRetry.RunAsync("create a segment", token => storage.Segments.CreateAsync(next.Segment.BlobName(name), token), ct)
            .ConfigureAwait(false);
        await next.AppendAsync(new WalSegmentHeader(name, number, 1, store.Time.GetUtcNow()).Encode(), ct).ConfigureAwait(false);
        return next;
    }
}
