using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Log.Channels;

/// <content>
/// What the channel has of the sources that it follows and followed, so that one which comes back goes on where it stopped, and a target
/// of this cluster is not sent what it has.
/// </content>
public sealed partial record ReplicateGate
{
    /// <summary>Former sources that are remembered, the latest. One that is forgotten and comes back sends everything once more.</summary>
    private const int MaxFormerSources = 8;

    /// <summary>What the channel has of the sources that it followed before, oldest first.</summary>
    public IReadOnlyList<TakenHistory> FormerSources { get; internal init; } = [];

    /// <summary>LSN from which on the channel's log holds only what came from its present source; 0 where that is not known.</summary>
    public long SinceLsn { get; internal init; }

    /// <summary>What the present source had deleted before it could be sent.</summary>
    public IReadOnlyList<LsnRange> Missing { get; internal init; } = [];

    /// <summary>Every source that the channel ever followed is known; not so behind a snapshot of a version that kept less.</summary>
    public bool RemembersAll { get; internal init; } = true;

    /// <summary>What the channel has of every source that it follows or followed, as far as it is known.</summary>
    /// <param name="lastLsn">The last LSN of its own log.</param>
    public IReadOnlyList<TakenHistory> Taken(long lastLsn) =>
        Role == ClusterRole.Secondary && Present(lastLsn) is { } present && (present.Position.HasAny || present.Missing is not null)
            ? [.. FormerSources.Where(f => !f.IsOf(present.ClusterId, present.Channel)), present]
            : FormerSources;

    private TakenHistory? Former(string? cluster, string? channel) =>
        FormerSources.FirstOrDefault(f => f.IsOf(cluster ?? "", channel ?? ""));

    // Where it came back to a source that had followed this cluster in between, it began at zero. Until it is past what it had before, that
    // counts, and it begins at zero each time.
    private TakenHistory? Present(long throughLsn)
    {
        if (Checkpoint is not { } at)
        {
            return null;
        }

        var ahead = Former(at.ClusterId, at.Channel) is { } before && before.TimeTick > at.TimeTick ? before : null;
        var reached = ahead?.Position ?? at.OrNone();
        return new TakenHistory(at.ClusterId, at.Channel, reached.Lsn, reached.TimeTick)
        {
            Missing = Missing.Count > 0 ? Missing : null,
            SinceLsn = SinceLsn,
            ThroughLsn = throughLsn,
            SentBack = ahead?.SentBack == true,
        };
    }

    // What came through the source, from where that had it, is here like what came from there. Not where something is missing: nobody
    // knows whose it was, and twice is better than never.
    private ReplicateGate Marked(SourceMark mark, long lsn)
    {
        var missing = mark.Missing is { } more && !Missing.Any(m => m.FirstLsn <= more.FirstLsn && more.LastLsn <= m.LastLsn)
            ? TakenHistory.With(Missing, more)
            : Missing;
        var through = (missing.Count > 0 ? [] : mark.Taken ?? [])
            .Where(t => t.ClusterId != ClusterId && t.ClusterId != SourceCluster)
            .Where(t => !(Former(t.ClusterId, t.Channel)?.TimeTick >= t.TimeTick))
            .Select(t => t with { ThroughLsn = lsn })
            .ToList();
        return through.Count == 0 && ReferenceEquals(missing, Missing) ? this : this with
        {
            Missing = missing,
            FormerSources = through.Count == 0
                ? FormerSources
                : [.. FormerSources.Where(f => !through.Exists(t => t.IsOf(f.ClusterId, f.Channel)))
                    .Concat(through).TakeLast(MaxFormerSources)],
        };
    }

    private IReadOnlyList<TakenHistory> Remembered(ReplicateGate next, long throughLsn)
    {
        var all = Present(throughLsn) is { } present
            ? [.. FormerSources.Where(f => !f.IsOf(present.ClusterId, present.Channel)).TakeLast(MaxFormerSources - 1), present]
            : FormerSources;
        var targets = ReplicateRoles.TargetsOf(next.Configuration, ClusterId);
        return [.. all.Select(f => targets.Contains(f.ClusterId, StringComparer.Ordinal) ? f with { SentBack = true } : f)];
    }

    private ReplicateGate Following(long sinceLsn)
    {
        var before = Former(SourceCluster, SourceChannel);
        return this with
        {
            Checkpoint = before is { SentBack: false }
                ? before.Position
                : new ReplicateCheckpoint(SourceCluster!, SourceChannel ?? "", 0, 0),
            SinceLsn = sinceLsn,
            Missing = before?.Missing ?? [],
        };
    }
}
