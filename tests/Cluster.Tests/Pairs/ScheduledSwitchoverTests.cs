using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using TimelineEntry = Baton.Functions.Runtime.TimelineEntry;

namespace Baton.Cluster.Tests.Pairs;

/// <summary><c>PUT /api/switchover</c>, until the clusters have changed places.</summary>
public sealed class ScheduledSwitchoverTests
{
    private static readonly TimeSpan Ahead = TimeSpan.FromSeconds(5);

    [Fact, Tier(Tier.Nightly)]
    public Task At_its_time_and_not_before_the_clusters_change_places() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await ScheduleAsync(pair);

        await pair.Cluster.AdvanceAsync(Ahead - TimeSpan.FromSeconds(1));
        Assert.Equal(ClusterRole.Primary, (await pair.Primary.TopologyAsync()).Role);

        await UntilSwitchedAsync(pair);
        await AssertStartedOnceAsync(pair);
    });

    [Fact]
    public Task One_whose_poll_failed_after_the_decision_is_the_same_operation_in_the_next_poll() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Primary.Region;
        await ScheduleAsync(pair);
        a.Storage.Faults = (_, request) =>
            IsEntryOfStart(request) ? Harness.Platform.StorageFault.Throttled : Harness.Platform.StorageFault.None;
        await UntilSwitchedAsync(pair);
        Assert.NotNull((await pair.Primary.GetAsync<SwitchoverView>("api/switchover")).Scheduled);
        a.Storage.Heal();

        // The preconditions no longer hold: a is the secondary.
        await a.ControlPlane.Service<SwitchoverSchedule>().RunAsync(a.Engine, default);

        await AssertStartedOnceAsync(pair);
    });

    private static async Task ScheduleAsync(Pair pair)
    {
        await pair.UntilEqualAsync();
        var request = new ScheduleSwitchoverRequest(pair.Secondary.Id, pair.Cluster.Clock.Now + Ahead);
        _ = (await pair.Primary.ControlAsync<ScheduledSwitchover>(HttpMethod.Put, "api/switchover", request)).Value;
    }

    private static async Task UntilSwitchedAsync(Pair pair)
    {
        var began = pair.Cluster.Now;
        await pair.Cluster.EventuallyAsync(
            "the clusters have changed places",
            async () => (await pair.Secondary.TopologyAsync()).Role == ClusterRole.Primary
                && (await pair.Primary.TopologyAsync()).Role == ClusterRole.Secondary);

        // Not by the timer, which runs every five minutes.
        Assert.InRange(pair.Cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMinutes(1));
    }

    private static async Task AssertStartedOnceAsync(Pair pair)
    {
        var a = pair.Primary;
        var timeline = await a.GetAsync<List<TimelineEntry>>("api/timeline?last=100");
        var started = Assert.Single(timeline, e => e.Kind == TimelineKinds.Switchover && e.OperationId is not null);
        await pair.Cluster.EventuallyAsync(
            "its operation has succeeded",
            async () => (await a.GetAsync<Operation>($"api/operations/{started.OperationId}")).Status == OperationStatus.Succeeded);
        Assert.Null((await a.GetAsync<SwitchoverView>("api/switchover")).Scheduled);
    }

    private static bool IsEntryOfStart(HttpRequestMessage request)
    {
        if (request.Content is null || !request.RequestUri!.AbsolutePath.Contains("Timeline", StringComparison.Ordinal))
        {
            return false;
        }

        using var body = new MemoryStream();
        request.Content.CopyTo(body, context: null, CancellationToken.None);
        return body.ToArray().AsSpan().IndexOf("-begun"u8) >= 0;
    }
}
