using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <content>
/// A partition's side of Kafka transactions. They are sessions of the same table as HTTP transactions, and never expire here.
/// <code>
/// the transaction is   a batch of it                 its marker
/// not known            opens it                      is written, so that no batch can open it later
/// open                 is appended                   is written, and ends it
/// ended                is refused                    is a repeat
/// </code>
/// </content>
public sealed partial class ChannelMachine
{
    /// <summary>Kafka transactions that may be open in one partition.</summary>
    public const int MaxOpenKafkaTransactions = 1_000;

    private readonly MarkerTable _markers;

    /// <summary>The limit of <see cref="MaxOpenKafkaTransactions"/>.</summary>
    public static Limit OpenTransactionsLimit { get; } = new(
        "open_transactions_per_partition", MaxOpenKafkaTransactions, "Commit sooner, or spread the producers over more partitions.");

    /// <summary>The open Kafka transactions, by their first LSN.</summary>
    public IReadOnlyList<OpenTransaction> OpenKafkaTransactions =>
    [
        .. _transactions.Open.Where(s => s.ProducerId is not null)
            .Select(s => new OpenTransaction(s.TxnId, s.ProducerId!.Value, s.BeginLsn, s.LastLsn)),
    ];

    /// <summary>Prepares a marker. The response's last LSN is that of the marker, or of a later one of its producer.</summary>
    public Prepared<WriteAnswer> PrepareMarker(TransactionMarker marker, Moment now)
    {
        var tick = NextTick(now);
        var firstLsn = _transactions.TryGetOpen(marker.TxnId, out var session) && session.ProducerId is not null ? session.BeginLsn : 0;
        if (firstLsn == 0 && _markers.Find(marker.ProducerId) is { } last && last.TxnId >= marker.TxnId)
        {
            return Repeat(new WriteAnswer(last.Lsn, last.Lsn, LastTimeTick), last.Lsn);
        }

        // A channel that has become a secondary of pchannels has rolled back what was open, and accepts no batch.
        return _gate.CheckLocal() is not null
            ? Repeat(new WriteAnswer(LastLsn, LastLsn, LastTimeTick), LastLsn)
            : Append(new WriteAnswer(LastLsn + 1, LastLsn + 1, tick), [marker.ToRecord(tick, firstLsn)]);
    }

    /// <summary>What the partition has for a coordinator's request. The caller adds how far it is mirrored.</summary>
    public PartitionTransactions DescribeTransactions(PartitionsRequest request)
    {
        var found = new PartitionTransactions(MirroredLsn: 0);
        return request.SinceTxnId is not { } since ? found : found with
        {
            Open = OpenKafkaTransactions,
            LastCommits = [.. _markers.CommitsSince(since)],
            MarkedTxnIds = [.. _markers.TxnIdsSince(since)],
            SetAside = VoidedByEpoch,
        };
    }

    /// <summary>The Kafka clients' producers that it remembers.</summary>
    public KnownProducers DescribeProducers()
    {
        var open = OpenKafkaTransactions.ToLookup(t => t.ProducerId, t => t.FirstLsn);
        return new([.. _producers.OfClients().Select(p => p with { OpenFromLsn = open[p.ProducerId].FirstOrDefault() })]);
    }

    /// <summary>
    /// Forgets idle Kafka producers. It writes no record, so an idle partition costs nothing. A leader that replays their records knows
    /// them again until its own call, which only deduplicates for longer.
    /// </summary>
    /// <param name="idleSince">Those that have not written since then go, unless they have an open transaction.</param>
    /// <param name="sinceTxnId">Markers from this transaction on stay: see <see cref="TransactionRecovery.SinceTxnId"/>.</param>
    public void ExpireProducers(DateTimeOffset idleSince, long sinceTxnId)
    {
        _producers.Expire(TimeTicks.FromInstant(idleSince), _transactions);
        _markers.Expire(Math.Min(sinceTxnId, TransactionIds.Next(0, idleSince)), _transactions);
    }

