using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>Calls <see cref="WitnessRules.Next"/> as a node's report or the timer does. A node may report a loss at any time.</summary>
internal sealed class Reconciler(Rules rules)
{
    public IEnumerable<Step> Steps(World world, string id)
    {
        var (side, other) = (world[id], world[World.Other(id)]);
        if (side is { Role: PairRole.Promoted { WonWitness: not null }, Running: null })
        {
            yield return new($"{id} takes {other.Id} as its secondary", Start(world, side, side.PairNote!));
        }

        if (world.Witness is not { } record)
        {
            yield break;
        }

        var isExcused = side is { Override: BlindOverride.Promotion, Role: PairRole.Promoted };
        var reached = isExcused ? world.With(side with { Override = BlindOverride.None }) : world;
        var evidence = new WitnessEvidence { IsHeld = side.Running is not null && side.Role.Witness?.HeldBy is not null };
        var due = WitnessRules.Next(id, side.Row, record, evidence with { Proof = Prove(side, other) });
        if (Carry(reached, reached[id], due) is { } routine)
        {
            yield return routine;
        }
        else if (reached != world)
        {
            yield return new($"{id} can reach the witness again", reached);
        }

        var loss = new PeerReport(side.Row.Version, "lost", side.IsLossless);
        if (side.Role is { MaxLagMs: 0 } and not PairRole.Replaced
            && Carry(world, side, WitnessRules.Next(id, side.Row, record, evidence with { Peer = loss })) is { } urgent)
        {
            yield return urgent with { Name = $"{id} has lost {other.Id}: {urgent.Name}", Cause = Cause.Fault };
        }
    }

    private static SyncProof Prove(Side side, Side other)
    {
        var phase = side.Role.Witness?.Phase;
        var isClose = Links.Mirrors(other, side) && side.HasTokenOf(other) && other.Role.Witness is not null
            && side.State!.Sync?.Phase == (phase == WitnessPhase.Alone ? SyncPhase.Off : SyncPhase.On);
        return new SyncProof(side.Row.Version, isClose, isClose && phase == WitnessPhase.Joining && side.AheadIn is null);
    }

    private static World Start(World world, Side side, Setup wanted) =>
        world.With(side with { Running = new Operation(wanted, IsForced: false, IgnoresWitness: false) { IsAutomatic = true } });

    private Step? Carry(World world, Side side, WitnessStep? step)
    {
        var id = side.Id;
        switch (step)
        {
            case WitnessStep.Write(var record, var then):
                var listed = record.InSync.Count == 0 ? "no secondary" : record.InSync[0];
                var next = side with { Override = BlindOverride.None };
                next = then is null ? next : rules.Apply(next, then);
                return new($"{id} lists {listed} in the witness", world.With(next) with { Witness = record });
            case WitnessStep.Apply(var happened):
                var what = happened is PairEvent.PhaseEntered(var phase) ? $"enters the phase {phase}" : $"notes {happened.GetType().Name}";
                return new($"{id} {what}", world.With(rules.Apply(side, happened)));
            case WitnessStep.Promote when side.Running is null:
                var promotion = Commands.Promotion(side, ignoresWitness: false) with { IsAutomatic = true };
                return new($"{id} promotes itself", world.With(side with { Running = promotion }), IsCommand: true);
            case WitnessStep.Follow when side.Running is null:
                return new($"{id} follows its successor", Start(world, side, side.Setup with { Owner = World.Other(id) }));
            default:
                return null;
        }
    }
}
