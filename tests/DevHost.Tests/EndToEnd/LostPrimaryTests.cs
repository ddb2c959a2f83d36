using Baton.DevHost.Chaos.Rounds;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>The whole story on two clusters of three nodes each, under load: what <c>chaos</c> does for as long as you like, once.</summary>
[Collection(nameof(RunsAlone))]
public sealed class LostPrimaryTests(ITestOutputHelper output)
{
    private static readonly int Seed = Seeds.First;

    [Fact, Tier(Tier.Nightly)]
    public Task A_chaos_round_with_a_promotion_and_the_return_of_the_old_primary_has_no_finding() => RunAsync(Conditions.Plain);

    [Fact, Tier(Tier.Nightly)]
    public Task A_chaos_round_as_deployed_has_no_finding() => RunAsync(Conditions.Deployed);

    [Fact, Tier(Tier.Nightly)]
    public Task A_chaos_round_under_RPO_0_loses_no_commit() => RunAsync(Conditions.Plain, hasRpo0: true);

    private async Task RunAsync(Conditions conditions, bool hasRpo0 = false)
    {
        var folder = Directory.CreateTempSubdirectory("baton-lost-").FullName;

        // A node of the secondary dies shortly before the primary: the channels that it led lag, and there is something to salvage.
        var plan = new RoundPlan(Seed) { NodeOfSecondary = Seed % RoundPlan.Nodes, PrimaryDiesAfter = TimeSpan.FromMilliseconds(Seed % 500) };

        var result = await Round.RunAsync(plan with { HasRpo0 = hasRpo0 }, conditions, folder, output.WriteLine, CancellationToken.None);

        output.WriteLine($"seed {Seed}: {string.Join("; ", result.Promotions)}");
        Assert.True(result.Findings.Count == 0, $"BATON_SEED={Seed}\n{string.Join('\n', result.Findings)}");
        Assert.True(Assert.Single(result.Promotions).Messages >= plan.MessagesFirst);
        Assert.NotEqual(0, result.Promotions[0].Kafka.Committed);
        Directory.Delete(folder, recursive: true);
    }
}
