using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Pairs;

/// <summary><c>/api/switchover</c>: b is the primary of a. Cluster.Tests has the switchovers that run to their end.</summary>
public sealed class ScheduledSwitchoverTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task At_its_time_and_not_before_its_operation_starts()
    {
        await using var plane = await StartAsync();
        await ScheduleAsync(plane, TimeSpan.FromHours(1));

        Assert.Null(await SweepAsync(plane));
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(55));
        Assert.InRange((await SweepAsync(plane))!.Value.TotalSeconds, 1, 300);
        Assert.Empty(plane.Engine.InstanceIds);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));
        await BeatAsync(plane, CdcPhase.Shipping);
        Assert.Null(await SweepAsync(plane));

        var begun = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Switchover && e.OperationId is not null);
        Assert.Equal([$"{begun.OperationId}-1"], plane.Engine.InstanceIds);
        Assert.Null((await plane.SendAsync("GET switchover")).Read<SwitchoverView>().Scheduled);
    }

    [Theory]
    [InlineData(CdcPhase.Connecting, 0, "a is replicating")]
    [InlineData(CdcPhase.Shipping, 16, "was down for 15 minutes")]
    public async Task Where_a_precondition_fails_or_its_time_has_passed_nothing_is_changed_and_the_timeline_says_why(
        CdcPhase phase, int minutesLate, string reason)
    {
        await using var plane = await StartAsync();
        await ScheduleAsync(plane, TimeSpan.FromHours(1));
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(60 + minutesLate));
        await BeatAsync(plane, phase);

        await SweepAsync(plane);

        Assert.Empty(plane.Engine.InstanceIds);
        Assert.Contains(
            await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Switchover && e.Summary.Contains(reason, StringComparison.Ordinal));
        Assert.Equal(404, (await plane.SendAsync("DELETE switchover")).Status);
    }

    [Fact]
    public async Task There_is_one_at_most_and_it_can_be_cancelled()
    {
        await using var plane = await StartAsync();
        var at = await ScheduleAsync(plane, TimeSpan.FromHours(1));

        Assert.Equal(409, (await PutAsync(plane, "a", at.AddHours(1))).Status);
        Assert.Equal(200, (await PutAsync(plane, "a", at)).Status);
        var cancelled = await plane.SendAsync("DELETE switchover", body: null, (BatonHeaders.By, "anna"));
        Assert.Equal(at, cancelled.Read<ScheduledSwitchover>().At);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Switchover && e.By == "the admin key (client: anna)");
        Assert.Equal(200, (await PutAsync(plane, "a", at.AddHours(1))).Status);
        Assert.Equal((409, 400), ((await PutAsync(plane, "c", at)).Status, (await PutAsync(plane, "a", at.AddDays(-1))).Status));
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        await plane.PutInForceAsync(Clusters.BToA);
        var version = (await plane.MetaAsync()).Version;
        var task = new CdcTask("ch1", "a", "x1", Clusters.A.Uri!, "", 1, 1, 1, version, CdcTaskState.Running, plane.Time.GetUtcNow());
        await plane.Get<CdcTaskStore>().WriteAsync([], [task, task with { Channel = "ch2", TargetChannel = "x2" }], default);
        return plane;
    }

    private static async Task<DateTimeOffset> ScheduleAsync(ControlPlane plane, TimeSpan ahead)
    {
        var at = plane.Time.GetUtcNow() + ahead;
        var answer = await PutAsync(plane, "a", at);
        Assert.True(answer.Status == 200, answer.Body);
        return at;
    }

    private static Task<Answer> PutAsync(ControlPlane plane, string to, DateTimeOffset at) => plane.CallAsync<SwitchoverOrder>(
        (f, r) => f.RunAsync(r, default), new ScheduleSwitchoverRequest(to, at));

    private static Task<TimeSpan?> SweepAsync(ControlPlane plane) => plane.Get<SwitchoverSchedule>().RunAsync(plane.Engine, default);

    // Both leaders say how their tasks stand.
    private static async Task BeatAsync(ControlPlane plane, CdcPhase phase)
    {
        var state = await plane.StateAsync();
        foreach (var (name, channel) in state.PChannels)
        {
            var said = new HeartbeatChannel(name, channel.Term, "leader", 9, 9, Cdc: [new CdcProgress("a", phase, 9, 20)]);
            await plane.BeatAsync(channel.Leader!, state.Nodes[channel.Leader!].Incarnation, said);
        }
    }
}
