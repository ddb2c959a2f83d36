using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The places between which an operation can stop. Each has one write.</summary>
internal enum Progress
{
    Pause,
    Drain,
    Witness,
    WithdrawRpo,
    Broadcast,
    Store,
}

/// <summary>An update or a promotion that holds the cluster lock.</summary>
internal sealed record Operation(Setup Wanted, bool IsForced, bool IgnoresWitness)
{
    public const string Id = "operation";

    public Progress Progress { get; init; } = IsForced ? Progress.Witness : Progress.Pause;

    /// <summary>The next stage of its <see cref="WitnessChange"/>.</summary>
    public int Stage { get; init; }

    public long AboveEpoch { get; init; }

    /// <summary>The witness has started it.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>The configuration that restores the pair, for a promotion that claims the witness.</summary>
    public Setup? PairNote { get; init; }

    /// <summary>A call to the witness has failed, and the override has gone on.</summary>
    public bool HasSkippedWitness { get; init; }
}

/// <summary>The order in which the control plane's orchestrations call the rules. The rules decide every write.</summary>
internal sealed class Operations(Rules rules)
{
    private static readonly WitnessReading Unreachable = new(null, new(ApiErrorCode.Unavailable, "The witness is unreachable."));

    /// <summary>The next steps of the operation that runs at <paramref name="id"/>.</summary>
    public IEnumerable<Step> Steps(World world, string id)
    {
        if (world[id] is not { Running: { } operation } side)
        {
            return [];
        }

        var change = new WitnessChange(id, operation.Wanted.Configuration, operation.IgnoresWitness, Operation.Id);
        var stages = operation.IsForced ? change.PromotionStages : change.UpdateStages;
        var isSwitchover = operation.Wanted.Follows(id) && side.Setup.Feeds(id) && side.Role is not PairRole.Replaced;
        return operation.Progress switch
        {
            Progress.Pause when isSwitchover => Pause(world, side),
            Progress.Drain when isSwitchover => Drain(world, side),
            Progress.Witness when operation.Stage < stages.Count =>
                Take(world, side, stages[operation.Stage], operation with { Stage = operation.Stage + 1 }),
            Progress.WithdrawRpo when WithdrawsRpo(side, operation) =>
                [new($"{id} withdraws RPO 0", world.With(Advance(rules.Apply(side, new PairEvent.RpoWithdrawn()))))],
            Progress.Broadcast when !operation.IsForced =>
                [new($"{id} broadcasts the configuration", world.With(Advance(Broadcast(side))))],
            Progress.Store when operation is not { IsForced: true, PairNote: null }
                && WitnessChange.MustRelease(side.Role, change.Wanted) =>
                Take(world, side, (change with { IgnoresWitness = false }).Release, operation),
            Progress.Store => [new($"{id} stores the configuration", operation.IsForced ? Force(world, side) : Store(world, side))],
            _ => Steps(world.With(Advance(side)), id),
        };
    }

    private static Side Advance(Side side) =>
        side with { Running = side.Running! with { Progress = side.Running.Progress + 1, Stage = 0 } };

    private static bool WithdrawsRpo(Side side, Operation operation) =>
        operation is { IsForced: false, Wanted.IsPair: false } && side.Role is PairRole.Primary { MaxLagMs: 0 }
        && (side.Role.Witness is null || operation.IgnoresWitness);

    // A new edge gets a new sender, which begins with this configuration. A replaced primary's senders have stopped.
    private static Side Broadcast(Side side)
    {
        var (wanted, other) = (side.Running!.Wanted, World.Other(side.Id));
        var shipment = new Shipment(wanted, (wanted.IsPair ? wanted : side.Setup).TokenOf(other), side.Role is PairRole.Replaced);
        if (!side.Setup.Feeds(side.Id) || side.Row.Superseded is not null)
        {
            return side with { Unsent = wanted.Feeds(side.Id) ? shipment : null };
        }

        var unsent = side.Unsent?.Token == shipment.Token ? side.Unsent : null;
        return side with { Unsent = unsent?.Before(shipment) ?? shipment };
    }

