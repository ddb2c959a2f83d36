using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Drill;

/// <summary><c>POST /api/mirror/probe</c>: what one cluster of a pair has checked for the region drill.</summary>
/// <param name="Nodes">The result of each live node.</param>
public sealed record PairProbeView(IReadOnlyList<NodeProbeResult> Nodes)
{
    /// <summary>With a witness: why this cluster would reject the update that follows a promotion.</summary>
    public string? FailbackProblem { get; init; }
}

/// <summary><c>POST /mirror/probe</c>: has a node try what a change of roles would need.</summary>
/// <param name="Peer">The other cluster, as the configuration names it.</param>
/// <param name="HasWitness">The node also sends a report for the witness to each queue.</param>
/// <schema name="hasWitness">default: false</schema>
public sealed record NodeProbeRequest(MirrorPeer Peer, bool HasWitness = false) : IRequestBody;

/// <summary>What one node has found.</summary>
/// <param name="NodeId">The node.</param>
public sealed record NodeProbeResult(string NodeId)
{
    /// <summary>Always false. It is a released field.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Why the control plane got no result from it.</summary>
    public string? Failure { get; init; }

    /// <summary>Why it cannot call the control plane of the other cluster, or one of its nodes.</summary>
    public string? PeerProblem { get; init; }

    /// <summary>That problem is a 401 for the token in the configuration.</summary>
    public bool IsTokenRejected { get; init; }

    /// <summary>Why it cannot send reports for the witness.</summary>
    public string? ReportProblem { get; init; }

    /// <summary>Which access tokens it accepts.</summary>
    public OidcSummary? Oidc { get; init; }
}
