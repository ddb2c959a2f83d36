using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>What a cluster's nodes do: they begin its epoch, and call the other cluster.</summary>
internal sealed class Links(Rules rules)
{
    /// <summary>The steps that the nodes of <paramref name="id"/> can take without the other cluster.</summary>
    public IEnumerable<Step> OwnSteps(World world, string id)
    {
        var side = world[id];
        if (rules.StateToLead(side) is { } next && next != side.State)
        {
            var isNew = next.Epoch != side.State?.Epoch;
            var state = isNew ? next with { Sync = SyncState.Off } : next;
            yield return new($"{id} leads in epoch {next.Epoch}", world.With(side with { State = state }));
        }
    }

    /// <summary>The steps in which <paramref name="id"/> calls the other cluster.</summary>
    public IEnumerable<Step> Calls(World world, string id)
    {
        var (side, other) = (world[id], world[World.Other(id)]);
        if (side.Unsent is { } shipment && shipment.Token == other.Secret && Deliver(world, side, other, shipment) is { } delivered)
        {
            yield return new($"{other.Id} gets a configuration from {id}", delivered);
        }

        if (!side.HasTokenOf(other))
        {
            yield break;
        }

        if (side.Role is PairRole.Secondary secondary && MirrorAccess.Serves(other.Role, other.State, id))
        {
            if (Accepts(secondary, side, other))
            {
                yield return new($"{id} fetches from {other.Id}", Fetch(world, side, other));
            }
        }
        else
        {
            var asked = Hear(world, id, other.Stored.View, withEpoch: true);
            yield return new($"{id} asks {other.Id} for its role", asked);
            var reported = Hear(world, id, other.Stored.View, withEpoch: false);
            yield return new($"a replication task of {id} reports first", reported, Cause: Cause.Fault);
            if (rules.MustTell(side.Stored.View, other.Stored.View))
            {
                yield return new($"{id} tells {other.Id} its role", Hear(world, other.Id, side.Stored.View, withEpoch: true));
            }
        }
    }

    /// <summary>A primary's metadata leader makes RPO 0 follow the role. It waits for no secondary.</summary>
    public static World KeepSync(World world, string id)
    {
        var (side, other) = (world[id], world[World.Other(id)]);
        if (side is not { Role: not PairRole.Secondary, State: { IsCopy: false } state } || state.Version != side.Role.Basis.PrimarySince
            || (side.Role.Peers.Count == 0 && state.Sync?.Phase == SyncPhase.Unconfirmed))
        {
            return world;
        }

        var next = (state.Sync ?? SyncState.Off).Next(
            isWanted: side.Role is { MaxLagMs: 0, Peers.Count: > 0 },
            isKnown: side.Role.Peers.Count == 0 || Mirrors(other, side),
            isOverdue: true,
            nextId: 1,
            isAlone: side.Role.Witness?.Phase == Core.Promotion.Witness.WitnessPhase.Alone);
        return next == state.Sync ? world : KeepSync(world.With(side with { State = state with { Sync = next } }), id);
    }

    /// <summary>Whether <paramref name="secondary"/> follows <paramref name="primary"/>, and has its present metadata.</summary>
    public static bool Mirrors(Side secondary, Side primary) =>
        secondary is { Role: PairRole.Secondary, State: { IsCopy: true } copy } && secondary.HasTokenOf(primary)
        && MirrorAccess.Serves(primary.Role, primary.State, secondary.Id)
        && (copy.Epoch, copy.Sync) == (primary.State!.Epoch, primary.State.Sync);

    /// <summary>The input of <see cref="AttachRules"/>, with one partition for the writes that only this cluster has.</summary>
    public static ClusterHistory HistoryOf(Side side)
    {
        var history = new ClusterHistory(side.Id) { State = side.State }.WithRole(side.Row);
        if (side.AheadIn is not { } epoch)
        {
            return history;
        }

        var origin = new TopicOrigin(side.Id, 1, default);
        return history with { Partitions = [new PartitionHistory("orders", origin, epoch, 0, new LogEnd(1, 0, []), LastMessageLsn: 1)] };
    }

    private static bool Accepts(PairRole.Secondary role, Side side, Side source) => !AttachRules.NeedsCheck(role, side.State, source.State)
        || AttachRules.Check(HistoryOf(side), new ClusterHistory(source.Id) { State = source.State }, TopicFilter.All) is null;

    // The secondary catches up entirely, and its own tail becomes void.
    private World Fetch(World world, Side side, Side source)
    {
        source = source with { State = rules.Served(source.State!, side.State?.HighestEpoch ?? 0) };
        var state = source.State.FollowedBy(side.State, source.Id, side.Row.Version);
        return world
            .With(side with { State = state, AheadIn = null, Unsent = null, UnheardEpochs = 0 })
            .With(source with { AheadIn = null, UnheardEpochs = 0 }) with
        {
            SpentEpochs = world.SpentEpochs | (side.AheadIn is { } epoch ? UInt128.One << (int)epoch : 0),
            PromotedLast = null,
        };
    }

    private World? Deliver(World world, Side sender, Side receiver, Shipment shipment)
    {
        var setup = shipment.Setup;
        var change = new Core.Log.Broadcasts.AlterReplicateConfig(setup.Configuration);
        var outcome = ConfigArrival.Decide(receiver.Admission.Meta, receiver.Id, change, new ConfigOrigin(sender.Id, 1)).Outcome;
        if (outcome == ConfigArrivalOutcome.Accept)
        {
            var happened = PairEvent.Of(setup.Configuration, receiver.Id, broadcastId: 1, shipment.IsFailback);
            world = Checks.Noting(world, receiver, rules.Apply(receiver with { Setup = setup, IsForced = false }, happened));
        }

        return outcome == ConfigArrivalOutcome.Refuse ? null : world.With(sender with { Unsent = shipment.Next });
    }

    /// <summary>A node of <paramref name="id"/> has the other cluster's view, and what follows from it is recorded.</summary>
    private World Hear(World world, string id, MirrorRoleView view, bool withEpoch)
    {
        var (side, other) = (world[id], world[view.ClusterId]);
        var known = side.Stored.Knowing(view);
        if (side.Role.Candidate(other.Id) is not null && known.UnrecordedPromotion() is { } report)
        {
            var notice = new Supersession(report.By, report.BroadcastId, default);
            side = rules.Apply(side with { Unsent = null }, new PairEvent.Superseded(notice, withEpoch ? report.Epoch : 0));
        }

        // A replication task knows no epoch, and runs only where the configuration has an edge.
        if (!withEpoch)
        {
            return side.Setup.Feeds(id) ? world.With(side) : world;
        }

        // A delivered view counts, whatever the product makes of it. Only for a secondary does that hold before its own epoch has begun,
        // or after either cluster has left the pair.
        var listens = side.Role is PairRole.Secondary
            || (Checks.HasBegun(side) && side.Role is not PairRole.Standalone && other.Role is not PairRole.Standalone);
        if (listens && Checks.HasBegun(other) && view.Primary == other.Id)
        {
            world = world.With(other with { UnheardEpochs = 0, Override = BlindOverride.None });
        }

        return world.With(side with { State = rules.StateAsSecondary(known) });
    }
}
