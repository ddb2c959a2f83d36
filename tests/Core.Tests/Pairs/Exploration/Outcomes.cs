using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The properties about what follows from a state once the faults stop.</summary>
internal sealed class Outcomes(Model model, Rules rules)
{
    public const string EndAsOne = "two writable clusters end as one if either can reach the other";
    public const string Reported = "two writable clusters both say so, unless one is detached and has a Kafka cluster id of its own";
    public const string Survives = "either survivor can be promoted above the other's offsets, and stays the primary";
    public const string ComesToRest = "a pair without faults comes to rest";
    public const string Restorable = "documented commands restore a protected pair";

    /// <summary>Promote, attach, set the RPO and set the witness, and one more to end what an earlier command has left.</summary>
    private const int MaxCommands = 5;

    private const int MaxSteps = 200;

    private readonly Dictionary<World, World?> _atRest = [];
    private readonly Dictionary<World, bool> _isRestorable = [];
    private readonly HashSet<(World, string, long?)> _survivors = [];

    /// <summary>The property that <paramref name="world"/> breaks, or null.</summary>
    public string? Of(World world)
    {
        if (AreRivals(world) && Model.Ids.Any(caller => Reaches(world, caller) && AreRivals(Run(world, w => model.OneWay(w, caller)))))
        {
            return EndAsOne;
        }

        if ((AreRivals(world) || LookAlike(world)) && !Model.Ids.All(id => SaysSo(world[id], world[World.Other(id)])))
        {
            return Reported;
        }

        return AtRest(world) is not { } rested ? ComesToRest : IsRestorable(rested) ? null : Restorable;
    }

    /// <summary>Whether <see cref="Survives"/> holds. A state that was tried before is not reported again.</summary>
    public bool EitherSurvives(World world) => Model.Ids.All(id => CanSurvive(world, id));

    /// <summary>The world when all is up and nothing happens any more; null if that takes too long.</summary>
    public World? AtRest(World world)
    {
        List<World> path = [];
        var current = Forgetting(world);
        World? rested = null;
        while (path.Count < MaxSteps && !_atRest.TryGetValue(current, out rested))
        {
            path.Add(current);
            if ((FirstStep(current, Cause.None) ?? FirstStep(current, Cause.Timeout)) is not { } next)
            {
                rested = current;
                break;
            }

            current = Forgetting(next);
        }

        path.ForEach(passed => _atRest[passed] = rested);
        return rested;
    }

    // A detached cluster is writable because its operator wants that.
    private static bool AreRivals(World world) =>
        Array.TrueForAll(Model.Ids, id => world[id] is { Stored.AcceptsWrites: true, Role: not PairRole.Standalone });

    // Two clusters that have each detached the other have no address to ask.
    private static bool LookAlike(World world) => world is { A.Stored.AcceptsWrites: true, B.Stored.AcceptsWrites: true }
        and not { A.Role: PairRole.Standalone, B.Role: PairRole.Standalone }
        && world.A.Stored.View.KafkaClusterId == world.B.Stored.View.KafkaClusterId;

    /// <summary>The states from which <see cref="Survives"/> is not tried.</summary>
    private static bool IsExcused(World world, Side survivor, Side lost)
    {
        var isChanging = world is not { A.Running: null, B.Running: null, Pending: null }
            || !(lost.Role is PairRole.Secondary or PairRole.ReadOnlyCopy || Checks.HasBegun(lost));

        // An override has dropped the witness unwritten. The secondary had won it, and completes that promotion when it returns.
        var hasUnseenClaim = survivor.Role.WatchedWitness is null && lost.Role is PairRole.Secondary { Witness: not null }
            && world.Witness?.IsClaimedBy(lost.Id, survivor.Id) == true;
        return isChanging || hasUnseenClaim || survivor.Role is PairRole.Standalone or PairRole.ReadOnlyCopy;
    }

