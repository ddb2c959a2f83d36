using System.Text.Json;
using Baton.Core.Api;
using Baton.Gateway.Rehearsal;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Rehearsal;

public sealed class FailoverRehearsalTests
{
    [Fact]
    public async Task A_rehearsal_comes_as_far_as_its_reports_and_leaves_no_trace_in_the_gateway_or_its_cluster()
    {
        await using var scene = await Scene.StartAsync();
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));

        var reports = await FailoverRehearsal.RunAsync(scene.Gateway.Services, patience.Token);

        Assert.Equal(
            ["rehearsal", "rehearsal"],
            reports.Select(r => JsonSerializer.Deserialize<UrgentFailoverMessage>(r, BatonJson.Options)!.NodeId));
        Assert.Empty(scene.Plane.Reports);
        Assert.Null(scene.Gateway.Routes.Find("rehearsal"));
        Assert.DoesNotContain("{reason=", await scene.Gateway.MetricsAsync(), StringComparison.Ordinal);
        await scene.Gateway.AppendAsync("ch").AppendedAsync();
    }
}
