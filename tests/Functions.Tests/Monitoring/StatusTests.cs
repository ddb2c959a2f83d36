using Baton.Core.Monitoring.Status;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Monitoring;

public sealed class StatusTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task The_control_plane_shows_its_cluster_with_what_happened_and_what_runs()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        await plane.Get<TimelineStore>().AddAsync(
            new TimelineEntry("one", TimelineKinds.Failover, plane.Time.GetUtcNow(), "What happened."), CancellationToken.None);

        var answer = await plane.SendAsync("GET status/cluster");

        var status = answer.Read<StatusView>();
        Assert.Equal(2, status.Nodes.Count);
        Assert.Equal("What happened.", status.Timeline.Single().GetProperty("summary").GetString());
        Assert.Contains("<title>", (await plane.SendAsync("GET status")).Body, StringComparison.Ordinal);
    }
}
