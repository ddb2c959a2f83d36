using System.Globalization;
using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Core.Transactions;
using Baton.Core.Wal;

namespace Baton.Core.Channels;

/// <summary>
/// The latest writes of the latest producers, so that a write sent again is answered and not appended again. A producer's
/// sequences only rise: one below its latest is either remembered, and a repeat, or refused, never appended out of order.
/// </summary>
internal sealed class ProducerTable(int producers, int sequences)
{
    private const int SequenceBits = 31;

    /// <summary>
    /// A gateway stops sending when a batch has no response for a few seconds. So a batch that is this much older than its producer's
    /// latest is no longer in flight, and a slow producer keeps the table small.
    /// </summary>
    private const long InFlightTicks = 10_000L * TimeTicks.PerMillisecond;

    private readonly Dictionary<string, LinkedListNode<Producer>> _byId = new(StringComparer.Ordinal);
    private readonly LinkedList<Producer> _oldestFirst = [];

    /// <summary>The first answer where <paramref name="stamp"/> is a repeat.</summary>
    public WriteAnswer? FindRepeat(ProducerStamp stamp) =>
        stamp.Sequence is { } sequence && _byId.TryGetValue(stamp.Id, out var node) && Names.IsValidId(stamp.Id)
            ? node.Value.Writes.Find(w => w.Sequence == sequence)?.Answer
            : null;

    /// <summary>The id of a Kafka producer here. No producer of the HTTP API can have it, since theirs have no capitals.</summary>
    public static string IdOf(KafkaStamp stamp) => string.Create(CultureInfo.InvariantCulture, $"K{stamp.ProducerId}");

    /// <summary>The reverse of <see cref="IdOf"/>; null for a producer of the HTTP API.</summary>
    public static long? KafkaIdOf(string? id) =>
        id is ['K', ..] && long.TryParse(id.AsSpan(1), CultureInfo.InvariantCulture, out var producerId) ? producerId : null;

    /// <summary>Whether the producer has written the batch's first sequence in its epoch.</summary>
    public bool HasWritten(KafkaStamp stamp) => _byId.TryGetValue(IdOf(stamp), out var node)
        && LastOf(stamp.ProducerId, node.Value) is var last
        && last.Epoch == stamp.Epoch && !IsBefore(last.LastSequence, stamp.FirstSequence);

    /// <summary>The Kafka producers that are not a gateway's.</summary>
    public IEnumerable<KnownProducer> OfClients() =>
        from producer in _oldestFirst
        let id = KafkaIdOf(producer.Id)
        where id < KafkaStamp.FirstGatewayId
        select LastOf(id.Value, producer);

    /// <summary>Epoch and sequence in one number, which rises with both.</summary>
    public static long SequenceOf(KafkaStamp stamp) => ((long)stamp.Epoch << SequenceBits) | (uint)stamp.FirstSequence;

    /// <summary>The first answer where the batch is a repeat: the same sequences of the same epoch.</summary>
    public WriteAnswer? FindRepeat(KafkaStamp stamp, int count)
    {
        var sequence = SequenceOf(stamp);
        return _byId.TryGetValue(IdOf(stamp), out var node)
            ? node.Value.Writes.Find(w => w.Sequence == sequence && w.Answer.LastLsn - w.Answer.FirstLsn + 1 == count)?.Answer
            : null;
    }

