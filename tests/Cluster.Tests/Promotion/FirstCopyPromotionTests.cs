using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Core.Promotion;

namespace Baton.Cluster.Tests.Promotion;

public sealed class FirstCopyPromotionTests
{
    [Fact]
    public Task A_secondary_that_is_billions_behind_skips_the_primarys_offsets_under_a_new_leader() =>
        TestCluster.RunAsync(Pair.Plan with { Settings = ["Mirror:FetchBytes=1024"] }, async cluster =>
        {
            var topic = await AgedTopic.CreateAsync(cluster, LogHistory.OfSize(1L << 50, LogHistory.ThreeYears));
            Tap.Intercept(cluster.A.Nodes[0], "POST /mirror/fetch", async (http, next) =>
            {
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
                await next(http);
            });
            await cluster.Pair.AttachAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            cluster.A.KillForNow();
            cluster.B.KillForNow();
            await cluster.B.StartAsync();

            await cluster.Pair.PromoteAsync();

            var written = await cluster.B.Client.AppendAsync(AgedTopic.Channel, "next");
            Assert.InRange(topic.EndOffset, 2 * LogGap.LsnsPerEpoch, written.FirstLsn - 1);
        });
}
