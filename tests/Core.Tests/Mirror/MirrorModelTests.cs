using System.Globalization;
using Baton.Core.Tests.Mirror.Model;
using Baton.Testing;

namespace Baton.Core.Tests.Mirror;

/// <summary>Random histories of clusters that mirror each other. A failure names its seed: <c>BATON_SEED</c> begins there.</summary>
public sealed class MirrorModelTests
{
    private static readonly int FirstSeed =
        int.TryParse(Environment.GetEnvironmentVariable("BATON_SEED"), CultureInfo.InvariantCulture, out var seed) ? seed : 0;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void No_history_of_writes_faults_and_promotions_breaks_a_rule(int clusters)
    {
        var happened = new HashSet<string>();
        foreach (var seed in Enumerable.Range(FirstSeed, Sampled.Count(100, 3_000)))
        {
            var world = new MirrorWorld(seed, clusters);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"BATON_SEED={seed} with {clusters} clusters: {failure}\n{world.Trace}");
            }

            happened.UnionWith(world.Counts.Where(c => c.Value > 0).Select(c => c.Key));
        }

        string[] expected =
        [
            "switchover", "promote", "go back", "gap", "void", "diverged", "retire", "adopt", "skip", "stale shipment", "repeat", "commit",
            "commit offset", "GrowTopic", "DeleteTopic",
        ];
        Assert.Empty(expected.Except(happened));
    }

    [Theory]
    [InlineData(PlantedFault.GapLeftOut, Rule.OneRecordPerOffset)]
    [InlineData(PlantedFault.GapLeftOut, Rule.NoMessageSkipped)]
    [InlineData(PlantedFault.GapLeftOut, Rule.ProducerGoesOn)]
    [InlineData(PlantedFault.PromotionKeepsEpoch, Rule.OneRecordPerOffset)]
    [InlineData(PlantedFault.SwitchoverWithoutDrain, Rule.SwitchoverLosesNothing)]
    [InlineData(PlantedFault.ShipmentCutShort, Rule.AppendsAreWhole)]
    [InlineData(PlantedFault.ProducerIdsDropped, Rule.WrittenOnce)]
    [InlineData(PlantedFault.EpochsNotCompared, Rule.Converges)]
    [InlineData(PlantedFault.DeleteInsteadOfRetire, Rule.NothingVanishes)]
    [InlineData(PlantedFault.DivergenceIgnored, Rule.Converges)]
    [InlineData(PlantedFault.TopicsPairedByName, Rule.OneRecordPerOffset)]
    [InlineData(PlantedFault.OffsetsClamped, Rule.Converges)]
    [InlineData(PlantedFault.PartialMetadataTakenForWhole, Rule.Converges)]
    [InlineData(PlantedFault.LogStartNotMirrored, Rule.Converges)]
    public void A_planted_fault_breaks_the_rule_that_guards_against_it(PlantedFault fault, Rule rule) => Assert.Contains(
        Enumerable.Range(0, 500),
        seed => Record.Exception(new MirrorWorld(seed, 2 + (seed % 2), fault, rule).Run) is BrokenRuleException);

    [Fact]
    public void A_seed_gives_the_same_history_again()
    {
        var (first, second) = (new MirrorWorld(7, 3), new MirrorWorld(7, 3));

        first.Run();
        second.Run();

        Assert.Equal(first.Trace, second.Trace);
    }
}
