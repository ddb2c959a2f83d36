namespace Baton.Core.Tests.Coordination.ModernGroups;

public sealed class MigrationModelTests
{
    private const int RollingRestarts = 4, MaxSeedsToFindAFault = 1_200;

    private static readonly int Seeds = Sampled.Count(40, all: 120);

    [Fact, Tier(Tier.Gate)]
    public void No_partition_is_read_twice_in_rolling_restarts_and_every_one_is_read_after_them()
    {
        var conversions = 0;
        for (var seed = 0; seed < Seeds; seed++)
        {
            var model = new MigrationModel(seed, forgetsRevocations: false);
            Assert.Null(Run(seed, model));
            conversions += model.Coordinator.Conversions;
        }

        Assert.InRange(conversions, Seeds * RollingRestarts / 2, int.MaxValue);
    }

    [Fact, Tier(Tier.Gate)]
    public void The_model_finds_an_upgrade_that_forgets_what_cooperative_members_are_revoking() =>
        Assert.Contains(Enumerable.Range(0, MaxSeedsToFindAFault), seed => Run(seed, new(seed, forgetsRevocations: true)) is not null);

    private static string? Run(int seed, MigrationModel model)
    {
        try
        {
            for (var i = 0; i < RollingRestarts; i++)
            {
                model.Roll(usesConsumerProtocol: i % 2 == 0);
            }

            return null;
        }
        catch (ViolationException e)
        {
            return $"Seed {seed}: {e.Message}";
        }
    }
}
