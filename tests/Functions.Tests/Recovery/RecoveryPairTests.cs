using System.Diagnostics;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Recovery;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;
using Xunit.Abstractions;

namespace Baton.Functions.Tests.Recovery;

/// <summary>One operation runs all sessions of a leader's node and a replica's node.</summary>
public sealed class RecoveryPairTests(ModelAccounts storage, ITestOutputHelper output) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task Two_thousand_replicas_take_one_orchestration_a_pair_and_fewer_calls_than_half_their_number()
    {
        await using var plane = await StartAsync(channels: 1_000, replicas: 2);
        var began = Stopwatch.GetTimestamp();

        await plane.SweepRecoveriesAsync();
        await Task.WhenAll(plane.Engine.InstanceIds.Select(plane.Engine.EndOfAsync));

        var (storage, http) = (plane.Storage.Calls.Count, plane.Nodes.Sum(n => n.RecoveryRequests));
        output.WriteLine($"{Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s, {storage} storage calls, {http} HTTP calls");
        Assert.Equal(2_000, await InSyncAsync(plane));
        Assert.Equal(2, plane.Engine.InstanceIds.Count(id => id.StartsWith("recovery-", StringComparison.Ordinal)));
        Assert.InRange(storage + http, 1, 1_000);
        Assert.DoesNotContain(plane.Storage.Calls, c => c.EndsWith("WalManifests", StringComparison.Ordinal));
        Assert.Equal(
            ["sender_added", "session_created", "connected", "handshake", "completed"],
            (await plane.EventsAsync("p500", "n3")).Select(e => e.Event));
    }

    [Fact]
    public async Task A_step_that_hangs_holds_up_no_other_session_of_its_pair_and_none_that_comes_later()
    {
        await using var plane = await StartAsync(channels: 20, replicas: 1);
        var letGo = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        plane.Node("n2").Intercept = async call =>
        {
            await (call is { Channel: "p3", Verb: "connect" } ? letGo.Task : Task.CompletedTask);
            return null;
        };

        await plane.SweepRecoveriesAsync();
        await Until.TrueAsync(async () => await InSyncAsync(plane) == 19);
        await plane.OrderAsync("catchup");
        await Until.TrueAsync(async () => await InSyncAsync(plane) == 19);
        letGo.SetResult();
        await plane.RecoveriesAreOverAsync();

        Assert.Equal(20, await InSyncAsync(plane));
        Assert.Single(await plane.EventsAsync("p3"), e => e.Event == RecoveryEvents.SessionCreated);
    }

    [LongFact]
    public async Task A_replica_is_released_even_if_the_last_write_of_its_session_ends_long_after_the_slice()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Replica().Holding(100);
        plane.Storage.Before = call => call == "PUT Recovery" ? Task.Delay(TimeSpan.FromSeconds(12)) : Task.CompletedTask;

        await plane.RecoverAsync();

        Assert.Single(plane.Storage.Calls, "PUT Recovery");
        Assert.True((await plane.SenderAsync())!.IsInSync);
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task A_node_without_the_bulk_route_gets_each_step_on_its_own_route()
    {
        await using var plane = await StartAsync(channels: 20, replicas: 1);
        plane.Node("n2").HasBulkRoute = false;

        await plane.RecoverAsync();

        Assert.Equal(20, await InSyncAsync(plane));
        Assert.Equal(20, plane.Node("n2").Of("connect").Count);
    }

    [Fact]
    public async Task A_step_that_is_refused_in_a_bulk_request_ends_only_its_own_session()
    {
        await using var plane = await StartAsync(channels: 20, replicas: 1);
        plane.Node("n2").Intercept = call =>
            Task.FromResult(call is { Channel: "p3", Verb: "connect" } ? new ApiError(ApiErrorCode.Conflict, "never") : null);

        await plane.RecoverAsync();

        Assert.Equal(19, await InSyncAsync(plane));
        Assert.Equal(RecoveryEvents.ConnectFailed, (await plane.EventsAsync("p3"))[^1].Event);
    }

    [Theory]
    [InlineData(100, "completed zero_gap")]
    [InlineData(99, "pins_released")]
    public async Task Only_a_replica_that_lacks_records_from_before_its_session_needs_a_pin(long holds, string last)
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Replica().Holding(holds);
        plane.Node("n2").Intercept = call =>
        {
            plane.Log().HeadLsn = plane.Log().CommittedLsn += call.Verb == "connect" ? 5 : 0;
            return Task.FromResult<ApiError?>(null);
        };

        await plane.RecoverAsync();

        Assert.True((await plane.SenderAsync())!.IsInSync);
        Assert.Equal(last, (await plane.EventTextsAsync())[^1]);
    }

    [Fact]
    public async Task A_second_execution_of_a_slice_takes_the_session_over_and_each_event_is_logged_once()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Replica().Holding(70);
        var (asked, letGo) = plane.Node("n2").HangAt("catch-up");
        await plane.SweepRecoveriesAsync();
        await asked;
        var pair = new RecoveryPair("n1", "n2");
        var slice = new RecoverySlice(new RecoveryPairInput(pair), $"{pair.OperationId}-1");

        await plane.RunAsync<RunRecoveries, RecoverySliceEnd>(f => f.RunAsync(slice, default));
        letGo.SetResult();
        await plane.RecoveriesAreOverAsync();

        Assert.True((await plane.SenderAsync())!.IsInSync);
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task A_session_that_an_orchestration_of_an_earlier_version_runs_is_left_to_it()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Replica().Holding(70);
        var (asked, letGo) = plane.Node("n2").HangAt("catch-up");
        await plane.StartReleasedSessionAsync();
        await asked;

        await plane.SweepRecoveriesAsync();
        await plane.Engine.EndOfAsync($"{new RecoveryPair("n1", "n2").OperationId}-1");
        letGo.SetResult();
        await plane.RecoveriesAreOverAsync();

        Assert.Equal(["completed in_sync", "pins_released"], (await plane.EventTextsAsync()).TakeLast(2));
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task No_session_is_created_before_the_leader_has_reported_the_channel_open()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.RaiseTermAsync();

        await plane.RecoverAsync();
        Assert.Null(await plane.SenderAsync());

        await plane.BeatRecoveriesAsync();
        await plane.RecoverAsync();
        Assert.True(await plane.SenderAsync() is { IsInSync: true, Epoch: 2 });
    }

    [Fact]
    public async Task The_rows_of_many_deleted_channels_go_in_few_calls()
    {
        await using var plane = await StartAsync(channels: 150, replicas: 1);
        await plane.RecoverAsync();
        await plane.States.UpdateAsync(
            s => s with { Version = s.Version + 1, Channels = s.Channels.Where(c => c.Key[0] != 'p').ToDictionary() }, default);
        await plane.SweepRecoveriesAsync();
        await plane.RecoveriesAreOverAsync();
        plane.Storage.Clear();

        await plane.SweepRecoveriesAsync();

        Assert.InRange(plane.Storage.Calls.Count, 1, 30);
        Assert.Equal(["ch1"], (await plane.Get<RecoveryStore>().ListAsync(default)).Keys);
    }

    private static async Task<int> InSyncAsync(ControlPlane plane) =>
        (await plane.Get<RecoveryStore>().ListAsync(default)).Values.Sum(c => c.Senders.Count(s => s.IsInSync));

    // ch1, p1, p2 and so on, all empty and led by n1.
    private async Task<ControlPlane> StartAsync(int channels, int replicas)
    {
        var plane = await storage.StartRecoveriesAsync(["ch1"], replicas);
        string[] more = [.. Enumerable.Range(1, channels - 1).Select(i => $"p{i}")];
        (plane.Log().HeadLsn, plane.Log().CommittedLsn) = (0, 0);
        foreach (var channel in more)
        {
            plane.Logs.Records[channel] = plane.Log();
            plane.Node("n1").Open[channel] = 1;
            foreach (var node in plane.Nodes.Skip(1))
            {
                node.Replicas[channel] = new ReplicaDouble(plane.Log());
            }
        }

        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = s.Channels.Concat(more.Select(c => new KeyValuePair<string, ChannelState>(c, s.Channels["ch1"]))).ToDictionary(),
            },
            default);
        await plane.BeatRecoveriesAsync();
        plane.Storage.Clear();
        return plane;
    }
}
