using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;
using Baton.Kafka;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>A client without idempotence retries batches that have timed out. Each case has a partition of its own.</summary>
public sealed class PlainRetryTests
{
    private const string Java = "apache-kafka-java", Librdkafka = "librdkafka", Kafkajs = "";

    [Fact]
    public Task Each_record_is_written_once_however_the_retries_are_batched_and_whatever_the_log_has() => RunAsync(async s =>
    {
        (string Software, int Landed, int[][] Retries, int[] Log)[] cases =
        [
            (Librdkafka, 2, [[0, 1, 2, 3, 4]], [0, 1, 2, 3, 4]),
            (Librdkafka, 1, [[0, 1, 2, 3, 4]], [0, 1, 2, 3, 4]),
            (Librdkafka, 0, [[0, 1, 2, 3, 4]], [0, 1, 2, 3, 4]),
            (Librdkafka, 2, [[0], [1, 2], [3, 4]], [0, 1, 2, 3, 4]),
            (Librdkafka, 1, [[0], [1, 2], [3, 4]], [0, 1, 2, 3, 4]),
            (Java, 2, [[2, 3], [0, 1]], [0, 1, 2, 3]),
            (Java, 1, [[2, 3], [0, 1]], [0, 1, 2, 3]),
            (Java, 0, [[2, 3], [0, 1]], [2, 3, 0, 1]),
        ];
        foreach (var (partition, (software, landed, retries, log)) in cases.Index())
        {
            using var client = await s.ConnectAsync(new() { Software = software });
            await TimeOutAsync(s, client, partition, landed, Of(0, 1), Of(2, 3));

            Assert.All(
                await ErrorsOfAsync(retries.Select(retry => client.WriteAsync(Of(retry), partition))),
                error => Assert.Equal(KafkaError.None, error));
            Assert.Equal(log, await RecordsAsync(s, partition));
        }
    });

    [Fact]
    public Task A_retry_that_times_out_too_is_recognised_again_and_gets_the_first_offset() => RunAsync(async s =>
    {
        using var client = await s.ConnectAsync(new() { Software = Librdkafka });
        await TimeOutAsync(s, client, 0, landed: 1, Of(0, 1));
        await TimeOutAsync(s, client, 0, landed: 2, Of(0, 1, 2), failsFrom: 1);

        Assert.Equal(0, (await client.WriteAsync(Of(0, 1, 2, 3))).BaseOffset);
        Assert.Equal([0, 1, 2, 3], await RecordsAsync(s, 0));
    });

    [Fact]
    public Task Nothing_overtakes_the_retry_of_librdkafka_unless_that_never_comes() => RunAsync(async s =>
    {
        using var client = await s.ConnectAsync(new() { Software = Librdkafka });
        await TimeOutAsync(s, client, 0, landed: 0, Of(0));

        Assert.Equal(KafkaError.RequestTimedOut, (await client.WriteAsync(Of(1))).Error);
        await s.Cluster.AdvanceAsync(Moment);
        Assert.Equal(KafkaError.None, (await client.WriteAsync(Of(0, 1))).Error);

        await TimeOutAsync(s, client, 0, landed: 0, Of(2));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(KafkaError.None, (await client.WriteAsync(Of(3))).Error);
        Assert.Equal([0, 1, 3], await RecordsAsync(s, 0));
    });

    [Fact]
    public Task An_equal_message_with_a_new_timestamp_is_a_retry_only_as_the_next_batch_of_kafkajs() => RunAsync(async s =>
    {
        var later = RecordBatch.Of([RecordOf(0) with { Timestamp = RecordOf(0).Timestamp + 1 }]);
        (string Software, byte[][] Next, int[] Log)[] cases =
            [(Kafkajs, [later], [0]), (Kafkajs, [Of(1), later], [0, 1, 0]), (Java, [later], [0, 0])];
        foreach (var (partition, (software, next, log)) in cases.Index())
        {
            using var client = await s.ConnectAsync(new() { Software = software });
            await TimeOutAsync(s, client, partition, landed: 1, Of(0));

            await Task.WhenAll(next.Select(batch => client.WriteAsync(batch, partition)));

            Assert.Equal(log, await RecordsAsync(s, partition));
        }
    });

    private static byte[] Of(params int[] numbers) => RecordBatch.Of([.. numbers.Select((n, i) => RecordOf(n) with { Offset = i })]);

    /// <summary>Sends batches that time out, although the first <paramref name="landed"/> reach the log.</summary>
    private static async Task TimeOutAsync(
        KafkaScenario s, KafkaConnection client, int partition, int landed, byte[] first, byte[]? second = null, int failsFrom = 0)
    {
        var arrived = 0;
        var tap = LinkTap.Batches(s.Node, async (_, node) =>
        {
            var index = arrived++;
            var response = index < landed ? await node() : null;
            await s.Cluster.AdvanceAsync(Moment);
            return index < failsFrom ? response! : throw new ApiException(ApiErrorCode.Internal, "the response is lost");
        });
        byte[][] batches = second is null ? [first] : [first, second];
        var errors = await ErrorsOfAsync(batches.Select(batch => client.WriteAsync(batch, partition)));
        Assert.All(errors, error => Assert.Equal(KafkaError.RequestTimedOut, error));
        tap.Remove();
        await s.Cluster.AdvanceAsync(Moment);
    }

    private static async Task<List<int>> RecordsAsync(KafkaScenario s, int partition) =>
    [
        .. BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(partition))))[0])
            .SelectMany(batch => batch.Records(RecordBatch.MaxUnpackedBytes))
            .Select(record => record.Value!.Value.Span[0] - '0'),
    ];

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(["Kafka:HoldMs=100"], async s =>
    {
        await s.CreateTopicAsync("t", 8);
        await test(s);
    });
}