    private IEnumerable<Step> Pause(World world, Side side)
    {
        var other = world[World.Other(side.Id)];
        if (Links.Mirrors(other, side) && side.HasTokenOf(other))
        {
            var paused = rules.Apply(side, new PairEvent.WritesPaused(other.Id, Operation.Id));
            yield return new($"{side.Id} pauses writes", world.With(Advance(paused)));
        }

        yield return new($"{side.Id} gives the switchover up", End(world, side), Cause: Cause.Timeout);
    }

    private IEnumerable<Step> Drain(World world, Side side)
    {
        if (Links.Mirrors(world[World.Other(side.Id)], side) && side is { AheadIn: null, Unsent: null })
        {
            yield return new($"{side.Id} has drained", world.With(Advance(side)));
        }

        yield return new($"{side.Id} gives the switchover up", End(world, side), Cause: Cause.Timeout);
    }

    /// <summary>A stage, with the witness within reach and without it.</summary>
    private IEnumerable<Step> Take(World world, Side side, WitnessStage stage, Operation after)
    {
        var (id, first) = (side.Id, stage(side.Row, null));
        if (first is not WitnessStep.Read)
        {
            return first is null
                ? Steps(world.With(side with { Running = after }), id)
                : [new($"{id} prepares the change", Carry(world, side, first, after))];
        }

        var record = world.Witness ?? new WitnessRecord("pair", 0, id, 0);
        var (step, blind) = (stage(side.Row, new WitnessReading(record)), stage(side.Row, Unreachable));
        List<Step> steps =
        [
            new($"{id} goes to the witness", Carry(world, side, step, after)),
            new($"{id} cannot reach the witness", Carry(world, side, blind, after with { HasSkippedWitness = true }), Cause: Cause.Fault),
        ];
        if (step is WitnessStep.Write write)
        {
            steps.Add(new($"{id} writes the witness and crashes", Written(world, side, write.Record), Cause: Cause.Fault));
        }

        return steps;
    }

    private World Carry(World world, Side side, WitnessStep? step, Operation after)
    {
        var blind = !after.HasSkippedWitness ? BlindOverride.None : after.IsForced ? BlindOverride.Promotion : BlindOverride.Update;
        var next = side with { Running = after, Override = blind > side.Override ? blind : side.Override };
        return step switch
        {
            // The configuration is in the log by then, so that step is retried.
            WitnessStep.Reject when after.Progress == Progress.Store => world,
            WitnessStep.Reject => End(world, side),
            WitnessStep.Write(var record, var then) => Written(world, side, record).With(then is null ? next : rules.Apply(next, then)),
            WitnessStep.Apply(var happened) => world.With(rules.Apply(next, happened)),
            _ => world.With(next),
        };
    }

    private static World Written(World world, Side side, WitnessRecord record) => world with
    {
        Witness = record,
        Violation = side.Running!.IsAutomatic && side.Running.IsForced && record != world.Witness ? Checks.OfClaim(world, side) : null,
    };

    private World End(World world, Side side) => world.With(
        (side.Role.Handover is null ? side : rules.Apply(side, new PairEvent.WritesResumed(Operation.Id))) with { Running = null }) with
    {
        Pending = null,
    };

    private World Store(World world, Side side)
    {
        var wanted = side.Running!.Wanted;
        var happened = PairEvent.Of(wanted.Configuration, side.Id, broadcastId: 1);
        var next = rules.Apply(side with { Setup = wanted, IsForced = false, Running = null, PairNote = null }, happened);
        return Checks.Noting(world, side, next) with { Violation = Checks.OfHandover(side, next) };
    }

    private World Force(World world, Side side)
    {
        var operation = side.Running!;
        var wonBy = operation.PairNote is null ? null : Operation.Id;
        var happened = new PairEvent.Forced(null, BroadcastId: 1, Mode: null, wonBy, operation.HasSkippedWitness)
        {
            AboveEpoch = operation.AboveEpoch,
        };
        var next = side with { Setup = operation.Wanted, IsForced = true, Running = null, Unsent = null, PairNote = operation.PairNote };
        return Checks.Noting(world, side, rules.Apply(next, happened));
    }
}
