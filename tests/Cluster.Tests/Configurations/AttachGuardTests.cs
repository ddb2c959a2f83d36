using Baton.Cluster.Tests.Broadcasts;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;

namespace Baton.Cluster.Tests.Configurations;

/// <summary>What a control plane checks by itself when it is asked over HTTP to attach or detach a mirror.</summary>
public sealed class AttachGuardTests
{
    [Fact]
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

    [Fact]
    public Task ReadOnly_is_rejected_where_it_would_have_no_effect() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;

        Assert.Equal(400, (await a.UpdateAsync(new(await a.ConfigurationAsync()) { ReadOnly = true })).Status);
    });
}
