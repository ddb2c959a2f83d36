using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Clients;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>What Produce and InitProducerId respond.</summary>
public sealed class ProduceTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Acks_other_than_0_1_and_all_are_rejected_and_nothing_is_written() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");

        foreach (var acks in new short[] { 2, -2 })
        {
            Assert.Equal([KafkaError.InvalidRequiredAcks], await s.Client.ErrorsAsync(ProduceOf(Plain()) with { Acks = acks }));
        }

        Assert.Empty(await s.WrittenAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_for_a_partition_that_has_no_channel_yet_waits_for_it_until_the_hold_is_over() =>
        KafkaScenario.RunAsync(["Kafka:HoldMs=4000"], async s =>
        {
            s.Cluster.A.ControlPlane.Pause(TimeSpan.FromSeconds(4.5));
            var creation = s.Http.RunAsync(new CreateTopic("t"));
            await s.Cluster.AdvanceAsync(Moment * 2);

            Assert.Equal(KafkaError.RequestTimedOut, (await s.Client.WriteAsync(Plain(1))).Error);
            Assert.True(s.Cluster.A.ControlPlane.Process.IsPaused);
            Assert.Equal(KafkaError.None, (await s.Client.WriteAsync(Plain(2))).Error);

            await creation;
            Assert.Equal([2], await s.WrittenAsync());
        });

    [Fact]
    public Task A_batch_that_a_leader_rejects_as_not_found_is_retried_until_the_hold_is_over() =>
        KafkaScenario.RunAsync(["Kafka:HoldMs=2000"], async s =>
        {
            await s.CreateTopicAsync("t");
            var rejections = 3;
            LinkTap.Batches(s.Node, (_, node) => rejections-- > 0 ? throw new ApiException(ApiErrorCode.NotFound, "no channel") : node());
            Assert.Equal(KafkaError.None, (await s.Client.WriteAsync(Plain())).Error);

            rejections = int.MaxValue;
            Assert.Equal(KafkaError.RequestTimedOut, (await s.Client.WriteAsync(Plain())).Error);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_plain_batch_does_not_overtake_one_that_its_client_retries_but_follows_one_that_is_rejected_for_good() =>
        KafkaScenario.RunAsync(["Kafka:HoldMs=100"], async s =>
        {
            await s.CreateTopicAsync("t", 1, "cleanup.policy=compact");
            LinkTap.Batches(s.Node, async (sent, node) =>
            {
                var response = NumberOf(sent.Batch) == 1 ? null : await node();
                await s.Cluster.AdvanceAsync(Moment);
                return response ?? throw new ApiException(ApiErrorCode.Internal, "a bug");
            });

            Assert.Equal(
                [KafkaError.RequestTimedOut, KafkaError.RequestTimedOut],
                await ErrorsOfAsync(s.Client.WriteAsync(Plain(1)), s.Client.WriteAsync(Plain(2))));
            Assert.Equal(
                [KafkaError.InvalidRecord, KafkaError.None],
                await ErrorsOfAsync(s.Client.WriteAsync(Plain(3, hasKey: false)), s.Client.WriteAsync(Plain(4))));

            Assert.Equal([4], await s.WrittenAsync());
        });

    [Fact]
    public Task An_idempotent_producer_gets_its_id_from_the_metadata_leader_and_retries_while_that_gives_none() =>
        KafkaScenario.RunAsync(async s =>
        {
            const string Route = "POST /transactions/producer-id";
            var issued = new List<long>();
            Tap.Rewrite<ProducerIdResponse>(s.Node, Route, (_, response) =>
            {
                issued.Add(response.ProducerId);
                return response;
            });
            var first = await InitAsync();
            Assert.Equal(new InitProducerIdResponse(0, KafkaError.None, issued.Single(), 0), first);

            var outage = Tap.Reject(s.Node, Route, new ApiError(ApiErrorCode.Unavailable, "storage is down"));
            var refused = await InitAsync();
            outage.Remove();
            var retried = await InitAsync();

            Assert.Equal((KafkaError.CoordinatorLoadInProgress, -1), (refused.Error, refused.ProducerId));
            Assert.Equal([first.ProducerId, retried.ProducerId], issued);

            Task<InitProducerIdResponse> InitAsync() => s.Client.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(null, 0));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_has_no_producer_id_closes_the_connection_so_that_the_client_asks_the_primary() =>
        ConnectedPair.RunAsync(async (cluster, atA, atB) =>
        {
            var request = new InitProducerIdRequest(null, 0);
            Assert.Equal(KafkaError.None, (await atB.CallAsync<InitProducerIdResponse>(request)).Error);
            foreach (var node in cluster.B.Nodes)
            {
                Tap.Reject(node, "POST /transactions/producer-id", new ApiError(ApiErrorCode.Unavailable, "storage is down"));
            }

            await Assert.ThrowsAnyAsync<IOException>(() => atB.CallAsync<InitProducerIdResponse>(request));

            Assert.Equal(KafkaError.None, (await atA.CallAsync<InitProducerIdResponse>(request)).Error);
        });

    [Fact]
    public Task The_response_has_the_append_time_the_log_start_and_the_rejected_records() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 1, "message.timestamp.type=LogAppendTime");
        await s.CreateTopicAsync("strict", 1, "cleanup.policy=compact", "message.timestamp.before.max.ms=3600000");
        await Task.WhenAll(Enumerable.Range(0, 5).Select(number => s.Client.WriteAsync(Plain(number))));
        Assert.Empty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new("t", [new(0, 3)])], 60_000)));
        KafkaRecord[] records =
            [RecordOf(0, hasKey: false), RecordOf(1) with { Offset = 1 }, RecordOf(2) with { Offset = 2, Timestamp = 1 }];

        var before = NowMs();
        var written = await s.Client.WriteAsync(Plain());
        var rejected = await s.Client.WriteAsync(RecordBatch.Of(records), topic: "strict");

        Assert.Equal((5, 3), (written.BaseOffset, written.LogStartOffset));
        Assert.InRange(written.LogAppendTimeMs, before, NowMs());
        Assert.Equal(KafkaError.InvalidTimestamp, rejected.Error);
        Assert.Equal([0, 2], rejected.RecordErrors!.Select(record => record.BatchIndex));

        long NowMs() => (VirtualClock.Start + s.Cluster.Now).ToUnixTimeMilliseconds();
    });
}
