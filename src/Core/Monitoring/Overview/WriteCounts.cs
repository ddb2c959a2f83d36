namespace Baton.Core.Monitoring.Overview;

/// <summary>
/// The messages and bytes that one leader has written to a partition in each step of the last minutes. Steps are numbered from the Unix
/// epoch, so that the counts of several nodes add up. Nothing runs between writes. Not thread-safe.
/// </summary>
public sealed class WriteCounts
{
    /// <summary>The length of a step.</summary>
    public const int StepMs = 5_000;

    /// <summary>Steps in a history.</summary>
    public const int Steps = 60;

    /// <summary>Also the step that is running, and one for a reader whose clock is behind.</summary>
    private const int Slots = Steps + 2;

    private readonly (long Messages, long Bytes)[] _slots = new (long, long)[Slots];
    private long _lastStep;

    /// <summary>The step that is running at <paramref name="time"/>.</summary>
    public static long StepAt(DateTimeOffset time) => time.ToUnixTimeMilliseconds() / StepMs;

    /// <summary>When a step begins.</summary>
    public static DateTimeOffset StartOf(long step) => DateTimeOffset.FromUnixTimeMilliseconds(step * StepMs);

    /// <summary>Counts a write.</summary>
    public void Add(long step, long messages, long bytes)
    {
        // The clock may also have been set back. The steps that it then repeats start anew.
        var (low, high) = (Math.Min(step, _lastStep), Math.Max(step, _lastStep));
        for (var stale = Math.Max(low, high - Slots) + 1; stale <= high; stale++)
        {
            _slots[stale % Slots] = default;
        }

        _lastStep = step;
        _slots[step % Slots].Messages += messages;
        _slots[step % Slots].Bytes += bytes;
    }

    /// <summary>Adds the counts of the steps from <paramref name="firstStep"/> on to the sums, which have one entry for each.</summary>
    public void AddTo(long firstStep, Span<long> messages, Span<long> bytes)
    {
        for (var i = 0; i < messages.Length; i++)
        {
            var step = firstStep + i;
            if (step >= 0 && step <= _lastStep && step > _lastStep - Slots)
            {
                messages[i] += _slots[step % Slots].Messages;
                bytes[i] += _slots[step % Slots].Bytes;
            }
        }
    }
}
