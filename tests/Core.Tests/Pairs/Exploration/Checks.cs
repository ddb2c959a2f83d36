using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The properties that hold in every state, or at one kind of step. <see cref="Outcomes"/> has those about what follows.</summary>
internal static class Checks
{
    public const string OneWriter = "with a witness and without an override, at most one cluster acknowledges writes";
    public const string OffsetsOnce = "no offset is used twice";
    public const string LaterWins = "the later promotion wins";
    public const string Lossless = "no cluster promotes itself as lossless while it lacks an acknowledged write";
    public const string NoStaleReads = "a former primary serves its own data only if it has handed all of it over";
    public const string SafeReturn = "nothing but an operator lets a returning primary go on beside a promoted cluster";

    /// <summary>The property that <paramref name="world"/> breaks, or null.</summary>
    public static string? Of(World world) => world.Violation ?? Of(world, world.A, world.B) ?? Of(world, world.B, world.A);

    /// <summary>A secondary that has lost its primary claims the witness.</summary>
    public static string? OfClaim(World world, Side secondary) =>
        secondary.IsLossless && world[World.Other(secondary.Id)] is { AheadIn: not null, Override: BlindOverride.None } ? Lossless : null;

    /// <summary>A configuration is stored.</summary>
    public static string? OfHandover(Side before, Side after) =>
        before.Role is PairRole.HandingOver && after.Role is PairRole.Secondary && after.Stored.View.IsSuperseded ? NoStaleReads : null;

    /// <summary>
    /// The world after a configuration has changed <paramref name="before"/> into <paramref name="after"/>, with what the checks must
    /// remember. A promotion is blind if the other cluster has done more than this one can assume. A copy assumes that its primary has
    /// begun no epoch. A former primary assumes that its secondary has been promoted once, as a copy.
    /// </summary>
    public static World Noting(World world, Side before, Side after)
    {
        if (after.Role is PairRole.Secondary)
        {
            return world.With(after) with { PromotedLast = null };
        }

        var leadsAgain = before.Role is PairRole.Replaced && after.Role is not PairRole.Replaced;
        var leadsAnew = after.Role.Basis.PrimarySince != before.Role.Basis.PrimarySince
            && after.Role.Basis.Origin is not RoleOrigin.Switchover;
        if (!leadsAgain && !leadsAnew)
        {
            return world.With(after);
        }

        var isCopy = after.State is { IsCopy: true };
        var unheard = Math.Min(2, after.UnheardEpochs + (isCopy ? 1 : 2));
        return world.With(after with { UnheardEpochs = unheard }) with { PromotedLast = IsBlind(world, after) ? null : after.Id };
    }

    /// <summary>Whether the other cluster has done more than a promotion of <paramref name="side"/> can assume.</summary>
    public static bool IsBlind(World world, Side side) =>
        world[World.Other(side.Id)].UnheardEpochs > (side.State is { IsCopy: true } ? 0 : 1);

    private static string? Of(World world, Side side, Side other)
    {
        var epoch = side.State?.Epoch ?? 0;
        if (side.Stored.AcceptsWrites && (other.AheadIn == epoch || (world.SpentEpochs & (UInt128.One << (int)epoch)) != 0))
        {
            return OffsetsOnce;
        }

        if (!world.IsOverridden && side.Role.Witness is { IsShared: true }
            && side.Stored.AcknowledgesAlone && other.Stored.AcknowledgesAlone)
        {
            return OneWriter;
        }

        if (world.PromotedLast == side.Id && other.Role is not PairRole.Standalone && HasBegun(side) && HasBegun(other)
            && epoch <= other.State!.Epoch)
        {
            return LaterWins;
        }

        // Any state may be the one in which its nodes start.
        if (ReturningPrimary.Waits(side.Role) && side.Stored.AcceptsWrites && other.Stored.AcknowledgesAlone
            && (ReturningPrimary.IsFollowed(side.Id, other.Stored.View)
                || (!world.IsOverridden && ReturningPrimary.IsWitnessed(side.Id, side.Row, world.Witness))))
        {
            return SafeReturn;
        }

        // An operator who detaches a cluster or discards its data knows that it differs.
        var hasTail = side is { AheadIn: not null, Role: PairRole.Secondary, Role.Basis.DiscardVersion: 0 }
            && side.Role.Basis.Origin is not RoleOrigin.Detach;
        return hasTail && !side.Stored.View.IsSuperseded ? NoStaleReads : null;
    }

    /// <summary>Whether its metadata has the epoch in which it leads.</summary>
    public static bool HasBegun(Side side) =>
        side is { Role: not PairRole.Secondary, State: { IsCopy: false } state } && state.Version == side.Role.Basis.PrimarySince;
}
