using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Kafka.RecordCalls;
using static Baton.Cluster.Tests.Kafka.Transactions.TransactionSteps;

namespace Baton.Cluster.Tests.Kafka.Transactions;

/// <summary>A batch belongs to the transaction that was ongoing when it reached the gateway.</summary>
public sealed class BatchLookupTests
{
    private static readonly string[] Patient = ["Gateway:AttemptTimeoutMs=60000"];

    [Fact, Tier(Tier.Nightly)]
    public Task The_batches_of_a_request_share_one_lookup_and_every_attempt_keeps_its_transaction() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        var app = await BeginAsync(s.Client, 0, 1);
        var (lookups, failures) = (Tap.Watch(s.Node, Lookups), 2);
        var attempts = LinkTap.Batches(
            s.Node, (_, node) => failures-- > 0 ? throw new ApiException(ApiErrorCode.Unavailable, "no") : node());

        await SucceedAsync(s.Client, app.Produce(0, 0, 1));

        Assert.Equal((1, 4), (lookups.Count, attempts.Count));
        Assert.NotEqual(0, attempts.Requests.Select(attempt => attempt.Header.TxnId).Distinct().Single());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Pipelined_batches_keep_their_order_however_the_lookups_complete() => KafkaScenario.RunAsync(Patient, async s =>
    {
        int[][] orders = [[2, 1, 0], [0, 2, 1], [1, 0, 2]];
        await s.CreateTopicAsync("t", orders.Length);
        var app = await BeginAsync(s.Client, 0, 1, 2);
        foreach (var (partition, order) in orders.Index())
        {
            var held = new List<HeldBatch>();
            for (var sequence = 0; sequence < 3; sequence++)
            {
                held.Add(await SendHeldAsync(s, app.Produce(sequence, partition)));
            }

            foreach (var index in order)
            {
                held[index].Lookup.SetResult();
                await s.Cluster.AdvanceAsync(Moment * 2);
                Assert.Equal(Enumerable.Range(0, 3).TakeWhile(n => held[n].Lookup.Task.IsCompleted), await s.WrittenAsync(partition));
            }

            Assert.Equal([0, 1, 2], (await Task.WhenAll(held.Select(batch => batch.Result))).Select(result => result.BaseOffset));
        }
    });

    [Fact]
    public Task Pipelined_batches_keep_their_own_transactions() => KafkaScenario.RunAsync(Patient, async s =>
    {
        await s.CreateTopicAsync("t");
        using var other = await s.ConnectAsync();
        var (app, sent) = (await BeginAsync(s.Client, 0), LinkTap.Batches(s.Node));
        var first = await SendHeldAsync(s, app.Produce(0, 0));
        await SucceedAsync(other, app.Abort, app.Add(0));
        var second = await SendHeldAsync(s, app.Produce(0, 0));

        second.Lookup.SetResult();
        await s.Cluster.AdvanceAsync(Moment);
        first.Lookup.SetResult();

        Assert.Equal([KafkaError.InvalidTxnState, KafkaError.None], await ErrorsOfAsync(first.Result, second.Result));
        Assert.True(sent.Requests[0].Header.TxnId < sent.Requests[^1].Header.TxnId);
    });

    [Fact]
    public Task No_batch_is_written_behind_one_whose_lookup_fails() => KafkaScenario.RunAsync(Patient, async s =>
    {
        await s.CreateTopicAsync("t", 2);
        var app = await BeginAsync(s.Client, 0, 1);

        Assert.Equal(
            [KafkaError.None, KafkaError.UnknownTopicOrPartition, KafkaError.UnknownTopicOrPartition],
            await FailSecondAsync(0, () => SendHeldAsync(s, app.Produce(1, 0), isNotFound: true)));
        Assert.Equal(
            [KafkaError.None, KafkaError.InvalidTxnState, KafkaError.OutOfOrderSequenceNumber],
            await FailSecondAsync(1, () => SendHeldAsync(s, app.Produce(1, 1) with { TransactionalId = "gone" })));

        async Task<List<KafkaError>> FailSecondAsync(int partition, Func<Task<HeldBatch>> sendSecond)
        {
            HeldBatch[] held =
                [await SendHeldAsync(s, app.Produce(0, partition)), await sendSecond(), await SendHeldAsync(s, app.Produce(2, partition))];
            Array.ForEach([held[2], held[1], held[0]], batch => batch.Lookup.SetResult());
            var errors = await ErrorsOfAsync(held.Select(batch => batch.Result));
            Assert.Equal([0], await s.WrittenAsync(partition));
            return errors;
        }
    });

    [Fact]
    public Task A_batch_that_was_bound_to_a_deleted_topic_is_not_written_to_the_next_one_of_that_name() =>
        KafkaScenario.RunAsync(Patient, async s =>
        {
            await s.CreateTopicAsync("t");
            var app = await BeginAsync(s.Client, 0);
            var held = await SendHeldAsync(s, app.Produce(0, 0));

            await s.Http.RunAsync(new DeleteTopic("t"));
            await s.Http.RunAsync(new CreateTopic("t"));
            Assert.Empty(await s.WrittenAsync());
            var sent = LinkTap.Batches(s.Node);
            held.Lookup.SetResult();

            Assert.Equal(KafkaError.InvalidTxnState, (await held.Result).Error);
            Assert.Empty(sent.Requests);
            await SucceedAsync(s.Client, app.Abort, app.Add(0), app.Produce(0, 0));
        });

    /// <summary>Sends a batch. The coordinator serves its lookup at once, and the response waits for the test.</summary>
    private static async Task<HeldBatch> SendHeldAsync(KafkaScenario s, ProduceRequest request, bool isNotFound = false)
    {
        var lookup = new TaskCompletionSource();
        var tap = Tap.Intercept(s.Node, Lookups, async (http, next) =>
        {
            await (isNotFound ? Results.NotFound().ExecuteAsync(http) : next(http));
            await lookup.Task;
        });
        var result = ResultAsync();
        await s.Cluster.AdvanceAsync(Moment);
        Assert.Equal(1, tap.Count);
        tap.Remove();
        return new HeldBatch(lookup, result);

        async Task<ProducedPartition> ResultAsync() => (await s.Client.CallAsync<ProduceResponse>(request)).Topics[0].Partitions[0];
    }

    private sealed record HeldBatch(TaskCompletionSource Lookup, Task<ProducedPartition> Result);
}
