using System.Runtime.InteropServices;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <summary>
/// The latest writes of the latest producers, so that a write sent again is answered and not appended again. A producer's
/// sequences only rise: one below its latest is either remembered, and a repeat, or refused, never appended out of order.
/// </summary>
/// <remarks>
/// Clients' ids and <see cref="ProducerKey.IsInternal"/> ones are bounded separately, so neither kind evicts the other. Eviction depends
/// on the records alone, so every replica forgets the same producers.
/// </remarks>
internal sealed class ProducerTable(ChannelLimits limits)
{
    private const int SequenceBits = 31;

    /// <summary>
    /// Beyond its last ten, a gateway's batches keep their offsets for this long, so that a slow producer keeps the table small. The
    /// retry of an older one is still known by its sequence, and is acknowledged without an offset.
    /// </summary>
    private const long OffsetTicks = 10_000L * TimeTicks.PerMillisecond;

    /// <summary>Twice the longest wait of a batch in a gateway, and twice librdkafka's default delivery timeout.</summary>
    private const long RetryTicks = 600_000L * TimeTicks.PerMillisecond;

    /// <summary>Internal ids that stay after <see cref="RetryTicks"/>. A forgotten one goes on with any sequence.</summary>
    private const int IdleInternalIds = 1_000;

    private readonly RecencyTable<ProducerKey, Producer> _clients = new();
    private readonly RecencyTable<ProducerKey, Producer> _internal = new();
    private long _puts;

    /// <summary>A bound on the producers that it had, or would have if it had seen every record.</summary>
    public ForgottenProducers Forgotten { get; set; } = ForgottenProducers.None;

    /// <summary>Whether it has the producer, in any epoch.</summary>
    public bool Knows(KafkaStamp stamp) => Find(stamp) is not null;

    /// <summary>The first response, if a write with this sequence and digest is remembered.</summary>
    public WriteAnswer? FindRepeat(ProducerStamp stamp) => FindWrite(stamp)?.ResponseFor(stamp.Digest);

    /// <summary>Whether the producer has written the batch's first sequence in its epoch.</summary>
    public bool HasWritten(KafkaStamp stamp) => Find(stamp) is { } producer
        && LastOf(stamp.ProducerId, producer) is var last
        && last.Epoch == stamp.Epoch && !IsBefore(last.LastSequence, stamp.FirstSequence);

    /// <summary>The Kafka producers that are not a gateway's.</summary>
    public IEnumerable<KnownProducer> OfClients() =>
        _clients.OldestFirst.Where(p => p.Key.KafkaId is not null).Select(p => LastOf(p.Key.Number, p.Value));

    /// <summary>Epoch and sequence in one number, which rises with both.</summary>
    public static long SequenceOf(KafkaStamp stamp) => ((long)stamp.Epoch << SequenceBits) | (uint)stamp.FirstSequence;

    /// <summary>
    /// The first response, if the batch is the same as one that is remembered: in its epoch, its sequences and its digest. A gateway's
    /// producer id needs no digest, since a gateway gives each sequence to one batch.
    /// </summary>
    public WriteAnswer? FindRepeat(KafkaStamp stamp, KafkaBatch batch)
    {
        if (Find(stamp)?.WriteAt(SequenceOf(stamp)) is not { } write || write.Count != batch.Count)
        {
            return null;
        }

        return write.ResponseFor(batch.Digest);
    }

