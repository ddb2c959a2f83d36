using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Promotion;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>promote</c> sends, and that it prints the report before the promotion and after it.</summary>
public sealed class PromoteCommandTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Each_flag_sends_its_mode_and_json_has_all_partitions() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("orders", 13));
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, "Mode: lossless.");
        cluster.A.KillForNow();
        var updates = Tap.Watch(cluster.B.ControlPlane, "PUT /api/replicate-configuration");

        await cluster.ExpectAsync("promote --dry-run -c b", 0, "and 3 more partitions,");
        var plan = JsonNode.Parse(await cluster.ExpectAsync("promote --dry-run --json -c b"))!;
        await cluster.ExpectAsync("promote --rpo-was-off --dry-run -c b", 0, "Mode: consistent cut");
        var run = await cluster.Operator.RunAsync("promote --keep-all --yes -c b");

        Assert.Equal(13, plan["expected"]!["topics"]!["partitions"]!.AsArray().Count);
        Assert.Equal(
            [null, null, PromotionMode.Cut, PromotionMode.KeepAll, PromotionMode.KeepAll],
            updates.Requests.Select(request => request.BodyAs<UpdateReplicateConfigurationRequest>().PromoteAs));
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Matches(@"(?s)Mode: keep all that arrived\. .*b accepts writes\..*Data loss: ", run.Printed);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("off")]
    [InlineData("0")]
    public Task A_first_promotion_fits_a_screen_has_one_table_and_advises_no_epoch(string rpo) => TestCluster.RunAsync(
        Pair.Plan with { HasPairName = true },
        async cluster =>
        {
            await cluster.A.Client.RunAsync(new CreateTopic("orders", 40), new CreateTopic("payments", 1));
            await cluster.Pair.AttachAndVerifyAsync("--include orders*");
            await cluster.ExpectAsync($"rpo {rpo} --yes -c a");
            await cluster.Pair.UntilEqualAsync();
            cluster.A.KillForNow();

            string[] outputs = [await cluster.ExpectAsync("promote --dry-run -c b"), await cluster.ExpectAsync("promote --yes -c b")];

            Every.Item(outputs, output =>
            {
                var lines = output.TrimEnd().Split('\n');
                Assert.True(lines.Length <= 24, output);
                Assert.Single(lines, line => line.StartsWith("TOPIC", StringComparison.Ordinal));
                Assert.DoesNotContain("--above-epoch", output, StringComparison.Ordinal);
            });
        });

    [Fact]
    public Task A_promoted_cluster_says_that_it_is_unprotected_until_it_has_a_secondary() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        const string Warning = "b is unprotected", Fix = "`baton attach a --cluster b`";
        var cluster = pair.Cluster;
        cluster.A.KillForNow();

        var promotion = await cluster.ExpectAsync("promote --yes -c b");
        await cluster.ExpectEventuallyAsync("status -c b", 0, "No problem found, but the cluster is unprotected.");
        var status = await cluster.ExpectAsync("status -c b");
        var doctor = await cluster.Operator.RunAsync("doctor -c b");

        Every.Item([promotion, status, doctor.Output], output => Assert.Matches($"(?s){Warning}.*{Fix}", output));
        Assert.Contains($"note protection: {Warning}", string.Join('\n', doctor.Rows), StringComparison.Ordinal);
        await cluster.A.StartAsync();
        await cluster.Operator.InsistAsync("attach a --yes -c b");
        await cluster.ExpectEventuallyAsync("status -c b", 0, "All is well.");
    });
}