    /// <summary>Null where a batch may join its transaction, or may stay outside any.</summary>
    private ApiError? CheckTransaction(KafkaBatch batch, WriteAnswer? repeat)
    {
        if (batch.Stamp is not { } stamp)
        {
            return batch.TxnId == 0 ? null : ApiError.InvalidArgument("a transactional batch needs a producer id");
        }

        if (batch.TxnId == 0)
        {
            return repeat is null && _transactions.IsOpenFor(stamp.ProducerId)
                ? Invalid($"producer {stamp.ProducerId} has an open transaction, and its batch is not transactional")
                : null;
        }

        var isOpen = _transactions.TryGetOpen(batch.TxnId, out var session);
        if (isOpen ? session!.ProducerId != stamp.ProducerId : _markers.Find(stamp.ProducerId)?.TxnId >= batch.TxnId || batch.IsOrphan)
        {
            return Invalid($"transaction {batch.TxnId} of producer {stamp.ProducerId} has ended");
        }

        // Some clients use the sequences of a failed batch again. The new batch must not pass for the old one, which was aborted.
        if (isOpen ? repeat?.FirstLsn < session!.BeginLsn : repeat is not null || _producers.HasWritten(stamp))
        {
            return Invalid($"sequence {stamp.FirstSequence} of producer {stamp.ProducerId} belongs to an earlier transaction");
        }

        return isOpen || _transactions.OpenCount < MaxOpenKafkaTransactions
            ? null
            : new ApiError(
                ApiErrorCode.Conflict,
                $"channel {Channel} has {MaxOpenKafkaTransactions} open transactions, the limit {OpenTransactionsLimit.Name}")
            {
                Limit = OpenTransactionsLimit,
            };

        static ApiError Invalid(string why) => new(ApiErrorCode.InvalidTransactionState, why);
    }

    private void ApplyTransactionalBatch(long lsn, WalRecord record)
    {
        var firstLsn = _transactions.TryGetOpen(record.TxnId, out var session) ? session.BeginLsn : lsn - record.Positions + 1;
        Open(new OpenTransaction(record.TxnId, ProducerKey.Of(record.ProducerId ?? "").KafkaId ?? -1, firstLsn, lsn));
    }

    private void ApplyMarker(long lsn, TransactionMarker marker)
    {
        var isOpen = _transactions.TryGetOpen(marker.TxnId, out var session) && session.ProducerId is not null;
        _markers.Apply(lsn, marker, isOpen ? session!.LastLsn : 0);
        if (isOpen)
        {
            _transactions.Forget(marker.TxnId);
        }
    }

    /// <summary>Replaces the open Kafka transactions.</summary>
    private void Reopen(IEnumerable<OpenTransaction> open)
    {
        foreach (var transaction in OpenKafkaTransactions)
        {
            _transactions.Forget(transaction.TxnId);
        }

        foreach (var transaction in open)
        {
            Open(transaction);
        }
    }

    private void Open(OpenTransaction open) => _transactions.Begin(
        new TransactionSession(open.TxnId, open.FirstLsn, KeepaliveMs: 0, LastTimeTick: 0, Replicated: false)
        {
            ProducerId = open.ProducerId,
            LastLsn = open.LastLsn,
        });

    private void WriteKafkaTransactions(SnapshotWriter writer)
    {
        var open = OpenKafkaTransactions;
        writer.Number(open.Count);
        foreach (var transaction in open)
        {
            writer.Number(transaction.TxnId);
            writer.Number(transaction.ProducerId);
            writer.Number(transaction.FirstLsn);
            writer.Number(transaction.LastLsn);
        }

        _markers.WriteTo(writer);
    }

    private void ReadKafkaTransactions(ref SnapshotReader reader)
    {
        var open = new OpenTransaction[reader.Count("open Kafka transactions")];
        for (var i = 0; i < open.Length; i++)
        {
            open[i] = new(reader.Number("transaction id"), reader.Number("producer id"), reader.Number("first LSN"), reader.Number("LSN"));
        }

        Reopen(open);
        _markers.ReadFrom(ref reader);
    }
}
