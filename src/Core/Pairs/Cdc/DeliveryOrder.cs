using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Pairs.Cdc;

/// <summary>Whose log it is, to whom it goes, and where that began.</summary>
/// <param name="ClusterId">The source cluster.</param>
/// <param name="TargetCluster">The cluster that the records go to.</param>
/// <param name="ConfigLsn">
/// LSN of the configuration that created the direction. Changes of configuration before it are history, and so are broadcasts: that
/// configuration waited until they were everywhere.
/// </param>
public sealed record DeliveryTerms(string ClusterId, string TargetCluster, long ConfigLsn);

/// <summary>What one record of the log delivers.</summary>
/// <param name="Messages">To be sent now, in this order.</param>
/// <param name="ReadBack">The transaction to be sent now, which has to be read back from the log.</param>
/// <param name="Ends">Behind these messages the direction is over: they are a configuration without it.</param>
public readonly record struct Delivery(IReadOnlyList<ReadMessage> Messages, TransactionReadBack? ReadBack = null, bool Ends = false);

/// <summary>
/// Puts the records of a log into the order in which a target takes them: plain records as they stand; a transaction whole, where its commit stands, as begin, bodies and
/// commit with nothing between, all with the commit's time tick, so that no tick is at or below that of a record sent before; time ticks and what was dropped never.
/// <para>
/// It is given every record from some LSN on, in log order. Bodies of transactions that begin there are kept, within bounds; the others, and those that were too large, are read
/// back when their commit comes. What ends a transaction is in the log alone, and a writer commits nothing that has ended, so a commit is always of one that is whole.
/// </para>
/// <para>
/// The producer id and sequence arrive with the end of an append, so a new primary recognises a retry. A record keeps the source's LSN and
/// time tick as its position. It also gets a new tick, so the source's clock cannot move the target's.
/// </para>
/// </summary>
/// <param name="terms">The direction.</param>
/// <param name="target">What the target has from elsewhere: left out.</param>
/// <param name="keptBytes">Bytes of open transactions kept, in memory. Over it all are forgotten, and read back at their commits.</param>
public sealed class DeliveryOrder(DeliveryTerms terms, TargetHistory target, int keptBytes)
{
    /// <summary>Open transactions kept. One that expires leaves no record of its own, so some of those kept never end.</summary>
    public const int MaxOpen = 1_024;

    /// <summary>What a message takes in memory beside payload and key: one without either takes room too, and a transaction may have very many.</summary>
    private const int MessageBytes = 256;

    private static readonly Delivery Nothing = new([]);

    private readonly Dictionary<long, List<ReadMessage>> _open = [];
    private long _bytes;

    /// <summary>Bytes kept now.</summary>
    public long KeptBytes => _bytes;

    /// <summary>Takes the next record of the log.</summary>
    /// <exception cref="InvalidDataException">It is a change of configuration that cannot be read: the log is damaged.</exception>
    public Delivery Take(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (record.Type != WalRecordType.AlterReplicateConfig && record.Source is { } source && target.Has(source))
        {
            return Nothing;
        }

        switch (record.Type)
        {
            case WalRecordType.Message or WalRecordType.KafkaBatch:
                return new Delivery([Show(lsn, record)]);
            case WalRecordType.Broadcast:
                return new Delivery([lsn < terms.ConfigLsn ? Alone(lsn, record) : Show(lsn, record)]);
            case WalRecordType.AlterReplicateConfig:
                return Configuration(lsn, record);
            case WalRecordType.TxnBegin:
                Forget(record.TxnId);
                Keep(record.TxnId, [], Show(lsn, record));
                return Nothing;
            case WalRecordType.TxnBody:
                if (_open.TryGetValue(record.TxnId, out var kept))
                {
                    Keep(record.TxnId, kept, Show(lsn, record));
                }

                return Nothing;
            case WalRecordType.TxnRollback:
                Forget(record.TxnId);
                return Nothing;
            case WalRecordType.TxnCommit:
                return Committed(lsn, record);
            case WalRecordType.Gap:
                // A repair has lost records here, so a commit may follow whose transaction is not whole. Reading back finds that.
                _open.Clear();
                _bytes = 0;
                return Nothing;
            default:
                return Nothing;
        }
    }

    /// <summary>The record as it is sent: with the names, the payload and the time tick that it has in the source, and no position of an earlier source.</summary>
    public static ReadMessage Show(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return new ReadMessage(
            lsn,
            record.TimeTick,
            record.Type,
            record.VChannel,
            record.Key,
            record.Payload.ToArray(),
            record.TxnId == 0 ? null : record.TxnId,
            record.Type == WalRecordType.TxnBegin ? record.KeepaliveMs : null,
            record.BroadcastId == 0 ? null : record.BroadcastId)
        {
            Positions = record.Positions == 1 ? null : (int)record.Positions,
            Producer = record is { Type: WalRecordType.Message, ProducerId: { } id } ? new(id, record.ProducerSequence) : null,
        };
    }

    /// <summary>Whether a change of configuration, not an ignored one, has no such direction any more.</summary>
    public static bool EndsDirection(WalRecord record, DeliveryTerms terms)
    {
        ArgumentNullException.ThrowIfNull(terms);
        var change = Content(record).Message.AlterReplicateConfig!;
        return !change.Ignored && !ReplicateRoles.TargetsOf(change.Configuration, terms.ClusterId).Contains(terms.TargetCluster, StringComparer.Ordinal);
    }

    private static AlterReplicateConfigRecord Content(WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return BroadcastPayload.TryDecode(record.Type, record.Payload.Span, out var content, out var error)
            ? content
            : throw new InvalidDataException($"a change of configuration with time tick {record.TimeTick} cannot be read: {error}");
    }

