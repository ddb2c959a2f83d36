namespace Baton.Core.Runtime.Settings;

/// <summary>What a <see cref="TypedTime"/> does not say.</summary>
/// <param name="Now">The present.</param>
/// <param name="AssumedZone">The zone of a time that names none.</param>
/// <param name="LocalZone">The zone of the person who types.</param>
public sealed record TimeContext(DateTimeOffset Now, TimeZoneInfo AssumedZone, TimeZoneInfo LocalZone)
{
    /// <summary>A date such as <c>12/01/2026</c> begins with its month. Otherwise it is refused as ambiguous.</summary>
    public bool IsMonthFirst { get; init; }

    /// <summary>A zone without daylight saving time.</summary>
    /// <exception cref="ArgumentException">The offset is over 14 hours.</exception>
    public static TimeZoneInfo ZoneAt(TimeSpan offset) => TimeZoneInfo.CreateCustomTimeZone("fixed", offset, null, null);
}
