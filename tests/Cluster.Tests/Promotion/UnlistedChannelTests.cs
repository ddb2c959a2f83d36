using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A channel that the replicate configuration does not list.</summary>
public sealed class UnlistedChannelTests
{
    [Fact]
    public Task A_channel_is_created_in_a_secondary_and_does_not_stand_in_the_way_of_its_promotion() =>
        TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, async cluster =>
        {
            var a = cluster.A.Client;
            await a.CreateChannelAsync("ch1", copies: 1);
            await a.CreateChannelAsync("ch2", copies: 1);
            var own = new ReplicateCluster("a", $"{cluster.A.ControlPlaneUrl}", ["ch1", "ch2"]);
            var fromLostPrimary = new ReplicateConfiguration(
                [new("lost", "http://lost-functions", ["x1", "x2"]), own], new ReplicateTopology([new ReplicateEdge("lost", "a")]));
            await cluster.A.PutInForceAsync(fromLostPrimary);
            var controls = Tap.Watch(cluster.A.Nodes[0], "POST /control");

            var created = await a.ControlAsync<ChannelView>(HttpMethod.Put, "api/channels/ch3", new CreateChannelRequest());
            var forced = await a.ControlAsync<object>(
                HttpMethod.Put, "api/replicate-configuration", new UpdateReplicateConfigurationRequest(new([own]), true, 30_000));

            Assert.Equal((201, 200), (created.Status, forced.Status));
            Assert.Equal(
                ["ch1_vcontrol", "ch2", "ch3"],
                controls.Requests.Select(r => r.BodyAs<ControlRequest>().VChannel).Distinct().Order(StringComparer.Ordinal));
        });
}
