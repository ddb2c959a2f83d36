using Baton.Core.Api;
using Baton.Core.Repair;
using Baton.Core.Replication;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

public sealed class RepairCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("repair", true, false)]
    [InlineData("repair --yes", true, true)]
    [InlineData("repair t-0 --dry-run --yes", false, false)]
    [InlineData("repair t-0", false, true)]
    public async Task It_shows_the_offsets_and_needs_confirmation_only_for_a_loss(string command, bool loses, bool applies)
    {
        await using var server = await ScriptedControlPlane.StartAsync();
        var user = new Operator(_folder, ScriptedControlPlane.Key);
        (user.Environment["BATON_URL"], user.Environment["BATON_ADMIN_KEY"]) = ($"{server.Address}", ScriptedControlPlane.Key);
        server.Show(new TopologyView("a", 1, ClusterRole.Standalone, [], [new("t-0", "n1", 1, [], ChannelAvailability.Online, 1)]));
        server.Answers["/api/nodes/n1/repair"] = () => Results.Json(new RepairView(false, 1, [], [Report()]), BatonJson.Options);

        var run = await user.RunAsync(command.Split(' '));

        Assert.Equal((applies ? 0 : 1, applies), (run.ExitCode, IsApplied()));
        Assert.Contains(loses ? "loses offsets 4 to 8." : "restores offset 0 from node n2.", run.Output, StringComparison.Ordinal);

        bool IsApplied() => server.Orders.Any(order => order.Body.Contains("apply", StringComparison.Ordinal));
        ChannelRepair Report() => new("t-0", IsApplied() ? RepairStatus.Repaired : RepairStatus.Damaged)
        {
            Restored = [new RestoredRange(1, 1, "node n2")],
            Lost = loses ? [new LsnRange(5, 9)] : [],
        };
    }

    [Theory]
    [InlineData(0, "The scan failed for 1 channel")]
    [InlineData(1, "0 channels of 1 repaired")]
    public async Task A_job_that_ends_before_its_channels_do_is_a_failure(int scanned, string summary)
    {
        await using var server = await ScriptedControlPlane.StartAsync();
        var user = new Operator(_folder, ScriptedControlPlane.Key);
        (user.Environment["BATON_URL"], user.Environment["BATON_ADMIN_KEY"]) = ($"{server.Address}", ScriptedControlPlane.Key);
        server.Show(new TopologyView("a", 1, ClusterRole.Standalone, [], [new("t-0", "n1", 1, [], ChannelAvailability.Online, 1)]));
        var view = new RepairView(false, scanned, [], scanned == 0 ? [] : [new("t-0", RepairStatus.Damaged)]);
        server.Answers["/api/nodes/n1/repair"] = () => Results.Json(view, BatonJson.Options);

        var run = await user.RunAsync("repair");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("t-0 failed: The job on node n1 ended early.", run.Output, StringComparison.Ordinal);
        Assert.Contains(summary, run.Output, StringComparison.Ordinal);
    }
}
