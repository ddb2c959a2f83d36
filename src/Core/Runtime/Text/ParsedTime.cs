namespace Baton.Core.Runtime.Text;

/// <summary>The response of <c>GET /status/time</c>.</summary>
/// <param name="At">The moment.</param>
/// <param name="IsFuture">It is after the gateway's present.</param>
/// <param name="LacksDay">A time of day, which was taken for today's.</param>
/// <param name="LacksZone">It was read at <c>utcOffsetMinutes</c>. On its date, the caller's zone may have another.</param>
public sealed record ParsedTime(DateTimeOffset At, bool IsFuture, bool LacksDay, bool LacksZone);
