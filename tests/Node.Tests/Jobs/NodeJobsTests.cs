using Baton.Edge.Jobs;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Baton.Node.Tests.Jobs;

public sealed class NodeJobsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_has_no_background_work_outside_the_runner_and_stops_its_membership_before_what_that_uses()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1");

        var hosted = node.Services.GetServices<IHostedService>().Select(s => s.GetType())
            .Where(type => type.Namespace!.StartsWith("Baton.", StringComparison.Ordinal));

        // StdinWatch and HostedMeters exist only when their settings ask for them, and have no loop.
        Assert.Equal([typeof(JobRunner)], hosted);
        Assert.Equal(
            ["replica-deletion", "replica-disk", "audit-trail", "membership"],
            node.Services.GetRequiredService<RunningJobs>().Loops.Take(4).Select(loop => loop.Job.Name));
    }
}
