namespace Baton.Storage.Wal.Writers;

/// <summary>
/// A token bucket: one write for each interval, of which a few can be saved up. So the steps of a lone transaction, topic creation or
/// promotion do not wait, and a steady load makes no more calls than under a strict pace.
/// </summary>
internal sealed class WritePacer(TimeSpan interval, TimeProvider time)
{
    public const int Burst = 5;

    private readonly long _began = time.GetTimestamp();
    private TimeSpan _fullAt;

    /// <summary>Until the next write may begin; not positive if it may now.</summary>
    public TimeSpan Wait => _fullAt - ((Burst - 1) * interval) - time.GetElapsedTime(_began);

    /// <summary>A write begins. A full batch does not wait, and leaves no debt.</summary>
    public void Take()
    {
        var now = time.GetElapsedTime(_began);
        var fullAt = (_fullAt > now ? _fullAt : now) + interval;

        // The extra half is for timers that fire a little early.
        var latest = now + ((Burst + 0.5) * interval);
        _fullAt = fullAt < latest ? fullAt : latest;
    }
}
