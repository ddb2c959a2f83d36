using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Detection;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Http;

namespace Baton.Gateway.Tests.Reports;

/// <summary>A leader that keeps its connections open and does not respond.</summary>
public sealed class SilentNodeTests
{
    private readonly ConcurrentQueue<string> _probes = new();

    [Fact]
    public async Task It_is_reported_when_a_witness_cannot_reach_it_either_and_the_request_goes_to_the_next_leader()
    {
        await using var scene = await StartAsync(ProbeResult.Unreachable);
        scene.Plane.OnReport = (_, _) => scene.Plane.Lead("ch", scene.Second, term: 2);

        await scene.Gateway.AppendAsync("ch").AppendedAsync();

        var (nodeId, report) = scene.Plane.Reports.First();
        Assert.Equal(("node-1", 11), (nodeId, report.Incarnation));
        Assert.EndsWith("and node node-2 cannot reach it", report.Reason, StringComparison.Ordinal);
        Assert.StartsWith("?node=node-1&incarnation=11&timeoutMs=", _probes.First(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ProbeResult.Reachable)]
    [InlineData(ProbeResult.Unknown)]
    public async Task It_is_not_reported_without_a_second_witness(ProbeResult result)
    {
        await using var scene = await StartAsync(result);

        var append = scene.Gateway.AppendAsync("ch").AppendedAsync();
        await Eventually.HoldsAsync(() => _probes.Count >= 3, "the witness is asked again");
        scene.Plane.Lead("ch", scene.Second, term: 2);
        await append;

        Assert.Empty(scene.Plane.Reports);
    }

    [Fact]
    public async Task A_leader_that_waits_for_its_storage_responds_to_pings_and_is_not_reported()
    {
        await using var scene = await StartAsync(ProbeResult.Reachable);
        var pings = 0;
        scene.First.Ping = _ => Task.FromResult(Interlocked.Increment(ref pings));

        var append = scene.Gateway.AppendAsync("ch").AppendedAsync();
        await Eventually.HoldsAsync(() => Volatile.Read(ref pings) >= 5, "it is pinged while the request is in flight");
        scene.Plane.Lead("ch", scene.Second, term: 2);
        await append;

        Assert.Empty(scene.Plane.Reports);
    }

    private async Task<Scene> StartAsync(ProbeResult result)
    {
        var scene = await Scene.StartAsync();
        scene.Plane.Lead("other", scene.Second, term: 1);
        await Eventually.HoldsAsync(() => scene.Gateway.Routes.Nodes == 2, "the route has both nodes");
        (scene.First.Answer, scene.First.Ping) = ((context, _, _) => FakeNode.Silent(context), FakeNode.Silent);
        scene.Second.Probe = context =>
        {
            _probes.Enqueue(context.Request.QueryString.Value!);
            return context.Response.WriteAsJsonAsync(new ProbeResponse(result), BatonJson.Options);
        };
        return scene;
    }
}
