using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Promotion;

/// <summary>
/// A channel's position in its source at a forced promotion. Records up to that position are here; later ones are only in the source. The
/// channel keeps it until it follows a source again, and returns it to its former source, which thereby learns that it was superseded.
/// </summary>
/// <param name="By">The cluster that was promoted.</param>
/// <param name="BroadcastId">The broadcast that forced the promotion.</param>
/// <param name="From">
/// The source's cluster and channel, and the source LSN and time tick of the last replicated record; both 0 if there was none.
/// </param>
public sealed record ReplicateDeparture(string By, long BroadcastId, ReplicateCheckpoint From);

/// <summary>What a former primary knows of the promotion that replaced it.</summary>
/// <param name="By">The cluster that was promoted.</param>
/// <param name="BroadcastId">The broadcast that forced the promotion.</param>
/// <param name="At">When this cluster learnt of it (UTC).</param>
public sealed record Supersession(string By, long BroadcastId, DateTimeOffset At)
{
    /// <summary>Always true: client writes are rejected until an operator attaches or detaches this cluster.</summary>
    public bool RefusesWrites { get; } = true;
}
