using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Pairs.Cdc;

/// <summary>
/// Where a sender begins, by what the target says of its own log: behind what it has of this one, else at the first record. What of this
/// log came from the target itself, or from where the target took it too, is left out (<see cref="Target"/>); what has been deleted here
/// is said (<see cref="Deleted"/>). To begin too early is never wrong, since the target knows repeats of its source.
/// </summary>
public sealed class DeliveryStart
{
    private readonly TargetKnowledge? _knowledge;
    private readonly bool _isFollowedUnknown;
    private readonly long _otherwiseLsn;
    private bool _continues;

    /// <summary>Takes the target's answer in.</summary>
    /// <param name="hello">Its answer to a request without records.</param>
    /// <param name="task">The direction.</param>
    /// <param name="clusterId">This cluster.</param>
    /// <param name="here">What this log has of other clusters.</param>
    public DeliveryStart(ReplicateResponse hello, CdcTaskView task, string clusterId, IReadOnlyList<TakenHistory> here)
    {
        ArgumentNullException.ThrowIfNull(hello);
        ArgumentNullException.ThrowIfNull(task);
        (_knowledge, _otherwiseLsn) = (hello.Knowledge, task.StartLsn);
        var taken = _knowledge?.Taken.FirstOrDefault(t => t.IsOf(clusterId, task.Channel));
        Position = taken?.Position ?? hello.Checkpoint;
        Missing = taken?.Missing ?? [];
        Target = new TargetHistory(task.TargetCluster, _knowledge?.HoldsFollowed ?? true, _knowledge?.Taken ?? [], here);
        _isFollowedUnknown = Target.HasOwnLog
            && here.FirstOrDefault(o => o.IsOf(task.TargetCluster, task.TargetChannel)) is { SinceLsn: 0 };
    }

    /// <summary>How far the target says to have this log; null where it says nothing.</summary>
    public ReplicateCheckpoint? Position { get; }

    /// <summary>What it has from elsewhere.</summary>
    public TargetHistory Target { get; }

    /// <summary>What it never got of this log before <see cref="Position"/>.</summary>
    public IReadOnlyList<LsnRange> Missing { get; }

    /// <summary>LSN of the record of this log whose time tick <see cref="FromLsn"/> needs; null where it needs none.</summary>
    /// <param name="lastLsn">The last LSN of this log.</param>
    public long? CompareLsn(long lastLsn) => Position is { HasAny: true } at ? Math.Min(at.Lsn, lastLsn) : null;

    /// <summary>
    /// The first LSN that the target lacks; null where it has more than this log, whose leader then is another by now. LSNs and time ticks
    /// rise together in a log, so that one which was lost and begun anew shows: it has another tick at the target's position, or a later
    /// one before it.
    /// </summary>
    /// <param name="lastLsn">The last LSN of this log.</param>
    /// <param name="tick">Its time tick at <see cref="CompareLsn"/>; null where that has been deleted.</param>
    public long? FromLsn(long lastLsn, long? tick)
    {
        _continues = Position is { HasAny: true } position
            && (tick is null || (position.Lsn > lastLsn ? tick <= position.TimeTick : tick == position.TimeTick));
        if (_continues && Position is { } at)
        {
            return at.Lsn > lastLsn ? null : PassTaken(at.Lsn + 1);
        }

        // Where the target cannot tell what it has, or this log not what of it came from the target, the control plane's word counts.
        return PassTaken(_knowledge is { IsWhole: true } && !_isFollowedUnknown ? 1 : _otherwiseLsn);
    }

    /// <summary>
    /// The stretch from <paramref name="fromLsn"/> on that the target lacks and that is not there any more; null where nothing is missing.
    /// </summary>
    /// <param name="fromLsn">As <see cref="FromLsn"/> gave it.</param>
    /// <param name="firstLsn">Where this log begins now.</param>
    public LsnRange? Deleted(long fromLsn, long firstLsn) =>
        fromLsn < firstLsn ? new LsnRange(fromLsn, Math.Min(firstLsn, Target.NextPassed(fromLsn) ?? firstLsn) - 1) : null;

    /// <summary>
    /// What is said to the target before the first record. What was deleted, so that its log keeps it, and a promotion can tell it when
    /// this cluster is gone; and the end of a transaction of which it has a part, and the rest will not come.
    /// </summary>
    /// <param name="deleted">As <see cref="Deleted"/> gave it.</param>
    /// <param name="firstTick">Time tick of the first retained LSN. For a Kafka batch that is lower than the record's own.</param>
    public IReadOnlyList<ReadMessage> Preamble(LsnRange? deleted, long firstTick)
    {
        var messages = new List<ReadMessage>();
        if (_knowledge?.OpenTxnId is { } open && (deleted is not null || !_continues))
        {
            messages.Add(new ReadMessage(
                Math.Max(1, deleted?.LastLsn ?? 1), firstTick - 1, WalRecordType.TxnRollback, null, null, [], open));
        }

        if (deleted is not null)
        {
            messages.Add(DeliveryOrder.Mark(deleted.LastLsn, firstTick - 1, new SourceMark(deleted)));
        }

        return messages;
    }

    private long PassTaken(long lsn)
    {
        while (Target.PassThrough(lsn) is { } through)
        {
            lsn = through + 1;
        }

        return lsn;
    }
}
