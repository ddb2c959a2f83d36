namespace Baton.Core.Runtime;

/// <summary>Delays that double from <paramref name="FirstMs"/> to <paramref name="MaxMs"/>.</summary>
/// <param name="FirstMs">The delay before the first retry, without jitter.</param>
/// <param name="MaxMs">No delay is longer.</param>
/// <param name="Jitter">The largest fraction that jitter takes off a delay, from 0 to 1.</param>
public sealed record ExponentialBackoff(double FirstMs, double MaxMs, double Jitter = 0.5)
{
    // More than any setting needs, and few enough to stay finite.
    private const int MaxDoublings = 62;

    /// <summary>The delay without jitter before retry number <paramref name="retry"/>, counted from 0. Orchestrators replay it.</summary>
    public TimeSpan Step(int retry) =>
        TimeSpan.FromMilliseconds(Math.Min(Math.ScaleB(FirstMs, Math.Clamp(retry, 0, MaxDoublings)), MaxMs));

    /// <summary>
    /// The delay before retry number <paramref name="retry"/>, counted from 0. Jitter applies at the maximum too, so that processes that
    /// failed together do not retry together, however long the outage.
    /// </summary>
    public TimeSpan Delay(int retry, Random random) => Step(retry) * (1 - (Jitter * random.NextDouble()));
}
