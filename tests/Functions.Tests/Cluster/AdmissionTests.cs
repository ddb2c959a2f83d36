using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Failover;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster;

/// <summary>Joins in which no other process responds. Those in which one does are in Cluster.Tests.</summary>
public sealed class AdmissionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly Uri Elsewhere = NodeNetwork.EndpointOf("elsewhere");

    [Fact]
    public async Task An_address_where_nobody_answers_is_refused_with_the_setting_the_value_and_the_fix_and_nothing_is_written()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var answer = await plane.ApplyAsync("n1", Elsewhere, "a");

        Assert.Equal((503, "Unavailable"), (answer.Status, answer.Problem.Code));
        string[] said = ["Connection refused", "Node:Endpoint", Elsewhere.ToString()];
        Every.Item(said, t => Assert.Contains(t, answer.Problem.Detail, StringComparison.Ordinal));
        Assert.Empty((await plane.StateAsync()).Nodes);
        Assert.Empty(await plane.Get<HeartbeatStore>().ReadAllAsync(default));
    }

    [Theory]
    [InlineData("http://0.0.0.0:7301")]
    [InlineData("http://[::]:7301")]
    public async Task An_address_to_listen_on_is_no_address_to_call(string endpoint)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var answer = await plane.ApplyAsync("n1", new Uri(endpoint), "a");

        Assert.Equal((400, "InvalidArgument"), (answer.Status, answer.Problem.Code));
    }

    [Fact]
    public async Task Nobody_waits_for_those_who_cannot_be_reached()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        plane.Network.Delay = NodeNetwork.Forever;
        var lost = Enumerable.Range(0, 30).Select(i => plane.ApplyAsync($"lost-{i}", Elsewhere, "a")).ToList();

        await plane.JoinNodesAsync("n1", "n2").AtOnceAsync();

        Assert.DoesNotContain(lost, l => l.IsCompleted);
        await TestMachine.AdvanceAsync(NodeAdmission.CallTimeout);
        Every.Item(await Task.WhenAll(lost).AtOnceAsync(), a => Assert.Equal(503, a.Status));
    }

    /// <summary>As where the first is frozen, or a container is back with a new address and the old one swallows everything.</summary>
    [Fact]
    public async Task Where_the_first_process_does_not_respond_its_heartbeats_decide()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinProcessAsync("n1", "a");
        plane.Network.Delay = NodeNetwork.Forever;

        var asked = plane.JoinAsync("n1", Elsewhere, "b");

        await Eventually.HoldsAsync(() => plane.Network.RequestsTo("n1", "/health").Count == 1, "the first process is called");
        await TestMachine.AdvanceAsync(NodeAdmission.CallTimeout);
        Assert.Equal(503, (await asked.AtOnceAsync()).Status);
        Assert.Contains("Failover:HeartbeatTimeoutMs", (await asked).Problem.Detail, StringComparison.Ordinal);

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(200, (await plane.JoinAsync("n1", Elsewhere, "b")).Status);
        Assert.True((await plane.BeatAsync("n1", 1)).MustRejoin);
    }

    [Fact]
    public async Task Of_two_that_start_at_once_one_comes_in_and_the_other_must_ask_again()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        var (read, both) = (new CountdownEvent(2), new TaskCompletionSource());
        plane.Storage.Before = call =>
        {
            // Neither writes before both have seen that nobody has the id.
            if (call == "PUT Nodes" && !read.IsSet && read.Signal())
            {
                both.SetResult();
            }

            return call == "PUT Nodes" ? both.Task : Task.CompletedTask;
        };

        var asked = Task.WhenAll(plane.JoinProcessAsync("n1", "a"), plane.JoinAsync("n1", Elsewhere, "b"));
        var answers = await asked;

        Assert.Equal([200, 503], answers.Select(r => r.Status).Order());
        Assert.Equal(1, (await plane.StateAsync()).Nodes["n1"].Incarnation);
        read.Dispose();
    }

    [Fact]
    public async Task While_the_first_leaves_the_next_comes_in()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinProcessAsync("n1", "a");

        // A refused connection would prove that the first has ended.
        plane.Network.TimesOut = _ => true;
        var leaving = new HeartbeatRequest(1, [], Leaving: true);
        await plane.CallAsync<NodeLeave>((f, r) => f.RunAsync(r, default), leaving, ("nodeId", "n1"));

        Assert.Equal(200, (await plane.JoinAsync("n1", Elsewhere, "b")).Status);
    }
}
