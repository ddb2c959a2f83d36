using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Node.Leadership;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Baton.Node.Tests.Leadership;

/// <summary>Two processes with one node id: the control plane has taken in the other.</summary>
public sealed class IdInUseTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly Uri Other = new("http://other.example:7301/");

    [Fact]
    public async Task Each_start_ends_with_5_says_why_and_leaves_the_replicas_of_the_other_alone()
    {
        using var replicas = new TempFolder();
        (string, string)[] settings = [("Replicas:Folder", replicas.Path)];
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.IdHeldBy = Other;
        for (var start = 0; start < 2; start++)
        {
            await using var process = await NodeProcess.StartAsync(fixture, plane, "node-1", settings);

            Assert.Equal(Membership.IdInUseExitCode, await process.ExitCodeAsync());
            var line = Assert.Single(process.Lines, l => l.Contains("another process has its id", StringComparison.Ordinal));
            string[] said = [Other.ToString(), process.Address.ToString(), "Exit code 5"];
            Assert.All(said, t => Assert.Contains(t, line, StringComparison.Ordinal));
        }

        Assert.False(Directory.Exists(replicas.Path));
    }

    [Fact]
    public async Task One_that_was_frozen_and_finds_its_place_taken_lets_go_of_everything_and_ends()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        plane.IdHeldBy = Other;
        plane.Forget(node.Id);

        var lifetime = node.Services.GetRequiredService<IHostApplicationLifetime>();
        await Eventually.HoldsAsync(() => lifetime.ApplicationStopping.IsCancellationRequested, "it ends");

        Assert.Equal(Membership.IdInUseExitCode, node.Services.GetRequiredService<Membership>().ExitCode);
        var append = node.PostAsync($"channels/{channel}/messages", new AppendRequest([new MessageBody([1])]));
        await TestNode.ProblemAsync(append, ApiErrorCode.NotLeader);
        await node.StopAsync();
        Assert.Empty(plane.Leavings);
    }

    [Fact]
    public async Task A_node_says_at_its_address_which_process_it_is_and_whether_it_has_joined()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.TakesJoins = false;
        await using var node = await TestNode.StartAsync(fixture, plane);
        var asking = await IdentityAsync(node);
        plane.TakesJoins = true;
        await Eventually.HoldsAsync(() => !plane.Beats.IsEmpty, "it has joined");

        Assert.Equal(new ProcessIdentity(node.Id, TestNode.ClusterId, plane.Joins.Single().Request.Instance, 0), asking);
        Assert.Equal(asking with { Incarnation = 1 }, await IdentityAsync(node));
    }

    private static async Task<ProcessIdentity> IdentityAsync(TestNode node) =>
        await TestNode.OkAsync<ProcessIdentity>(node.Anonymous.GetAsync(new Uri("health", UriKind.Relative)));
}