    /// <summary>
    /// Null where the batch may be the producer's next. Its sequences have no gaps: were a later batch taken first, the one before it
    /// would be refused for ever. Of a producer that is not known any sequence is taken, since it may have been forgotten.
    /// A producer whose last batch is at or before <paramref name="promotedAtLsn"/> may skip ahead: the batches between were lost with the
    /// old primary, and clients treat a sequence error as fatal. Neither exception holds for a pipelined batch.
    /// </summary>
    public ApiError? CheckNext(KafkaStamp stamp, int count, bool isPipelined, long promotedAtLsn)
    {
        if (!_byId.TryGetValue(IdOf(stamp), out var node))
        {
            return !isPipelined ? null : new ApiError(
                ApiErrorCode.OutOfOrderSequence,
                $"producer {stamp.ProducerId}: the batch before sequence {stamp.FirstSequence} is missing");
        }

        var last = node.Value.Writes[^1];
        var (epoch, first) = ((short)(last.Sequence >> SequenceBits), last.Sequence & int.MaxValue);
        if (stamp.Epoch < epoch)
        {
            return new ApiError(
                ApiErrorCode.InvalidProducerEpoch,
                $"producer {stamp.ProducerId} has written with epoch {epoch}, which is above {stamp.Epoch}");
        }

        var next = stamp.Epoch > epoch ? 0 : (first + last.Answer.LastLsn - last.Answer.FirstLsn + 1) & int.MaxValue;
        var mayHaveLost = last.Answer.LastLsn <= promotedAtLsn && (stamp.Epoch > epoch || !IsBefore(stamp.FirstSequence, next));
        if (stamp.FirstSequence == next || (mayHaveLost && !isPipelined))
        {
            return null;
        }

        // What comes before the first batch that is known of a producer may never have been written: it must not be told that it was.
        var writes = node.Value.Writes;
        var isBeforeAll = writes.Count < KafkaBatch.MostUnderWay && writes[0].Sequence >> SequenceBits == epoch
            && IsBefore(stamp.FirstSequence, writes[0].Sequence);
        return stamp.Epoch == epoch && IsBefore(stamp.FirstSequence, next) && !isBeforeAll
            ? new ApiError(
                ApiErrorCode.DuplicateSequence,
                $"producer {stamp.ProducerId}: sequences {stamp.FirstSequence} to {stamp.FirstSequence + (long)count - 1} were written, "
                    + $"and are not among the {writes.Count} batches remembered")
            : new ApiError(
                ApiErrorCode.OutOfOrderSequence,
                $"producer {stamp.ProducerId}: sequence {stamp.FirstSequence} does not follow the last one; the next is {next}");
    }

    /// <summary>Null where <paramref name="stamp"/> may be the producer's next write.</summary>
    public ApiError? CheckNext(ProducerStamp stamp)
    {
        if (!Names.IsValidId(stamp.Id) || stamp.Sequence < 0)
        {
            return ApiError.InvalidArgument("producer: id must match [a-z0-9][a-z0-9._-]{0,62} and sequence cannot be negative");
        }

        return _byId.TryGetValue(stamp.Id, out var node) && stamp.Sequence <= node.Value.Last
            ? ApiError.Conflict($"producer {stamp.Id}: sequence {stamp.Sequence} is below {node.Value.Last}, its latest, and is not one of the {sequences} remembered")
            : null;
    }

    /// <summary>A record is in the log.</summary>
    public void Apply(long lsn, WalRecord record)
    {
        if (record.ProducerId is not { } id)
        {
            return;
        }

        if (_byId.TryGetValue(id, out var node))
        {
            _oldestFirst.Remove(node);
        }
        else
        {
            node = new LinkedListNode<Producer>(new Producer(id));
            _byId[id] = node;
        }

        _oldestFirst.AddLast(node);
        node.Value.Add(record, lsn, record.Type == WalRecordType.KafkaBatch ? KafkaBatch.MostUnderWay : sequences);
        while (_byId.Count > producers)
        {
            _byId.Remove(_oldestFirst.First!.Value.Id);
            _oldestFirst.RemoveFirst();
        }
    }

    /// <summary>Forgets the writes behind <paramref name="lsn"/>, which are void: sent again, they are new.</summary>
    public void ForgetAfter(long lsn)
    {
        foreach (var producer in _oldestFirst.ToArray())
        {
            if (producer.Writes.RemoveAll(w => w.Answer.LastLsn > lsn) > 0 && producer.Writes.Count == 0)
            {
                _byId.Remove(producer.Id, out var node);
                _oldestFirst.Remove(node!);
            }
        }
    }

    /// <summary>How many of a producer's remembered batches lie behind <paramref name="lsn"/>.</summary>
    public int CountAfter(KafkaStamp stamp, long lsn) =>
        _byId.TryGetValue(IdOf(stamp), out var node) ? node.Value.Writes.Count(w => w.Answer.LastLsn > lsn) : 0;

    /// <summary>The LSN of each producer's last write.</summary>
    public HashSet<long> LastLsns() => [.. _oldestFirst.Select(p => p.Writes[^1].Answer.LastLsn)];

