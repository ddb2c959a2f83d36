using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary>What only a real process shows of how a node ends: signals, its exit code and its last lines.</summary>
[RealTime("The node is a child process")]
[Tier(Tier.Gate)]
public sealed class ProcessExitTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    private static readonly (string, string) ForEver = ("Node:DrainTimeoutMs", "600000");

    [Fact]
    public async Task Fenced_out_of_all_and_unable_to_join_the_process_ends_with_3_and_says_why()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, channel);
        await using var process = await NodeProcess.StartAsync(plane, "node-1", ("Node:RejoinTimeoutMs", "1000"));
        await process.LeadsAsync(channel);
        await plane.StateTable.DeleteAsync();
        await fixture.FenceAsync(channel, 2);
        try
        {
            var append = process.SendAsync(HttpMethod.Post, $"channels/{channel}/messages", new AppendRequest([new MessageBody([1])]));
            await TestNode.ProblemAsync(append, ApiErrorCode.NotLeader);
        }
        catch (HttpRequestException)
        {
            // The append only shows it the fence. A write of its own may have done that first, which the exit code confirms.
        }

        Assert.Equal(Membership.LostExitCode, await process.ExitCodeAsync());
        Assert.Contains(
            process.Lines, l => l.StartsWith("crit", StringComparison.Ordinal) || l.Contains("crit:", StringComparison.Ordinal));
        Assert.Contains(process.Lines, l => l.Contains("Node:RejoinTimeoutMs is 1000", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_join_that_is_refused_ends_the_process_with_4_and_it_says_why()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Joins.Filter = join =>
        {
            plane.AddNode("node-1");
            plane.ChangeNode("node-1", node => node with { Instance = join.Instance, RemovedAt = TestMachine.Time.GetUtcNow() });
            return null;
        };
        await using var process = await NodeProcess.StartAsync(plane, "node-1");
        Assert.Equal(Membership.RemovedExitCode, await process.ExitCodeAsync());
        Assert.Contains(process.Lines, l => l.Contains("an operator removed it", StringComparison.Ordinal));
        Assert.Empty(plane.Joins);
    }

    [Fact]
    public async Task With_its_id_in_use_each_start_ends_with_5_says_why_and_leaves_the_replicas_of_the_other_alone()
    {
        using var replicas = new TempFolder();
        (string, string)[] settings = [("Replicas:Folder", replicas.Path)];
        await using var plane = await TestControlPlane.StartAsync(fixture, ("Failover:HeartbeatTimeoutMs", "600000"));
        await using var other = await TestNode.StartAsync(fixture, plane);
        await other.JoinedAsync();
        for (var start = 0; start < 2; start++)
        {
            await using var process = await NodeProcess.StartAsync(plane, "node-1", settings);

            Assert.Equal(Membership.IdInUseExitCode, await process.ExitCodeAsync());
            var line = Assert.Single(process.Lines, l => l.Contains("another process has its id", StringComparison.Ordinal));
            string[] said = [other.Client.BaseAddress!.ToString(), process.Address.ToString(), "Exit code 5"];
            Every.Item(said, t => Assert.Contains(t, line, StringComparison.Ordinal));
        }

        Assert.False(Directory.Exists(replicas.Path));
    }

    [Fact]
    public async Task A_process_that_gets_SIGTERM_leaves_and_ends_with_0()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, channel);
        await using var process = await NodeProcess.StartAsync(plane, "node-1", ForEver);
        await process.LeadsAsync(channel);
        plane.Leaves.Response = null;
        await using var next = await TestNode.StartAsync(fixture, plane, "node-2");
        await next.JoinedAsync();

        // Its successor is slow: it misses the command to open the channel, and cannot read the state yet.
        next.Tables.IsDown = true;
        await plane.AdvertiseAsync(next, ClosedPort.Address);

        process.Terminate();
        await Eventually.HoldsAsync(() => plane.Leaves.Requests >= 2, "it leaves");
        next.Tables.IsDown = false;

        Assert.Equal(0, await process.ExitCodeAsync());
        Assert.Contains(process.Lines, l => l.Contains("1 channels handed over, 0 not handed over", StringComparison.Ordinal));
    }

    [Fact, Needs(Tool.Unix)]
    public async Task A_second_SIGTERM_ends_it_at_once()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, channel);
        await using var process = await NodeProcess.StartAsync(plane, "node-1", ForEver);
        await process.LeadsAsync(channel);
        plane.Leaves.Response = null;
        plane.AddNode("node-2");

        process.Terminate();
        await Eventually.HoldsAsync(() => plane.Leaves.Requests > 0, "it leaves");
        process.Terminate();

        Assert.Equal(0, await process.ExitCodeAsync());
        Assert.Contains(process.Lines, l => l.Contains("told to stop at once", StringComparison.Ordinal));
    }
}
