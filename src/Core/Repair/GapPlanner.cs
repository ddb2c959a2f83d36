using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;

namespace Baton.Core.Repair;

/// <summary>Follows what is left of a log, and makes the records that take the place of its lost ranges.</summary>
/// <remarks>
/// A Kafka transaction outlasts a gap if the log shows that it goes on behind it. Otherwise its marker may be among the lost records, and
/// readers would wait for it for ever. So the gap aborts it, unless the coordinator knows better: see <see cref="Consult"/>. An HTTP
/// transaction is whole or absent, so a gap always aborts it.
/// </remarks>
/// <param name="state">The newest stored state of the channel.</param>
public sealed class GapPlanner(ChannelMachine state)
{
    private readonly Dictionary<long, TransactionSession> _open = [];
    private readonly List<Loss> _losses = [];
    private long _tick;
    private long? _readLsn;

    /// <summary>Whether any range is lost.</summary>
    public bool HasLosses => _losses.Count > 0;

    /// <summary>The transactions that the gaps abort, as far as their records can be read.</summary>
    public IReadOnlyList<LsnRange> Aborted =>
        [.. _losses.SelectMany(l => l.Aborted.Values).Select(t => new LsnRange(t.BeginLsn, t.LastLsn)).Distinct()];

    /// <summary>The readable parts of a transaction that outlasts gaps.</summary>
    public IEnumerable<LsnRange> PartsOf(long txnId) =>
        _losses.SelectMany(l => l.Outlasting).Where(t => t.TxnId == txnId).Select(t => new LsnRange(t.FirstLsn, t.LastLsn)).Distinct();

    /// <summary>The batches for each lost range, of one record each. Ask when the whole log has been added.</summary>
    public IReadOnlyDictionary<LsnRange, IReadOnlyList<WalBatch>> Replacements() =>
        _losses.DistinctBy(l => l.Range).ToDictionary(l => l.Range, Replace);

    /// <summary>Takes what the coordinator knows, and returns the transactions that it must abort before the log is rewritten.</summary>
    /// <remarks>
    /// <code>
    /// at the coordinator       open across a loss in this log         the coordinator
    /// ongoing                  stays open: it has no marker yet       aborts it, if it may have records in a loss
    /// committed                gets a commit marker behind the gap    goes on as before
    /// aborted, or forgotten    is aborted by the gap                  goes on as before
    /// </code>
    /// A secondary's metadata may lag, and it coordinates nothing. So it relies only on the commits that it has.
    /// </remarks>
    /// <param name="metadata">Not older than the log that was added. Then no other transaction can have a lost record.</param>
    public IReadOnlyList<KafkaTransaction> Consult(MetadataState metadata)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        List<KafkaTransaction> coordinated = metadata.Mirror is { IsCopy: true } ? [] : [.. metadata.Transactions.ById.Values];
        var partition = metadata.FindPartition(state.Channel) is var (topic, index) ? new PartitionKey(topic.Name, index) : default;
        var incomplete = coordinated.FindAll(t => t.Phase == TransactionPhase.Ongoing && MayLackRecords(t, partition));
        var awaitedIds = coordinated
            .Where(t => t.Phase is TransactionPhase.Ongoing or TransactionPhase.Committing)
            .Select(t => t.TxnId)
            .ToHashSet();
        for (var i = 0; i < _losses.Count; i++)
        {
            // A state behind the loss has had the marker of each transaction that it does not list as open.
            Keep(i, metadata.Transactions, _losses[i].Range.LastLsn > state.LastLsn ? awaitedIds : []);
        }

