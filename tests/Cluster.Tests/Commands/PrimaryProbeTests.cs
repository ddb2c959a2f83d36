using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>How <c>promote</c> decides that the primary is gone.</summary>
public sealed class PrimaryProbeTests
{
    private const string DryRun = "promote --cluster b --dry-run";

    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_is_slow_to_start_is_waited_for_and_is_not_gone() => RunAsync(async cluster =>
    {
        cluster.A.ControlPlane.Pause(TimeSpan.FromSeconds(8));

        var run = await cluster.Operator.RunAsync(DryRun);

        Assert.StartsWith("Waiting for a", run.Output, StringComparison.Ordinal);
        AssertGone(run, false);
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_primary_whose_host_answers_503_while_it_starts_is_not_gone() => RunAsync(async cluster =>
    {
        var requests = 0;
        Tap.Intercept(cluster.A.ControlPlane, "GET /api/health", (http, next) =>
            ++requests == 1 ? Results.StatusCode(503).ExecuteAsync(http) : next(http));

        AssertGone(await cluster.Operator.RunAsync(DryRun), false);
        Assert.InRange(requests, 2, int.MaxValue);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_stays_silent_is_gone_after_the_timeout() => RunAsync(async cluster =>
    {
        cluster.A.Pause(ForGood);

        var run = await cluster.Operator.RunAsync($"{DryRun} --primary-timeout 1");

        AssertGone(run, true);
        Assert.Contains("did not respond within 1 s", run.Output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_refused_connection_is_not_waited_for() => RunAsync(async cluster =>
    {
        cluster.A.Lose(ForGood, isSilent: false);

        var run = await cluster.Operator.RunAsync(DryRun);

        AssertGone(run, true);
        Assert.DoesNotContain("within", run.Output, StringComparison.Ordinal);
    });

    private static void AssertGone(CommandResult run, bool isGone)
    {
        Assert.True(run.ExitCode == (isGone ? 0 : 1) && run.Error == "", run.Output);
        Assert.Contains($"\n{(isGone ? "pass" : "FAIL")}  the primary is gone", run.Output, StringComparison.Ordinal);
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        await test(cluster);
    });
}
