using System.Buffers.Binary;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.DevHost.Files;

namespace Baton.DevHost.ServiceBus;

/// <summary>
/// The messages of a queue and of its dead letters, in memory and in a file that is only appended to. Each change is one write, made
/// before anybody hears of it; what a killed process left half written is cut off by the next. Not for callers beside each other.
/// </summary>
internal sealed class MessageStore : IDisposable
{
    private const int HeadBytes = sizeof(int) + sizeof(uint);
    private const long SmallFileBytes = 4 * 1024 * 1024;
    private readonly SortedDictionary<long, StoredMessage> _messages = [];
    private readonly string? _path;
    private FileStream? _file;
    private long _wholeBytes;
    private long _rewriteAt = SmallFileBytes;
    private long _lastSequence;

    private MessageStore(string? path) => _path = path;

    /// <summary>All messages, oldest first.</summary>
    public IReadOnlyCollection<StoredMessage> Messages => _messages.Values;

    /// <summary>Opens a queue's file, new where there is none.</summary>
    /// <param name="path">Null for memory only.</param>
    public static MessageStore Open(string? path)
    {
        var store = new MessageStore(path);
        if (path is not null)
        {
            // Read first: Windows does not let a reader open a file that is open for writing.
            store.Load(File.Exists(path) ? File.ReadAllBytes(path) : []);
            store._file = OpenFile(path);
            store._file.SetLength(store._wholeBytes);
        }

        return store;
    }

    public long NextSequence() => ++_lastSequence;

    /// <summary>Keeps messages, new ones or ones that have changed: all of them or none.</summary>
    /// <exception cref="IOException">They could not be written, and nothing has changed.</exception>
    public void Keep(params IReadOnlyList<StoredMessage> messages)
    {
        Write(Record(messages));
        foreach (var message in messages)
        {
            _messages[message.Sequence] = message;
        }
    }

    /// <summary>Forgets a message.</summary>
    /// <exception cref="IOException">It is still there.</exception>
    public void Remove(StoredMessage message)
    {
        Write(Record([], removed: message.Sequence));
        _messages.Remove(message.Sequence);
        if (_wholeBytes > _rewriteAt)
        {
            Rewrite();
        }
    }

    public void Dispose() => _file?.Dispose();

    private static FileStream OpenFile(string path) =>
        new(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read, bufferSize: 0);

    // Length and checksum, then the messages; or the negative number of one that is gone.
    private static byte[] Record(IReadOnlyList<StoredMessage> messages, long removed = 0)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        bytes.Position = HeadBytes;
        foreach (var message in messages)
        {
            Encode(writer, message);
        }

        if (removed > 0)
        {
            writer.Write(-removed);
        }

        var record = bytes.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length - HeadBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(sizeof(int)), Crc32C.Compute(record.AsSpan(HeadBytes)));
        return record;
    }

    private static void Encode(BinaryWriter writer, StoredMessage message)
    {
        writer.Write(message.Sequence);
        writer.Write(message.EnqueuedAt.Ticks);
        writer.Write(message.ScheduledFor?.Ticks ?? 0);
        writer.Write(message.Failures);
        writer.Write(message.DeadLetter is not null);
        writer.Write(message.DeadLetter?.Reason ?? string.Empty);
        writer.Write(message.DeadLetter?.Description ?? string.Empty);
        writer.Write(message.Sent.Length);
        writer.Write(message.Sent);
    }

    private static StoredMessage Decode(long sequence, BinaryReader reader)
    {
        var enqueuedAt = new DateTime(reader.ReadInt64(), DateTimeKind.Utc);
        var scheduledFor = reader.ReadInt64() is var ticks and not 0 ? new DateTime(ticks, DateTimeKind.Utc) : (DateTime?)null;
        var failures = reader.ReadInt32();
        var (isDead, note) = (reader.ReadBoolean(), new DeadLetterNote(reader.ReadString(), reader.ReadString()));
        return new StoredMessage(sequence, enqueuedAt, scheduledFor, failures, isDead ? note : null, reader.ReadBytes(reader.ReadInt32()));
    }

    private void Load(byte[] bytes)
    {
        while (RecordAt(bytes, _wholeBytes) is { } record)
        {
            Take(record);
            _wholeBytes += HeadBytes + record.Count;
        }

        _rewriteAt = Math.Max(_rewriteAt, _wholeBytes);
    }

    private void Take(ArraySegment<byte> record)
    {
        using var reader = new BinaryReader(new MemoryStream(record.Array!, record.Offset, record.Count), Encoding.UTF8);
        while (reader.BaseStream.Position < record.Count)
        {
            var sequence = reader.ReadInt64();
            _lastSequence = Math.Max(_lastSequence, Math.Abs(sequence));
            if (sequence > 0)
            {
                _messages[sequence] = Decode(sequence, reader);
            }
            else
            {
                _messages.Remove(-sequence);
            }
        }
    }

    private static ArraySegment<byte>? RecordAt(byte[] file, long position)
    {
        var rest = file.AsSpan((int)position);
        if (rest.Length < HeadBytes)
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length < sizeof(long) || length > rest.Length - HeadBytes)
        {
            return null;
        }

        return BinaryPrimitives.ReadUInt32LittleEndian(rest[sizeof(int)..]) == Crc32C.Compute(rest.Slice(HeadBytes, length))
            ? new ArraySegment<byte>(file, (int)position + HeadBytes, length)
            : (ArraySegment<byte>?)null;
    }

    private void Write(byte[] records)
    {
        if (_file is not null)
        {
            // Behind the last whole record: what failed half way before is written over.
            RandomAccess.Write(_file.SafeFileHandle, records, _wholeBytes);
            _wholeBytes += records.Length;
        }
    }

    // Most of a long file is about messages that are gone.
    private void Rewrite()
    {
        var draft = _path + ".new";
        byte[] whole = [.. _messages.Values.SelectMany(m => Record([m]))];

        // Windows does not replace a file that is open.
        _file!.Dispose();
        try
        {
            File.WriteAllBytes(draft, whole);
            File.Move(draft, _path!, overwrite: true);
            _wholeBytes = whole.Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // There is no room for two, or another program has one of them open. The old file is as good, only longer.
        }

        _rewriteAt = Math.Max(SmallFileBytes, 2 * _wholeBytes);
        FileInUse.Retry(() => _file = OpenFile(_path!));
    }
}
