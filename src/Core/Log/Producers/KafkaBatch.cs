using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Log.Producers;

/// <summary>A record batch of a Kafka client, checked.</summary>
/// <param name="Bytes">As the producer sent it. It may be a part of a larger buffer that is used again after the write.</param>
/// <param name="Count">How many messages it has.</param>
/// <param name="Stamp">What makes it idempotent; null where the producer does not ask for it.</param>
public sealed record KafkaBatch(ReadOnlyMemory<byte> Bytes, int Count, KafkaStamp? Stamp = null)
{
    /// <summary>The content type of an append whose body is a batch.</summary>
    public const string MediaType = "application/vnd.kafka.recordbatch";

    /// <summary>The content type of a batch that <see cref="IsPipelined"/>.</summary>
    public const string PipelinedMediaType = $"{MediaType}; pipelined=true";

    /// <summary>
    /// Batches of one producer that a leader knows again when they are repeated, and so the most that may be under way. Kafka has five.
    /// With ten of a megabyte, a whole block of the log waits while another is being written.
    /// </summary>
    public const int MostUnderWay = 10;

    /// <summary>
    /// The same for a producer id of a gateway (<see cref="KafkaStamp.FirstGatewayId"/>). A client without idempotence does not limit its
    /// requests in flight: 1,000 a second that take 200 ms each are 200.
    /// </summary>
    public const int MaxInFlightOfGateway = 256;

    /// <summary>What the check of its records found; null where they unpack to too much to be checked.</summary>
    public RecordSummary? Summary { get; init; }

    /// <summary>
    /// A hash of its keys, values and headers, if the producer id is its client's; otherwise 0. Some clients send other records with the
    /// sequence of a failed batch. The hash leaves out timestamps and compression, which a true retry may change.
    /// </summary>
    public long Digest { get; init; }

    /// <summary>Why its topic's policy rejects it. A repeat of a batch that was written is acknowledged all the same.</summary>
    public ApiError? Rejection { get; init; }

    /// <summary>
    /// Its sender has no response for the batch before it, which it may have overtaken. So it is accepted only as the exact successor of
    /// the producer's last batch, even where another batch could start at any sequence.
    /// </summary>
    public bool IsPipelined { get; init; }

    /// <summary>It is accepted only at sequence 0: see <see cref="Log.Producers.NewProducers"/>.</summary>
    public bool IsOfNewProducer { get; init; }

    /// <summary>The promotion that began its cluster's epoch has won the witness. If that was lossless, it allows no skip.</summary>
    public bool IsEpochWitnessed { get; init; }

    /// <summary>A former topic of this name may have acknowledged batches of its producer, so its sequence may skip those.</summary>
    public bool MayFollowFormerTopic { get; init; }

    /// <summary>The transaction that included its partition when it reached the gateway; 0 if it is not transactional.</summary>
    public long TxnId { get; init; }

    /// <summary>The leader's metadata says that this transaction is over.</summary>
    public bool IsOrphan { get; init; }

    /// <summary>Its topic replaces the producer's timestamps with the time of the append.</summary>
    public bool UsesAppendTime { get; init; }
}

/// <summary>What a topic's policy needs to know of the records of a batch.</summary>
/// <param name="MinTimestamp">The lowest timestamp; <see cref="long.MaxValue"/> where no record has one.</param>
/// <param name="MaxTimestamp">The highest; <see cref="NoTimestamp"/> where no record has one.</param>
/// <param name="HasNullKey">A record has no key.</param>
public readonly record struct RecordSummary(long MinTimestamp, long MaxTimestamp, bool HasNullKey)
{
    /// <summary>The timestamp of a record that has none.</summary>
    public const long NoTimestamp = -1;
}

/// <summary>A record that caused its Kafka batch to be rejected.</summary>
/// <param name="Index">Its index in the batch, from 0.</param>
/// <param name="Fault">What is wrong with it.</param>
public sealed record RejectedRecord(int Index, RecordFault Fault);

/// <summary>How a record breaks its topic's policy.</summary>
public enum RecordFault
{
    /// <summary>It has no key, and the topic is compacted.</summary>
    NullKey,

    /// <summary>Its timestamp is too far from the leader's clock.</summary>
    Timestamp,
}

/// <summary>The stamp of an idempotent Kafka producer on one batch.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">Raised by the producer when it begins its sequences anew.</param>
/// <param name="FirstSequence">Sequence of the batch's first message in its partition; 0 follows 2^31 − 1.</param>
public sealed record KafkaStamp(long ProducerId, short Epoch, int FirstSequence)
{
    /// <summary>Producer ids from here on are those that gateways give to the batches of clients without idempotence.</summary>
    public const long FirstGatewayId = 1L << 62;

    /// <summary>An id of 62 random bits, which is unique without a record. Most clients get an <see cref="Log.Producers.IssuedId"/>.</summary>
    public static long NewProducerId(IdSource ids) => ids.NewNumber(bits: 62);

    /// <summary>Stands before the id of a Kafka producer, where no other producer's id can begin so.</summary>
    private const char Mark = 'K';

    /// <summary>
    /// The header by which a gateway stamps batches of a producer that does not, so that they stay in order although several are under
    /// way: <c>K</c>, the id, epoch and first sequence, with semicolons between.
    /// </summary>
    public string ToHeader() => string.Create(CultureInfo.InvariantCulture, $"{Mark}{ProducerId};{Epoch};{FirstSequence}");

    /// <summary>The stamp of the batch that follows one of <paramref name="count"/> records with this stamp.</summary>
    public KafkaStamp After(int count) => this with { FirstSequence = (FirstSequence + count) & int.MaxValue };

    /// <summary>Reads it back; false where the header is another producer's.</summary>
    public static bool TryRead(string header, [NotNullWhen(true)] out KafkaStamp? stamp)
    {
        ArgumentNullException.ThrowIfNull(header);
        stamp = header.StartsWith(Mark) && header[1..].Split(';') is [var id, var epoch, var sequence]
            && long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var producer)
            && short.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && int.TryParse(sequence, NumberStyles.None, CultureInfo.InvariantCulture, out var first)
                ? new KafkaStamp(producer, number, first)
                : null;
        return stamp is not null;
    }
}