    /// <summary>All that is remembered, in order of the last write.</summary>
    public IEnumerable<string> Describe() => _oldestFirst.Select(p => $"{p.Id}: {string.Join(", ", p.Writes)}");

    /// <summary>Writes all that is remembered, in order of the last write.</summary>
    public void WriteTo(SnapshotWriter writer)
    {
        writer.Number(_oldestFirst.Count);
        foreach (var producer in _oldestFirst)
        {
            writer.Text(producer.Id);
            writer.Number(producer.Writes.Count);
            foreach (var (sequence, answer) in producer.Writes)
            {
                writer.Number(sequence);
                writer.Number(answer.FirstLsn);
                writer.Number(answer.LastLsn);
                writer.Number(answer.TimeTick);
            }
        }
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    /// <exception cref="WalFormatException">It is something else.</exception>
    public static ProducerTable ReadFrom(ref SnapshotReader reader, int producers, int sequences)
    {
        var table = new ProducerTable(producers, sequences);
        var count = reader.Count("producers");
        table._byId.EnsureCapacity(count);
        for (var left = count; left > 0; left--)
        {
            var producer = new Producer(reader.Text("producer"));
            for (var writes = reader.Count("writes"); writes > 0; writes--)
            {
                producer.Writes.Add(new Write(reader.Number("sequence"), new WriteAnswer(reader.Number("first LSN"), reader.Number("last LSN"), reader.Number("time tick"))));
            }

            if (producer.Writes.Count == 0 || !table._byId.TryAdd(producer.Id, table._oldestFirst.AddLast(producer)))
            {
                throw reader.Wrong($"producer {producer.Id} appears twice or has no write");
            }
        }

        return table;
    }

    private static KnownProducer LastOf(long producerId, Producer producer)
    {
        var (sequence, written) = producer.Writes[^1];
        var last = (sequence + written.LastLsn - written.FirstLsn) & int.MaxValue;
        return new(producerId, (short)(sequence >> SequenceBits), (int)last, written.TimeTick / TimeTicks.PerMillisecond, OpenFromLsn: 0);
    }

    // Which side of another it is on, in numbers that begin again: the nearer one.
    private static bool IsBefore(long sequence, long other) => ((sequence - other) & int.MaxValue) > int.MaxValue / 2;

    private static bool Skips(Write last, long sequence)
    {
        var next = last.Sequence + last.Answer.LastLsn - last.Answer.FirstLsn + 1;
        return (sequence & int.MaxValue) != (last.Sequence >> SequenceBits == sequence >> SequenceBits ? next & int.MaxValue : 0);
    }

    private sealed record Write(long Sequence, WriteAnswer Answer);

    private sealed class Producer(string id)
    {
        public string Id { get; } = id;

        public List<Write> Writes { get; } = [];

        private bool IsOfGateway { get; } = KafkaIdOf(id) >= KafkaStamp.FirstGatewayId;

        public long Last => Writes[^1].Sequence;

        // The records of one write follow each other in the log, since they were one batch.
        public void Add(WalRecord record, long lsn, int keep)
        {
            var sequence = record.ProducerSequence;
            if (Writes.Count > 0 && Last == sequence)
            {
                Writes[^1] = new Write(sequence, Writes[^1].Answer with { LastLsn = lsn, TimeTick = record.TimeTick });
                return;
            }

            // Behind a skip, a batch that was overtaken must not pass for one that was written long ago.
            if (record.Type == WalRecordType.KafkaBatch && Id[0] == 'K' && Writes.Count > 0 && Skips(Writes[^1], sequence))
            {
                Writes.Clear();
            }

            Writes.Add(new Write(sequence, new WriteAnswer(lsn - record.Positions + 1, lsn, record.TimeTick)));
            var forgotten = Math.Max(0, Writes.Count - (IsOfGateway ? KafkaBatch.MaxInFlightOfGateway : keep));
            while (Writes.Count - forgotten > keep && record.TimeTick - Writes[forgotten].Answer.TimeTick > InFlightTicks)
            {
                forgotten++;
            }

            Writes.RemoveRange(0, forgotten);
        }
    }
}