    private static bool Reaches(World world, string caller) => world[World.Other(caller)].Secret == 0;

    private static bool IsProtected(World world) => Model.Ids.Any(id =>
        world[id] is { Stored.AcceptsWrites: true, Role: PairRole.Primary { Witness.Phase: WitnessPhase.Protected } } primary
        && world[World.Other(id)] is { IsLossless: true } secondary && Links.Mirrors(secondary, primary) && world.Witness?.Primary == id);

    private static World Run(World world, Func<World, IEnumerable<Step>> steps)
    {
        for (var count = 0; count < MaxSteps && steps(world).FirstOrDefault(step => step.Cause == Cause.None)?.Next is { } next; count++)
        {
            world = next;
        }

        return world;
    }

    /// <summary>Without what only <see cref="Checks"/> remembers, so that equal outcomes are computed once.</summary>
    private static World Forgetting(World world) => new(Forgetting(world.A), Forgetting(world.B))
    {
        Witness = world.Witness,
        Pending = world.Pending,
    };

    private static Side Forgetting(Side side) => side with { UnheardEpochs = 0, Override = BlindOverride.None };

    /// <summary>Once the roles have been exchanged, one cluster stops, or this one names the other as its rival.</summary>
    private bool SaysSo(Side side, Side other)
    {
        if (side.Role is not PairRole.Standalone)
        {
            var known = side.Stored.Knowing(other.Stored.View);
            return known.SupersededBy is not null || rules.Rivals(known, null).Any();
        }

        return other.Stored.Knowing(side.Stored.View).SupersededBy is not null
            || (rules.MustTell(other.Stored.View, side.Stored.View) && rules.Rivals(side.Stored.Knowing(null), other.Stored.View).Any());
    }

    /// <summary>
    /// The other cluster is lost between two operations, the operator promotes this one, and the other returns. A refusal is no excuse:
    /// only the outcome counts. The operator names the other's epoch only where the promotion would be blind.
    /// </summary>
    private bool CanSurvive(World world, string id)
    {
        var lost = world[World.Other(id)];
        if (IsExcused(world, world[id], lost))
        {
            return true;
        }

        var aboveEpoch = Checks.IsBlind(world, world[id]) ? lost.State?.Epoch : null;
        if (!_survivors.Add((Forgetting(world), id, aboveEpoch)))
        {
            return true;
        }

        // A primary that was not promoted may wait for its secondary, which `baton rpo off` ends.
        var started = model.TakeBack(world, id, aboveEpoch);
        var promoted = Run(started ?? world, w => model.Alone(w, id));
        var survivor = promoted[id].Stored;
        return (started is null ? survivor.AcceptsWrites : survivor.AcknowledgesAlone) && !(survivor.State!.Epoch <= lost.AheadIn)
            && AtRest(promoted) is { } rested && rested[id].Stored.AcceptsWrites
            && !(AreRivals(rested) && Model.Ids.Any(caller => Reaches(rested, caller)));
    }

    private World? FirstStep(World world, Cause cause) => model.Automatic(world).FirstOrDefault(step => step.Cause == cause)?.Next;

    private bool IsRestorable(World rested)
    {
        if (!_isRestorable.TryGetValue(rested, out var isRestorable))
        {
            isRestorable = _isRestorable[rested] = Enumerable.Range(0, MaxCommands + 1).Any(count => Restores(rested, count));
        }

        return isRestorable;
    }

    // No pair is restored by giving up RPO 0 or by changing places, so those commands are not tried.
    private bool Restores(World rested, int commands) => IsProtected(rested) || _isRestorable.GetValueOrDefault(rested) || (commands > 0
        && model.Commands(rested).Where(step => !step.Name.Contains("rpo off", StringComparison.Ordinal))
            .Where(step => !step.Name.Contains("switchover", StringComparison.Ordinal))
            .Any(step => AtRest(step.Next) is { } next && next != rested && Restores(next, commands - 1)));
}
