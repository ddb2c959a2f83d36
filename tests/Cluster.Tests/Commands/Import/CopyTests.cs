using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Commands.Import;

/// <summary><c>baton import</c>, with <c>verify</c> and <c>abort</c>.</summary>
public sealed class CopyTests
{
    private const string Topic = "Orders";

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_follows_transactions_deletions_and_new_partitions_and_ends_with_the_cutover() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 2, "retention.ms=3600000", "min.insync.replicas=2");
        await move.WriteAsync(Topic, 0, 10);
        await move.DeleteRecordsAsync(Topic, 0, 4);
        await (await move.BeginAsync(Topic, 1))(false);
        await (await move.BeginAsync(Topic, 1))(true);
        var endOpen = await move.BeginAsync(Topic, 1);
        await move.CommitAsync(move.Source, "Billing", Topic, 6, "checkpoint 3");

        var preview = await move.ExpectAsync("--dry-run", 0, "min.insync.replicas is copied, but has no effect", "Orders-1: a transaction");
        Assert.Contains("retention.ms=3600000", preview.Row("Orders 2 0..4 "), StringComparison.Ordinal);
        preview.Row("Billing Empty 0 1 Orders");
        Assert.Empty(await move.ReadAsync(move.Target, Topic));

        var import = move.Start();
        var copy = await move.UntilEqualAsync(Topic);
        Assert.Equal((4, 6, 2), (copy[0].LogStart, copy[0].Messages.Count, copy[1].Messages.Count));
        Assert.Equal(KafkaError.PolicyViolation, await move.TryWriteToTargetAsync(Topic));
        await move.ExpectAsync("cutover --yes", 1, "transaction is open", "source: Orders-1");

        await endOpen(false);
        await move.DeleteRecordsAsync(Topic, 0, 5);
        await move.Admin.GrowTopicAsync(Topic, 3);
        await move.Admin.CreateTopicAsync("late", 1);
        await move.WriteAsync(Topic, 2, 3);
        await move.WriteAsync("late", 0, 1);
        await move.UntilEqualAsync(Topic);
        await move.UntilEqualAsync("late");
        await move.ExpectAsync("verify", 0, "No difference in 11 records of 2 topics.");

        await move.ExpectAsync("cutover --yes --include late", 0, "Cut over 1 topic (late), with the offsets of 0 groups.");
        Assert.Equal(KafkaError.None, await move.TryWriteToTargetAsync("late"));
        await move.WriteAsync(Topic, 0, 1);
        await move.UntilEqualAsync(Topic);
        await move.ExpectAsync("cutover --yes", 0, "Cut over 1 topic (Orders), with the offsets of 1 group.");

        Move.Check(await import.Result, 0, "Waiting for an open transaction: Orders-1", "Orders has ended: the topic is writable");
        var committed = await move.CommittedAsync("Billing", Topic);
        Assert.Equal((6, "checkpoint 3", -1), (committed.Offset, committed.Metadata, committed.LeaderEpoch));
        await move.WriteAsync(Topic, 0, 1, move.Target);
        Assert.Equal(11, (await move.ReadAsync(move.Target, Topic))[0].Messages[^1].Offset);
        await move.ExpectAsync("verify", 0, "No difference in 12 records");
    });

    [Fact]
    public Task An_import_resumes_after_kills_of_itself_a_node_a_gateway_and_the_source() => Move.RunAsync(
        async move =>
        {
            await move.Admin.CreateTopicAsync(Topic, 3);
            var import = move.Start();
            Action[] kills =
            [
                () => move.Target.BusiestNode.Kill(TimeSpan.FromSeconds(5)),
                () =>
                {
                    import.Process.Kill();
                    import = move.Start();
                },
                () => move.Target.Gateways[0].Kill(TimeSpan.FromSeconds(5)),
                () => move.Source.Gateways[0].Kill(TimeSpan.FromSeconds(35)),
            ];
            foreach (var kill in kills)
            {
                await move.UntilEqualAsync(Topic);
                await WriteAsync();
                kill();
                await WriteAsync();
            }

            Every.Item(await move.UntilEqualAsync(Topic), partition => Assert.Equal(40, partition.Messages.Count));
            await move.ExpectAsync("cutover --yes --quiet-time 1");
            Move.Check(await import.Result, 0, "Retrying.");

            Task WriteAsync() => Task.WhenAll(Enumerable.Range(0, 3).Select(partition => move.WriteAsync(Topic, partition, 5)));
        },
        Pair.Plan with { Nodes = 2 });

    [Fact, Tier(Tier.Nightly)]
    public Task What_cannot_be_copied_is_named_and_left_alone_while_the_rest_goes_on() => Move.RunAsync(async move =>
    {
        var id = await move.Admin.CreateTopicAsync("recreated", 1);
        foreach (var topic in (string[])["expired", "recreated", "taken", "good"])
        {
            await move.Admin.CreateTopicAsync(topic, 1);
            await move.WriteAsync(topic, 0, 3);
        }

        await new AdminClient(move.ClientOf(move.Target)).CreateTopicAsync("taken", 1);
        await move.ExpectAsync("--dry-run", 1, "Cannot import taken: Baton has");
        await move.ExpectAsync("--include none", 1, "the source has no topic");
        await move.ExpectAsync("--once --exclude taken", 0, "Lag: 0 in 3 partitions");

        await move.WriteAsync("expired", 0, 3);
        await move.DeleteRecordsAsync("expired", 0, 5);
        await move.Admin.DeleteTopicAsync(id!.Value);
        await move.Admin.CreateTopicAsync("recreated", 1);
        await move.WriteAsync("good", 0, 3);
        var run = await move.ExpectAsync("--once", 1, "Cannot import taken");
        Assert.Matches(@"expired-0: .*deleted offsets 3 to 4\b", run.Output);
        Assert.Matches("recreated: .*deleted and created again", run.Output);
        await move.UntilEqualAsync("good");
        Assert.Empty((await move.ReadAsync(move.Target, "taken"))[0].Messages);
        Assert.Equal(5, (await move.UntilEqualAsync("expired"))[0].LogStart);

        // Baton itself stands for another source with a topic of the same name.
        var other = Move.OptionFor(move.Cluster, move.Target);
        await move.Cluster.ExpectAsync($"import --once -c a --include good {other}", 1, "another cluster");

        await move.ExpectAsync("abort --yes --exclude good", 0, "Deleted 2 topics (expired, recreated).");
        await move.ExpectAsync("--once --exclude taken");
        Assert.Equal(5, (await move.UntilEqualAsync("expired"))[0].LogStart);
    });

    [Fact]
    public Task Different_records_fail_verify_and_stop_a_resumed_import() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.WriteAsync(Topic, 0, 3);
        await move.ExpectAsync("verify", 1, "Run `baton import` first");
        await move.ExpectAsync("--once");
        await move.WriteAsync(Topic, 0, 2);
        Assert.Matches(@"Orders-0: Baton\D* 3\b.*source\D* 5\b", (await move.ExpectAsync("verify", 1)).Output);

        // As if the source had had other records there, was truncated, and has grown again.
        var copy = (await move.Target.Client.TopicsAsync()).Single();
        var lost = RecordBatch.Of([RecordCalls.RecordOf(3) with { Offset = 3 }, RecordCalls.RecordOf(4) with { Offset = 4 }]);
        var path = new ImportWrite(copy.TopicId, 3, 5, 0).RouteTo(copy.Partitions[0].Channel).RelativeTarget;
        Assert.Equal(5, (await move.Target.Client.SendAsync<ImportPosition>(path, new ReadOnlyMemory<byte>(lost))).Value.EndOffset);
        const string Truncated = "Orders-0: .*truncated.*offset 3 differs.* key";
        Assert.Matches($"Cannot import {Truncated}", (await move.ExpectAsync("--dry-run", 1)).Output);
        Assert.Matches(Truncated, (await move.ExpectAsync("cutover --dry-run --quiet-time 1", 1)).Output);
        Assert.Matches($"Stopped {Truncated}", (await move.ExpectAsync("--once", 1)).Output);

        await move.ExpectAsync("abort --keep --yes", 0, "Made 1 topic (Orders) writable.");
        Assert.Equal(KafkaError.None, await move.TryWriteToTargetAsync(Topic));
        await move.DeleteRecordsAsync(Topic, 0, 1);
        var verified = await move.ExpectAsync("verify", 1);
        Assert.Matches("Orders-0: offset 3 differs.* key.* 1 more", verified.Output);
        verified.Row("Orders 1 2 0 1 2");
    });

    [Fact]
    public Task What_verify_cannot_read_is_no_difference() => Move.RunAsync(async move =>
    {
        var id = await move.Admin.CreateTopicAsync(Topic, 1);
        await move.WriteAsync(Topic, 0, 2);
        await move.WriteOversizedAsync(Topic);
        await move.WriteAsync(Topic, 0, 3);
        await move.ExpectAsync("--once");

        await move.ExpectAsync("verify", 0, "Could not check 1 record of Orders-0", "at offset 2", "No difference in 5 records");

        var tap = Tap.Reject(move.Target.Gateways[0], $"GET /topics/{Topic}/partitions/0/messages", ApiError.Conflict("unreadable"));
        await move.ExpectAsync("verify", 2, "Could not check Orders-0 to its end", "The rest could not be checked");
        tap.Remove();
        await move.Admin.DeleteTopicAsync(id!.Value);
        await move.ExpectAsync("verify", 2, "Could not check Orders:", "no longer has");
    });

    [Fact]
    public Task A_compacted_topic_keeps_its_offsets_and_verifies_after_the_source_has_compacted_more() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1, "cleanup.policy=compact", "max.compaction.lag.ms=1000");
        await move.WriteAsync(Topic, 0, 4);
        await ReplaceTwoAsync();
        await move.ExpectAsync("--once");
        Assert.Equal([2, 3, 4, 5], (await move.UntilEqualAsync(Topic))[0].Messages.Select(message => message.Offset));

        await ReplaceTwoAsync();
        await move.ExpectAsync("--once");

        (await move.ExpectAsync("verify")).Row("Orders 1 4 2 0 0");

        async Task ReplaceTwoAsync()
        {
            await move.WriteAsync(Topic, 0, 2);
            await move.Cluster.EventuallyAsync(
                "the source has compacted",
                async () => (await move.ReadAsync(move.Source, Topic))[0].Messages.Count == 4,
                TimeSpan.FromSeconds(3));
        }
    });
}
