using Baton.Core.Runtime.Json;

namespace Baton.Core.Promotion.Witness;

/// <summary>
/// <c>POST /api/witness/reports</c>, and a queue message: a node has lost the other cluster. It only wakes the control
/// plane, which asks that node again, so it may come late or twice.
/// </summary>
/// <param name="ReportedBy">The node.</param>
/// <param name="IsRoutine">Nothing is lost: the primary may be able to list its secondary, or to become a secondary itself.</param>
public sealed record WitnessReport(string ReportedBy, bool IsRoutine = false) : IRequestBody;

/// <summary><c>GET /mirror/peer</c>: what one node observes of the other cluster now.</summary>
/// <param name="Version">The configuration version under which it observes that.</param>
/// <param name="Loss">Why it counts the other cluster as lost; null if it does not.</param>
/// <param name="IsLossless">On a secondary: a promotion now would keep every acknowledged write.</param>
public sealed record PeerReport(long Version, string? Loss, bool IsLossless)
{
    /// <summary>When the node first counted it as lost. It stays the same throughout one outage.</summary>
    public DateTimeOffset Since { get; init; }
}

/// <summary><c>GET /mirror/in-sync</c>: how close the secondary is, as the primary's metadata leader has just checked.</summary>
/// <param name="Version">The configuration version that every node had heard before the check.</param>
/// <param name="IsClose">It knows the witness and fetches everything, and writes could wait for it again.</param>
/// <param name="IsInSync">Every node waits for it, and it has all that was acknowledged before.</param>
public sealed record SyncProof(long Version, bool IsClose, bool IsInSync);