        return incomplete;
    }

    /// <summary>The next range is lost.</summary>
    public void Add(LsnRange lost, IEnumerable<EpochStart> epochs)
    {
        var loss = new Loss(
            lost,
            [.. epochs.Where(e => e.Lsn <= lost.LastLsn)],
            _open.Where(t => t.Value.BeginLsn < lost.FirstLsn && !t.Value.IsExpiredAt(_tick)).ToDictionary())
        {
            TickBefore = _readLsn == lost.FirstLsn - 1 ? _tick : null,
        };
        _losses.Add(loss);
        foreach (var open in state.OpenKafkaTransactions)
        {
            GoesOn(open.TxnId, state.LastLsn + 1);
        }
    }

    /// <summary>The next record can be read.</summary>
    public void Add(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        _tick = record.TimeTick;
        _readLsn = lsn;
        for (var i = _losses.Count - 1; i >= 0 && _losses[i].Tick is null; i--)
        {
            _losses[i].Tick = record.Type == WalRecordType.Gap ? _tick : _tick - record.Positions;
        }

        switch (record.Type)
        {
            case WalRecordType.KafkaBatch or WalRecordType.TxnBegin or WalRecordType.TxnBody when record.TxnId != 0:
                var session = _open.GetValueOrDefault(record.TxnId)
                    ?? new(record.TxnId, lsn - record.Positions + 1, record.KeepaliveMs, _tick, record.Source is not null)
                    {
                        ProducerId = ProducerKey.Of(record.ProducerId ?? "").KafkaId,
                    };
                _open[record.TxnId] = session with { LastLsn = lsn, LastTimeTick = _tick };
                GoesOn(record.TxnId, lsn);
                break;
            case WalRecordType.TxnCommit or WalRecordType.TxnRollback:
                GoesOn(record.TxnId, lsn);
                if (_open.Remove(record.TxnId, out var ended) && ended.ProducerId is null && record.Type == WalRecordType.TxnCommit)
                {
                    _losses.FindAll(l => l.Range.LastLsn >= record.TxnBeginLsn).ForEach(l => l.Aborted[ended.TxnId] = ended);
                }

                break;
            case WalRecordType.Gap:
                var outlasting = LogGap.Of(record).Open?.Select(t => t.TxnId).ToList() ?? [];
                outlasting.ForEach(txnId => GoesOn(txnId, lsn));
                _open.Keys.Except(outlasting).ToList().ForEach(txnId => _open.Remove(txnId));
                break;
            default:
                break;
        }
    }

    private void GoesOn(long txnId, long atLsn)
    {
        foreach (var loss in _losses)
        {
            if (loss.Range.LastLsn < atLsn && loss.Aborted.GetValueOrDefault(txnId) is { ProducerId: not null } session)
            {
                loss.Spare(session);
            }
        }
    }

    // A state behind a loss tells where an ongoing transaction has records. Otherwise the log may not even show that it had any.
    private bool MayLackRecords(KafkaTransaction ongoing, PartitionKey partition)
    {
        var stored = state.OpenKafkaTransactions.FirstOrDefault(t => t.TxnId == ongoing.TxnId);
        var includesPartition = ongoing.Partitions.Any(p => p.Key == partition);
        return _losses.Exists(loss => loss.Aborted.ContainsKey(ongoing.TxnId)
            || (includesPartition && loss.Range.LastLsn > state.LastLsn)
            || (stored?.FirstLsn <= loss.Range.LastLsn && stored.LastLsn >= loss.Range.FirstLsn));
    }

    /// <summary>Spares the transactions of a loss that are committed, and those whose marker the coordinator is yet to write.</summary>
    private void Keep(int index, CoordinatorState coordinator, HashSet<long> awaitedIds)
    {
        var loss = _losses[index];
        var candidates = loss.Aborted.Values
            .Where(t => t.ProducerId is not null && !_losses.Take(index).Any(earlier => earlier.Aborted.ContainsKey(t.TxnId)))
            .ToList();
        candidates.FindAll(t => awaitedIds.Contains(t.TxnId)).ForEach(loss.Spare);

        // The coordinator does not repeat a marker that was acknowledged, so an awaited commit gets one too, as far as there is room.
        var commits = candidates.Where(t => coordinator.HasCommitted(t.TxnId)).OrderBy(t => awaitedIds.Contains(t.TxnId)).ToList();
        var markersSuffice = loss.CanDoWithoutGap && loss.Aborted.Count <= loss.Length && loss.Aborted.Values.All(commits.Contains);
        var room = markersSuffice ? loss.Length : loss.Length - 1;
        foreach (var commit in commits.Take((int)Math.Min(room, commits.Count)))
        {
            loss.Spare(commit);
            loss.Commits.Add(commit);
            _losses.Skip(index + 1).ToList().ForEach(later => later.Aborted.Remove(commit.TxnId));
        }
    }

    // The markers take the last LSNs and ticks. A gap is exempt from rising ticks.
    private IReadOnlyList<WalBatch> Replace(Loss loss)
    {
        var afterLsn = loss.Range.FirstLsn - 1;
        var lsn = loss.Range.LastLsn - loss.Commits.Count;
        var tick = (loss.Tick ?? Math.Max(_tick + loss.Commits.Count, state.LastTimeTick)) - loss.Commits.Count;
        var gap = new LogGap(afterLsn, loss.Epochs) { Open = loss.Outlasting.Count > 0 ? loss.Outlasting : null };
        List<WalBatch> batches = lsn > afterLsn ? [new WalBatch(loss.Range.FirstLsn, [gap.ToRecord(afterLsn, lsn, tick)])] : [];
        foreach (var commit in loss.Commits)
        {
            lsn++;
            tick++;
            var marker = new TransactionMarker(commit.TxnId, commit.ProducerId!.Value, Commit: true);
            batches.Add(new WalBatch(lsn, [marker.ToRecord(tick, commit.BeginLsn)]));
        }

        return batches;
    }

    private sealed record Loss(LsnRange Range, IReadOnlyList<EpochStart> Epochs, Dictionary<long, TransactionSession> Aborted)
    {
        public List<OpenTransaction> Outlasting { get; } = [];

        /// <summary>The outlasting transactions that get a commit marker.</summary>
        public List<TransactionSession> Commits { get; } = [];

        public long Length => Range.LastLsn - Range.FirstLsn + 1;

        /// <summary>The tick of the record before it; null if that is lost too.</summary>
        public long? TickBefore { get; init; }

        /// <summary>Whether markers alone would have rising ticks.</summary>
        public bool CanDoWithoutGap => TickBefore + Length <= (Tick ?? long.MaxValue);

        /// <summary>The highest tick that the next record can follow; null until there is one.</summary>
        public long? Tick { get; set; }

        /// <summary>Lets a Kafka transaction outlast the gap.</summary>
        public void Spare(TransactionSession session)
        {
            if (Aborted.Remove(session.TxnId))
            {
                Outlasting.Add(new OpenTransaction(session.TxnId, session.ProducerId!.Value, session.BeginLsn, session.LastLsn));
            }
        }
    }
}
