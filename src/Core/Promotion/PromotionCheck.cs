using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Promotion;

/// <summary>The result of a node asking the other clusters whether one has taken its cluster's place, or gone on without it.</summary>
/// <param name="Version">The configuration version under which they were asked.</param>
/// <param name="Views">What they have responded, or have told this node. A secondary that fetches is not asked.</param>
/// <param name="ExpiresAt">The node's uptime from which writes wait for the next check; null if they never do.</param>
public sealed record PromotionCheck(long Version, IReadOnlyList<MirrorRoleView>? Views = null, TimeSpan? ExpiresAt = null)
{
    /// <summary>Nothing has told the node since it started or resumed that its cluster leads: see <see cref="ReturningPrimary"/>.</summary>
    public bool IsInconclusive { get; init; }
}
