using System.Text.Json.Serialization;
using Baton.Core.Cluster.Operations;

namespace Baton.Core.Failover;

/// <summary>
/// Nobody is replaced on the word of others until a moment that is known from the beginning. So nothing has to end a pause: it is over
/// when its time is.
/// </summary>
/// <param name="Since">When it began (UTC).</param>
/// <param name="Until">When it is over (UTC): one that was lifted, when that was.</param>
/// <param name="By">Who ordered it, if they said so.</param>
/// <param name="Reason">Why, if they said so.</param>
public sealed record FailoverPause(DateTimeOffset Since, DateTimeOffset Until, string? By = null, string? Reason = null)
{
    /// <summary>No pause is shorter.</summary>
    public static TimeSpan Shortest { get; } = TimeSpan.FromMinutes(1);

    /// <summary>No pause is longer; an order that comes before its end begins another.</summary>
    public static TimeSpan Longest { get; } = TimeSpan.FromDays(7);

    /// <summary>Who lifted it before its time, and why; null where nobody has.</summary>
    public OrderNote? Lifted { get; init; }

    /// <summary>Whether it holds failovers back at <paramref name="now"/>.</summary>
    public bool IsInForceAt(DateTimeOffset now) => now < Until;
}

/// <summary>A failover that a pause holds back, as a mark on its node.</summary>
/// <param name="At">When the node was reported (UTC).</param>
/// <param name="Reason">What was observed.</param>
/// <param name="IsSilent">
/// Its heartbeats have stopped: it is given nothing to lead, and is failed over when the pause is over. Else somebody could not reach it,
/// or it has been heard of again.
/// </param>
public sealed record HeldFailover(
    DateTimeOffset At, string Reason, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsSilent = false);