    private Delivery Configuration(long lsn, WalRecord record)
    {
        var content = Content(record);
        if (content.Message.AlterReplicateConfig is { Ignored: false } change)
        {
            foreach (var txnId in change.Forced ? [.. _open.Keys] : content.RolledBackTxnIds)
            {
                Forget(txnId);
            }
        }

        if (lsn < terms.ConfigLsn)
        {
            return Nothing;
        }

        // It would drop a target that still follows, which then accepts writes too.
        if (content.Message.AlterReplicateConfig is { Forced: true, Ignored: false } && record.Source is null)
        {
            return new Delivery([], Ends: true);
        }

        // A target that took it before everything else knows it by now, and would not move on for it.
        return lsn == terms.ConfigLsn
            ? new Delivery([Show(lsn, record), Mark(lsn, record.TimeTick, new SourceMark(Taken: target.HereBefore(lsn)))])
            : new Delivery([Show(lsn, record)], Ends: EndsDirection(record, terms));
    }

    /// <summary>Tells the target that it has everything up to a position, as <paramref name="mark"/> says.</summary>
    public static ReadMessage Mark(long lsn, long timeTick, SourceMark mark) =>
        new(lsn, timeTick, WalRecordType.TimeTick, null, null, SourceMarks.Encode(mark));

    /// <summary>
    /// The configuration that makes a direction as it is offered to a target that no configuration names: before everything else, although
    /// it stands behind it in the log.
    /// </summary>
    public static ReadMessage Offer(WalRecord configuration) =>
        Show(ReplicateCheckpoint.Nothing, configuration) with { TimeTick = ReplicateCheckpoint.Nothing };

    // One that was everywhere before the direction began is a fact of each channel. Some of its copies may have been deleted, or be on
    // channels that are gone: a target that counted them would wait for ever, and a promotion would complete it behind what came later.
    private static ReadMessage Alone(long lsn, WalRecord record)
    {
        var shown = Show(lsn, record);
        if (!BroadcastPayload.TryDecode(record.Type, record.Payload.Span, out var content, out _))
        {
            return shown;
        }

        var alone = content.Message with { VChannels = [record.VChannel ?? content.Message.VChannels[0]] };
        return shown with { Payload = BroadcastPayload.Encode(alone) };
    }

    private Delivery Committed(long lsn, WalRecord record)
    {
        if (!_open.TryGetValue(record.TxnId, out var kept) || kept[0].Lsn != record.TxnBeginLsn)
        {
            // Readers, too, drop a commit of what never began.
            return record.TxnBeginLsn > 0 ? new Delivery([], new TransactionReadBack(lsn, record)) : Nothing;
        }

        Forget(record.TxnId);
        return new Delivery([.. kept.Select(m => m with { TimeTick = record.TimeTick }), Show(lsn, record)]);
    }

    private void Keep(long txnId, List<ReadMessage> messages, ReadMessage next)
    {
        messages.Add(next);
        _open[txnId] = messages;
        _bytes += BytesOf(next);
        if (_bytes > keptBytes || _open.Count > MaxOpen)
        {
            _open.Clear();
            _bytes = 0;
        }
    }

    private void Forget(long txnId)
    {
        if (_open.Remove(txnId, out var messages))
        {
            _bytes -= messages.Sum(BytesOf);
        }
    }

    private static long BytesOf(ReadMessage message) => MessageBytes + message.Payload.Length + (sizeof(char) * (long)((message.Key?.Length ?? 0) + (message.VChannel?.Length ?? 0)));
}

/// <summary>A transaction whose commit is to be delivered, and whose records are not in memory: it is given those from its begin up to its commit, in log order.</summary>
public sealed class TransactionReadBack
{
    private readonly WalRecord _commit;

    internal TransactionReadBack(long commitLsn, WalRecord commit)
    {
        _commit = commit;
        Commit = DeliveryOrder.Show(commitLsn, commit);
    }

    /// <summary>LSN of the begin.</summary>
    public long FromLsn => _commit.TxnBeginLsn;

    /// <summary>LSN of the record before the commit.</summary>
    public long ThroughLsn => Commit.Lsn - 1;

    /// <summary>The commit, to be sent last.</summary>
    public ReadMessage Commit { get; }

    /// <summary>
    /// What is sent where the begin has been deleted: segments go whole, and that of the begin went before that of the commit. Readers of
    /// the source do not see such a transaction either. A target that has a part of it drops it.
    /// </summary>
    public IReadOnlyList<ReadMessage> Instead =>
    [
        Commit with { Type = WalRecordType.TxnRollback },
        DeliveryOrder.Mark(Commit.Lsn, Commit.TimeTick, new SourceMark(new LsnRange(FromLsn, Commit.Lsn))),
    ];

    /// <summary>The message to be sent for a record; null where it is not of this transaction.</summary>
    /// <exception cref="InvalidDataException">The transaction does not begin where its commit says, or is ended before: no writer commits such a one.</exception>
    public ReadMessage? Take(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var own = record.TxnId == _commit.TxnId && record.Type is WalRecordType.TxnBegin or WalRecordType.TxnBody or WalRecordType.TxnCommit or WalRecordType.TxnRollback;
        var right = (own, record.Type) switch
        {
            (true, WalRecordType.TxnBegin) => lsn == FromLsn,
            (true, WalRecordType.TxnBody) => lsn > FromLsn,
            (true, _) => false,
            _ => lsn > FromLsn,
        };
        return right
            ? own ? DeliveryOrder.Show(lsn, record) with { TimeTick = _commit.TimeTick } : null
            : throw new InvalidDataException(
                $"transaction {_commit.TxnId}, committed at LSN {Commit.Lsn}, does not match the log from LSN {FromLsn}: "
                + $"mismatch at LSN {lsn}");
    }
}
