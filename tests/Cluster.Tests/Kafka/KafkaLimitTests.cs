using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Requests at a limit, and requests about many partitions or offsets.</summary>
public sealed class KafkaLimitTests
{
    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task One_partition_too_many_is_rejected_logged_and_counted(bool grows)
    {
        var (limit, log) = (Caps.PartitionsPerTopic, new List<string>());
        return KafkaScenario.RunAsync(KafkaScenario.Smallest with { OnLog = log.Add }, async s =>
        {
            await s.CreateTopicAsync("old");

            Assert.Empty(await s.Client.ErrorsAsync(Validation(MetadataLimits.MaxPartitionsPerTopic)));
            Assert.Equal([KafkaError.InvalidPartitions], await s.Client.ErrorsAsync(Validation(MetadataLimits.MaxPartitionsPerTopic + 1)));

            var metrics = PrometheusText.Parse(await s.Gateway.ScrapeAsync());
            Assert.Single(log, line => line.Contains($"limit {limit.Name} of {limit.Max}:", StringComparison.Ordinal));
            Assert.Equal(1, metrics.Value("baton_limit_rejections_total", ("limit", limit.Name)));
            Assert.Equal(0, metrics.Value("baton_limit_usage_ratio", ("limit", limit.Name)));
        });

        object Validation(int count) => grows
            ? new CreatePartitionsRequest([new("old", count, null)], 60_000, true)
            : new CreateTopicsRequest([new("new", count, -1, [], [])], 60_000, true);
    }

    // Producers retry every other error in Metadata until their timeout.
    [Fact]
    public Task A_topic_that_the_cluster_has_no_room_for_is_invalid_to_its_producer() => KafkaScenario.RunAsync(async s =>
    {
        // Twenty thousand channels would take minutes.
        Tap.Reject(s.Node, "POST /metadata/commands", Caps.Channels.Exceeded(ApiErrorCode.Conflict, "full"));

        Assert.Equal([KafkaError.InvalidTopicException], await s.Client.ErrorsAsync(new MetadataRequest([new("new")])));
    });

    [Fact]
    public Task Records_of_many_partitions_are_deleted_concurrently_with_one_lookup_of_their_topic() => KafkaScenario.RunAsync(async s =>
    {
        const int Partitions = 20;
        await s.CreateTopicAsync("t", Partitions);
        var now = VirtualClock.Start.ToUnixTimeMilliseconds();
        var batch = RecordBatch.Of([.. Enumerable.Range(0, Partitions).Select(i => new KafkaRecord(i, now, null, new byte[1], []))]);
        ProducePartition[] written = [.. Enumerable.Range(0, Partitions).Select(i => new ProducePartition(i, batch))];
        Assert.Empty(await s.Client.ErrorsAsync(new ProduceRequest(null, -1, 30_000, [new("t", written)])));
        var (arrived, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var lookups = Tap.Watch(s.Node, "GET /metadata/topics/t");
        Tap.Intercept(s.Node, "POST /delete", async (http, next) =>
        {
            if (++arrived == Partitions)
            {
                all.SetResult();
            }

            await all.Task;
            await next(http);
        });
        DeleteRecordsPartition[] asked = [.. Enumerable.Range(0, Partitions).Select(i => new DeleteRecordsPartition(i, i + 1))];

        var response = await s.Client.CallAsync<DeleteRecordsResponse>(new DeleteRecordsRequest([new("t", asked)], 60_000));

        Assert.Equal(asked.Select(p => new DeletedRecordsPartition(p.Index, p.Offset, KafkaError.None)), response.Topics[0].Partitions);
        Assert.Single(lookups.Requests);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Ten_thousand_lookups_by_time_are_split_and_may_outlast_the_attempt_timeout() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var calls = Tap.Intercept(s.Node, "POST /channels/offsets", async (http, next) =>
        {
            // The storage reads of a long log. Gateway:AttemptTimeoutMs is two seconds.
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            await next(http);
        });
        ListOffsetsPartition[] times = [.. Enumerable.Range(0, 10_000).Select(time => new ListOffsetsPartition(0, -1, time))];

        var response = await s.Client.CallAsync<ListOffsetsResponse>(new ListOffsetsRequest(-1, 0, [new("t", times)]));

        Assert.Equal(10_000, response.Topics[0].Partitions.Count(p => p.Error == KafkaError.None));
        Assert.Equal(1_000, calls.Requests.Max(r => r.BodyAs<OffsetsRequest>().Channels!.Count));
    });
}
