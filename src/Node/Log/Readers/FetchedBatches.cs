using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>
/// The batches of one channel in one answer: those of producers as they are, and messages of the HTTP API in batches made for them.
/// </summary>
/// <param name="maxBytes">Their bytes at most. The first record fits however large it is: a reader must get on.</param>
internal sealed class FetchedBatches(int maxBytes)
{
    /// <summary>Messages of the HTTP API that are put into one batch.</summary>
    private const int MaxRun = 1_000;

    /// <summary>What such a message takes beside its key and value, at most.</summary>
    private const int RecordBytes = 32;

    /// <summary>Bytes of a batch in front of the checksum's.</summary>
    private const int PlacedBytes = 16;

    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private readonly List<KafkaRecord> _run = [];
    private long _bytes;

    /// <summary>Another record like the last would not fit. So the next is not worth a call to the storage.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Nothing was added.</summary>
    public bool IsEmpty => _bytes == 0;

    /// <summary>Adds a record, where it fits.</summary>
    public bool TryAdd(WalEntry entry)
    {
        var payload = entry.Record.Payload;
        var isBatch = entry.Record.Type == WalRecordType.KafkaBatch;

        // A batch cannot reach over a gap: it holds each offset as a 32-bit distance from its first.
        if (isBatch || _run.Count == MaxRun || (_run.Count > 0 && entry.Lsn - _run[0].Offset > int.MaxValue))
        {
            EndRun();
        }

        var key = entry.Record.Key is { } text ? Encoding.UTF8.GetBytes(text) : (ReadOnlyMemory<byte>?)null;
        var bytes = payload.Length + (isBatch ? 0 : RecordBytes + (key?.Length ?? 0) + (_run.Count == 0 ? RecordBatch.HeaderBytes : 0));
        IsFull = _bytes + (2L * bytes) > maxBytes;
        if (_bytes > 0 && _bytes + bytes > maxBytes)
        {
            return false;
        }

        _bytes += bytes;
        if (isBatch)
        {
            // Its bytes may be read by others: its place goes into a copy of the first few.
            var head = payload[..PlacedBytes].ToArray();
            RecordBatch.Place(head, entry.FirstLsn - 1);
            _pieces.AddRange(head, payload[PlacedBytes..]);
        }
        else
        {
            _run.Add(new KafkaRecord(entry.Lsn - 1, MessageTimes.AppendMs(entry.Record), key, payload, []));
        }

        return true;
    }

    /// <summary>Ends with a control batch, which takes the consumer past offsets that have no message for it. It always fits.</summary>
    public void SkipThrough(long lsn, long timestamp)
    {
        EndRun();
        _pieces.Add(RecordBatch.Control(lsn - 1, timestamp));
    }

    /// <summary>All of them, in pieces.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> ToPieces()
    {
        EndRun();
        return _pieces;
    }

    private void EndRun()
    {
        if (_run.Count > 0)
        {
            _pieces.Add(RecordBatch.Of(_run));
            _run.Clear();
        }
    }
}