    /// <summary>
    /// Null where a batch that is no repeat may be the producer's next. Its sequences have no gaps: were a later batch taken first, the one
    /// before it would be refused for ever. A new producer starts at 0. Any other that is not known may have been forgotten, and starts
    /// anywhere. A known one may skip sequences that were acknowledged elsewhere, since clients treat a sequence error as fatal: by the old
    /// primary, if its last batch is at or before <paramref name="promotedAtLsn"/>, or by a former topic of this name, until a whole window
    /// of its batches has followed in order. No exception holds for a pipelined batch.
    /// </summary>
    public ApiError? CheckNext(KafkaStamp stamp, KafkaBatch batch, long promotedAtLsn)
    {
        if (Find(stamp) is not { Writes: var writes })
        {
            var overtakes = batch.IsPipelined || (batch.IsOfNewProducer && stamp.FirstSequence != 0);
            return !overtakes ? null : new ApiError(
                ApiErrorCode.OutOfOrderSequence,
                $"producer {stamp.ProducerId}: the batch before sequence {stamp.FirstSequence} is missing");
        }

        var last = writes[^1];
        var (epoch, first) = ((short)(last.Sequence >> SequenceBits), last.Sequence & int.MaxValue);
        if (stamp.Epoch < epoch)
        {
            return new ApiError(
                ApiErrorCode.InvalidProducerEpoch,
                $"producer {stamp.ProducerId} has written with epoch {epoch}, which is above {stamp.Epoch}");
        }

        var next = stamp.Epoch > epoch ? 0 : (first + last.Count) & int.MaxValue;
        var isBehind = stamp.Epoch == epoch && IsBefore(stamp.FirstSequence, next);
        var hasWholeWindow = writes.Length >= KafkaBatch.MostUnderWay;
        var maySkip = !batch.IsPipelined && (last.LastLsn <= promotedAtLsn || (batch.MayFollowFormerTopic && !hasWholeWindow));
        if (stamp.FirstSequence == next || (maySkip && !isBehind))
        {
            return null;
        }

        // What comes before the first batch that is known of a producer may never have been written: it must not be told that it was.
        var isBeforeAll = !hasWholeWindow && writes[0].Sequence >> SequenceBits == epoch
            && IsBefore(stamp.FirstSequence, writes[0].Sequence);
        if (!isBehind || isBeforeAll)
        {
            return new ApiError(
                ApiErrorCode.OutOfOrderSequence,
                $"producer {stamp.ProducerId}: sequence {stamp.FirstSequence} does not follow the last one; the next is {next}");
        }

        // Senders take DuplicateSequence for an acknowledgement, so it is only for a gateway, whose sequences identify their batches.
        return stamp.ProducerId < KafkaStamp.FirstGatewayId ? KafkaAppends.ReusedSequence(stamp) : new ApiError(
            ApiErrorCode.DuplicateSequence,
            $"producer {stamp.ProducerId}: sequences {stamp.FirstSequence} to {stamp.FirstSequence + (long)batch.Count - 1} were written, "
                + $"and are not among the {writes.Length} batches remembered");
    }

    /// <summary>Null where <paramref name="stamp"/>, which is no repeat, may be the producer's next write.</summary>
    public ApiError? CheckNext(ProducerStamp stamp)
    {
        if (!Names.IsValidId(stamp.Id) || stamp.Sequence < 0)
        {
            return ApiError.InvalidArgument("producer: id must match [a-z0-9][a-z0-9._-]{0,62} and sequence cannot be negative");
        }

        if (FindWrite(stamp) is not null)
        {
            return stamp.Reused();
        }

        return Find(ProducerKey.Of(stamp.Id)) is { Last.Sequence: var last } && stamp.Sequence <= last
            ? ApiError.Conflict(
                $"producer {stamp.Id}: sequence {stamp.Sequence} is below {last}, its latest, "
                    + $"and is not one of the {limits.SequencesPerProducer} remembered")
            : null;
    }

    /// <summary>A record is in the log. A full table forgets the oldest producer that has no open transaction.</summary>
    public void Apply(long lsn, WalRecord record, TransactionTable transactions)
    {
        if (record.Type == WalRecordType.Hole)
        {
            MissRecords();
        }

        if (record.ProducerId is not { } id)
        {
            return;
        }

        var key = ProducerKey.Of(id);
        var keep = record.Type == WalRecordType.KafkaBatch ? KafkaBatch.MostUnderWay : limits.SequencesPerProducer;
        Put(key, WithWrite(Find(key)?.Writes ?? [], key, record, lsn, keep));
        if (_clients.Count > limits.Producers)
        {
            Evict(_clients, limits.Producers, record.TimeTick, transactions);
        }

        if (_internal.Count > IdleInternalIds)
        {
            Evict(_internal, IdleInternalIds, record.TimeTick, transactions);
        }
    }

    /// <summary>It remembers no producer.</summary>
    public bool IsEmpty => _clients.Count + _internal.Count == 0;

    /// <summary>The log has skipped records, which may have been any producer's.</summary>
    public void MissRecords() => Forgotten = Forgotten with { LacksRecords = true };

    /// <summary>Forgets the Kafka producers that last wrote before <paramref name="tick"/> and have no open transaction.</summary>
    public void Expire(long tick, TransactionTable transactions)
    {
        _clients.RemoveOldest(p => p.Last.TimeTick < tick, key => key.KafkaId is not { } id || transactions.IsOpenFor(id), OnForgotten);
        _internal.RemoveOldest(p => p.Last.TimeTick < tick, key => key.KafkaId is not { } id || transactions.IsOpenFor(id));
    }

