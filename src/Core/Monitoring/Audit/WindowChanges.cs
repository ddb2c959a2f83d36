using Baton.Core.Restore;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Audit;

/// <summary>A change of a <see cref="RestoreWindow"/>, in words.</summary>
public static class WindowChanges
{
    /// <summary>What stops being restorable when one window replaces another. Each item continues "This change".</summary>
    public static IEnumerable<string> Losses(this RestoreWindow now, RestoreWindow old, DateTimeOffset at)
    {
        if (now.LengthMs < old.LengthMs)
        {
            yield return $"shortens the restore window from {DurationText.Format(old.LengthMs)} to {DurationText.Format(now.LengthMs)}, "
                + $"so records that were removed before {InWords.Time(at.AddMilliseconds(-now.LengthMs))} cannot be restored";
        }

        if (now.HasEarlierDeadline(old) && now.DeadlineMs is { } ms)
        {
            yield return $"erases replaced values after {DurationText.Format(ms)}, so no time before {InWords.Time(at)} can be restored "
                + $"if a value was replaced before {InWords.Time(at.AddMilliseconds(-ms))}";
        }
    }
}
