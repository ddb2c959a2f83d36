using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster;

/// <summary>Long polls of the cluster's state.</summary>
public sealed class ClusterStateWatcherTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);

    [Fact]
    public async Task What_this_process_writes_wakes_its_polls_at_once()
    {
        await using var plane = await StartAsync();
        var waiting = WaitAsync(plane, 1);
        await TestMachine.UntilIdleAsync();

        await ChangeAsync(plane);

        Assert.Equal(2, (await waiting.AtOnceAsync())!.Version);
    }

    [Fact]
    public async Task Ten_thousand_polls_are_one_loop_and_what_another_instance_writes_wakes_them_all()
    {
        await using var plane = await StartAsync();
        await using var other = await ControlPlane.StartAsync(plane.Account);

        var waiting = Enumerable.Range(0, 10_000).Select(_ => WaitAsync(plane, 1)).ToList();
        await TestMachine.UntilIdleAsync();
        Assert.Single(plane.Storage.Calls);

        await ChangeAsync(other);

        await TestMachine.AdvanceAsync(Poll);
        await Task.WhenAll(waiting).AtOnceAsync();

        Every.Item(waiting, w => Assert.Equal(2, w.Result!.Version));
        Every.Item(plane.Storage.Calls, c => Assert.Equal("GET ClusterState", c));

        // One to begin with, one per pause, and the new state.
        Assert.InRange(plane.Storage.Calls.Count, 2, 60);
    }

    [Fact]
    public async Task A_poll_that_does_not_wait_is_answered_by_what_is_stored()
    {
        await using var plane = await StartAsync();

        Assert.Equal(1, (await plane.Get<ClusterStateWatcher>().WaitAsync(0, TimeSpan.Zero, default).AtOnceAsync())!.Version);
        Assert.Null(await plane.Get<ClusterStateWatcher>().WaitAsync(1, TimeSpan.Zero, default).AtOnceAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_poll_that_is_ahead_of_the_stored_version_waits_and_hinders_no_other()
    {
        await using var plane = await StartAsync();
        var ahead = plane.Get<ClusterStateWatcher>().WaitAsync(100, Minute, default);
        var other = WaitAsync(plane, 1);
        await TestMachine.UntilIdleAsync();

        await ChangeAsync(plane);

        Assert.Equal(2, (await other.AtOnceAsync())!.Version);
        await TestMachine.UntilIdleAsync();
        Assert.False(ahead.IsCompleted);
        await TestMachine.AdvanceAsync(Minute);
        Assert.Null(await ahead.AtOnceAsync());
    }

    [Fact]
    public async Task Polls_wait_through_an_outage_of_the_storage_and_hear_of_what_was_written_after_it()
    {
        await using var plane = await StartAsync();
        await using var other = await ControlPlane.StartAsync(plane.Account);
        var waiting = Enumerable.Range(0, 100).Select(_ => WaitAsync(plane, 1)).ToList();
        await TestMachine.UntilIdleAsync();
        Assert.Single(plane.Storage.Calls);
        var refused = 0;
        plane.Storage.Refuse = _ =>
        {
            Interlocked.Increment(ref refused);
            return 503;
        };
        await Eventually.HoldsAsync(() => refused > 20, "the loop has tried again");
        Assert.DoesNotContain(waiting, w => w.IsCompleted);

        plane.Storage.Refuse = _ => null;
        await ChangeAsync(other);
        await Task.WhenAll(waiting);

        Every.Item(waiting, w => Assert.Equal(2, w.Result!.Version));
    }

    [Fact]
    public async Task A_wait_that_ends_within_an_outage_has_brought_nothing_newer()
    {
        await using var plane = await StartAsync();
        var waiting = plane.Get<ClusterStateWatcher>().WaitAsync(1, TimeSpan.FromSeconds(1), default);
        await TestMachine.UntilIdleAsync();
        Assert.Single(plane.Storage.Calls);
        await Eventually.HoldsAsync(() => plane.Storage.Calls.Count > 1, "the loop reads again");
        plane.Storage.Refuse = _ => 503;

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Null(await waiting.AtOnceAsync());
    }

    [Fact]
    public async Task Only_who_came_during_an_outage_and_could_be_told_nothing_at_all_gets_an_error()
    {
        await using var plane = await StartAsync();
        plane.Storage.Refuse = _ => 503;
        var waiting = plane.Get<ClusterStateWatcher>().WaitAsync(1, TimeSpan.FromSeconds(1), default);

        var began = plane.Time.GetTimestamp();

        var error = await Assert.ThrowsAsync<ApiException>(() => waiting);
        Assert.Equal(ApiErrorCode.Unavailable, error.Error.Code);
        Assert.True(plane.Time.GetElapsedTime(began) >= TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task A_poll_whose_caller_goes_away_ends_and_the_loop_with_the_last()
    {
        await using var plane = await StartAsync();
        using var caller = new CancellationTokenSource();
        var waiting = plane.Get<ClusterStateWatcher>().WaitAsync(1, Minute, caller.Token);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.AtOnceAsync());
        await TestMachine.UntilIdleAsync();

        // Its round at most is still under way.
        var calls = plane.Storage.Calls.Count;
        await TestMachine.AdvanceAsync(10 * Poll);

        Assert.InRange(plane.Storage.Calls.Count, calls, calls + 1);
    }

    // Version 1, with nothing in it.
    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await ChangeAsync(plane);
        plane.Storage.Clear();
        return plane;
    }

    private static Task<ClusterState?> WaitAsync(ControlPlane plane, long since) => plane.Get<ClusterStateWatcher>().WaitAsync(since, Minute, default);

    private static Task<ClusterState> ChangeAsync(ControlPlane plane) => plane.States.UpdateAsync(s => s with { Version = s.Version + 1 }, default);
}
