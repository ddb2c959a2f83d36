using System.Text;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>salvage</c> lists, and where <c>--records</c> reads.</summary>
public sealed class SalvageCommandTests
{
    private const string Partition = "orders-0";

    /// <summary>More than one read returns.</summary>
    private static readonly string[] Lost = [.. Enumerable.Range(0, 1_002).Select(i => $"lost{i}")];

    [Fact, Tier(Tier.Nightly)]
    public Task It_prints_what_only_the_former_primary_has_through_the_gateway_or_else_from_a_node() => RunAsync(async cluster =>
    {
        var listed = await cluster.Operator.RunAsync("salvage -c a");
        Assert.Equal((1, "orders orders-0 b 1002 1-1002"), (listed.ExitCode, listed.Row("orders ")));
        var atGateway = Tap.Watch(cluster.A.Gateways[0], "GET /messages");

        await AssertRecordsAsync(cluster);
        Assert.Equal(3, atGateway.Count);

        await cluster.ExpectAsync($"connect {cluster.Operator.SaveSecrets(cluster.A)} --url {cluster.A.ControlPlaneUrl}");
        await AssertRecordsAsync(cluster);
        Assert.Equal(3, atGateway.Count);
    });

    [Fact]
    public Task A_partition_that_is_not_counted_is_never_taken_for_nothing() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("orders", 1));
        await cluster.ExpectEventuallyAsync("salvage -c a", 0, "Nothing to salvage");

        cluster.A.Nodes[0].KillForNow();

        await cluster.ExpectAsync("salvage -c a", 1, "\nNot known yet for orders-0");
        var records = await cluster.Operator.RunAsync("salvage --records -c a");
        Assert.Equal(1, records.ExitCode);
        Assert.Matches("^.*incomplete.*Not known.* orders-0", records.Error);
    });

    private static async Task AssertRecordsAsync(TestCluster cluster)
    {
        var run = await cluster.Operator.RunAsync("salvage --records -c a");

        Assert.Equal((1, ""), (run.ExitCode, run.Error));
        Assert.Equal(
            ["a-ch0 : plain", .. Lost.Select((text, i) => $"{Partition} {i + 1}: {text}")],
            run.Rows.Select(row => JsonNode.Parse(row)!).Select(r => $"{r["channel"]} {r["offset"]}: {TextOf(r["message"]!)}"));
    }

    private static string TextOf(JsonNode message) => Encoding.UTF8.GetString(Convert.FromBase64String((string)message["payload"]!));

    private static Task RunAsync(Func<TestCluster, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await a.RunAsync(new CreateTopic("orders", 1));
        await a.AppendAsync(Partition, "mirrored");
        await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        b.Region.KillForNow();
        await a.AppendAsync("a-ch0", "plain");
        await a.AppendAsync(Partition, Lost[..500]);
        await a.AppendAsync(Partition, Lost[500..]);
        a.Region.KillForNow();
        await b.Region.StartAsync();
        await pair.PromoteAsync();
        await a.Region.StartAsync();
        await cluster.EventuallyAsync(
            "a has counted both channels", async () => (await a.SalvageAsync("")).Split(' ').Length == 1 + Lost.Length);
        await test(cluster);
    });
}
