using Baton.Core.Mirror;
using Baton.Core.Witness;

namespace Baton.Core.Tests.PairExploration;

/// <summary>The properties about what follows from a state once the faults stop.</summary>
internal sealed class Outcomes(Model model)
{
    public const string EndAsOne = "two writable clusters end as one if either can reach the other, and say so until then";
    public const string ComesToRest = "a pair without faults comes to rest";
    public const string Restorable = "documented commands restore a protected pair";

    /// <summary>Promote, attach, set the RPO and set the witness, and one more to end what an earlier command has left.</summary>
    private const int MaxCommands = 5;

    private const int MaxSteps = 200;

    private readonly Dictionary<World, World?> _atRest = [];
    private readonly Dictionary<World, bool> _isRestorable = [];

    /// <summary>The property that <paramref name="world"/> breaks, or null.</summary>
    public string? Of(World world)
    {
        if (AreRivals(world) && (!Model.Ids.All(id => SaysSo(world, id))
            || Model.Ids.Any(caller => Reaches(world, caller) && AreRivals(Run(world, w => model.OneWay(w, caller))))))
        {
            return EndAsOne;
        }

        return AtRest(world) is not { } rested ? ComesToRest : IsRestorable(rested) ? null : Restorable;
    }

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

    /// <summary>With the other's view, a cluster stops or names its rival. A primary reports a silent secondary anyway.</summary>
    private static bool SaysSo(World world, string id)
    {
        var known = world[id].Stored.Knowing(world[World.Other(id)].Stored.View);
        return known.SupersededBy is not null || known.Rivals().Count > 0 || world[id].Role.Secondaries.Count > 0;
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
