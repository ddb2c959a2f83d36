using System.CommandLine;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Coordination.Groups;

/// <summary>Where <c>groups reset</c> moves offsets. The options and rules are those of <c>kafka-consumer-groups.sh</c>.</summary>
/// <param name="Timestamp">As in ListOffsets: Unix milliseconds, or negative for the start or the end.</param>
/// <param name="Offset">Otherwise the offset, before it is limited to the log.</param>
/// <param name="IsShift">The offset is a number of messages from the committed one. Kafka's tool counts offsets.</param>
internal sealed record ResetTarget(long? Timestamp, long Offset = 0, bool IsShift = false)
{
    private static readonly Option<bool> ToEarliest = new("--to-earliest") { Description = "To the oldest message that is retained." };

    private static readonly Option<bool> ToLatest = new("--to-latest") { Description = "To the end, which skips all messages." };

    private static readonly Option<string?> ToDateTime = new("--to-datetime")
    {
        Description = $"To the first message from this time on, {TimeText.Examples}",
        HelpName = "time",
    };

    private static readonly Option<string?> ByDuration =
        new("--by-duration") { Description = "The same for a time this long ago, such as 2h or 7d.", HelpName = "duration" };

    private static readonly Option<long?> ToOffset = new("--to-offset") { Description = "To this offset.", HelpName = "n" };

    private static readonly Option<long?> ShiftBy =
        new("--shift-by") { Description = "Forward by this many messages, or back if it is negative.", HelpName = "n" };

    private static readonly Option<string?> AsOfTime = new("--as-of")
    {
        Description = $"To what the group had committed at this time, even if it was deleted since. Give a time {TimeText.Examples}",
        HelpName = "time",
    };

    /// <summary>The options, of which exactly one must be given.</summary>
    public static IReadOnlyList<Option> Options { get; } = [ToEarliest, ToLatest, ToDateTime, ByDuration, ToOffset, ShiftBy, AsOfTime];

    /// <summary>Set if the target is what the group had committed then: see <see cref="PastGroup"/>.</summary>
    public DateTimeOffset? AsOf { get; private init; }

    /// <exception cref="CannotLookException">There is no target, more than one, or an invalid one.</exception>
    public static ResetTarget Of(ParseResult parsed)
    {
        ResetTarget?[] targets =
        [
            parsed.GetValue(ToEarliest) ? new(ChannelTime.Earliest) : null,
            parsed.GetValue(ToLatest) ? new(ChannelTime.Latest) : null,
            parsed.GetValue(ToDateTime) is { } time ? At(TimeText.Parse(ToDateTime.Name, time).ToUnixTimeMilliseconds()) : null,
            parsed.GetValue(ByDuration) is { } duration ? Before(duration) : null,
            parsed.GetValue(ToOffset) is { } offset ? new(null, offset) : null,
            parsed.GetValue(ShiftBy) is { } shift ? new(null, shift, IsShift: true) : null,
            parsed.GetValue(AsOfTime) is { } past ? new(Timestamp: null) { AsOf = TimeText.Parse(AsOfTime.Name, past) } : null,
        ];
        return targets.OfType<ResetTarget>().ToList() is [var target]
            ? target
            : throw new CannotLookException("A reset needs exactly one target.", $"Give {string.Join(", ", Options.Select(o => o.Name))}.");
    }

    /// <summary>The new offset in one partition, with a note if it is not the wanted one.</summary>
    /// <param name="shifted">For a shift, what <see cref="OffsetShift"/> has found.</param>
    /// <param name="start">The first offset that is retained.</param>
    /// <param name="end">The offset after the last message.</param>
    /// <param name="atTime">The offset of the first message from <see cref="Timestamp"/> on; negative if there is none.</param>
    public (long Offset, string? Note) Resolve((long Offset, string? Note)? shifted, long start, long end, long? atTime)
    {
        if (Timestamp < 0)
        {
            return (Timestamp == ChannelTime.Earliest ? start : end, null);
        }

        if (atTime is { } found)
        {
            return found >= 0 ? (found, null) : (end, "no message from that time on");
        }

        var (wanted, note) = shifted ?? (Offset, null);
        return Limit(wanted, start, end, note);
    }

    /// <summary>The wanted offset with its note, or the nearest one in the log.</summary>
    public static (long Offset, string? Note) Limit(long wanted, long start, long end, string? note = null)
    {
        if (wanted < start)
        {
            return (start, "raised to the earliest offset");
        }

        return wanted > end ? (end, "lowered to the end") : (wanted, note);
    }

    private static ResetTarget At(long unixMs) => new(Math.Max(0, unixMs));

    private static ResetTarget Before(string duration)
    {
        var target = DurationText.TryParse(duration, null, out var ms, out var fix)
            ? At(Machine.Time.GetUtcNow().ToUnixTimeMilliseconds() - ms)
            : throw Invalid(ByDuration, duration, fix);
        var at = DateTimeOffset.FromUnixTimeMilliseconds(target.Timestamp!.Value);
        TimeText.Say(ByDuration.Name, duration, at, TimeText.RepeatHint(ToDateTime.Name, at));
        return target;
    }

    private static CannotLookException Invalid(Option option, string text, string fix) =>
        new(SettingText.Line(option.Name, text, fix), "See --help.");
}
