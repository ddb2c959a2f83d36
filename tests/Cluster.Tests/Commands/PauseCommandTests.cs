using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Runtime.Text;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>pause</c> and <c>resume</c>, and the status between them.</summary>
public sealed class PauseCommandTests
{
    private static readonly string Author = $"the admin key (client: {Environment.UserName}@{Environment.MachineName})";

    [Fact]
    public Task A_pause_is_shown_with_its_author_its_reason_and_the_failovers_that_it_defers() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var a = cluster.A.Client;
            var requests = Tap.Watch(cluster.A.ControlPlane, "PUT /api/pause");

            var paused = await cluster.Operator.RunAsync(["pause", "--for", "1h30m", "--reason", "Köln is being moved"]);

            var until = InWords.Time((await a.TopologyAsync()).Pause!.Until);
            Assert.Equal("""{"forMs":5400000}""", Assert.Single(requests.Requests).Body);
            Assert.Equal(0, paused.ExitCode);
            Assert.Equal($"Automatic failover is paused until {until}. To resume earlier: baton resume --cluster a", paused.Output);

            var node = cluster.A.BusiestNode;
            node.KillForNow();
            await cluster.EventuallyAsync("a failover is deferred", async () => (await a.TopologyAsync()).Pause!.HeldBack.Count > 0);
            var status = await cluster.Operator.RunAsync("status");

            Assert.Equal(1, status.ExitCode);
            Assert.Contains("FAILOVER PAUSED", status.Rows[0], StringComparison.Ordinal);
            var problem = status.Row("! Automatic failover is paused");
            Assert.Contains($"by {Author} until {until}", problem, StringComparison.Ordinal);
            Assert.Matches($@"Köln is being moved.*not failed over: {node}\..*`baton resume`", problem);

            await cluster.ExpectAsync("resume", 0, $"deferred for {node}");
            var timeline = await cluster.Operator.RunAsync("timeline");
            Assert.Equal(2, timeline.Rows.Count(row => row.Contains(Author, StringComparison.Ordinal)));
        });
}
