using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Repair;
using Baton.Functions.Cluster;
using Baton.Functions.Repair;
using Baton.Functions.Runtime;
using Baton.Node.Repair;
using static Baton.Cluster.Tests.Cluster.NodeControls;

namespace Baton.Cluster.Tests.Cluster;

public sealed class RepairCallsTests
{
    [Fact]
    public Task A_waiting_repair_gets_its_terms_and_its_timeline_entry_once_however_often_it_is_polled() =>
        RunAsync(nodes: 1, [NoFailover, .. LogDamage.Settings], async (cluster, node) =>
        {
            var a = cluster.A.Client;
            foreach (var text in (string[])["first", "second", "third"])
            {
                await node.AppendAsync("ch", text);
            }

            await cluster.FlushJournalsAsync();
            cluster.DamageMessage("ch", "second");
            var (poll, term) = (new RepairRequest("r1"), (await a.ChannelAsync("ch")).Term);
            await cluster.EventuallyAsync("the scan has ended", async () => !(await SendAsync(poll with { Scan = ["ch"] })).Running);
            Assert.Equal(RepairStatus.Damaged, Assert.Single((await SendAsync(poll with { Apply = ["ch"] })).Channels).Status);
            await cluster.UntilAsync(
                "the repair waits", () => node.Service<RepairJobs>().Serve(poll).Channels is [{ Status: RepairStatus.Waiting }]);

            // The node does not learn of its terms, and goes on waiting.
            cluster.A.FailHeartbeatsOf(node);
            Assert.Equal(RepairStatus.Waiting, Assert.Single((await SendAsync(poll)).Channels).Status);
            Assert.Equal(RepairStatus.Waiting, Assert.Single((await SendAsync(poll)).Channels).Status);
            cluster.A.Storage.Heal();
            await cluster.EventuallyAsync("the repair has ended", async () => !(await SendAsync(poll)).Running);

            Assert.Equal(term + RepairTerms.Count, (await a.ChannelAsync("ch")).Term);
            var entry = Assert.Single(await a.TimelineAsync(), e => e.Kind == TimelineKinds.Repair);
            Assert.Matches(@"channel ch .*loses LSN 2\.", entry.Summary);
            Assert.Equal("first third", await a.TextsAsync("ch"));

            async Task<RepairView> SendAsync(RepairRequest request)
            {
                var plane = cluster.A.ControlPlane;
                var stored = await plane.Service<ClusterStateStore>().ReadAsync(default);
                var call = new RepairCall($"{node}", request, request.Scan, Author: null, OperationId: "repair");
                return await plane.Service<RepairCalls>().SendAsync(stored.State, call, default);
            }
        });
}
