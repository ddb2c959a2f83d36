using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The product's rules as the exploration calls them. A test replaces one to put a fixed bug back.</summary>
internal sealed record Rules
{
    public Func<ReplicateStanding, PairEvent, ReplicateStanding> After { get; init; } = (row, happened) => row.After(happened);

    public Func<Side, MirrorState?> StateToLead { get; init; } = side => side.Role.StateToLead(side.State, side.Id, Guid.Empty);

    public Func<RoleSnapshot, MirrorState?> StateAsSecondary { get; init; } = known => known.StateAsSecondary();

    /// <summary>A primary's state once a secondary with that highest epoch has fetched.</summary>
    public Func<MirrorState, long, MirrorState> Served { get; init; } = (state, highestEpoch) => state.Knowing(highestEpoch);

    public Func<MirrorRoleView, MirrorRoleView, bool> MustTell { get; init; } = (own, other) => own.MustTell(other);

    /// <summary>A request as the control plane understands it.</summary>
    public Func<UpdateAdmission, UpdateReplicateConfigurationRequest, UpdateReplicateConfigurationRequest> Completed { get; init; } =
        (admission, update) => admission.Completed(update);

    public Func<RoleSnapshot, MirrorRoleView?, IEnumerable<MirrorRoleView>> Rivals { get; init; } = (known, told) => known.Rivals(told);

    public Side Apply(Side side, PairEvent happened) => side with { Row = After(side.Row, happened) };
}
