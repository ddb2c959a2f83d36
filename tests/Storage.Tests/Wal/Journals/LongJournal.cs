using System.Runtime.InteropServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A storage with a journal of 4 MiB unflushed, in 16 segments. It counts the bytes that a reader holds of it.</summary>
internal sealed class LongJournal : InterceptedStorage, ICheckpointRows
{
    public const int Batches = 16;
    public const int BatchBytes = 32 * 1024;
    public const int SegmentBytes = 8 * BatchBytes;
    public const int Bytes = Batches * SegmentBytes;

    public static readonly string[] Channels = [.. Enumerable.Range(0, 8).Select(n => $"p{n}")];

    private readonly Lock _gate = new();
    private readonly List<WeakReference> _taken = [];
    private long _readBytes;
    private int _reads;

    private LongJournal()
        : base(new ModelWalStorage().Direct())
    {
    }

    /// <summary>Options of a node with 1 MiB for unflushed records.</summary>
    public static WalOptions SmallMemory => new() { MaxUnflushedBytes = 1024 * 1024, RetryDelayMs = 0, RetryMaxDelayMs = 0 };

    public override ICheckpointRows Checkpoints => this;

    /// <summary>The rows of the incremental checkpoints are missing.</summary>
    public bool LacksRows { get; set; }

    /// <summary>Reads of the journal fail.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>Reads of the directory wait for it.</summary>
    public Task DirectoryHold { get; set; } = Task.CompletedTask;

    /// <summary>Reads of the journal wait for it.</summary>
    public Task JournalHold { get; set; } = Task.CompletedTask;

    /// <summary>Reads of journals and of their checkpoints' rows.</summary>
    public int Reads => Volatile.Read(ref _reads);

    public long ReadBytes => Volatile.Read(ref _readBytes);

    /// <summary><see cref="ReadBytes"/> when a takeover last replayed something. It leaves out the flushes that follow.</summary>
    public long ReadBytesAtReplay { get; private set; }

    /// <summary>The most bytes that were read since the last <see cref="Reset"/>, and neither taken nor freed.</summary>
    public long MostHeldBytes { get; private set; }

    public static LongJournal Empty() => new();

    /// <summary>Returns the journal's writer too, which is still alive.</summary>
    public static async Task<(LongJournal Storage, JournalNode Leader)> WriteAsync(bool writesStates)
    {
        var storage = new LongJournal();
        var leader = new JournalNode(storage, new WalOptions { CheckpointBlocks = 2 });
        var logs = await Task.WhenAll(Channels.Select(c => leader.Journal.OpenAsync(c, 1, storage.Replay(_ => { }))));
        foreach (var log in writesStates ? logs : [])
        {
            await log.SaveStateAsync(_ => Task.FromResult<WalSnapshot?>(new(log.LastDurableLsn, new byte[1024])));
        }

        for (var n = 0; n < Batches; n++)
        {
            await CachingLeader.FillAsync(1, BatchBytes, logs);
            await leader.Journal.Current!.Appender.RollBeforeNextBlockAsync(default);
        }

        await leader.Journal.Current!.Checkpoints.Published;
        return (storage, leader);
    }

    /// <summary>Opens all channels in one takeover, and checks that each is replayed in order and to its end.</summary>
    public async Task<JournalledWriter[]> TakeOverAsync(JournalNode node, long term)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        DirectoryHold = asked.Task;
        var opening = Task.WhenAll(Channels.Select(async channel =>
        {
            var replayedLsn = 0L;
            var log = await node.Journal.OpenAsync(channel, term, Replay(lsn => (replayedLsn, ReadBytesAtReplay) = (lsn, ReadBytes)));
            Assert.Equal(log.LastDurableLsn, replayedLsn);
            return log;
        }));
        asked.SetResult();
        return await opening;
    }

    /// <summary>A reader hands a record on. Its batch counts as held until the collector has freed it.</summary>
    public void Take(WalRecord record)
    {
        lock (_gate)
        {
            if (_taken.Count % 32 == 0)
            {
                GC.Collect();
                MostHeldBytes = Math.Max(MostHeldBytes, ReadBytes - (_taken.Count(batch => !batch.IsAlive) * (long)BatchBytes));
            }

            Assert.True(MemoryMarshal.TryGetArray(record.Payload, out var bytes));
            _taken.Add(new WeakReference(bytes.Array));
        }
    }

    public void Reset()
    {
        _taken.Clear();
        (_reads, _readBytes, MostHeldBytes) = (0, 0, 0);
    }

    public override async Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken)
    {
        await DirectoryHold;
        return await base.ReadDirectoryAsync(cancellationToken);
    }

    public override async Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
    {
        var read = await base.ReadAsync(blob, offset, target, cancellationToken);
        if (IsJournal(blob))
        {
            await JournalHold;
            Interlocked.Increment(ref _reads);
            Interlocked.Add(ref _readBytes, IsThrottled ? throw new WalStorageUncertainException("read") : read);
        }

        return read;
    }

    public Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _reads);
        return LacksRows ? Task.FromResult<CheckpointRow?>(null) : base.Checkpoints.ReadAsync(journal, cancellationToken);
    }

    public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken) =>
        base.Checkpoints.WriteAsync(journal, row, cancellationToken);

    private WalReplay Replay(Action<long> reached)
    {
        var lsn = 0L;
        return new WalReplay(OnRecord, OnState)
        {
            Outline = batch => batch.Slice(WalBatchCodec.PrefixSizeBytes, sizeof(long)).ToArray(),
            OnOutline = (_, outline) => Next(BitConverter.ToInt64(outline.Span)),
        };

        void Next(long next)
        {
            Assert.Equal(++lsn, next);
            reached(lsn);
        }

        ValueTask OnRecord(WalEntry entry)
        {
            Take(entry.Record);
            Next(entry.Lsn);
            return ValueTask.CompletedTask;
        }

        ValueTask<bool> OnState(WalSnapshot state)
        {
            reached(lsn = state.Lsn);
            return ValueTask.FromResult(true);
        }
    }
}
