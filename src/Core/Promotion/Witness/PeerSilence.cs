namespace Baton.Core.Promotion.Witness;

/// <summary>
/// Decides from periodic samples when a node reports the other cluster as lost. It affects only how soon a cluster asks the witness, never
/// who may acknowledge. Silence grows by at most <see cref="MaxStep"/> per sample, so a pause of this process is no outage.
/// Not thread-safe.
/// </summary>
public sealed class PeerSilence
{
    /// <summary>Between two samples.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>How much longer a secondary waits for a primary whose nodes respond but do not serve it, as with slow storage.</summary>
    public static readonly TimeSpan DegradedGrace = TimeSpan.FromMinutes(2);

    /// <summary>A shorter silence is normal: an idle secondary fetches the metadata once a second.</summary>
    public static readonly TimeSpan HealthyWithin = TimeSpan.FromSeconds(2.5);

    private static readonly TimeSpan MaxStep = 2 * Interval;

    /// <summary>Half of the time for which a gateway holds a Kafka batch by default, so that producers get no error.</summary>
    private static readonly TimeSpan MaxPrimaryDelay = TimeSpan.FromSeconds(10);

    /// <summary>The silence that this process has observed.</summary>
    public TimeSpan Observed { get; private set; }

    /// <summary>How long a primary waits for its secondary. It is well below the delay, so the primary wins when the link is cut.</summary>
    public static TimeSpan PrimaryDelay(long delayMs) => Min(TimeSpan.FromMilliseconds(delayMs / 3), MaxPrimaryDelay);

    /// <summary>Takes a sample, and returns <see cref="Observed"/>.</summary>
    /// <param name="age">How long ago the other cluster was last heard; null if it never was.</param>
    /// <param name="elapsed">The time since the previous sample.</param>
    public TimeSpan Sample(TimeSpan? age, TimeSpan elapsed) => Observed = Min(age ?? TimeSpan.MaxValue, Observed + Min(elapsed, MaxStep));

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
