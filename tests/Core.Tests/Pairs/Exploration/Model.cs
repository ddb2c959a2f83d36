using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>Every step that a <see cref="World"/> can take.</summary>
internal sealed class Model(Rules rules)
{
    public static readonly string[] Ids = ["a", "b"];

    private readonly Links _links = new(rules);
    private readonly Operations _operations = new(rules);
    private readonly Reconciler _reconciler = new(rules);
    private readonly Commands _commands = new(rules);

    /// <summary>A pair in which b has just been attached to a.</summary>
    public static World Attached()
    {
        var setup = new Setup("a", IsPair: true);
        return new World(Configured("a"), Configured("b")).Canonical();

        Side Configured(string id) =>
            new(setup, Stored.Of(id, new ReplicateStanding(0, false).After(PairEvent.Of(setup.Configuration, id)), null));
    }

    /// <summary>The steps that need no operator.</summary>
    public IEnumerable<Step> Automatic(World world) =>
        Finished(world, Ids.SelectMany(id => StepsOf(world, id)).Concat(_commands.Continuations(world)));

    /// <summary>The steps that are left when the witness is down and only <paramref name="caller"/> can open connections.</summary>
    public IEnumerable<Step> OneWay(World world, string caller) =>
        Finished(world, Ids.SelectMany(id => _links.OwnSteps(world, id)).Concat(_links.Calls(world, caller)));

    /// <summary>The steps that are left to <paramref name="id"/> when the other cluster is lost.</summary>
    public IEnumerable<Step> Alone(World world, string id) =>
        Finished(world, _operations.Steps(world, id).Concat(_links.OwnSteps(world, id)).Concat(_reconciler.Steps(world, id)));

    /// <summary>The operator's last resort: <c>baton promote --take-back --ignore-witness</c>. Null if it is refused.</summary>
    public World? TakeBack(World world, string id, long? aboveEpoch) =>
        _commands.Promote(world, world[id], ignoresWitness: true, takesBack: true, aboveEpoch);

    public IEnumerable<Step> Commands(World world) => Finished(world, Ids.SelectMany(id => _commands.At(world, id)));

    /// <summary>A cluster gets a new replication secret, and the other one keeps the old token.</summary>
    public static IEnumerable<Step> Rotations(World world) =>
        from side in new[] { world.A, world.B }
        where side.Secret == 0
        select new Step($"the secret of {side.Id} is rotated", world.With(side with { Secret = 1 }), IsCommand: true);

    private IEnumerable<Step> StepsOf(World world, string id) => _operations.Steps(world, id)
        .Concat(_links.OwnSteps(world, id))
        .Concat(_links.Calls(world, id))
        .Concat(_reconciler.Steps(world, id));

    private static IEnumerable<Step> Finished(World world, IEnumerable<Step> steps) => steps
        .Select(step => step with { Next = Links.KeepSync(Links.KeepSync(step.Next, "a"), "b").Canonical() })
        .Where(step => step.Next != world);
}
