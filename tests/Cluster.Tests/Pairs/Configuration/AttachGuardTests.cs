using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>What a control plane checks by itself when it is asked over HTTP to attach or detach a mirror.</summary>
public sealed class AttachGuardTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_cluster_follows_its_unreachable_old_primary_only_with_discard() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var b = pair.Cluster.B;
        var follow = new UpdateReplicateConfigurationRequest(await b.ConfigurationAsync());
        pair.Cluster.A.KillForNow();
        await b.PromoteAsync();
        var version = (await b.StoredAsync()).Meta.Version;

        Assert.Equal(409, (await b.UpdateAsync(follow)).Status);
        await b.ApplyAsync(follow with { Discard = true, DryRun = true });
        Assert.Equal(version, (await b.StoredAsync()).Meta.Version);

        await b.ApplyAsync(follow with { Discard = true });
        var role = (await b.StoredAsync()).Standing.Mirror!;
        Assert.Equal(("a", version + 1), (role.Source, role.DiscardVersion));
    });

    // A region of the test cluster cannot lose its storage account, so the history of the predecessor's secondary is written here.
    [Fact]
    public Task A_cluster_that_was_deployed_anew_does_not_attach_the_secondary_of_its_predecessor() =>
        TwoChannels.StandaloneAsync(async a =>
        {
            var secondary = new ClusterHistory("b")
            {
                Standing = new(TopicFilter.All, "a", []),
                State = new(Guid.Empty, "a", ["a", "b"], TopicFilter.All) { Source = "a" },
                Partitions = [new("orders", new TopicOrigin("a", 1, DateTimeOffset.UnixEpoch), 0, 0, new LogEnd(5, 0, []), 5)],
            };
            Tap.Rewrite<ClusterHistory>(a.Nodes[0], "POST /mirror/cluster-history", (_, read) => read.ClusterId == "b" ? secondary : read);

            var response = await a.UpdateAsync(new(TwoChannels.FromA with { Topics = TopicFilter.All }));

            Assert.Contains("deployed anew", response.Problem!.Detail, StringComparison.Ordinal);
            Assert.Empty(await a.BroadcastRecordsAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_third_cluster_does_not_take_over_the_secondary_of_a_pair() => Pair.RunAsync(Pair.Plan with { Regions = 3 }, async pair =>
    {
        var third = pair.Cluster.Regions[2];
        await third.Client.CreateChannelAsync("c-ch0", 1);
        await pair.Primary.RunAsync(new CreateTopic("orders", 1));
        await pair.Primary.AppendAsync("orders-0", "one");
        await pair.UntilEqualAsync();
        var secondary = (await pair.Cluster.B.ConfigurationAsync()).Find("b")!;
        var own = secondary with { ClusterId = "c", Uri = "http://c-functions", PChannels = ["c-ch0"], Kafka = null };
        var takeover = new ReplicateConfiguration([own, secondary], new([new("c", "b")])) { Topics = TopicFilter.All };

        var response = await third.UpdateAsync(new(takeover));

        Assert.True(response.Status == 409, $"{response}");
        Assert.Contains("orders", response.Problem!.Detail, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task ReadOnly_is_rejected_where_it_would_have_no_effect() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;

        Assert.Equal(400, (await a.UpdateAsync(new(await a.ConfigurationAsync()) { ReadOnly = true })).Status);
    });
}
