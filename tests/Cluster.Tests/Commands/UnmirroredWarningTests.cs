using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Every command that reports on a pair's protection names what the patterns leave out.</summary>
public sealed class UnmirroredWarningTests
{
    private const string ByName = "Not mirrored: Payments, and any new topic outside the patterns (orders*).";
    private const string ByPattern = "Not mirrored: any topic outside the patterns (orders*).";
    private const string Drill = "drill --region --kafka-tls false";

    [Fact, Tier(Tier.Nightly)]
    public Task While_the_primary_responds_either_cluster_names_the_topics() => RunAsync(async cluster =>
    {
        await AssertSaysAsync(
            cluster, ByName, "doctor -c a", "doctor -c b", $"{Drill} -c b", "promote --dry-run -c b", "promote --dry-run --json -c b",
            "switchover b --dry-run -c a", "attach b --dry-run --json -c a", "switchover b --yes -c a");
    });

    [Fact]
    public Task Without_the_primary_the_patterns_are_named() => RunAsync(async cluster =>
    {
        cluster.A.KillForNow();

        await AssertSaysAsync(cluster, ByPattern, "doctor -c b", $"{Drill} -c b", "promote --dry-run -c b", "promote --yes -c b");

        await cluster.B.Client.UntilTimelineSaysAsync("unless `baton rpo` had ended that");
        await AssertSaysAsync(cluster, ByPattern, "promote --take-back --dry-run -c b");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_automatic_promotion_names_the_patterns_in_the_timeline_and_its_operation() => RunAsync(async cluster =>
    {
        await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));

        cluster.A.KillForNow();

        await cluster.B.Client.UntilTimelineSaysAsync($"promoted as lossless, under RPO 0. {ByPattern}");
        var timeline = await cluster.B.Client.GetAsync<JsonArray>("api/timeline?last=100");
        var entry = timeline.Single(e => (string?)e!["kind"] == "promotionFinished")!;
        await AssertSaysAsync(cluster, ByPattern, $"operation {entry["operationId"]} --wait -c b");
    });

    private static async Task AssertSaysAsync(TestCluster cluster, string warning, params string[] commands)
    {
        foreach (var command in commands)
        {
            var run = await cluster.Operator.RunAsync(command);
            Assert.True(string.Join(' ', run.Rows).Contains(warning, StringComparison.Ordinal), $"{command}:\n{run.Printed}");
        }
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.A.Client.RunAsync(new CreateTopic("orders", 1));
        await cluster.ExpectAsync("topics create Payments -c a");
        await AssertSaysAsync(cluster, ByName, "attach b --include orders* --dry-run -c a");
        await cluster.Pair.AttachAndVerifyAsync("--include orders*");
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await cluster.ExpectEventuallyAsync($"{Drill} -c b", 0, "promotion mode: lossless for the mirrored topics");
        await test(cluster);
    });
}
