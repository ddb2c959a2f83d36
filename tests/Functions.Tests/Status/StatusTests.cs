using Baton.Core.Status;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Timeline;
using Baton.Testing;

namespace Baton.Functions.Tests.Status;

public sealed class StatusTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task The_control_plane_shows_its_cluster_with_what_happened_and_what_runs()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        await plane.Get<TimelineStore>().AddAsync(
            new TimelineEntry("one", TimelineKinds.Failover, DateTimeOffset.UtcNow, "What happened."), CancellationToken.None);

        var answer = await plane.SendAsync("GET status/cluster");

        var status = answer.Read<StatusView>();
        Assert.Equal(2, status.Nodes.Count);
        Assert.Equal("What happened.", status.Timeline.Single().GetProperty("summary").GetString());
        Assert.Contains("<title>", (await plane.SendAsync("GET status")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_the_route_is_not_checked_and_one_that_does_not_respond_is_a_problem()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        await plane.Nodes[1].KillAsync();

        ServiceReport report = null!;
        await Until.TrueAsync(
            async () => (report = (await plane.SendAsync("GET status/service")).Read<ServiceReport>()).NotChecked is not null);

        Assert.Contains(": n1", report.NotChecked, StringComparison.Ordinal);
        Assert.Contains(report.Problems, p => p.Cause.StartsWith("Node n2 could not be checked", StringComparison.Ordinal));
    }
}
