using Baton.Core.Cluster;
using Baton.Core.Failover.Detection;
using Baton.Functions.Failover;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Failover;

/// <summary>Failovers while the storage throttles, hangs or loses answers.</summary>
public sealed class StorageAwayTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(503, 55)]
    [InlineData(429, 4)]
    [InlineData(500, 4)]
    public async Task A_storage_that_refuses_for_seconds_delays_a_failover_only_until_it_is_back(int status, int attempts)
    {
        await using var plane = await StartAsync();
        var left = attempts;
        long back = 0;
        plane.Storage.Refuse = call =>
        {
            if (!call.EndsWith("ClusterState", StringComparison.Ordinal) || Interlocked.Decrement(ref left) < 0)
            {
                return null;
            }

            back = TestMachine.Time.GetTimestamp();
            return status;
        };

        var began = TestMachine.Time.GetTimestamp();
        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
        Assert.Single(plane.Network.RequestsTo("n2"));
        var steps = outputs.Request().Failover!.Steps;
        Assert.Equal(["Queue", "Wait", "Read", "Plan", "Write", "Open"], steps.Select(s => s.Name), StringComparer.Ordinal);

        // In pauses that stay short, one delivery outlasts seconds of it.
        Assert.True(attempts < 55 || TestMachine.Time.GetElapsedTime(began, back) > TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task One_throttled_call_of_each_kind_is_not_fatal()
    {
        await using var plane = await StartAsync();
        var refused = new HashSet<string>(StringComparer.Ordinal);
        plane.Storage.Refuse = call => refused.Add(call) ? 503 : null;

        await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
    }

    [Fact]
    public async Task A_write_whose_answer_is_lost_is_recognised_and_its_leaders_are_told_all_the_same()
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();
        var lost = false;
        plane.Storage.LoseAnswer = call => call == "PUT ClusterState" && !lost && (lost = true) ? 500 : null;

        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1"));

        var after = await plane.StateAsync();
        Assert.Equal(before.Version + 1, after.Version);
        Assert.Equal([new(MetadataChannel.Name, 2), new("ch1", after.Channels["ch1"].Term)], plane.Network.SingleOpenHintTo("n2"));
        Assert.NotNull(outputs.Request().Failover);
    }

    [Fact]
    public async Task An_outage_that_outlasts_one_delivery_fails_it_and_a_later_delivery_acts()
    {
        var began = TestMachine.Time.GetUtcNow();
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        plane.Storage.Refuse = call => call.EndsWith("ClusterState", StringComparison.Ordinal) ? 503 : null;

        var handling = plane.HandleAsync(UrgentQueue.Report("n1"));

        await Assert.ThrowsAnyAsync<Exception>(() => handling);
        plane.Storage.Refuse = _ => null;
        await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.True(plane.Time.GetUtcNow() - began >= NodeFailover.StorageRetryTime);
        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
    }

    [Fact]
    public async Task A_handler_that_is_told_to_stop_does_not_wait_for_the_storage()
    {
        await using var plane = await StartAsync();
        plane.Storage.Refuse = _ => 503;
        using var stopping = new CancellationTokenSource();
        var handling = plane.HandleAsync(UrgentQueue.Report("n1"), stopping.Token);

        await stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handling.AtOnceAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task A_handler_that_is_told_to_stop_while_the_storage_refuses_a_call_was_stopped_and_has_not_failed(int secondsLate)
    {
        await using var plane = await StartAsync();
        using var stopping = new CancellationTokenSource();
        var calls = 0;
        plane.Storage.Refuse = _ =>
        {
            calls++;
            stopping.Cancel();
            return 503;
        };

        var observedAt = plane.Time.GetUtcNow().AddSeconds(-secondsLate);
        var report = UrgentQueue.Report("n1") with { ObservedBy = FailureDetector.HeartbeatReporter, ObservedAt = observedAt };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => plane.HandleAsync(report, stopping.Token));

        Assert.Equal(1, calls);
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        plane.ClearCalls();
        return plane;
    }
}
