using Baton.Core.Pairs.Status;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Protection;

/// <summary>What a secondary's channel has heard of its primary. Kept in memory only, so a new leader says that it does not know.</summary>
internal sealed class CopyProgress(TimeProvider time)
{
    private readonly Signal _matched = new();
    private volatile Known _known = new(null, 0, null, 0, null);
    private volatile CutPosition? _cut;
    private long _matchedEpoch = -1;

    /// <summary>The cluster's epoch in which the log was last found to have nothing that the primary lacks; -1 if it never was.</summary>
    public long MatchedEpoch => Volatile.Read(ref _matchedEpoch);

    /// <summary>Completes when <see cref="MatchedEpoch"/> changes. Take it first.</summary>
    public Task MatchChanged => _matched.Moved;

    /// <summary>When it last had everything that the primary had.</summary>
    public DateTimeOffset? CompleteAt => _known.CompleteAt;

    /// <summary>When a response of the primary was last durable here, as a timestamp.</summary>
    public long HeardAt => _known.HeardAt;

    /// <summary>LSNs that the primary had beyond it when it last responded.</summary>
    public long Behind => _known.Behind;

    /// <summary>The primary responded to a request sent at <paramref name="askedAt"/>, and all that it sent is durable here.</summary>
    public void Heard(string primary, DateTimeOffset askedAt, long behind) => _known = new Known(
        primary, time.GetTimestamp(), behind == 0 ? askedAt : _known.Primary == primary ? _known.CompleteAt : null, behind, null);

    /// <summary>The metadata has a partial cut of <paramref name="at"/>. It is current, but not equal to the primary's.</summary>
    public void HeardPartialCut(string primary, DateTimeOffset at) => _known = new Known(primary, time.GetTimestamp(), at, Behind: 1, null);

    /// <summary>The metadata has the cut that <paramref name="primary"/> has taken at its LSN <paramref name="lsn"/>.</summary>
    public void NoteCut(string primary, long lsn) => _cut = new CutPosition(primary, lsn);

    /// <summary>The LSN at which <paramref name="primary"/> has taken the metadata's last cut; null if that is not known.</summary>
    public long? CutLsnAt(string primary) => _cut is { } cut && cut.Primary == primary ? cut.Lsn : null;

    /// <summary>The primary of <paramref name="epoch"/> has found the log equal to its own, or has continued it.</summary>
    public void Matched(long epoch)
    {
        if (Interlocked.Exchange(ref _matchedEpoch, epoch) != epoch)
        {
            _matched.Pulse();
        }
    }

    /// <summary>A request failed.</summary>
    public void Failed(string problem) => _known = _known with { Problem = problem };

    /// <summary>Whether the log has been compared with that of <paramref name="primary"/> and continues it.</summary>
    public bool Follows(string primary) => _known.Primary == primary;

    /// <summary>How long ago <paramref name="primary"/> last served the log; null if the log does not follow it.</summary>
    public TimeSpan? ServedAgo(string primary) => Follows(primary) ? time.GetElapsedTime(HeardAt) : null;

    /// <summary>The link to <paramref name="primary"/>.</summary>
    public ChannelLink LinkTo(string primary)
    {
        var known = _known;
        var isAway = known.Primary != primary || time.GetElapsedTime(known.HeardAt) > SecondaryProgress.AwayAfter;
        var problem = known.Problem ?? (isAway ? $"no response in the last {SecondaryProgress.AwayAfter.TotalSeconds} s" : null);
        if (problem is null && known is { Behind: > 0, CompleteAt: null })
        {
            problem = "its first copy is still being made";
        }

        var lag = (problem is null && known.Behind == 0) || known.CompleteAt is not { } at ? TimeSpan.Zero : time.GetUtcNow() - at;
        return new ChannelLink(primary, problem is null && known.Behind == 0, (long)lag.TotalMilliseconds, problem);
    }

    private sealed record CutPosition(string Primary, long Lsn);

    private sealed record Known(string? Primary, long HeardAt, DateTimeOffset? CompleteAt, long Behind, string? Problem);
}
