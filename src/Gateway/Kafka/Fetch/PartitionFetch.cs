using System.Buffers;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Fetch;

/// <summary>A partition of one fetch, and what has been read of it.</summary>
internal sealed class PartitionFetch(FetchPartition asked, KnownPartition? partition, KafkaError error = KafkaError.None)
{
    private ArrayBufferWriter<byte>? _joined;
    private int? _primary;

    public KnownPartition? Partition => partition;

    public int Index => asked.Index;

    public KafkaError Error { get; private set; } = error;

    public long NextLsn { get; private set; } = asked.Offset + 1;

    public ReadOnlyMemory<byte> Records { get; private set; }

    public int BytesLeft => Math.Max(asked.MaxBytes, Records.Length) - Records.Length;

    /// <summary>More than fits: waiting would add nothing.</summary>
    public bool HasMore { get; set; }

    /// <summary>Its leader has said that the channel does not carry the topic any more.</summary>
    public bool IsTopicGone { get; private set; }

    /// <summary>This fetch has asked its leader.</summary>
    public bool WasRead { get; set; }

    /// <summary>The ends that its records reach to; null while it has to be read.</summary>
    public KnownEnds? Ends { get; set; }

    /// <summary>The broker at which the consumer should read instead. It then gets the leader's offsets or error, but no records.</summary>
    public int? ReadReplica { get; set; }

    /// <summary>
    /// The response gives -1 for both ends, even with an error: librdkafka reports a partition's end whenever that equals its position.
    /// </summary>
    public bool HidesEnd { get; set; }

    /// <summary>What the read has found.</summary>
    public Ask Outcome => Error != KafkaError.OffsetOutOfRange ? (Records.IsEmpty && !HasMore ? Ask.FetchAtEnd : Ask.Fetch)
        : NextLsn < Ends?.Found.FirstLsn ? Ask.FetchBeforeStart
        : Ask.FetchBeyondEnd;

    /// <summary>Has the consumer refresh its metadata, and fetch at the leader.</summary>
    public void SendToLeader() => (Error, Records) = (KafkaError.NotLeaderOrFollower, default);

    /// <summary>Replaces a secondary's refusal by a referral to the primary. It has no offsets, since those here may be old.</summary>
    public void ReferTo(int primary) => (Error, _primary) = (KafkaError.None, primary);

    /// <summary>Adds what a leader has read from <see cref="NextLsn"/> on.</summary>
    /// <param name="ends">The result.</param>
    /// <param name="batches">Its batches. Only the last may be a control batch.</param>
    /// <param name="hidesControl">The batch before a control batch is extended over it. Without one, reading goes on behind it.</param>
    /// <param name="awaited">Decides the version of a control batch that is not hidden.</param>
    /// <returns>Whether it has passed a control batch, and has to be read again.</returns>
    public bool Add(KnownEnds ends, ReadOnlyMemory<byte> batches, bool hidesControl, AwaitedEnds awaited)
    {
        var found = ends.Found;
        if (found.Error is ApiErrorCode.NotLeader or ApiErrorCode.Unavailable)
        {
            return false;
        }

        if (found.Error == ApiErrorCode.NotFound)
        {
            (IsTopicGone, partition!.Ends) = (true, null);
            return false;
        }

        Ends = found.Error == ApiErrorCode.CorruptMessage ? null : partition!.Ends = ends;
        if (!Records.IsEmpty && (found.Error is not null || batches.Length > BytesLeft))
        {
            // What was read before goes out at once, and the next fetch gets the rest.
            HasMore = true;
            return false;
        }

        Error = found.Error is null ? KafkaError.None : Ends is null ? KafkaError.CorruptMessage : KafkaError.OffsetOutOfRange;
        for (var (lastAt, at) = (0, 0); at < batches.Length;)
        {
            var batch = RecordBatch.First(batches[at..]);
            var fromLsn = NextLsn;
            NextLsn = batch.BaseOffset + batch.LastOffsetDelta + 2;
            if (batch.IsControl && hidesControl)
            {
                if (at == 0)
                {
                    return true;
                }

                var before = batches[..at].ToArray();
                RecordBatch.ExtendThrough(before.AsSpan(lastAt), batch.BaseOffset);
                batches = before;
            }
            else if (batch.IsControl && !awaited.AnyWithin(partition!, fromLsn, NextLsn))
            {
                batches = (byte[])[.. batches.Span[..at], .. RecordBatch.Control(batch.BaseOffset, batch.MaxTimestamp, version: 1)];
            }

            (lastAt, at) = (at, at + batch.Bytes.Length);
        }

        (Records, HasMore) = (Records.IsEmpty ? batches : Join(batches.Span), found.HasMore);
        return false;
    }

    /// <summary>Keeps the batches that fit; their bytes.</summary>
    public int CutTo(long maxBytes, bool keepsFirst)
    {
        if (ReadReplica is not null)
        {
            Records = default;
        }

        maxBytes = Math.Min(asked.MaxBytes, maxBytes);
        var kept = Records.Length <= maxBytes ? Records.Length
            : keepsFirst && !Records.IsEmpty ? RecordBatch.First(Records).Bytes.Length
            : 0;
        while (kept < Records.Length && kept + RecordBatch.First(Records[kept..]).Bytes.Length is var end && end <= maxBytes)
        {
            kept = end;
        }

        Records = Records[..kept];
        return kept;
    }

    public FetchedPartition ToResponse()
    {
        if (_primary is { } primary)
        {
            return new FetchedPartition(asked.Index, KafkaError.None, -1, -1, -1, [], primary, ReadOnlyMemory<byte>.Empty);
        }

        // Only the leader can say that the client is at the end: what another fetch heard may be old.
        var last = partition?.Ends?.Found;
        var ends = Ends?.Found ?? (last?.StableLsn > NextLsn ? last : new("", null, last?.FirstLsn ?? 0, NextLsn + 1, NextLsn + 1));
        var replica = Error == KafkaError.None ? ReadReplica : null;
        var (highWatermark, stableOffset) = HidesEnd ? (-1, -1) : (ends.EndLsn - 1, ends.StableLsn - 1);
        return new FetchedPartition(asked.Index, Error, highWatermark, stableOffset, ends.FirstLsn - 1, [], replica ?? -1, Records);
    }

    private ReadOnlyMemory<byte> Join(ReadOnlySpan<byte> batches)
    {
        (_joined ??= new()).Write(Records.Span[_joined.WrittenCount..]);
        _joined.Write(batches);
        return _joined.WrittenMemory;
    }
}
