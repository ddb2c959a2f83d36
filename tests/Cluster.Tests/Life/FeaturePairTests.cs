namespace Baton.Cluster.Tests.Life;

/// <summary>Checks the plans, and runs no life.</summary>
[Tier(Tier.Quick)]
public sealed class FeaturePairTests
{
    private const Features WithoutRpo0 = Features.RpoOff | Features.LagLimit;

    /// <summary>No feature of the first set can meet one of the second.</summary>
    private static readonly (Features These, Features Those, string Reason)[] Impossible =
    [
        (WithoutRpo0, Features.LagLimit | Features.Rpo0, "a pair has one limit for all topics"),
        (WithoutRpo0, Features.Witness | Features.Automatic | Features.IgnoreWitness, "a witness needs RPO 0"),
        (WithoutRpo0, Features.Lossless, "only a promotion under RPO 0 is lossless"),
        (Features.RpoOff, Features.RpoWasOff, "there is no limit whose end the secondary could miss"),
    ];

    [Fact]
    public void Every_two_features_that_can_meet_do_so_in_a_fixed_life() => AssertCovers(FixedLives.All);

    [Fact]
    public void Every_two_features_that_can_meet_do_so_in_drawn_lives() =>
        AssertCovers([.. Enumerable.Range(FixedLives.All.Count, 2_000).Select(LifePlan.Draw)]);

    private static void AssertCovers(IReadOnlyList<LifePlan> lives)
    {
        var combinations = lives.Select(life => life.Features).ToHashSet();
        var wrong = from one in Enum.GetValues<Features>()
                    from other in Enum.GetValues<Features>()
                    where one != Features.None && one < other
                    let reason = WhyNot(one, other) ?? WhyNot(other, one)
                    where combinations.Any(features => features.HasFlag(one | other)) != (reason is null)
                    select $"{one} and {other} {(reason is null ? "never meet" : $"meet, although {reason}")}";
        Assert.Empty(wrong);
    }

    private static string? WhyNot(Features one, Features other) =>
        Impossible.Where(rule => rule.These.HasFlag(one) && rule.Those.HasFlag(other)).Select(rule => rule.Reason).FirstOrDefault();
}
