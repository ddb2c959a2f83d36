namespace Baton.Core.Mirror;

/// <summary>The result of a node asking its secondaries whether one was promoted in its cluster's place.</summary>
/// <param name="Version">The configuration version under which they were asked.</param>
/// <param name="Promoted">The response of one that names this cluster as its former primary; null if none does.</param>
/// <param name="ExpiresAt">The node's uptime from which writes wait for the next check; null if they never do.</param>
public sealed record PromotionCheck(long Version, MirrorRoleView? Promoted = null, TimeSpan? ExpiresAt = null);
