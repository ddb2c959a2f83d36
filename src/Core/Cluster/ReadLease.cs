namespace Baton.Core.Cluster;

/// <summary>
/// For how long a leader may reuse a check that nobody has replaced it, because a successor waits longer before its first write. A lease
/// trusts the rates of two nodes' monotonic clocks, and that they keep counting while a process is suspended. It only lets a node respond
/// without writing, so a wrong clock can cause an old end offset, and never a lost write.
/// </summary>
/// <param name="Duration">Counted by the leader, from before it sends the check.</param>
public sealed record ReadLease(TimeSpan Duration)
{
    /// <summary>Against another leader of this cluster. A takeover's own storage calls take about as long as its wait.</summary>
    public static ReadLease OfTerm { get; } = new(TimeSpan.FromMilliseconds(60));

    /// <summary>Against the promotion of a secondary. It outlasts two round trips between distant regions.</summary>
    public static ReadLease OfRole { get; } = new(TimeSpan.FromMilliseconds(800));

    /// <summary>
    /// Counted by the successor, from a moment after which no check can succeed. Its clock may run a quarter faster. Nodes of different
    /// releases rely on each other's waits, so neither lease may change while the previous release runs.
    /// </summary>
    public TimeSpan Wait => Duration * 1.25;
}
