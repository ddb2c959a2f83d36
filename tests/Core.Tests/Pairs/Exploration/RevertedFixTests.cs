using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using static Baton.Core.Tests.Pairs.Exploration.Starts;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>The exploration can fail. The product has no switch for these bugs: each wraps one of its rules.</summary>
public sealed class RevertedFixTests(ITestOutputHelper output)
{
    private static readonly Rules Real = new();

    private static readonly Dictionary<string, Rules> Bugs = new(StringComparer.Ordinal)
    {
        ["107c5ec4: a replaced primary goes on in its old epoch"] = Rewriting((before, after) =>
            before.Role is PairRole.Replaced ? after with { PrimarySince = before.Mirror!.PrimarySince } : after),
        ["9dc59139: a promoted cluster forgets its former primary"] = Rewriting((_, after) =>
            after with { FormerPrimary = after.FormerPrimary is { } former ? former with { Token = null } : null }),
        ["36982523: a replaced primary counts as one that has handed over"] = Rewriting((before, after) =>
            after with { HandedOver = after.HandedOver || (after.Source is not null && before.Role is PairRole.Replaced) }),
        ["36982523: a primary that has handed over counts as replaced"] = Rewriting((_, after) => after with { HandedOver = false }),
        ["a take-back counts from its own epoch"] = new()
        {
            StateToLead = side => Real.StateToLead(side with
            {
                Row = side.Row with { Mirror = side.Row.Mirror! with { SuccessorEpoch = 0 } },
                State = side.Role.Basis.Origin is RoleOrigin.Promotion && side.State?.Version < side.Role.Basis.PrimarySince
                    ? side.State with { Source = World.Other(side.Id) }
                    : side.State,
            }),
        },
        ["only a primary that has heard of its successor can be promoted"] = new()
        {
            Completed = (admission, update) => admission.Completed(update with { TakeBack = false, AboveEpoch = null }),
        },
        ["a rival that has detached this cluster is not reported"] = new()
        {
            Rivals = (known, _) => known.Rivals(told: null).Where(view => view is not { Secondaries: [], PromotedFrom: null }),
        },
        ["a disowned secondary promotes itself"] = new() { StateAsSecondary = known => known.Metadata.Mirror },
        ["an override forgets the witness that it could not write"] = Rewriting((_, after) => after with { OverriddenWitness = null }),
        ["only a former primary can find a promotion"] = new() { MustTell = (_, _) => false },
        ["a primary does not know its secondary's highest epoch"] = new() { Served = (state, _) => state },
        ["an update that was accepted earlier ends a supersession"] = new()
        {
            After = (row, happened) => (happened is PairEvent.MadeSource ? row with { Superseded = null } : row).After(happened),
        },
        ["a failback counts as a switchover"] = new()
        {
            After = (row, happened) => row.After(happened is PairEvent.MadeSource made ? made with { IsFailback = false } : happened),
        },
    };

    [Theory, Tier(Tier.Gate)]
    [InlineData("107c5ec4: a replaced primary goes on in its old epoch", Attached, Checks.LaterWins)]
    [InlineData("9dc59139: a promoted cluster forgets its former primary", Attached, Outcomes.EndAsOne)]
    [InlineData("36982523: a replaced primary counts as one that has handed over", Attached, Checks.NoStaleReads)]
    [InlineData("36982523: a primary that has handed over counts as replaced", Attached, Checks.NoStaleReads)]
    [InlineData("a take-back counts from its own epoch", Switched, Checks.LaterWins)]
    [ExtraData("a disowned secondary promotes itself", Protected, Checks.Lossless)]
    [ExtraData("an override forgets the witness that it could not write", Protected, Checks.Lossless)]
    [InlineData("only a former primary can find a promotion", Attached, Outcomes.EndAsOne)]
    [InlineData("a primary does not know its secondary's highest epoch", Reattached, Checks.LaterWins)]
    [ExtraData("an update that was accepted earlier ends a supersession", Protected, Checks.LaterWins)]
    [ExtraData("a failback counts as a switchover", Protected, Checks.OffsetsOnce)]
    public void It_finds_a_bug_that_is_put_back(string bug, string start, string property)
    {
        var findings = new Explorer(Bugs[bug]).Explore(start, depth: 2, stopAt: property);

        output.WriteLine(Assert.Single(findings, finding => finding.Property == property).ToString());
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("only a primary that has heard of its successor can be promoted", Outcomes.Survives, "a: Primary, epoch 0")]
    [InlineData("a rival that has detached this cluster is not reported", Outcomes.Reported, "a: Standalone, epoch 0")]
    public void It_finds_the_failures_of_a_former_primary_that_never_heard_of_the_promotion(string bug, string property, string former)
    {
        var finding = Assert.Single(new Explorer(Bugs[bug]).Explore(Attached, depth: 2, stopAt: property), f => f.Property == property);

        output.WriteLine(finding.ToString());
        Assert.Contains($"{former}, has writes of its own; b: Promoted, epoch 1", finding.Steps[^1], StringComparison.Ordinal);
    }

    private static Rules Rewriting(Func<ReplicateStanding, StoredRole, StoredRole> rewrite) => new()
    {
        After = (row, happened) =>
        {
            var next = row.After(happened);
            return next with { Mirror = rewrite(row, next.Mirror!) };
        },
    };
}
