using Baton.Core.Log.Journals;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Unflushed;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>Counts the batches that a journal writes: in all, since its last full checkpoint, and in its open segment.</summary>
internal sealed class JournalGrowth(TimeProvider time)
{
    private readonly Lock _gate = new();
    private CheckpointDebt _debt;
    private long _position;
    private volatile JournalMark? _firstInSegment;

    /// <summary>The bytes of all batches.</summary>
    public long Position => Volatile.Read(ref _position);

    /// <inheritdoc cref="JournalView.SegmentAge"/>
    public TimeSpan SegmentAge => _firstInSegment is { } first ? time.GetElapsedTime(first.Timestamp) : TimeSpan.Zero;

    public CheckpointDebt Debt
    {
        get
        {
            lock (_gate)
            {
                return _debt;
            }
        }
    }

    /// <summary>Counts a block that is durable.</summary>
    public JournalMark Written(long segment, JournalWindow? window, List<JournalEntry> entries)
    {
        var batchBytes = entries.Where(e => e.Kind == JournalEntryKind.Batch).Sum(JournalFormat.SizeOf);
        lock (_gate)
        {
            var mark = new JournalMark(segment, _position, time.GetTimestamp(), window);
            if (batchBytes > 0)
            {
                Volatile.Write(ref _position, _position + batchBytes);
                _debt = _debt with { Blocks = _debt.Blocks + 1, Bytes = _debt.Bytes + batchBytes };
                _firstInSegment = _firstInSegment?.Segment == segment ? _firstInSegment : mark;
            }

            return mark;
        }
    }

    public void CheckpointBegan(bool isInNewSegment)
    {
        lock (_gate)
        {
            _debt = _debt with { Blocks = 0, Bytes = 0 };
            _firstInSegment = isInNewSegment ? null : _firstInSegment;
        }
    }

    public void CheckpointWritten(long bytes)
    {
        lock (_gate)
        {
            _debt = _debt with { LastCheckpointBytes = bytes };
        }
    }
}
