using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Protection;

/// <summary>
/// The RPO and the witness that a promotion has taken out of force. A witness is kept only with RPO 0. They stay in the role until a
/// configuration has them again, or an operator drops them. Also the body of <c>PUT /api/mirror/suspended</c>.
/// </summary>
/// <param name="MaxLagMs">See <see cref="ReplicateConfiguration.MaxLagMs"/>; null if no limit is suspended.</param>
/// <param name="Witness">Null if no witness is suspended.</param>
/// <param name="IsRestoring">The primary sets them again when its secondaries have caught up.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SuspendedProtection(long? MaxLagMs = null, WitnessConfiguration? Witness = null, bool IsRestoring = false)
    : IRequestBody
{
    /// <summary>Less than a write waits for its confirmation, so that no client gets an error when the limit returns.</summary>
    private const long CloseWithinMs = 1_000;

    /// <summary>Null if its fields are valid.</summary>
    public ApiError? Check() => MaxLagMs is < 0 or > MirrorConfiguration.LargestMaxLagMs
        ? ApiError.InvalidArgument($"maxLagMs is {MaxLagMs}: give 0 to {MirrorConfiguration.LargestMaxLagMs}, or leave it out")
        : Witness?.Problem() is { } problem ? ApiError.InvalidArgument(problem) : null;

    /// <summary>Without the witness's token.</summary>
    public SuspendedProtection Redacted() => this with { Witness = Witness is null ? null : Witness with { Token = null } };

    /// <summary>The configuration that restores the next part: first the limit, and then the witness.</summary>
    public ReplicateConfiguration NextAfter(ReplicateConfiguration current)
    {
        ArgumentNullException.ThrowIfNull(current);
        return MaxLagMs is null ? current with { Witness = Witness } : current with { MaxLagMs = MaxLagMs };
    }

    /// <summary>Whether writes would go on under the limit. A secondary has a cut once its first copy is complete.</summary>
    public bool IsDue(MirrorStatus status) => status is { TakesWrites: true, Links.Count: > 0 }
        && status.Links.All(l => l is { IsConnected: true, CutAgeMs: not null } && l.LagMs < Math.Max(CloseWithinMs, MaxLagMs ?? 0));

    /// <summary><paramref name="witness"/> with the token that is kept here, if it names the same blob and has none.</summary>
    public WitnessConfiguration? WithToken(WitnessConfiguration? witness) =>
        witness is { Token: null } && witness.Uri == Witness?.Uri ? witness with { Token = Witness?.Token } : witness;

    /// <summary>All that the operator has asked of <paramref name="role"/>, in force or not; null if nothing.</summary>
    internal static SuspendedProtection? Of(PairRole role)
    {
        var witness = role.Witness is { } set ? new WitnessConfiguration(set.Uri) { Token = set.Token, DelayMs = set.DelayMs } : null;
        var earlier = role.Basis.Suspended;
        return new SuspendedProtection(role.WantedMaxLagMs ?? earlier?.MaxLagMs, witness ?? earlier?.Witness).Beside(null, null);
    }

    /// <summary>What stays suspended while that limit and that witness are in force; null if nothing.</summary>
    internal SuspendedProtection? Beside(long? maxLagMs, WitnessStanding? witness)
    {
        var rest = this with
        {
            MaxLagMs = maxLagMs is null ? MaxLagMs : null,
            Witness = witness is null && (maxLagMs ?? MaxLagMs) == 0 ? Witness : null,
        };
        return rest is { MaxLagMs: null, Witness: null } ? null : rest;
    }
}
