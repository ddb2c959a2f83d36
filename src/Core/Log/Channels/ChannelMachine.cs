using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <summary>
/// One channel, as its log tells it: open transactions, the replicate gate, producers, broadcasts, the time tick. It does no I/O and
/// reads no clock. Nothing in it changes except by <see cref="Apply"/>, and <see cref="Apply"/> is the same for a record just written
/// and for one read back, so a channel that is opened elsewhere goes on where it stood. Only <see cref="ExpireProducers"/> has no record.
/// <para>The caller, which owns the log, has these duties, in this order:</para>
/// <list type="number">
/// <item>Open: fence the log at the new term, make a machine, or restore one from a snapshot, and <see cref="Apply"/> every record behind it, in
/// order. Acks that <see cref="Applied.Ack"/> gives for records with a source are owed to the control plane again, as are those that were owed
/// when the snapshot was taken: it may never have had them.</item>
/// <item>One request at a time: call a <c>Prepare</c> method, append its <see cref="Prepared{TAnswer}.Records"/> and apply them before the
/// next one is prepared. A prepared request is good for nothing once another record was applied.</item>
/// <item>An error goes to the client; nothing is appended, and what was appended before it stays.</item>
/// <item>Append the records as one batch that is never split. Their LSNs must be those that follow <see cref="LastLsn"/>: the answers, and
/// the begin that a commit names, count on it. If the log takes no more (too much queued), the request is over and the machine is as
/// before: a message that was not appended does not renew its transaction.</item>
/// <item>Apply each record as soon as the log has given it its LSN, without waiting for it to be durable; the next request may then be
/// prepared. Not so where <see cref="Prepared{TAnswer}.Exclusive"/> is set, a change of configuration: wait until it is durable, apply it,
/// and only then let the next one in, so that log and mode cannot disagree.</item>
/// <item>Give the answer when the log is durable up to <see cref="Prepared{TAnswer}.DurableLsn"/>, a repeat's as well, and never before.</item>
/// <item>After a change of configuration: before its answer, deliver every ack still owed for this channel.</item>
/// <item>When the log fails or is fenced, throw the machine away: it may know of records that the log never got. Open again.</item>
/// </list>
/// Not thread-safe: duty 2 is a lock.
/// </summary>
public sealed partial class ChannelMachine
{
    private readonly ChannelLimits _limits;
    private readonly TransactionTable _transactions;
    private readonly ProducerTable _producers;
    private readonly BroadcastLog _broadcasts;
    private readonly TickClock _clock = new();
    private ReplicateGate _gate;
    private bool _hasClientRecords;

    /// <summary>The machine of an empty log.</summary>
    /// <param name="clusterId">The cluster that the channel is of.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="limits">Bounds; the same for every machine of the channel, or a replayed one may remember less.</param>
    public ChannelMachine(string clusterId, string channel, ChannelLimits? limits = null)
    {
        _limits = limits ?? ChannelLimits.Of(channel);
        _transactions = new TransactionTable(_limits.Transactions);
        _producers = new ProducerTable(_limits);
        _broadcasts = new BroadcastLog(_limits.Broadcasts);
        _markers = new MarkerTable(_limits.Producers);
        _gate = new ReplicateGate(clusterId, channel);
    }

    private ChannelMachine(ChannelLimits limits, ReplicateGate gate, TransactionTable transactions, ProducerTable producers, BroadcastLog broadcasts) =>
        (_limits, _gate, _transactions, _producers, _broadcasts, _markers) =
            (limits, gate, transactions, producers, broadcasts, new MarkerTable(limits.Producers));

    /// <summary>The cluster.</summary>
    public string ClusterId => _gate.ClusterId;

    /// <summary>The channel.</summary>
    public string Channel => _gate.Channel;

    /// <summary>LSN of the last record applied; 0 = none. It may not be durable yet.</summary>
    public long LastLsn { get; private set; }

    /// <summary>Time tick of the last record applied; 0 = none.</summary>
    public long LastTimeTick { get; private set; }

    /// <summary>No open transaction began at or below this LSN.</summary>
    public long LastConfirmedLsn => _transactions.EarliestBeginLsn - 1 ?? LastLsn;

    /// <summary>What the channel's own log makes of its cluster.</summary>
    public ClusterRole Role => _gate.Role;

    /// <summary>The configuration in force on this channel.</summary>
    public ReplicateConfiguration? Configuration => _gate.Configuration;

    /// <summary>How far a secondary has taken over its source; null where the cluster is none.</summary>
    public ReplicateCheckpoint? Checkpoint => _gate.Checkpoint;

