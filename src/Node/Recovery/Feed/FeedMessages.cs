using System.Runtime.InteropServices;
using Baton.Core.Cluster;
using Baton.Edge.Links;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery.Feed;

/// <summary>A follower's calls: docs/design/replicas.md, "The feed".</summary>
internal enum FeedCall : byte
{
    Open = 1,
    Subscribe = 2,
    Position = 3,
    Bounds = 4,
    Snapshot = 5,
    Read = 6,
    Poll = 7,
}

/// <summary>What an entry of a poll's response says of its subscription.</summary>
internal enum FeedEvent : byte
{
    /// <summary>The next durable batch.</summary>
    Batch = 1,

    /// <summary>The follower has everything through the LSN, which was the log's end when it subscribed.</summary>
    Started = 2,

    /// <summary>The log has deleted or compacted the records below the LSN.</summary>
    Erased = 3,

    /// <summary>The leadership has ended, or the follower is too slow.</summary>
    Ended = 4,
}

/// <summary>A subscription to what follows <paramref name="LastLsn"/>. The follower never reuses an id in a session.</summary>
internal sealed record FeedRequest(long Id, string Channel, long Term, ReplicaMode Mode, long LastLsn);

[StructLayout(LayoutKind.Auto)]
internal readonly record struct FeedEntry(long Id, FeedEvent Event, long Lsn = 0, WalRawBatch? Batch = null);

/// <summary>Asks for the position of a record, a log's bounds, its newest valid snapshot, or the first batches of a range.</summary>
internal sealed record LogQuery(FeedCall Call, string Channel, long Term, long Lsn = 1, long ThroughLsn = 0)
{
    /// <summary>Of the bounds: the follower's room for the records from <see cref="Lsn"/> on.</summary>
    public long RoomBytes => ThroughLsn;
}

/// <summary>The response to a <see cref="LogQuery"/>.</summary>
/// <param name="FirstLsn">Of the bounds: the first LSN retained.</param>
/// <param name="LastLsn">The last durable LSN of the log or of the range, or the snapshot's LSN; 0 without a snapshot.</param>
/// <param name="Position">The record; the default if the log does not have it.</param>
internal sealed record LogResult(long FirstLsn = 0, long LastLsn = 0, LogPosition Position = default)
{
    /// <summary>A read stops after the batch that passes this size, so that polls do not wait long behind it.</summary>
    private const int ReadBytes = 2 * 1024 * 1024;

    public List<WalRawBatch> Batches { get; init; } = [];

    /// <summary>Of the bounds: the LSN from which the log fits the follower's room.</summary>
    public long FitsFromLsn => Position.Lsn;

    /// <summary>The first batches of a range that ends at <paramref name="lastLsn"/>.</summary>
    public static async Task<LogResult> ReadAsync(IAsyncEnumerable<WalRawBatch> batches, long lastLsn)
    {
        var (result, bytes) = (new LogResult(LastLsn: lastLsn), 0);
        try
        {
            await foreach (var batch in batches)
            {
                result.Batches.Add(batch);
                if ((bytes += batch.Bytes.Length) >= ReadBytes)
                {
                    break;
                }
            }
        }
        catch (WalDamagedException) when (bytes > 0)
        {
            // The next read fails with it.
        }

        return result;
    }
}

/// <summary>Builds a message of varints, strings and batches. A batch is a piece of its own, and is not copied.</summary>
internal sealed class FeedWriter() : BinaryWriter(new MemoryStream())
{
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];

    public void Batch(WalRawBatch batch)
    {
        this.Numbers(batch.Term, batch.FirstLsn, batch.LastLsn, batch.Bytes.Length);
        Pieces().Add(batch.Bytes);
    }

    /// <summary>The message so far.</summary>
    public List<ReadOnlyMemory<byte>> Pieces()
    {
        _pieces.Add(((MemoryStream)OutStream).ToArray());
        OutStream.SetLength(0);
        return _pieces;
    }
}

/// <summary>Reads what a <see cref="FeedWriter"/> has built. Batches are slices of the message.</summary>
internal sealed class FeedReader : BinaryReader
{
    private readonly ReadOnlyMemory<byte> _message;

    public FeedReader(ReadOnlyMemory<byte> message)
        : base(new ReadOnlyMemoryStream(message)) => _message = message;

    public long Number()
    {
        var number = Read7BitEncodedInt64();
        if (number < 0)
        {
            throw new InvalidDataException("a number is negative");
        }

        return number;
    }

    public WalRawBatch Batch()
    {
        var (term, firstLsn, lastLsn, length) = (Number(), Number(), Number(), Number());
        var rest = _message[(int)BaseStream.Position..];
        if (length > rest.Length)
        {
            throw new EndOfStreamException();
        }

        BaseStream.Position += length;
        return new WalRawBatch(term, firstLsn, lastLsn, rest[..(int)length]);
    }

    /// <summary>The items up to the end of the message.</summary>
    public List<T> Rest<T>(Func<T> read)
    {
        var items = new List<T>();
        while (BaseStream.Position < _message.Length)
        {
            items.Add(read());
        }

        return items;
    }
}