    /// <summary>Forgets the writes behind <paramref name="lsn"/>, which are void: sent again, they are new.</summary>
    public void ForgetAfter(long lsn)
    {
        _clients.Rewrite(Kept);
        _internal.Rewrite(Kept);

        Producer? Kept(Producer p) => Array.FindAll(p.Writes, w => w.LastLsn <= lsn) is [_, ..] left ? p with { Writes = left } : null;
    }

    /// <summary>How many of a producer's remembered batches lie behind <paramref name="lsn"/>.</summary>
    public int CountAfter(KafkaStamp stamp, long lsn) => Find(stamp)?.Writes.Count(w => w.LastLsn > lsn) ?? 0;

    /// <summary>The LSN of each producer's last write.</summary>
    public HashSet<long> LastLsns() => [.. OldestFirst().Select(p => p.Value.Last.LastLsn)];

    /// <summary>All that is remembered, in order of the last write.</summary>
    public IEnumerable<string> Describe() => OldestFirst().Select(p => $"{p.Key}: {string.Join(", ", p.Value.Writes)}");

    /// <summary>Writes all that is remembered, in order of the last write.</summary>
    public void WriteTo(SnapshotWriter writer)
    {
        writer.Number(_clients.Count + _internal.Count);
        foreach (var (key, producer) in OldestFirst())
        {
            writer.Text(key.ToString());
            writer.Number(producer.Writes.Length);
            foreach (var write in producer.Writes)
            {
                writer.Number(write.Sequence);
                writer.Number(write.FirstLsn);
                writer.Number(write.LastLsn);
                writer.Number(write.TimeTick);
            }
        }
    }

    /// <summary>The digest of each write, in the order of <see cref="WriteTo"/>; null if none has one.</summary>
    public byte[]? EncodeDigests()
    {
        var (writer, hasAny) = (new SnapshotWriter(), false);
        foreach (var write in OldestFirst().SelectMany(p => p.Value.Writes))
        {
            writer.Number(write.Digest);
            hasAny |= write.Digest != 0;
        }

        return hasAny ? writer.ToArray() : null;
    }

    /// <summary>Gives a table that was just read its <see cref="EncodeDigests"/>.</summary>
    /// <exception cref="WalFormatException">They are not one for each write.</exception>
    public void RestoreDigests(ReadOnlySpan<byte> digests)
    {
        var reader = new SnapshotReader(digests);
        foreach (var (_, producer) in OldestFirst())
        {
            foreach (ref var write in producer.Writes.AsSpan())
            {
                write = write with { Digest = reader.Number("digest") };
            }
        }

        if (reader.Left > 0)
        {
            throw reader.Wrong($"{reader.Left} bytes follow the last digest");
        }
    }

    /// <summary>Reads what <see cref="WriteTo"/> wrote.</summary>
    /// <exception cref="WalFormatException">It is something else.</exception>
    public static ProducerTable ReadFrom(ref SnapshotReader reader, ChannelLimits limits)
    {
        var read = new ProducerTable(limits);
        for (var left = reader.Count("producers"); left > 0; left--)
        {
            var key = ProducerKey.Of(reader.Text("producer"));
            var writes = new Write[reader.Count("writes")];
            for (var i = 0; i < writes.Length; i++)
            {
                writes[i] = new(
                    reader.Number("sequence"), reader.Number("first LSN"), reader.Number("last LSN"), reader.Number("time tick"));
            }

            if (writes.Length == 0 || read.Find(key) is not null)
            {
                throw reader.Wrong($"producer {key} appears twice or has no write");
            }

            read.Put(key, writes);
        }

        return read;
    }

    private static KnownProducer LastOf(long producerId, Producer producer)
    {
        var (sequence, firstLsn, lastLsn, tick) = producer.Last;
        var last = (sequence + lastLsn - firstLsn) & int.MaxValue;
        return new(producerId, (short)(sequence >> SequenceBits), (int)last, tick / TimeTicks.PerMillisecond, OpenFromLsn: 0);
    }

    // Which side of another it is on, in numbers that begin again: the nearer one.
    private static bool IsBefore(long sequence, long other) => ((sequence - other) & int.MaxValue) > int.MaxValue / 2;

    private static bool Skips(Write last, long sequence)
    {
        var next = last.Sequence + last.Count;
        return (sequence & int.MaxValue) != (last.Sequence >> SequenceBits == sequence >> SequenceBits ? next & int.MaxValue : 0);
    }