    /// <summary>Where the channel left its last source by force; null where it follows one, or left none so.</summary>
    public ReplicateDeparture? Departure => _gate.Departure;

    /// <summary>What the channel has of every channel of another cluster that it follows or followed.</summary>
    public IReadOnlyList<TakenHistory> Taken => _gate.Taken(LastLsn);

    /// <summary>Nothing is left out in <see cref="Taken"/>; it may be behind a snapshot of a version that kept less.</summary>
    public bool RemembersAll => _gate.RemembersAll;

    /// <summary>
    /// No client is known to have written to the channel, here or at its source: the log has only configurations and time ticks.
    /// It is stored beside <see cref="EncodeSnapshot"/>, and is false behind a snapshot that lacks it.
    /// </summary>
    public bool IsUnused => !_hasClientRecords && _gate.Missing.Count == 0;

    /// <summary>The replicated transaction that has not come whole yet, by its id in the source.</summary>
    public long? ReplicatedTxnId => _gate.Transaction?.TxnId;

    /// <summary>A bound on the Kafka producers that it has forgotten. It is stored beside <see cref="EncodeSnapshot"/>.</summary>
    public ForgottenProducers Forgotten => _producers.Forgotten;

    /// <summary>Open transactions, by begin.</summary>
    public IReadOnlyList<TransactionSession> OpenTransactions => _transactions.Open;

    /// <summary>Whether one of them has this id.</summary>
    public bool IsOpen(long txnId) => _transactions.TryGetOpen(txnId, out _);

    /// <summary>How many there are of them.</summary>
    public int OpenTransactionCount => _transactions.OpenCount;

    /// <inheritdoc cref="TransactionTable.HttpCountAt"/>
    public int HttpTransactionCountAt(long tick) => _transactions.HttpCountAt(tick);

    /// <summary>
    /// The time from <paramref name="now"/> until the first open transaction expires, rounded up to the millisecond; null where none does
    /// by itself. Look again then: see <see cref="PrepareTimeTick"/>. Ask when the channel is opened, too: what was left open counts from
    /// there.
    /// </summary>
    public TimeSpan? TimeToExpiry(Moment now) => _transactions.EarliestExpiryTick is { } tick
        ? TimeTicks.ToInstant(tick + TimeTicks.PerMillisecond - 1) - _clock.Read(now, LastTimeTick, counts: true)
        : null;

    /// <summary>The record of a broadcast on a vchannel of this channel, where it is in the log and still remembered.</summary>
    public BroadcastResult? FindBroadcast(long broadcastId, string vchannel) => _broadcasts.Find(broadcastId, vchannel);

    /// <summary>The LSN of each known producer's last write.</summary>
    public IReadOnlySet<long> ProducerLsns() => _producers.LastLsns();

    /// <summary>Whether it remembers a Kafka producer, in any epoch.</summary>
    public bool KnowsProducer(KafkaStamp producer) => _producers.Knows(producer);

    /// <summary>How many of a Kafka producer's batches lie behind <paramref name="lsn"/>.</summary>
    public int BatchesAfter(KafkaStamp producer, long lsn) => _producers.CountAfter(producer, lsn);

    /// <summary>Takes in the next record of the log, just appended or read back.</summary>
    /// <param name="lsn">Its LSN.</param>
    /// <param name="record">The record.</param>
    /// <exception cref="InvalidDataException">The record cannot follow those before it: the log is damaged, or it is not this channel's.</exception>
    public Applied Apply(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        CheckFollows(lsn, record, LastLsn, LastTimeTick);
        _hasClientRecords |= record.Type is not (WalRecordType.AlterReplicateConfig or WalRecordType.TimeTick);
        if (record.Type == WalRecordType.Gap)
        {
            return ApplyGap(lsn, record);
        }

        var content = Content(lsn, record);
        (LastLsn, LastTimeTick) = (lsn, record.TimeTick);
        _transactions.Advance(lsn, record.TimeTick);
        ApplyTransaction(lsn, record);
        _producers.Apply(lsn, record, _transactions);
        if (record.IsInert)
        {
            RollBack(content?.RolledBackTxnIds ?? [], lsn, record);
            return new Applied(null, []);
        }

        _gate = content is { Message.AlterReplicateConfig: { } change }
            ? SwitchUnlessIgnored(change, lsn, record, content.RolledBackTxnIds)
            : _gate.After(lsn, record);
        return content is null ? new Applied(null, []) : ApplyBroadcast(lsn, record, content);
    }

