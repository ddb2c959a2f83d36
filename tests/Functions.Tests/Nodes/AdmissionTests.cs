using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.DevHost.Chaos.Network;
using Baton.Functions.Compat;
using Baton.Functions.Nodes;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Timeline;
using Baton.Testing;

namespace Baton.Functions.Tests.Nodes;

/// <summary>Who is taken in: processes that are called back at their addresses, and several with one id.</summary>
public sealed class AdmissionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly Uri Nowhere = new("http://127.0.0.1:9/");

    [Fact]
    public async Task An_address_where_nobody_answers_is_refused_with_the_setting_the_value_and_the_fix_and_nothing_is_written()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var answer = await plane.ApplyAsync("n1", Nowhere, "a");

        Assert.Equal((503, "Unavailable"), (answer.Status, answer.Problem.Code));
        string[] said = ["Connection refused", "Node:Endpoint", Nowhere.ToString()];
        Assert.All(said, t => Assert.Contains(t, answer.Problem.Detail, StringComparison.Ordinal));
        Assert.Empty((await plane.StateAsync()).Nodes);
        Assert.Empty(await plane.Get<HeartbeatStore>().ReadAllAsync(default));
    }

    [Theory]
    [InlineData("n2", ControlPlane.ClusterId, "node 'n2' of cluster 'b' responded")]
    [InlineData("n1", "another", "node 'n1' of cluster 'another' responded")]
    [InlineData("<b>not an id</b>", ControlPlane.ClusterId, "the response is not from a Baton node")]
    public async Task So_is_the_address_of_another(string nodeId, string clusterId, string saw)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var other = await StartProcessAsync(plane, "a");
        other.Identity = new ProcessIdentity(nodeId, clusterId, "a", 0);

        var answer = await plane.ApplyAsync("n1", other.Endpoint, "a");

        Assert.Equal(503, answer.Status);
        Assert.Contains(saw, answer.Problem.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("<b>", answer.Body, StringComparison.Ordinal);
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
    public async Task A_node_is_taken_in_as_soon_as_it_can_be_reached()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var node = await StartProcessAsync(plane, "a");
        node.Intercept = _ => throw new LostConnectionException();
        Assert.Equal(503, (await plane.ApplyAsync("n1", node.Endpoint, "a")).Status);

        node.Intercept = _ => Task.FromResult<ApiError?>(null);

        Assert.Equal(200, (await plane.ApplyAsync("n1", node.Endpoint, "a")).Status);
    }

    [Fact]
    public async Task Nobody_waits_for_those_who_cannot_be_reached()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var hole = new TcpRelay();
        plane.Time.Stop();
        var lost = Enumerable.Range(0, 30).Select(i => plane.ApplyAsync($"lost-{i}", hole.Address, "a")).ToList();

        // The clock stands still: whoever waited for another would wait for ever.
        await plane.AddNodeAsync("n1");
        await using var node = await StartProcessAsync(plane, "a", "n2");
        Assert.Equal(200, (await plane.ApplyAsync("n2", node.Endpoint, "a")).Status);

        Assert.DoesNotContain(lost, l => l.IsCompleted);
        await Until.TrueAsync(() => Task.FromResult(plane.Time.Stopped.Waiting >= lost.Count));
        plane.Time.Advance(NodeAdmission.CallTimeout);
        Assert.All(await Task.WhenAll(lost).WaitAsync(TimeSpan.FromSeconds(120)), a => Assert.Equal(503, a.Status));
    }

    /// <summary>The first leads, has just been suspected, or its control plane has just been started anew.</summary>
    [Theory]
    [InlineData("leads")]
    [InlineData("suspected")]
    [InlineData("restart")]
    public async Task While_the_first_process_lives_a_second_with_its_id_is_refused_and_the_timeline_names_both_each_time(string when)
    {
        await using var first = await ControlPlane.StartAsync(storage.NewAccount());
        await using var a = await JoinedAsync(first, "a");
        await using var b = await StartProcessAsync(first, "b");
        await first.AddChannelAsync("ch1");
        if (when == "suspected")
        {
            await first.HandleAsync(UrgentQueue.Report("n1"));
        }

        await using var plane = when == "restart" ? await ControlPlane.StartAsync(first.Account) : first;
        var before = await plane.StateAsync();
        for (var start = 1; start <= 2; start++)
        {
            b.Identity = b.Identity with { Instance = $"b{start}" };
            var answer = await plane.ApplyAsync("n1", b.Endpoint, $"b{start}");

            Assert.Equal((409, "Conflict", a.Endpoint), (answer.Status, answer.Problem.Code, answer.Problem.HeldBy));
            var rows = (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.NodeRefused).ToList();
            Assert.Equal(start, rows.Count);
            string[] said = [a.Endpoint.ToString(), b.Endpoint.ToString(), "another process"];
            Assert.All(said, t => Assert.Contains(t, rows[0].Summary, StringComparison.Ordinal));
        }

        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
        Assert.Equal(200, (await plane.ApplyAsync("n1", a.Endpoint, "a")).Status);
    }

    [Fact]
    public async Task A_node_of_the_version_before_keeps_its_place_too()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var a = await JoinedAsync(plane, "a");
        await using var b = await StartProcessAsync(plane, "b");
        a.Identity = a.Identity with { Instance = null, Incarnation = 1 };
        b.Identity = b.Identity with { Instance = null, Incarnation = 0 };

        Assert.Equal(409, (await plane.ApplyAsync("n1", b.Endpoint, "b")).Status);

        await a.KillAsync();
        Assert.Equal(200, (await plane.ApplyAsync("n1", b.Endpoint, "b")).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_was_killed_and_is_started_again_comes_in_at_once_before_anybody_has_noticed(bool atTheSameAddress)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount(), null, ("Failover:HeartbeatTimeoutMs", "600000"));
        await using var a = await JoinedAsync(plane, "a");
        await using var next = atTheSameAddress ? a : await StartProcessAsync(plane, "b");
        if (!atTheSameAddress)
        {
            await a.KillAsync();
        }

        next.Identity = next.Identity with { Instance = "b", Incarnation = 0 };

        Assert.Equal(2, (await plane.ApplyAsync("n1", next.Endpoint, "b")).Read<JoinNodeResponse>().Incarnation);
    }

    /// <summary>As where the first is frozen, or a container is back with a new address and the old one swallows everything.</summary>
    [Fact]
    public async Task Where_the_first_does_not_answer_its_heartbeats_decide_and_once_it_goes_on_it_finds_its_place_taken()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        plane.Time.Stop();
        await using var a = await JoinedAsync(plane, "a");
        await using var b = await StartProcessAsync(plane, "b");
        var frozen = new TaskCompletionSource<ApiError?>();
        a.Intercept = _ => frozen.Task;

        var asked = plane.ApplyAsync("n1", b.Endpoint, "b");

        // The call to b is over, that to a goes on.
        await Until.TrueAsync(() => Task.FromResult(
            b.Of("health").Count == 1 && a.Of("health").Count == 2 && plane.Time.Stopped.Waiting == 1));
        plane.Time.Advance(NodeAdmission.CallTimeout);
        Assert.Equal(503, (await asked).Status);
        Assert.Contains("Failover:HeartbeatTimeoutMs", (await asked).Problem.Detail, StringComparison.Ordinal);

        plane.Time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(200, (await plane.ApplyAsync("n1", b.Endpoint, "b")).Status);

        frozen.SetResult(null);
        a.Intercept = _ => Task.FromResult<ApiError?>(null);
        Assert.True((await plane.BeatAsync("n1", 1)).Read<HeartbeatResponse>().MustRejoin);
        Assert.Equal(b.Endpoint, (await plane.ApplyAsync("n1", a.Endpoint, "a")).Problem.HeldBy);
    }

    [Fact]
    public async Task Of_two_that_start_at_once_one_comes_in_and_the_other_is_refused_for_good_when_it_asks_again()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var a = await StartProcessAsync(plane, "a");
        await using var b = await StartProcessAsync(plane, "b");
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

        var asked = Task.WhenAll(plane.ApplyAsync("n1", a.Endpoint, "a"), plane.ApplyAsync("n1", b.Endpoint, "b"));
        var answers = await asked.WaitAsync(TimeSpan.FromSeconds(120));

        Assert.Equal([200, 503], answers.Select(r => r.Status).Order());
        var (loser, endpoint) = answers[0].Status == 503 ? ("a", a.Endpoint) : ("b", b.Endpoint);
        Assert.Equal(409, (await plane.ApplyAsync("n1", endpoint, loser)).Status);
        Assert.Equal(1, (await plane.StateAsync()).Nodes["n1"].Incarnation);
        read.Dispose();
    }

    [Fact]
    public async Task While_the_first_leaves_the_next_comes_in()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await using var a = await JoinedAsync(plane, "a");
        await using var b = await StartProcessAsync(plane, "b");
        var leaving = new HeartbeatRequest(1, [], Leaving: true);
        await plane.CallAsync<NodeHeartbeat>((f, r) => f.RunAsync(r, default), leaving, ("nodeId", "n1"));

        Assert.Equal(200, (await plane.ApplyAsync("n1", b.Endpoint, "b")).Status);
    }

    private static async Task<NodeDouble> StartProcessAsync(ControlPlane plane, string instance, string nodeId = "n1")
    {
        var node = await NodeDouble.StartAsync(nodeId, plane.Logs, ControlPlane.Secret);
        node.Identity = node.Identity with { Instance = instance, Incarnation = 0 };
        return node;
    }

    private static async Task<NodeDouble> JoinedAsync(ControlPlane plane, string instance)
    {
        var node = await StartProcessAsync(plane, instance);
        Assert.Equal(200, (await plane.ApplyAsync(node.NodeId, node.Endpoint, instance)).Status);
        node.Identity = node.Identity with { Incarnation = 1 };
        return node;
    }
}
