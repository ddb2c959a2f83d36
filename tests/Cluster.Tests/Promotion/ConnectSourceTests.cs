using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A source connector writes its position to one topic when its row in another is acknowledged, and restarts from there.</summary>
public sealed class ConnectSourceTests
{
    private const string Rows = "rows", Offsets = "connect-offsets";

    [Theory, Tier(Tier.Nightly)]
    [InlineData($" --topic {Offsets}", "1 3")]
    [InlineData($" --topic {Rows}", "1 2 3")]
    [InlineData("", "1 2 3")]
    public Task A_connector_skips_no_row_if_the_topic_of_its_rows_has_RPO_0(string choice, string rows) => RunAsync(async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync($"rpo 0 --yes -c a{choice}");
        await CopyAsync(pair.Primary, lastRow: 1);
        await pair.UntilEqualAsync();
        await StallRowsAsync(cluster);
        await CopyAsync(pair.Primary, lastRow: 2);

        cluster.A.KillForNow();
        await pair.PromoteAsync();
        await CopyAsync(pair.Primary, lastRow: 3);

        Assert.Equal(rows, await pair.Primary.TextsAsync($"{Rows}-0"));
    });

    [Fact]
    public Task Doctor_names_the_safe_set_up_until_the_pair_has_RPO_0() => RunAsync(async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateConsumerGroup("workers", "connect"));
        await cluster.ExpectAsync($"topics alter {Offsets} --config cleanup.policy=compact --yes -c a");
        await cluster.ExpectAsync($"rpo 0 --topic {Offsets} --yes -c a");
        foreach (var region in (string[])["a", "b"])
        {
            var doctor = await cluster.Operator.RunAsync($"doctor -c {region}");
            Assert.Matches($"Kafka Connect: .*group workers.*topic {Offsets}.*`baton rpo 0`.*exactly.once.source.support", doctor.Output);
        }

        await cluster.ExpectAsync("rpo 0 --yes -c a");

        Assert.DoesNotContain("Kafka Connect", (await cluster.Operator.RunAsync("doctor -c a")).Output, StringComparison.Ordinal);
    });

    private static async Task CopyAsync(RegionClient region, int lastRow)
    {
        var (position, node) = ((await region.ReadAsync($"{Offsets}-0")).Count, region.Region.Nodes[0].Host);
        while (position < lastRow && (await region.AppendOnceAsync($"{Rows}-0", $"{position + 1}", node)).IsSuccess)
        {
            await region.AppendAsync($"{Offsets}-0", $"{++position}");
        }
    }

    private static Task<Tap> StallRowsAsync(TestCluster cluster) => MirrorTap.InterceptAsync(cluster.A.Nodes[0], MirrorTap.Hide(Rows));

    private static Task RunAsync(Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic(Rows, 1), new CreateTopic(Offsets, 1));
        await test(pair);
    });
}
