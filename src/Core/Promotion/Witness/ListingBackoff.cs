using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;

namespace Baton.Core.Promotion.Witness;

/// <summary>
/// How long a secondary must have kept up before a primary that is alone waits for it again. Any load that keeps a
/// <see cref="TimeoutStreak"/> going also keeps it out. A load that comes in bursts does not, so the time doubles when a listing fails
/// soon. It affects only when the primary tries, and a new metadata leader begins anew.
/// </summary>
public sealed class ListingBackoff
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(40);

    /// <summary>A listing that ends sooner has failed.</summary>
    private static readonly TimeSpan HoldsAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private TimeSpan _quiet = TimeoutStreak.EndsAfter;
    private TimeSpan? _rejoinedAt;
    private bool _isAlone;

    /// <summary>Notes the primary's phase, and returns whether the secondary's speed lets it take the next step.</summary>
    /// <param name="phase">The phase.</param>
    /// <param name="timeoutAgeMs">See <see cref="MirrorLink.TimeoutAgeMs"/>.</param>
    /// <param name="now">The time.</param>
    public bool Allows(WitnessPhase phase, long? timeoutAgeMs, TimeSpan now)
    {
        lock (_gate)
        {
            var isAlone = phase == WitnessPhase.Alone;
            if (isAlone && !_isAlone)
            {
                var doubled = 2 * _quiet < Longest ? 2 * _quiet : Longest;
                _quiet = now - _rejoinedAt < HoldsAfter ? doubled : TimeoutStreak.EndsAfter;
            }
            else if (!isAlone && _isAlone)
            {
                _rejoinedAt = now;
            }

            _isAlone = isAlone;
            return !(isAlone && timeoutAgeMs < _quiet.TotalMilliseconds);
        }
    }
}
