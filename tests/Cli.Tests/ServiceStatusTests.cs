using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Core.Status;
using Baton.Testing;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

public sealed class ServiceStatusTests
{
    private const string Route = "/api/status/service";

    [Fact]
    public async Task Storage_that_throttles_is_named_instead_of_the_nodes_also_when_the_state_cannot_be_read()
    {
        await using var pair = await ScriptedPair.StartAsync();
        pair.B.Show(new TopologyView("b", 1, ClusterRole.Standalone, [new("n1", pair.B.Address, 1, Failed: true, null, 1, null)], []));
        pair.B.Answer(Route, new ServiceReport([new(ServiceProblem.Storage, "Blob", "It throttles.", "Wait.")], IsStorageDown: true));

        var blobs = await pair.Operator.RunAsync("status", "--cluster", "b");
        pair.B.Answers["/api/topology"] = () => Results.StatusCode(500);
        var tables = await pair.Operator.RunAsync("status", "--cluster", "b");

        Assert.Equal((1, "! It throttles. Wait."), (blobs.ExitCode, blobs.Lines[^2]));
        Assert.StartsWith("! 1 node cannot serve until the storage is back: n1.", blobs.Lines[^1], StringComparison.Ordinal);
        Assert.Equal(2, tables.ExitCode);
        Assert.Contains("It throttles.", tables.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_waits_for_a_channel_that_is_opening_and_does_not_call_an_unchecked_cluster_well()
    {
        await using var pair = await ScriptedPair.StartAsync();
        ScriptedPair.Show(pair.B, "b", null, "ch");
        var reads = 0;
        pair.B.Answers[Route] = () => Results.Json(
            new ServiceReport(reads++ == 0 ? [new(ServiceProblem.Pending, "n1", "ch is not open.", "Wait.")] : []), BatonJson.Options);

        var opening = await pair.Operator.RunAsync("status", "--cluster", "b");
        pair.B.Answers[Route] = () => Results.NotFound();
        var old = await pair.Operator.RunAsync("status", "--cluster", "b");

        Assert.Equal((0, "All is well.", 0), (opening.ExitCode, opening.Lines[^1], old.ExitCode));
        Assert.EndsWith("not checked: the control plane is older than 0.4.0.", old.Lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failing_job_of_the_gateway_is_shown_with_the_next_step()
    {
        await using var pair = await ScriptedPair.StartAsync();
        ScriptedPair.Show(pair.A, "a", null, "ch");
        ServiceProblem[] problems = [new(ServiceProblem.Job, "g", "It has expired.", "Renew it.")];
        pair.GatewayOfA.Answer("/health", new { gatewayId = "g", problems });

        var run = await pair.Operator.RunAsync("status", "--cluster", "a");

        Assert.Equal(1, run.ExitCode);
        Assert.Matches(@"It has expired\.\s+Renew it\.", run.Output);
    }

    [Theory]
    [InlineData(null, 0, true)]
    [InlineData(FollowState.CatchingUp, 5, true)]
    [InlineData(FollowState.Disconnected, 5, false)]
    [InlineData(FollowState.Diverged, 5, false)]
    public async Task Status_waits_for_a_replica_that_is_catching_up_and_not_for_one_that_fell_out_of_sync(
        FollowState? following, long flushedLsn, bool waits)
    {
        await using var pair = await ScriptedPair.StartAsync();
        var reads = 0;
        ShowReplica(pair, () => new("n2", ReplicaMode.Sync, reads++ < 2 ? default : ReplicaProgress.InSync, flushedLsn, following));

        var run = await pair.Operator.RunAsync("status", "--cluster", "b");

        Assert.StartsWith(waits ? "All is well." : "! 1 channel with an out-of-sync replica: ch.", run.Lines[^1], StringComparison.Ordinal);
    }

    [LongFact]
    public async Task A_new_replica_that_stays_behind_is_a_problem()
    {
        await using var pair = await ScriptedPair.StartAsync();
        ShowReplica(pair, () => new("n2", ReplicaMode.Sync, ReplicaProgress.CatchingUp, 0, FollowState.Following));

        var run = await pair.Operator.RunAsync("status", "--cluster", "b");

        Assert.StartsWith("! 1 channel with an out-of-sync replica: ch.", run.Lines[^1], StringComparison.Ordinal);
    }

    private static void ShowReplica(ScriptedPair pair, Func<ReplicaView> replica)
    {
        ScriptedPair.Show(pair.B, "b", null, "ch");
        NodeView[] nodes = [new("n1", pair.B.Address, 1, Failed: false, null, 1, null)];
        pair.B.Answers["/api/topology"] = () => Results.Json(
            new TopologyView("b", 1, ClusterRole.Standalone, nodes, [new("ch", "n1", 1, [replica()], ChannelAvailability.Online)]),
            BatonJson.Options);
    }
}
