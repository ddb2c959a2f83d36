using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Repair;

/// <summary>Rebuilds the metadata from an earlier state and the records that are still readable.</summary>
/// <remarks>
/// Clients may have acted on any lost command, so the result must not contradict one.
/// <code>
/// a lost command may have            so the result
/// created, grown or deleted a topic  follows the cluster state: see LostTopics
/// used its LSN as a topic's id       continues SkippedLsns later. Nodes and secondaries then load it whole
/// issued a producer id               has a time tick above every lost one
/// raised a producer's epoch          gives each transactional id a new producer id, as a forced promotion does
/// added to a transaction             has no undecided one, so partitions abort them
/// changed a group's members          has groups without members
/// committed an offset                has the log's start where a group that reads a topic has no offset
/// changed users                      dates them anew, so that gateways drop what they have cached
/// raised a topic's retention         holds the cleanup of all topics, if definitions may be lost
/// </code>
/// <para>
/// A secondary that is ahead of the readable commands stands in for the lost ones: see <see cref="SecondaryMetadata"/>.
/// </para>
/// </remarks>
/// <param name="start">The newest state that is known: a snapshot, a node's memory, or the empty one.</param>
/// <param name="startTick">The time tick of its last record; 0 if that is not known.</param>
/// <param name="cluster">The cluster state, read after the log's last write.</param>
/// <param name="now">The present: at least <see cref="ClockSkew"/> after the log's last write, if the result is to be stored.</param>
public sealed class MetadataRebuild(MetadataState start, long startTick, ClusterState cluster, DateTimeOffset now)
{
    /// <summary>More LSNs than an open segment and the unflushed batches can hold.</summary>
    public const long SkippedLsns = 1L << 29;

    /// <summary>Each node's time is within two seconds of the cluster's.</summary>
    public static readonly TimeSpan ClockSkew = TimeSpan.FromSeconds(4);

    /// <summary>A log that is ahead of the clock moves on by at most a millisecond for each record.</summary>
    private static readonly TimeSpan LostTicksAhead = TimeSpan.FromHours(1);

    private readonly LostTopics _topics = new(start, cluster);
    private readonly List<LsnRange> _lost = [];
    private readonly List<LostPeriod> _periods = [];
    private MetadataState _state = start;
    private long _tick = startTick;
    private string? _takenFrom;

    /// <summary>The lost commands may include one that <see cref="MetadataCommand.ChangesDefinitions"/>.</summary>
    public bool MayLackDefinitions { get; init; }

    /// <summary>The secondary that has the most; null if there is none.</summary>
    public SecondaryMetadata? Secondary { get; init; }

    /// <summary>The next readable record. One that the state has already is ignored.</summary>
    /// <exception cref="UnknownMetadataCommandException">A later version wrote it.</exception>
    public void Add(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (lsn <= _state.LastLsn)
        {
            return;
        }

        LoseThrough(lsn - 1);
        _tick = record.TimeTick;
        if (_periods is [.., { Before: null } open])
        {
            _periods[^1] = open with { Before = TimeTicks.ToInstant(_tick) };
        }

        if (_lost.Count == 0 || record.Type != WalRecordType.Message)
        {
            _state = _state.Apply(lsn, record);
            return;
        }

        var at = TimeTicks.ToInstant(record.TimeTick);
        var command = MetadataCodec.Decode(record.Payload.Span);
        if (command is CommitOffset commit)
        {
            // It fits only if the group's creation was lost.
            _state = _state.ApplyAt(lsn, at, new CreateConsumerGroup(commit.GroupId));
        }

        _state = _topics.Apply(_state, lsn, at, command);
    }

