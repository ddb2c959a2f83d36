using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <content>What clients ask for: messages and transactions.</content>
public sealed partial class ChannelMachine
{
    /// <summary>Null where clients may change the channel as far as <paramref name="standing"/> goes; the <c>Prepare</c> methods refuse for every other reason, a secondary's included.</summary>
    public ApiError? CheckClient(ReplicateStanding? standing) => _gate.CheckClient(standing);

    /// <summary>Prepares messages outside any transaction.</summary>
    public Prepared<WriteAnswer> PrepareAppend(AppendRequest request, Moment now)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.Kafka is { } batch ? PrepareKafka(batch, request.Producer, now) : PrepareMessages(request, txnId: null, now);
    }

    /// <summary>Prepares a write of nothing. Like a repeat, it is acknowledged when all earlier writes are.</summary>
    public Prepared<WriteAnswer> PrepareProbe() => new(null, new WriteAnswer(LastLsn, LastLsn, 0), [], LastLsn, exclusive: false);

    /// <summary>Prepares the begin of a transaction. The answer's expiry holds until its first message.</summary>
    public Prepared<BeginTransactionResponse> PrepareBegin(BeginTransactionRequest request, Moment now)
    {
        ArgumentNullException.ThrowIfNull(request);
        var tick = NextTick(now);
        var error = _transactions.CheckBegin(request.KeepaliveMs, tick, out var keepaliveMs);
        if ((_gate.CheckLocal() ?? error) is { } refusal)
        {
            return Refuse<BeginTransactionResponse>(refusal);
        }

        // The id is the tick, unless that is the id of a transaction replicated when the cluster was secondary.
        while (_transactions.Knows(tick))
        {
            tick++;
        }

        var begin = new WalRecord { Type = WalRecordType.TxnBegin, TimeTick = tick, TxnId = tick, KeepaliveMs = keepaliveMs };

        // By the date and not by the tick, which may be far from it.
        var expiresAt = DateTimeOffset.FromUnixTimeMilliseconds(now.Date.ToUnixTimeMilliseconds() + keepaliveMs);
        return Append(new BeginTransactionResponse(tick, expiresAt), [begin]);
    }

    /// <summary>Prepares messages of transaction <paramref name="txnId"/>.</summary>
    public Prepared<WriteAnswer> PrepareTransactionAppend(long txnId, AppendRequest request, Moment now) =>
        PrepareMessages(request, txnId, now);

    /// <summary>Prepares the commit of transaction <paramref name="txnId"/>. A commit that is in the log already is answered again.</summary>
    public Prepared<WriteAnswer> PrepareCommit(long txnId, Moment now) => PrepareEnd(txnId, TransactionState.Committed, now);

    /// <summary>Prepares the rollback of transaction <paramref name="txnId"/>. A rollback by its writer that is in the log already is answered again.</summary>
    public Prepared<WriteAnswer> PrepareRollback(long txnId, Moment now) => PrepareEnd(txnId, TransactionState.RolledBack, now);

    /// <summary>
    /// Prepares the record that ends what has expired, where no other record comes to do so; null while nothing has. Transactions that
    /// were replicated never expire, so a secondary has no use for it.
    /// </summary>
    public Prepared<WriteAnswer>? PrepareTimeTick(Moment now)
    {
        var tick = NextTick(now);
        return _transactions.EarliestExpiryTick <= tick ? AppendTimeTick(tick) : null;
    }

    /// <summary>Prepares a record that only takes a tick: the next that is a multiple of <paramref name="step"/>.</summary>
    public Prepared<WriteAnswer> PrepareAlignedTick(long step, Moment now) => AppendTimeTick((NextTick(now) + step - 1) / step * step);

    private Prepared<WriteAnswer> AppendTimeTick(long tick) =>
        Append(new WriteAnswer(LastLsn + 1, LastLsn + 1, tick), [new WalRecord { Type = WalRecordType.TimeTick, TimeTick = tick }]);

    /// <param name="batch">The batch.</param>
    /// <param name="stamp">The sender's, for a batch that has none of its own.</param>
    /// <param name="now">The present.</param>
    private Prepared<WriteAnswer> PrepareKafka(KafkaBatch batch, ProducerStamp? stamp, Moment now)
    {
        var tick = NextTick(now);
        stamp = batch.Stamp is null && stamp?.Sequence is not null ? stamp : null;
        var repeat = batch.Stamp is { } own
            ? _producers.FindRepeat(own, batch)
            : stamp is null ? null : _producers.FindRepeat(stamp);
        if (CheckTransaction(batch, repeat) is { } outside)
        {
            return Refuse<WriteAnswer>(outside);
        }

        if (repeat is not null)
        {
            return Repeat(repeat, repeat.LastLsn);
        }

        var wrong = CheckKafka(batch)
            ?? _gate.CheckLocal()
            ?? (batch.Stamp is { } next ? _producers.CheckNext(next, batch, KeptEpoch.Start(_epochs, batch.IsEpochWitnessed)?.Lsn ?? 0)
                : stamp is null ? null
                : _producers.CheckNext(stamp));
        if (wrong is not null)
        {
            return Refuse<WriteAnswer>(wrong);
        }

        var record = new WalRecord
        {
            Type = WalRecordType.KafkaBatch,
            TimeTick = HybridClock.LastOfBatch(LastTimeTick, tick, batch.Count, now.Date),
            Positions = batch.Count,
            TxnId = batch.TxnId,
            Digest = stamp?.Digest ?? batch.Digest,
            Payload = batch.Bytes,
            ProducerId = batch.Stamp is { } kafka ? new ProducerKey(kafka.ProducerId).ToString() : stamp?.Id,
            ProducerSequence = batch.Stamp is { } sequence ? ProducerTable.SequenceOf(sequence) : stamp?.Sequence ?? 0,
        };
        return Append(new WriteAnswer(LastLsn + 1, LastLsn + batch.Count, record.TimeTick), [record]);
    }

    private ApiError? CheckKafka(KafkaBatch batch) =>
        batch.Bytes.Length > _limits.MaxKafkaBatchBytes
            ? (Caps.BatchBytes with { Max = _limits.MaxKafkaBatchBytes }).Exceeded(
                ApiErrorCode.PayloadTooLarge,
                $"the record batch is {batch.Bytes.Length} bytes, the limit is {_limits.MaxKafkaBatchBytes}")
        : batch.Count is < 1 or > WalRecord.MaxPositions
            ? ApiError.InvalidArgument($"the record batch has {batch.Count} records, but must have 1 to {WalRecord.MaxPositions}") with
            {
                Limit = batch.Count > 0 ? Caps.BatchRecords : null,
            }
        : batch.Rejection;

    private Prepared<WriteAnswer> PrepareMessages(AppendRequest request, long? txnId, Moment now)
    {
        ArgumentNullException.ThrowIfNull(request);
        var tick = NextTick(now);

        // A repeat first: it was accepted once, whatever the channel has become since.
        if (request.Producer is { } producer && _producers.FindRepeat(producer) is { } first)
        {
            return Repeat(first, first.LastLsn);
        }

        var error = CheckMessages(request) ?? _gate.CheckLocal() ?? (txnId is { } id ? _transactions.CheckInFlight(id, tick) : null);
        if (error is not null)
        {
            return Refuse<WriteAnswer>(error);
        }

        // An id alone stamps nothing: in the log it would be a write with sequence 0.
        var stamp = request.Producer is { Sequence: not null } whole ? whole : null;
        var records = new WalRecord[request.Messages.Count];
        for (var i = 0; i < records.Length; i++)
        {
            var message = request.Messages[i];
            records[i] = new WalRecord
            {
                Type = txnId is null ? WalRecordType.Message : WalRecordType.TxnBody,
                TimeTick = tick + i,
                TxnId = txnId ?? 0,
                Digest = i == 0 ? stamp?.Digest ?? 0 : 0,
                VChannel = message.VChannel,
                Key = message.Key,
                Payload = message.Payload.GetValueOrDefault(),
                ProducerId = stamp?.Id,
                ProducerSequence = stamp?.Sequence ?? 0,
            };
        }

        return Append(new WriteAnswer(LastLsn + 1, LastLsn + records.Length, records[^1].TimeTick), records);
    }

    private Prepared<WriteAnswer> PrepareEnd(long txnId, TransactionState end, Moment now)
    {
        var tick = NextTick(now);
        if (_transactions.FindEnded(txnId) is { ByConfiguration: false } ended && ended.State == end)
        {
            return Repeat(new WriteAnswer(ended.Lsn, ended.Lsn, ended.TimeTick), ended.Lsn);
        }

        if ((_gate.CheckLocal() ?? _transactions.CheckInFlight(txnId, tick)) is { } error)
        {
            return Refuse<WriteAnswer>(error);
        }

        var record = new WalRecord
        {
            Type = end == TransactionState.Committed ? WalRecordType.TxnCommit : WalRecordType.TxnRollback,
            TimeTick = tick,
            TxnId = txnId,
            TxnBeginLsn = _transactions.TryGetOpen(txnId, out var session) ? session.BeginLsn : 0,
        };
        return Append(new WriteAnswer(LastLsn + 1, LastLsn + 1, tick), [record]);
    }

    private ApiError? CheckMessages(AppendRequest request)
    {
        if (request.Messages is not { Count: > 0 } messages)
        {
            return ApiError.InvalidArgument("messages cannot be empty");
        }

        if (messages.Count > _limits.MaxMessages)
        {
            return (Caps.MessagesPerAppend with { Max = _limits.MaxMessages }).Exceeded(
                ApiErrorCode.InvalidArgument, $"messages: at most {_limits.MaxMessages} in one request, got {messages.Count}");
        }

        for (var i = 0; i < messages.Count; i++)
        {
            if (CheckMessage(messages[i], i) is { } error)
            {
                return error;
            }
        }

        return request.Producer is { } stamp ? _producers.CheckNext(stamp) : null;
    }

    private ApiError? CheckMessage(MessageBody? message, int index)
    {
        if (message?.Payload is not { } payload)
        {
            return ApiError.InvalidArgument($"messages[{index}]: payload is missing");
        }

        if (payload.Length > _limits.MaxPayloadBytes)
        {
            return (Caps.MessageBytes with { Max = _limits.MaxPayloadBytes }).Exceeded(
                ApiErrorCode.PayloadTooLarge,
                $"messages[{index}]: payload is {payload.Length} bytes, the limit is {_limits.MaxPayloadBytes}");
        }

        if (message.Key?.Length > _limits.MaxKeyLength)
        {
            return (Caps.MessageKeyLength with { Max = _limits.MaxKeyLength }).Exceeded(
                ApiErrorCode.InvalidArgument,
                $"messages[{index}]: key has {message.Key.Length} characters, the limit is {_limits.MaxKeyLength}");
        }

        if (message.VChannel is null)
        {
            return null;
        }

        if (CheckVChannel(message.VChannel) is { } error)
        {
            return error;
        }

        return VChannels.IsControl(message.VChannel)
            ? ApiError.InvalidArgument($"messages[{index}]: the control vchannel accepts only broadcasts")
            : null;
    }

    private ApiError? CheckVChannel(string? vchannel) =>
        VChannels.IsValid(vchannel) && string.Equals(VChannels.ChannelOf(vchannel!), Channel, StringComparison.Ordinal)
            ? null
            : ApiError.InvalidArgument(
                $"vchannel {vchannel} does not belong to channel {Channel}: it must be the channel's name, or {Channel}_v and a suffix");
}
