using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Log.Import;

/// <summary>
/// <c>baton import cutover</c> from c into a, whose secondary is b. The source's topic has ten messages, which both have, and its group is
/// at offset 4.
/// </summary>
public sealed class MirroredCutoverTests
{
    private const string Topic = "orders", Group = "billing", Cutover = "cutover --yes --quiet-time 1";

    [Fact]
    public Task A_dry_run_is_refused_where_the_real_run_would_be() => RunAsync(async move =>
    {
        await move.ExpectAsync($"{Cutover} --dry-run", 0, "ready for a cutover");
        await move.Cluster.ExpectAsync("import abort --dry-run -c b", 1, "takes no writes");

        move.Cluster.B.KillForNow();
        await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        await move.ExpectAsync($"{Cutover} --dry-run", 1, "cluster b must confirm");
        await move.ExpectAsync("abort --keep --dry-run", 1, "cluster b must confirm");
        await move.ExpectAsync("abort --dry-run");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_secondary_follows_a_start_that_has_overtaken_the_import() => RunAsync(async move =>
    {
        await move.WriteAsync(Topic, 0, 5);
        await move.DeleteRecordsAsync(Topic, 0, 13);

        await move.ExpectAsync(Cutover, 0, "deleted offsets 10 to 12");

        await move.Cluster.Pair.UntilEqualAsync();
        await LosePrimaryAsync(move);
        await AssertWholeAsync(move, count: 2);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_times_out_while_the_secondary_lacks_records_and_a_repeat_continues() => RunAsync(async move =>
    {
        const string reason = "cluster b has not confirmed .*records of orders-0";
        var tap = Tap.Reject(move.Target.Nodes[0], "POST /mirror/fetch", 503);
        await move.WriteAsync(Topic, 0, 2);

        var refused = await move.ExpectAsync(Cutover, 1, "`baton detach b`");
        Assert.Matches($"Waiting: {reason}", refused.Output);
        Assert.Matches($"Refused: {reason}", refused.Output);
        Assert.Equal(KafkaError.PolicyViolation, await move.TryWriteToTargetAsync(Topic));

        tap.Remove();
        await move.ExpectAsync(Cutover, 0, "Point producers and consumers at Baton");
        await LosePrimaryAsync(move);
        await AssertWholeAsync(move, count: 12);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_waits_until_the_secondary_has_the_offsets_of_the_groups() => RunAsync(async move =>
    {
        Tap.Reject(move.Target.Nodes[0], "POST /mirror/metadata", 503);

        await KillWaitingCutoverAsync(move, "the configs and group offsets of orders");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_primary_accepts_no_write_while_the_secondary_may_take_the_topic_for_importing() => RunAsync(async move =>
    {
        WithholdEndOfImport(move);

        await KillWaitingCutoverAsync(move, "the end of the import of orders");
        Assert.Matches("cutover .*topic orders .*not finished", await move.Cluster.ExpectAsync("status -c a", 1));

        // So an import from the beginning uses no offset twice.
        await LosePrimaryAsync(move);
        await move.Cluster.ExpectAsync("status -c b", 1, "`baton import abort --include orders`");
        await move.Cluster.ExpectAsync("import abort --include orders --yes -c b");
        await move.Cluster.ExpectAsync($"import --once -c b {Move.OptionFor(move.Cluster, move.Source)}");
        await move.Cluster.ExpectAsync($"import {Cutover} -c b {Move.OptionFor(move.Cluster, move.Source)}");
        await AssertWholeAsync(move, count: 10);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_that_the_secondary_has_interrupted_continues_after_a_restart_of_the_metadata_leader() => RunAsync(async move =>
    {
        var tap = WithholdEndOfImport(move);
        await KillWaitingCutoverAsync(move, "the end of the import");
        await move.Target.Nodes[0].RestartAsync();
        tap.Remove();

        await move.ExpectAsync(Cutover, 0, "Cut over 1 topic");

        Assert.Equal(KafkaError.None, await move.TryWriteToTargetAsync(Topic));
        await move.Cluster.Pair.AssertEqualAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cutover_that_waits_still_refuses_a_source_that_is_written_to() => RunAsync(async move =>
    {
        move.Cluster.B.KillForNow();
        var commands = Tap.Watch(move.Target.Gateways[0], "POST /metadata/commands");
        var cutover = move.Start(Cutover);
        await move.Cluster.UntilAsync("the cutover waits", () => commands.Count > 0);

        await move.WriteAsync(Topic, 0, 1);

        Move.Check(await cutover.Result, 1, "no topic was cut over", "the source is still being written to");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_ends_without_a_lost_secondary_once_that_is_detached() => RunAsync(async move =>
    {
        move.Cluster.B.KillForNow();
        var abort = move.Start("abort --keep --yes");
        await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        await move.Cluster.ExpectAsync("detach b --yes -c a");

        Move.Check(await abort.Result, 0, "Waiting: cluster b", "Made 1 topic (orders) writable");
        Assert.Equal(KafkaError.None, await move.TryWriteToTargetAsync(Topic));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_is_not_mirrored_waits_for_no_secondary() => RunAsync(
        async move =>
        {
            move.Cluster.B.KillForNow();
            await move.ExpectAsync(Cutover, 0, "Cut over 1 topic");
        },
        $"--exclude {Topic}");

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_always_seconds_behind_lets_a_cutover_finish() => RunAsync(async move =>
    {
        await move.Cluster.Pair.Primary.RunAsync(new CreateTopic("busy", 1, 1));
        Tap.Intercept(move.Target.Nodes[0], "POST /mirror/metadata", async (http, next) =>
        {
            await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3.5));
            await next(http);
        });

        var cutover = move.Start(Cutover).Result;
        for (var offset = 0; !cutover.IsCompleted; offset++)
        {
            await move.CommitAsync(move.Target, "busy", "busy", offset);
            await move.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(300));
        }

        Move.Check(await cutover, 0, "Cut over 1 topic");
    });

    /// <summary>Loses every response that would tell the secondary that the topic is no longer importing.</summary>
    private static Tap WithholdEndOfImport(Move move) =>
        Tap.Rewrite<PortableMetadata>(move.Target.Nodes[0], "POST /mirror/metadata", (request, news) =>
        {
            if (news.Topics.Any(topic => !TopicCodec.LifecycleOf(topic.Config).IsFilling))
            {
                request.HttpContext.Response.StatusCode = 503;
            }

            return news;
        });

    /// <summary>Asserts that the cluster itself keeps the topic read-only, for lack of <paramref name="what"/> at the secondary.</summary>
    private static async Task KillWaitingCutoverAsync(Move move, string what)
    {
        var commands = Tap.Watch(move.Target.Gateways[0], "POST /metadata/commands");
        var cutover = move.Start(Cutover);
        await move.Cluster.UntilAsync("the cutover is refused, and tries again", () => commands.Count > 1);
        cutover.Process.Kill();

        var finish = TopicImport.Finish(Topic, (await move.Target.Client.TopicsAsync()).Single().TopicId);
        var refusal = (await move.Target.Client.TryAsync(finish)).AssertProblem(ApiErrorCode.SecondaryBehind);
        Assert.StartsWith($"cluster b has not confirmed {what}", refusal.Detail, StringComparison.Ordinal);
        Assert.Equal(KafkaError.PolicyViolation, await move.TryWriteToTargetAsync(Topic));
    }

    private static Task LosePrimaryAsync(Move move)
    {
        move.Target.KillForNow();
        return move.Cluster.Pair.PromoteAsync();
    }

    private static async Task AssertWholeAsync(Move move, int count)
    {
        var promoted = move.Cluster.B;
        var messages = (await move.ReadAsync(promoted, Topic))[0].Messages;
        Assert.Equal(count, messages.Count);
        Assert.Equal((await move.ReadAsync(move.Source, Topic))[0].Messages, messages);
        Assert.Equal(4, (await move.CommittedAsync(Group, Topic, promoted)).Offset);
        await move.WriteAsync(Topic, 0, 1, promoted);
        await move.Cluster.ExpectEventuallyAsync("status -c b", 0, "No problem found");
    }

    private static Task RunAsync(Func<Move, Task> test, string attachOptions = "") => Move.RunAsync(
        async move =>
        {
            await move.Cluster.Pair.AttachAsync(attachOptions);
            await move.Admin.CreateTopicAsync(Topic, 1);
            await move.WriteAsync(Topic, 0, 10);
            await move.CommitAsync(move.Source, Group, Topic, 4);
            await move.ExpectAsync("--once");
            await move.Cluster.Pair.UntilEqualAsync();
            await test(move);
        },
        Pair.Plan with { Regions = 3 });
}