    /// <summary>The whole state in words: equal for two machines that stand at the same place. For a checker that compares a replayed machine with the live one.</summary>
    public string Describe() => string.Join('\n',
    [
        $"{ClusterId}/{Channel} at {LastLsn}, tick {LastTimeTick}, confirmed {LastConfirmedLsn}",
        $"{_gate.Role} of {_gate.SourceCluster}/{_gate.SourceChannel}, checkpoint {_gate.Checkpoint}, {_gate.Transaction}, forced {_gate.ForcedBroadcastId}, {_gate.Departure} {_gate.SentBack}",
        $"taken since {_gate.SinceLsn}, all known {_gate.RemembersAll}, missing [{string.Join(", ", _gate.Missing)}]",
        .. _gate.FormerSources.Select(f => $"{f with { Missing = null }} but for [{string.Join(", ", f.Missing ?? [])}]"),
        ReplicateEquality.Canonical(_gate.Configuration),
        .. _epochs.Select(e => e.ToString()),
        .. Voids.Select(v => $"void {v}"),
        .. _transactions.Open.Select(s => s.ToString()),
        .. _transactions.Ended.Select(s => s.ToString()),
        .. _markers.Describe(),
        .. _producers.Describe(),
        .. _broadcasts.Describe(),
    ]);

    private AlterReplicateConfigRecord? Content(long lsn, WalRecord record)
    {
        if (record.Type is not (WalRecordType.Broadcast or WalRecordType.AlterReplicateConfig))
        {
            return null;
        }

        return BroadcastPayload.TryDecode(record.Type, record.Payload.Span, out var content, out var error)
            ? content
            : throw new InvalidDataException($"channel {Channel}: payload of record {lsn} ({record.Type}) cannot be read: {error}");
    }

    private void ApplyTransaction(long lsn, WalRecord record)
    {
        switch (record.Type)
        {
            case WalRecordType.KafkaBatch when record.TxnId != 0:
                ApplyTransactionalBatch(lsn, record);
                break;
            case WalRecordType.TxnCommit or WalRecordType.TxnRollback when TransactionMarker.Of(record) is { } marker:
                ApplyMarker(lsn, marker);
                break;
            case WalRecordType.TxnBegin:
                _transactions.Begin(new TransactionSession(record.TxnId, lsn, record.KeepaliveMs, record.TimeTick, record.Source is not null));
                break;
            case WalRecordType.TxnBody:
                _transactions.Body(record.TxnId, record.TimeTick);
                break;
            case WalRecordType.TxnCommit:
                _transactions.End(new EndedTransaction(record.TxnId, TransactionState.Committed, lsn, record.TimeTick));
                break;
            case WalRecordType.TxnRollback:
                _transactions.End(new EndedTransaction(record.TxnId, TransactionState.RolledBack, lsn, record.TimeTick));
                break;
            default:
                break;
        }
    }

    private ReplicateGate SwitchUnlessIgnored(AlterReplicateConfig change, long lsn, WalRecord record, IReadOnlyList<long> rolledBack)
    {
        RollBack(rolledBack, lsn, record);
        return change.Ignored ? _gate.After(lsn, record) : _gate.Switch(change, record.BroadcastId, record.Source, lsn);
    }

    private Applied ApplyBroadcast(long lsn, WalRecord record, AlterReplicateConfigRecord content)
    {
        var vchannel = record.VChannel ?? Channel;
        var ack = new BroadcastAck(lsn, LastConfirmedLsn, record.TimeTick);
        _broadcasts.Add(record.BroadcastId, vchannel, new BroadcastResult(ack, content.RolledBackTxnIds, content.LastReplicated));
        return new Applied(new BroadcastAckRequest(vchannel, ack, content.Message, record.Source), content.RolledBackTxnIds);
    }

    // While a transaction can expire, no tick is below one that a client was answered by: what was called expired is so in the log.
    private long NextTick(Moment now) => HybridClock.Next(LastTimeTick, _clock.Read(now, LastTimeTick, _transactions.CanExpire));

    private static Prepared<T> Refuse<T>(ApiError error)
        where T : class => new(error, null, [], 0, exclusive: false);

    private static Prepared<T> Repeat<T>(T answer, long durableLsn)
        where T : class => new(null, answer, [], durableLsn, exclusive: false);

    private Prepared<T> Append<T>(T answer, IReadOnlyList<WalRecord> records, bool exclusive = false)
        where T : class => new(null, answer, records, LastLsn + records.Sum(r => r.Positions), exclusive);
}
