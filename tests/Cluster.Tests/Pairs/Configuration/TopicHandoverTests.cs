using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Log.Broadcasts;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>A switchover of mirrored topics: writes pause, the link drains, and only then the roles change.</summary>
public sealed class TopicHandoverTests
{
    private const string Channel = "orders-0";

    [Fact, Tier(Tier.Nightly)]
    public Task The_roles_change_only_when_writes_are_paused_and_the_successor_has_everything() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, a) = (pair.Cluster, pair.Cluster.A);
        var healsAt = await CutAtPauseAsync(pair, TimeSpan.FromSeconds(3));
        (bool HasHealed, bool TakesWrites)? atBroadcast = null;
        a.Engine.BeforeActivity = async activity =>
        {
            if (activity == nameof(DeliverBroadcast))
            {
                atBroadcast ??= (cluster.Now > await healsAt, (await a.Client.MirrorAsync()).TakesWrites);
            }
        };

        await a.ApplyAsync(await SwitchoverAsync(a));

        Assert.Equal((true, false), atBroadcast);
        Assert.Equal(("b", null), await RoleAsync(a));
        await UntilTakesWritesAsync(cluster.B);
        Assert.Equal("last", await cluster.B.Client.TextsAsync(Channel));
    });

    [Fact]
    public Task A_write_between_the_drain_and_the_change_of_roles_is_rejected() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;
        await a.Client.RunAsync(new CreateTopic("orders", 1));
        await a.Client.AppendAsync(Channel, "early");
        await pair.UntilEqualAsync();
        int? status = null;
        a.Engine.BeforeActivity = async activity =>
        {
            if (activity == nameof(DeliverBroadcast))
            {
                status ??= (await a.Client.AppendOnceAsync(Channel, "late", a.Nodes[0].Host)).Status;
            }
        };

        await a.ApplyAsync(await SwitchoverAsync(a));

        Assert.Equal(503, status);
        await UntilTakesWritesAsync(pair.Cluster.B);
        Assert.Equal("early", await pair.Cluster.B.Client.TextsAsync(Channel));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_link_that_does_not_drain_aborts_the_switchover_and_writes_resume() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;
        var appends = Tap.Watch(a.Nodes[0], "POST /control");
        await CutAtPauseAsync(pair, TimeSpan.FromSeconds(18));

        var response = await a.UpdateAsync(await SwitchoverAsync(a));

        Assert.Equal((409, 0), (response.Status, appends.Count));
        Assert.Contains("was aborted", response.Problem!.Detail, StringComparison.Ordinal);
        Assert.Equal((null, null), await RoleAsync(a));
        await a.Client.AppendAsync(Channel, "resumed");
        await a.ApplyAsync(await SwitchoverAsync(a));
    });

    [Fact]
    public Task An_aborted_switchover_names_the_link_and_not_its_own_pause() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;
        await CutAtPauseAsync(pair, TimeSpan.FromMinutes(1));

        var response = await a.UpdateAsync(await SwitchoverAsync(a));

        Assert.Matches("was aborted.* within 15 s. Not being mirrored to cluster b", response.Problem!.Detail);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_successor_that_is_down_is_refused_without_a_pause() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;
        var version = (await a.StoredAsync()).Meta.Version;
        pair.Cluster.B.KillForNow();
        await pair.Cluster.EventuallyAsync(
            "the link is down", async () => (await a.Client.MirrorAsync()).Links is [{ IsConnected: false }]);

        var response = await a.UpdateAsync(await SwitchoverAsync(a));

        Assert.Equal((409, version), (response.Status, (await a.StoredAsync()).Meta.Version));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Killed_at_any_call_the_next_attempt_completes_it() => Pair.RunAsync(CrashPoint.Plan, pair =>
    {
        var primary = pair.Cluster.A;
        return CrashPoint.SweepAsync(step: 11, async call =>
        {
            var (successor, request) = (pair.Cluster.PeerOf(primary), await SwitchoverAsync(primary));
            var records = (await primary.BroadcastRecordsAsync()).Count;
            bool crashed;
            using (var crash = new CrashPoint(primary, call))
            {
                crashed = await crash.RunUpdateAsync(request);
            }

            await CrashPoint.StartNextAttemptsAsync(primary);
            await primary.ApplyAsync(request);

            Assert.Equal((successor.Id, null), await RoleAsync(primary));
            Assert.Equal(records + request.Configuration!.Clusters![0]!.PChannels!.Count, (await primary.BroadcastRecordsAsync()).Count);
            await UntilTakesWritesAsync(successor);
            await primary.UntilIdleAsync();
            primary = successor;
            return crashed;
        });
    });

    private static async Task<UpdateReplicateConfigurationRequest> SwitchoverAsync(Region primary) =>
        new(PlannedSwitchover.Turned(await primary.ConfigurationAsync(), primary.Client.Cluster.PeerOf(primary).Id));

    /// <summary>Just before <c>a</c> pauses its writes, cuts the link and appends a message. The inner task has the cut's end.</summary>
    private static async Task<Task<TimeSpan>> CutAtPauseAsync(Pair pair, TimeSpan duration)
    {
        var (cluster, healsAt) = (pair.Cluster, new TaskCompletionSource<TimeSpan>());
        await pair.Primary.RunAsync(new CreateTopic("orders", 1));
        await pair.UntilEqualAsync();
        cluster.A.Storage.Before = async request =>
        {
            if (OperationCalls.NameOf(request) == "PUT ReplicateConfig" && healsAt.TrySetResult(cluster.Now + duration))
            {
                cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), duration);
                await pair.Primary.AppendAsync(Channel, "last");
            }
        };
        return healsAt.Task;
    }

    private static Task UntilTakesWritesAsync(Region region) => region.Client.Cluster.EventuallyAsync(
        $"{region} takes writes", async () => await region.Client.MirrorAsync() is { TakesWrites: true, Links: [{ IsConnected: true }] });

    private static async Task<(string? Source, string? HandingOverTo)> RoleAsync(Region region)
    {
        var mirror = (await region.StoredAsync()).Standing.Mirror!;
        return (mirror.Source, mirror.HandingOverTo);
    }
}
