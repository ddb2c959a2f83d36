using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Life;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>For every kind of producer, codec and batch size, a retry is written once, and nothing else is taken for a retry.</summary>
public sealed class RepeatMatrixTests
{
    private const int ValueBytes = 300;

    [Fact]
    public Task Every_leader_tells_a_retry_from_other_records_and_from_equal_ones_with_the_next_sequence() =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            var cluster = pair.Cluster;
            await cluster.Operator.InsistAsync("topics create t -c a");
            var writers = await StartAsync(cluster, ProducerKind.All, () => pair.Primary.Region);
            await AssertRememberedAsync(writers);

            // From the journal, from a snapshot, and from mirrored records.
            (await pair.Primary.LeaderAsync("t-0")).Kill(TimeSpan.FromSeconds(1));
            await AssertRememberedAsync(writers);
            await cluster.Operator.InsistAsync("status -c a");
            await (await pair.Primary.LeaderAsync("t-0")).RestartAsync();
            await AssertRememberedAsync(writers);
            await pair.SwitchOverAsync();
            await AssertRememberedAsync(writers);

            await AssertExactAsync(writers, pair.Primary.Region);
        });

    [Theory]
    [InlineData("message.timestamp.type=LogAppendTime")]
    [InlineData("cleanup.policy=compact")]
    public Task A_topic_config_does_not_change_what_a_retry_is(string config) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 1, config);
        var writers = await StartAsync(s.Cluster, ProducerKind.All.Where(kind => kind is { Software: "", Records: 3 }), () => s.Cluster.A);

        await AssertRememberedAsync(writers);

        await AssertExactAsync(writers, s.Cluster.A);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(-1)]
    [InlineData(1)]
    [InlineData(0)]
    public Task Equal_batches_without_idempotence_are_each_written_once_when_the_gateway_retries_them(short acks) =>
        KafkaScenario.RunAsync(async s =>
        {
            const int copies = 3;
            await s.CreateTopicAsync("t");
            var kinds = ProducerKind.All.Where(kind => !kind.IsTransactional).ToList();
            var connections = await Task.WhenAll(kinds.Select(kind => s.ConnectAsync(new() { Software = kind.Software })));
            var healsAt = s.Cluster.Now + (3 * Moment);
            var attempts = LinkTap.Batches(s.Node, async (_, node) =>
            {
                var response = await node();
                return s.Cluster.Now > healsAt ? response : throw new ApiException(ApiErrorCode.Internal, "the response is lost");
            });

            foreach (var (kind, connection) in kinds.Zip(connections))
            {
                var batch = Batches.Write(MessagesOf(kind), VirtualClock.Start, producer: null, sequence: 0, isTransactional: false);
                for (var copy = 0; copy < copies; copy++)
                {
                    connection.Send(ProduceOf(Batches.Compress(batch, kind.Codec)) with { Acks = acks });
                }
            }

            // With acks=0 there is no response to wait for.
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

            var expected = kinds.SelectMany(MessagesOf).SelectMany(message => Enumerable.Repeat(message.Value, copies));
            var written = (await ReadAsync(s.Cluster.A)).Select(message => message.Value);
            Assert.Equal(expected.Order(StringComparer.Ordinal), written.Order(StringComparer.Ordinal));
            Assert.True(attempts.Count > copies * kinds.Count, "The gateway has retried nothing.");
        });

    [Fact]
    public Task Equal_http_requests_are_a_retry_only_with_the_same_producer_id_and_sequence() => KafkaScenario.RunAsync(async s =>
    {
        (ProducerStamp? Producer, int Batch)[] requests =
        [
            (null, 0), (null, 1),
            (new("one", 0), 2), (new("one", 0), 2), (new("two", 0), 3), (new("one", 1), 4), (new("one", 0), 2), (new("two", 0), 3),
        ];
        int[] sizes = [1, 3, 70];
        await s.CreateTopicAsync("t", sizes.Length);
        foreach (var (partition, size) in sizes.Index())
        {
            foreach (var (producer, batch) in requests)
            {
                var request = new ProduceMessagesRequest([.. Enumerable.Repeat(new NewMessage([1]), size)], producer);

                var produced = await s.Gateway.PostAsync<ProducedMessages>(HttpClients.PathOf("t", partition), request);

                Assert.Equal(new ProducedMessages(batch * size, ((batch + 1) * size) - 1), produced.Value);
            }
        }
    });

    // Producers with the same batch size send the same records.
    private static Message[] MessagesOf(ProducerKind kind) =>
        [.. Enumerable.Range(0, kind.Records).Select(place => new Message(-1, "key", $"{place} of {kind.Records}.".PadLeft(ValueBytes)))];

    private static Task<Writer[]> StartAsync(TestCluster cluster, IEnumerable<ProducerKind> kinds, Func<Region> primary) =>
        Task.WhenAll(kinds.Select(async (kind, number) =>
        {
            var client = new KafkaClient(cluster, $"producer{number}", new() { Software = kind.Software, PointedAt = primary });
            var writer = new Writer(client, await SequencedProducer.InitAsync(client, kind, "t"), []);
            await AppendAsync(writer);
            return writer;
        }));

    private static async Task AppendAsync(Writer writer)
    {
        var (client, producer, offsets) = writer;
        var offset = await producer.SendAsync(client, offsets.Count, MessagesOf(producer.Kind));
        Assert.True(offset > offsets.LastOrDefault(-1), $"The next batch of {producer} got offset [{offset}].");
        offsets.Add(offset.Value);
    }

    /// <summary>Sends other records and the same ones with each producer's first and last sequence, and then a further batch.</summary>
    private static Task AssertRememberedAsync(Writer[] writers) => Task.WhenAll(writers.Select(async writer =>
    {
        var (client, producer, offsets) = writer;
        var same = MessagesOf(producer.Kind);
        Message[] otherStart = [same[0] with { Key = "Key" }, .. same[1..]];
        Message[] otherEnd = [.. same[..^1], same[^1] with { Value = same[^1].Value.Replace('.', '!') }];
        foreach (var (number, other) in new[] { (0, otherStart), (offsets.Count - 1, otherEnd) })
        {
            Assert.True(await producer.SendAsync(client, number, other) is null, $"Other records passed for a retry of {producer}.");
            Assert.True(await producer.SendAsync(client, number, same) == offsets[number], $"A retry of {producer} was not recognised.");
        }

        await AppendAsync(writer);
    }));

    private static async Task AssertExactAsync(Writer[] writers, Region region)
    {
        await Task.WhenAll(writers.Where(w => w.Producer.Kind.IsTransactional).Select(w => w.Producer.CommitAsync(w.Client)));
        var acknowledged = from writer in writers
                           from offset in writer.Offsets
                           from message in MessagesOf(writer.Producer.Kind).Index()
                           select message.Item with { Offset = offset + message.Index };
        Assert.Equal(acknowledged.OrderBy(message => message.Offset), await ReadAsync(region));
    }

    private static async Task<List<Message>> ReadAsync(Region region)
    {
        var client = new KafkaClient(region.Client.Cluster, "reader", new() { PinnedTo = region });
        var partition = Partition.Of(await client.RetryAsync(() => client.TopicAsync("t"))).First();
        return (await Consumer.ReadAllAsync(client, partition, first => first.HighWatermark)).Messages;
    }

    /// <summary>A producer, and the offset of each batch that it has written.</summary>
    private sealed record Writer(KafkaClient Client, SequencedProducer Producer, List<long> Offsets);
}
