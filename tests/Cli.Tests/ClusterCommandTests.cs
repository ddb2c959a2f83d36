using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.DevHost.Clusters;

namespace Baton.Cli.Tests;

/// <summary>What an operator does with real clusters, by nothing but <c>baton</c>.</summary>
[Collection(TwoClustersGroup.Name)]
public sealed class ClusterCommandTests(TwoClusters clusters)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private Operator Operator => clusters.Operator;

    [Fact, Tier(Tier.Gate)]
    public async Task The_doctor_finds_every_node_and_every_key_in_order()
    {
        var run = await Operator.RunAsync("doctor", "--cluster", "b");

        Assert.Equal((0, "Nothing is wrong."), (run.ExitCode, run.Lines[^1]));
        Assert.Contains(run.Lines, l => l.StartsWith("ok     node b-node1", StringComparison.Ordinal));
        Assert.Contains(run.Lines, l => l.StartsWith("ok     load: the cluster writes", StringComparison.Ordinal));
        Assert.Contains("ok     admin key: accepted", run.Lines);
        Assert.Equal(3, run.Lines.Count(l => l.EndsWith(": handled a probe", StringComparison.Ordinal)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_doctor_names_a_message_that_nobody_could_act_on_until_it_is_forgotten()
    {
        await clusters.A.Client.ReportFailedAsync("nobody", new NodeFailedRequest("seen by a test"), CancellationToken.None);
        await ClusterClient.UntilAsync(
            "the message was given up", async () => (await Operator.RunAsync("queues")).ExitCode == 1, Patience, CancellationToken.None);

        var doctor = await Operator.RunAsync("doctor");
        var queues = await Operator.RunAsync("queues");
        var forget = await Operator.RunAsync("queues", "--forget");

        Assert.Contains(
            doctor.Lines,
            l => l.StartsWith("WRONG  queues", StringComparison.Ordinal) && l.Contains("--forget", StringComparison.Ordinal));
        Assert.Contains(queues.Lines, l => l.Contains("urgent-failover  it names node 'nobody'", StringComparison.Ordinal));
        Assert.Equal(0, forget.ExitCode);
        Assert.DoesNotContain("nobody", forget.Output, StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_secondary_whose_primary_lives_is_promoted_by_force_alone_and_the_one_that_is_left_is_kept()
    {
        var attach = await Operator.RunAsync("attach", "b", "--yes");
        var attachedAgain = await Operator.RunAsync("attach", "b", "--yes");
        var dryRun = await Operator.RunAsync("switchover", "b", "--dry-run");
        var unasked = await Operator.RunAsync("promote", "--cluster", "b", "--yes");
        var mistyped = await Operator.AnswerAsync("a\n", "promote", "--cluster", "b", "--force");
        var before = await clusters.RolesAsync();
        var promote = await Operator.AnswerAsync("b\n", "promote", "--cluster", "b", "--force");
        var again = await Operator.RunAsync("promote", "--cluster", "b");
        var detach = await Operator.RunAsync("detach", "--cluster", "a", "--yes");

        Assert.Equal((0, 0, 0), (attach.ExitCode, attachedAgain.ExitCode, dryRun.ExitCode));
        Assert.Equal((1, 1), (unasked.ExitCode, mistyped.ExitCode));
        Assert.Contains(unasked.Lines, l => l.StartsWith("FAIL  the primary is gone", StringComparison.Ordinal)
            && l.Contains("baton switchover", StringComparison.Ordinal));
        Assert.Equal((ClusterRole.Primary, ClusterRole.Secondary), before);
        Assert.Equal((0, 0, 0), (promote.ExitCode, again.ExitCode, detach.ExitCode));
        Assert.StartsWith("b was already promoted", again.Output, StringComparison.Ordinal);
        Assert.Equal((ClusterRole.Standalone, ClusterRole.Standalone), await clusters.RolesAsync());
    }
}
