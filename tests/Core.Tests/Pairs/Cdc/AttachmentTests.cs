using FsCheck;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Pairs.Cdc;

/// <summary>Whoever is attached gets everything that its source still has, once, whatever was before.</summary>
public sealed class AttachmentTests
{
    private static readonly string[] Ids = ["a", "b", "c"];

    private static readonly Gen<(int What, int Who, int Other, int X)> Step =
        from what in Gen.Choose(0, 15)
        from who in Gen.Choose(0, 2)
        from other in Gen.Choose(1, 2)
        from x in Gen.Choose(1, 9)
        select (what, who, other, x);

    private static readonly Gen<IEnumerable<(int What, int Who, int Other, int X)>> Histories =
        from length in Gen.Choose(0, 60)
        from steps in Step.ListOf(length)
        select (IEnumerable<(int, int, int, int)>)steps;

    [Fact, Tier(Tier.Gate)]
    public void After_any_history_a_target_has_all_that_its_source_shows_and_nothing_twice() =>
        Prop.ForAll(Histories.ToArbitrary(), Gen.Choose(0, 2).ToArbitrary(), (steps, last) =>
    {
        var world = new ReplicatedWorld();
        foreach (var step in steps)
        {
            Run(world, step);
        }

        // In the end one of them leads the others, and everything is sent.
        var source = Ids[last];
        string[] targets = [.. Ids.Where(i => i != source)];
        world.Promote(source);
        world.Configure(source, targets);
        foreach (var target in targets)
        {
            world.Promote(target);
            world.Follow(target, source, targets);
            world.Ship(source, target, requests: 3);
            Assert.True(world.Ship(source, target, requests: 10_000));

            Assert.True(world.Lacking(source, target) is { Count: 0 },
                $"{target} lacks [{string.Join(' ', world.Lacking(source, target))}]\n{world.Story}");
            Assert.True(world.Twice(source, target) is { Count: 0 },
                $"{target} has twice [{string.Join(' ', world.Twice(source, target))}]\n{world.Story}");
        }
    }).AssertHolds(Sampled.Count(300, all: 1_000));

    private static void Run(ReplicatedWorld world, (int What, int Who, int Other, int X) step)
    {
        var (who, other) = (Ids[step.Who], Ids[(step.Who + step.Other) % 3]);
        switch (step.What)
        {
            case 0 or 1 or 2 or 3:
                world.Write(who);
                break;
            case 4:
                world.WriteTransaction(who);
                break;
            case 5:
                world.Configure(who);
                break;
            case 6 or 7:
                world.Configure(who, other);
                break;
            case 8:
                world.Configure(who, [.. Ids.Where(i => i != who)]);
                break;
            case 9:
                world.Follow(who, other, who);
                break;
            case 10:
                world.Promote(who);
                break;
            case 11 when step.X < 4:
                world.Lose(who);
                break;
            case 12:
                world.Trim(who, step.X);
                break;
            default:
                world.Ship(who, other, step.X);
                break;
        }
    }
}
