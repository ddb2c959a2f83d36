namespace Baton.Core.Tests.Coordination.ModernGroups;

public sealed class GroupModelTests
{
    private const int Steps = 2_000, MaxSeedsToFindAFault = 300;

    private static readonly int Seeds = Sampled.Count(20, all: 60);

    [Fact, Tier(Tier.Gate)]
    public void No_partition_has_two_owners_and_every_group_converges()
    {
        var revocations = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            Assert.Null(Run(seed, PlantedFault.None, out var model));
            revocations += model.Revocations;
        }

        Assert.InRange(revocations, 10 * Seeds, int.MaxValue);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(PlantedFault.RespondsBeforeDurable)]
    [InlineData(PlantedFault.TakesNullAsNothingOwned)]
    [InlineData(PlantedFault.IgnoresRequestEpoch)]
    [InlineData(PlantedFault.LossyPromotionKeepsMembers)]
    [InlineData(PlantedFault.SwitchoverSkipsLastSync)]
    public void The_model_finds_a_planted_fault(PlantedFault fault) =>
        Assert.Contains(Enumerable.Range(0, MaxSeedsToFindAFault), seed => Run(seed, fault, out _) is not null);

    private static string? Run(int seed, PlantedFault fault, out GroupModel model)
    {
        model = new GroupModel(seed, fault);
        try
        {
            model.Run(Steps);
            model.Converge();
            return null;
        }
        catch (ViolationException e)
        {
            return $"Seed {seed}: {e.Message}";
        }
    }
}
