using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>promote</c> sends, and that it prints the report before the promotion and after it.</summary>
public sealed class PromoteCommandTests
{
    [Fact]
    public Task Each_flag_sends_its_mode_and_json_has_all_partitions() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("orders", 13));
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, "Mode: lossless.");
        cluster.A.KillForNow();
        var updates = Tap.Watch(cluster.B.ControlPlane, "PUT /api/replicate-configuration");

        await cluster.ExpectAsync("promote --dry-run -c b", 0, "and 1 more partition,");
        var plan = JsonNode.Parse(await cluster.ExpectAsync("promote --dry-run --json -c b"))!;
        await cluster.ExpectAsync("promote --rpo-was-off --dry-run -c b", 0, "Mode: consistent cut");
        var run = await cluster.Operator.RunAsync("promote --keep-all --yes -c b");

        Assert.Equal(13, plan["expected"]!["topics"]!["partitions"]!.AsArray().Count);
        Assert.Equal(
            [null, null, PromotionMode.Cut, PromotionMode.KeepAll, PromotionMode.KeepAll],
            updates.Requests.Select(request => request.BodyAs<UpdateReplicateConfigurationRequest>().PromoteAs));
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Matches(@"(?s)Mode: keep all that arrived\. .*b accepts writes\..*Data loss: .*Mode: keep all that arrived\. ", run.Printed);
    });
}
