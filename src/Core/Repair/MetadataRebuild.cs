using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Time;
using Baton.Core.Transactions;
using Baton.Core.Wal;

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
/// </code>
/// <para>
/// A topic's time of creation is part of its identity in a pair, so a secondary copies a topic again whose creation was lost.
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
    private MetadataState _state = start;
    private long _tick = startTick;
    private DateTimeOffset? _lostAfter;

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
        state = state with { Cut = null, Staged = [], UserTable = UserTable.Of(state.UserTable.ToView() with { Lsn = state.LastLsn }) };
        var undecided = state.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Ongoing).ToList();
        var isCopy = state.Mirror is { IsCopy: true };
        var starts = isCopy ? [] : GroupPositions.OfRepair(state, _lost[0].FirstLsn).ToList();
        state = starts.Aggregate(state, (next, commit) => next.ApplyAt(next.LastLsn, now, commit));
        return new RebuiltMetadata(isCopy ? state : WithoutSessions(state, undecided), TickAboveLost())
        {
            Lost = lost,
            Skipped = hasUnknownEnd ? new LsnRange(knownLsn + 1, state.LastLsn) : null,
            LostAfter = _lostAfter,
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
        if (_lost.Count == 0)
        {
            _lostAfter = lastAt;
        }

        var range = new LsnRange(_state.LastLsn + 1, lsn);
        _lost.Add(range);
        _state = _topics.Replace(_state, range, lastAt ?? now) with { LastLsn = lsn };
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