    /// <summary>The array has no spare room, since most producers write little. It is reused where its length stays.</summary>
    private static Write[] WithWrite(Write[] writes, ProducerKey key, WalRecord record, long lsn, int keep)
    {
        // The messages of one append follow each other in the log. A Kafka batch is one record, and may reuse a forgotten sequence.
        var sequence = record.ProducerSequence;
        if (record.Type != WalRecordType.KafkaBatch && writes.Length > 0 && writes[^1].Sequence == sequence)
        {
            writes[^1] = writes[^1] with { LastLsn = lsn, TimeTick = record.TimeTick };
            return writes;
        }

        // Behind a skip, a batch that was overtaken must not pass for one that was written long ago.
        var skips = record.Type == WalRecordType.KafkaBatch && key.KafkaId is not null && writes.Length > 0 && Skips(writes[^1], sequence);
        var most = key.KafkaId >= KafkaStamp.FirstGatewayId ? KafkaBatch.MaxInFlightOfGateway : keep;
        var kept = skips ? 0 : Math.Min(writes.Length, most - 1);
        while (kept >= keep && record.TimeTick - writes[^kept].TimeTick > OffsetTicks)
        {
            kept--;
        }

        var next = kept + 1 == writes.Length ? writes : new Write[kept + 1];
        writes.AsSpan(writes.Length - kept).CopyTo(next);
        next[^1] = new Write(sequence, lsn - record.Positions + 1, lsn, record.TimeTick) { Digest = record.Digest };
        return next;
    }

    private Write? FindWrite(ProducerStamp stamp) =>
        stamp.Sequence is { } sequence && Names.IsValidId(stamp.Id) ? Find(ProducerKey.Of(stamp.Id))?.WriteAt(sequence) : null;

    private Producer? Find(KafkaStamp stamp) => Find(new ProducerKey(stamp.ProducerId));

    private Producer? Find(ProducerKey key) => TableOf(key).Find(key);

    private RecencyTable<ProducerKey, Producer> TableOf(ProducerKey key) => key.IsInternal ? _internal : _clients;

    private void Put(ProducerKey key, Write[] writes) => TableOf(key).Put(key, new Producer(writes, ++_puts));

    // A snapshot has both kinds in one list, and its digests follow that order.
    private IEnumerable<(ProducerKey Key, Producer Value)> OldestFirst()
    {
        using var others = _internal.OldestFirst.GetEnumerator();
        var hasOther = others.MoveNext();
        foreach (var client in _clients.OldestFirst)
        {
            for (; hasOther && others.Current.Value.Order < client.Value.Order; hasOther = others.MoveNext())
            {
                yield return others.Current;
            }

            yield return client;
        }

        for (; hasOther; hasOther = others.MoveNext())
        {
            yield return others.Current;
        }
    }

    private void Evict(RecencyTable<ProducerKey, Producer> table, int idleKept, long tick, TransactionTable transactions) =>
        table.RemoveOldest(
            oldest => table.Count > (tick - oldest.Last.TimeTick > RetryTicks ? idleKept : limits.RecentProducers),
            key => key.KafkaId is { } id && transactions.IsOpenFor(id),
            OnForgotten);

    private void OnForgotten(ProducerKey key, Producer producer)
    {
        if (key.KafkaId is { } id)
        {
            Forgotten = Forgotten.With(id, LastOf(id, producer).Epoch);
        }
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Write(long Sequence, long FirstLsn, long LastLsn, long TimeTick)
    {
        /// <summary>See <see cref="WalRecord.Digest"/>.</summary>
        public long Digest { get; init; }

        public long Count => LastLsn - FirstLsn + 1;

        public WriteAnswer Answer => new(FirstLsn, LastLsn, TimeTick);

        /// <summary>For a request with this write's sequence; null if its digest shows that it is no retry.</summary>
        public WriteAnswer? ResponseFor(long digest)
        {
            if (digest == 0 || digest == Digest)
            {
                return Answer;
            }

            return Digest == 0 ? Answer with { NeedsComparison = true } : null;
        }
    }

    private readonly record struct Producer(Write[] Writes, long Order)
    {
        public Write Last => Writes[^1];

        public Write? WriteAt(long sequence)
        {
            foreach (var write in Writes)
            {
                if (write.Sequence == sequence)
                {
                    return write;
                }
            }

            return null;
        }
    }
}
