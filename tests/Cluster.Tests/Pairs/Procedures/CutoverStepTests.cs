using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Pairs.Procedures;

/// <summary>
/// A fault interrupts <c>baton import cutover</c> from c into a, whose secondary is b. The last records and a group's offset are still to
/// be copied. A step is a POST of the command, or the secondary's request for metadata, which acknowledges what it got before.
/// </summary>
public sealed class CutoverStepTests
{
    private const string Topic = "orders", Group = "billing", Cutover = "cutover --yes --quiet-time 1";
    private const int GroupOffset = 4;

    private static readonly ClusterPlan Plan = Pair.Plan with { Regions = 3 };

    /// <summary>Time for the cutover to go on without the secondary, if it wrongly does.</summary>
    private static readonly TimeSpan BeforeFailover = TimeSpan.FromSeconds(8);

    [Fact]
    public Task A_failover_after_any_step_leaves_the_topic_whole_or_still_importing() =>
        StepPoint.SweepAsync(step => RunAsync(PairFault.CutAndFailOver, step));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(PairFault.Cut)]
    [InlineData(PairFault.LoseA)]
    [InlineData(PairFault.LoseB)]
    internal Task An_outage_after_any_step_ends_with_the_whole_topic_in_both_clusters(PairFault fault) =>
        StepPoint.SweepAsync(step => RunAsync(fault, step));

    private static Task<bool> RunAsync(PairFault fault, int step) => StepPoint.RunAsync(Plan, step, async cluster =>
    {
        var move = await PrepareAsync(cluster);
        var point = new StepPoint(cluster, step, () => cluster.Inject(fault));
        ReportSteps(cluster, point);

        var (terminal, first) = move.Start(Cutover);
        if (!await point.InterruptsAsync(first))
        {
            Move.Check(await first, 0);
            return false;
        }

        if (fault == PairFault.CutAndFailOver)
        {
            await cluster.AdvanceAsync(BeforeFailover);
            var wasReportedDone = first.IsCompleted && (await first).Succeeded;
            terminal.Kill();
            await FinishAtSecondaryAsync(move, wasCutOver: wasReportedDone || !await IsImportingAsync(cluster.A));
        }
        else
        {
            await Task.WhenAll(first, cluster.AdvanceAsync(StepPoint.Outage));
            await cluster.EventuallyAsync(
                "the cutover is done", async () => !await IsImportingAsync(cluster.A) || (await move.Start(Cutover).Result).Succeeded);
            await cluster.Pair.AssertEqualAsync();
        }

        var primary = cluster.Pair.Primary.Region;
        await cluster.Operator.InsistAsync($"status -c {primary}");
        Assert.Equal((await move.ReadAsync(move.Source, Topic))[0].Messages, (await move.ReadAsync(primary, Topic))[0].Messages);
        Assert.Equal(GroupOffset, (await move.CommittedAsync(Group, Topic, primary)).Offset);
        await move.WriteAsync(Topic, 0, 1, primary);
        return true;
    });

    private static async Task<Move> PrepareAsync(TestCluster cluster)
    {
        var move = new Move(cluster);
        await cluster.Pair.AttachAsync();
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.WriteAsync(Topic, 0, 10);
        await move.ExpectAsync("--once");
        await cluster.Pair.UntilEqualAsync();
        await move.WriteAsync(Topic, 0, 2);
        await move.CommitAsync(move.Source, Group, Topic, GroupOffset);
        return move;
    }

    private static void ReportSteps(TestCluster cluster, StepPoint point)
    {
        Tap.Intercept(cluster.A.Gateways[0], "POST *", async (http, next) =>
        {
            await next(http);
            point.Passed($"{http.Request.Path}");
        });
        Tap.Intercept(cluster.A.Nodes[0], "POST /mirror/metadata", (http, next) =>
        {
            point.Passed("the secondary's acknowledgement");
            return next(http);
        });
    }

    private static async Task FinishAtSecondaryAsync(Move move, bool wasCutOver)
    {
        var cluster = move.Cluster;
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        if (await IsImportingAsync(cluster.B))
        {
            Assert.False(wasCutOver, "The topic was cut over, and the promoted secondary takes it for importing.");
            await cluster.ExpectAsync($"import abort --include {Topic} --yes -c b");
            await cluster.ExpectAsync($"import --once -c b {Move.OptionFor(cluster, move.Source)}");
            await cluster.ExpectAsync($"import {Cutover} -c b {Move.OptionFor(cluster, move.Source)}");
        }
    }

    private static async Task<bool> IsImportingAsync(Region region) =>
        (await region.Client.TopicsAsync()).Single().Lifecycle().IsFilling;
}