    /// <summary>The result, once all readable records are added.</summary>
    /// <param name="lastLsn">The last LSN that the log is known to have had.</param>
    /// <param name="hasUnknownEnd">It may have had more.</param>
    /// <param name="storedLogs">The channels that have a log in storage.</param>
    public RebuiltMetadata Finish(long lastLsn, bool hasUnknownEnd, IReadOnlyList<string> storedLogs)
    {
        LoseThrough(lastLsn);
        if (_lost.Count == 0 && !hasUnknownEnd)
        {
            return new RebuiltMetadata(_state, _tick);
        }

        LsnRange[] lost = [.. _lost];
        var knownLsn = _state.LastLsn;
        LoseThrough(Math.Max(knownLsn, _topics.HighestId) + SkippedLsns);
        var state = _topics.Finish(_state, storedLogs, now);
        var mayLackDefinitions = MayLackDefinitions || _topics.Found.Count > 0;
        if (mayLackDefinitions)
        {
            state = state.Topics.Values.Aggregate(state, (next, topic) => next.ApplyAt(next.LastLsn, now, CleanupHold.CommandFor(topic)));
        }

        state = state with { Cut = null, Staged = [], UserTable = UserTable.Of(state.UserTable.ToView() with { Lsn = state.LastLsn }) };
        var undecided = state.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Ongoing).ToList();
        var isCopy = state.Mirror is { IsCopy: true };
        var starts = isCopy ? [] : GroupPositions.OfRepair(state, _lost[0].FirstLsn).ToList();
        state = starts.Aggregate(state, (next, commit) => next.ApplyAt(next.LastLsn, now, commit));
        return new RebuiltMetadata(isCopy ? state : WithoutSessions(state, undecided), TickAboveLost())
        {
            Lost = lost,
            Skipped = hasUnknownEnd ? new LsnRange(knownLsn + 1, state.LastLsn) : null,
            Periods = _periods,
            MayLackDefinitions = mayLackDefinitions,
            TakenFrom = _takenFrom,
            Topics = _topics.Found,
            Rewound = [.. starts.Select(commit => state.Groups[commit.GroupId].Name ?? commit.GroupId).Distinct(StringComparer.Ordinal)],
            Aborted = isCopy ? [] : [.. undecided.Select(t => t.TransactionalId)],
        };
    }

    private void LoseThrough(long lsn)
    {
        if (lsn <= _state.LastLsn)
        {
            return;
        }

        DateTimeOffset? lastAt = _tick > 0 ? TimeTicks.ToInstant(_tick) : null;
        if (_periods is not [.., { Before: null }])
        {
            _periods.Add(new LostPeriod(lastAt, Before: null));
        }

        var range = new LsnRange(_state.LastLsn + 1, lsn);
        var ahead = Secondary?.IsAheadOf(_state, lastAt) == true ? Secondary : null;
        _lost.Add(range);
        _state = _topics.Replace(_state, range, lastAt ?? now) with { LastLsn = lsn };
        _state = Secondary?.WithLostCreations(_state, cluster.ClusterId, range.FirstLsn) ?? _state;
        if (ahead is not null)
        {
            _takenFrom = ahead.ClusterId;
            _state = MayLackDefinitions ? ahead.WithDefinitions(_state, cluster.ClusterId, now) : _state;
            _state = ahead.WithProgress(_state, cluster.ClusterId, now);
        }
    }

    private long TickAboveLost()
    {
        var last = TimeTicks.ToInstant(_tick);
        return TimeTicks.FromInstant(last > now ? last + LostTicksAhead : now);
    }

    // A secondary's groups and transactions are replaced by its primary's, or ended by its promotion.
    private MetadataState WithoutSessions(MetadataState state, List<KafkaTransaction> undecided)
    {
        foreach (var command in EpochChange.EndMembers(state))
        {
            state = state.ApplyAt(state.LastLsn, now, command);
        }

        var table = state.Transactions;
        var lastId = TransactionIds.Next(table.LastId, TimeTicks.ToInstant(TickAboveLost()));
        var producers = table.Producers.Values.Select(p => p with { ClusterEpoch = TransactionalProducer.UnknownClusterEpoch });
        table = producers.Aggregate(table, (next, producer) => next.With(producer));
        table = table with { ById = table.ById.RemoveRange(undecided.Select(t => t.TxnId)), LastId = lastId };
        return state with { Transactions = state.IsRecovered() ? table with { KnownId = lastId } : table };
    }
}
