using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <content>Groups whose members may move to a promoted secondary, or have come from its primary.</content>
public sealed partial class GroupCoordination
{
    /// <summary>Seconds since then fit a generation until 2088.</summary>
    private static readonly DateTimeOffset GenerationZero = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private int _lowestGeneration;

    /// <summary>Set if the members were mirrored: how long a new member waits for one that has not been heard.</summary>
    private TimeSpan? _firstSession;

    /// <summary>The lowest generation or epoch that <see cref="RequireGenerationSince"/> accepts.</summary>
    public static int GenerationAt(DateTimeOffset time) => (int)(time - GenerationZero).TotalSeconds;

    /// <summary>
    /// Rebalances the group unless it has done so for <paramref name="time"/>. A secondary that has only an earlier generation then
    /// rejects its members, and they rewind. The generation jumps to the time in seconds. So the secondary's own rebalances do not reach
    /// it, and the next coordinator sees from the stored generation whether the rebalance was completed.
    /// </summary>
    /// <returns>Whether a rebalance has begun.</returns>
    public bool RequireGenerationSince(DateTimeOffset time, TimeSpan now)
    {
        _lowestGeneration = GenerationAt(time);
        var begins = Generation < _lowestGeneration && State is GroupState.Stable or GroupState.CompletingRebalance;
        if (begins)
        {
            Prepare(now);
        }

        return begins;
    }

    // A client whose session ran out during the outage rejoins under a new id, and would wait a whole session for its former self.
    // Until that happens a silent member may just be slow to find this cluster.
    private void ShortenFirstSessions(TimeSpan now)
    {
        foreach (var member in _members.Values.Where(m => m.IsRestored))
        {
            if (now + _firstSession is { } end && end < member.SessionEnds)
            {
                member.SessionEnds = end;
            }
        }
    }

    /// <summary>
    /// Whether an unknown id may be newer than the stored one of its instance. Fencing it would end the only process that runs. An id that
    /// is given out in a rebalance is stored only with the assignment, and a secondary may lack any.
    /// </summary>
    private bool MayHaveReplaced(Member stored, int? generation) =>
        generation > Generation || (stored.IsRestored && (generation is null || _firstSession is not null));
}
