using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster.Operations;

/// <summary>What the one timer does besides its sweep.</summary>
public sealed class BackstopTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Logs = "GET WalManifests";

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, true)]
    [InlineData(299, false)]
    [InlineData(3_299, false)]
    public async Task Logs_of_deleted_channels_are_swept_by_the_run_of_the_full_hour(int secondsAfter, bool sweeps)
    {
        await using var plane = await StartAsync(secondsAfter);

        await plane.BackstopAsync();

        Assert.Equal(sweeps, plane.Storage.Calls.Contains(Logs));
    }

    [Fact]
    public async Task A_sweep_that_fails_keeps_nothing_from_being_collected_and_is_told_to_the_host()
    {
        await using var plane = await StartAsync(1);
        plane.Storage.Refuse = call => call.EndsWith(" Operations", StringComparison.Ordinal) ? 403 : null;

        await Assert.ThrowsAsync<AggregateException>(() => plane.BackstopAsync());

        Assert.Contains(Logs, plane.Storage.Calls);
    }

    private async Task<ControlPlane> StartAsync(int secondsAfterTheHour)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinNodesAsync("n1");
        var now = plane.Time.GetUtcNow();
        await TestMachine.AdvanceAsync(
            new DateTimeOffset(now.Date, TimeSpan.Zero).AddHours(now.Hour + 2).AddSeconds(secondsAfterTheHour) - now);
        plane.Storage.Clear();
        return plane;
    }
}
