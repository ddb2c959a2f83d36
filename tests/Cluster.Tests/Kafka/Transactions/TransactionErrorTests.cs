using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using static Baton.Cluster.Tests.Kafka.RecordCalls;
using static Baton.Cluster.Tests.Kafka.Transactions.TransactionSteps;

namespace Baton.Cluster.Tests.Kafka.Transactions;

/// <summary>Each client gets an error that it knows, and from which it recovers.</summary>
public sealed class TransactionErrorTests
{
    private const string Java = "apache-kafka-java";
    private const string Streams = "app-StreamThread-1-producer";

    [Fact]
    public Task A_fenced_client_gets_an_error_that_its_version_knows() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var fenced = await InitAsync(s.Client);
        await InitAsync(s.Client);
        (object Request, short Version, KafkaError Error)[] cases =
        [
            (fenced.Init, 3, KafkaError.InvalidProducerEpoch),
            (fenced.Init, 4, KafkaError.ProducerFenced),
            (fenced.Add(0), 1, KafkaError.InvalidProducerEpoch),
            (fenced.Add(0), 2, KafkaError.ProducerFenced),
            (fenced.AddOffsets, 1, KafkaError.InvalidProducerEpoch),
            (fenced.AddOffsets, 2, KafkaError.ProducerFenced),
            (fenced.CommitOffset(1), 3, KafkaError.InvalidProducerEpoch),
            (fenced.Commit, 1, KafkaError.InvalidProducerEpoch),
            (fenced.Commit, 2, KafkaError.ProducerFenced),
        ];
        foreach (var row in cases)
        {
            Assert.Equal(row, row with { Error = (await s.Client.ErrorsAsync(row.Request, row.Version)).SingleOrDefault() });
        }
    });

    [Fact]
    public Task A_request_that_its_producer_has_moved_past_gets_an_error_that_the_client_retries() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        using var other = await s.ConnectAsync();
        var app = await BeginAsync(s.Client, 0);

        Assert.Equal([KafkaError.ConcurrentTransactions], await OvertakenAsync("add-partitions", app.Add(0), by: app.Commit));
        await SucceedAsync(s.Client, app.AddOffsets);
        Assert.Equal(
            [KafkaError.CoordinatorLoadInProgress], await OvertakenAsync("commit-offsets", app.CommitOffset(1), by: app.CommitOffset(2)));

        async Task<List<KafkaError>> OvertakenAsync(string path, object request, object by)
        {
            var release = new TaskCompletionSource();
            var late = Tap.Intercept(s.Node, $"POST /transactions/{path}", async (http, next) =>
            {
                await release.Task;
                await next(http);
            });
            var errors = s.Client.ErrorsAsync(request, version: 0);
            await s.Cluster.AdvanceAsync(Moment);
            late.Remove();
            await SucceedAsync(other, by);
            release.SetResult();
            return await errors;
        }
    });

    [Fact]
    public Task The_error_for_a_transaction_that_a_promotion_has_lost_depends_on_the_setting_and_the_client() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            var (pair, lost) = (new Pair(cluster), await BeginAtPrimaryAsync(cluster));
            await pair.AttachAndVerifyAsync();
            cluster.A.KillForNow();
            await pair.PromoteAsync();
            var batches = LinkTap.Batches(cluster.B.Nodes[0]);
            (string Setting, string Software, string ClientId, KafkaError OfRequest, KafkaError OfBatch)[] cases =
            [
                ("Auto", Java, Streams, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch),
                ("Auto", "", "kafkajs", KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch),
                ("Auto", Java, "producer-1", KafkaError.UnknownProducerId, KafkaError.InvalidTxnState),
                ("Auto", "confluent-kafka-dotnet", "rdkafka", KafkaError.UnknownProducerId, KafkaError.UnknownProducerId),
                ("Fenced", Java, "producer-1", KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch),
                ("Abortable", Java, Streams, KafkaError.UnknownProducerId, KafkaError.InvalidTxnState),
            ];
            foreach (var rows in cases.GroupBy(row => row.Setting, StringComparer.Ordinal))
            {
                await cluster.B.Gateways[0].RestartWithAsync($"Kafka:LostTransactionError={rows.Key}");
                foreach (var row in rows)
                {
                    using var client = await cluster.ConnectAsync(cluster.B, new() { Software = row.Software });
                    client.ClientId = row.ClientId;

                    Assert.Equal(row, row with { OfBatch = await ErrorAsync(client, lost.Produce(0, 0)) });
                    Assert.Equal(row, row with { OfRequest = await ErrorAsync(client, lost.Add(0)) });
                    Assert.Equal(row, row with { OfRequest = await ErrorAsync(client, lost.Commit) });
                }
            }

            Assert.Empty(batches.Requests);
        });

    [Fact]
    public Task Streams_is_fenced_when_a_partition_has_ended_its_transaction_or_its_id_is_gone() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        using var other = await s.ConnectAsync();
        var app = await BeginAsync(s.Client, 0);
        s.Client.ClientId = Streams;
        LinkTap.Batches(s.Node, async (_, node) =>
        {
            await SucceedAsync(other, app.Abort);
            return await node();
        });

        Assert.Equal(KafkaError.InvalidProducerEpoch, await ErrorAsync(s.Client, app.Produce(0, 0)));

        var gone = app.Commit with { TransactionalId = "gone" };
        Assert.Equal(KafkaError.InvalidProducerIdMapping, await ErrorAsync(other, gone));
        Assert.Equal(KafkaError.ProducerFenced, await ErrorAsync(s.Client, gone));
    });

    [Fact]
    public Task A_batch_outside_an_ongoing_transaction_is_sent_to_no_partition() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        using var client = await s.ConnectAsync(new() { Software = "" });
        var (fenced, app, batches) = (await InitAsync(client), await BeginAsync(client, 1), LinkTap.Batches(s.Node));

        Assert.Equal(KafkaError.InvalidProducerEpoch, await ErrorAsync(client, fenced.Produce(0, 1)));
        Assert.Equal(KafkaError.InvalidProducerIdMapping, await ErrorAsync(client, app.Produce(0, 1) with { TransactionalId = "gone" }));
        Assert.Equal(KafkaError.InvalidTxnState, await ErrorAsync(client, app.Produce(0, 0)));
        Assert.Equal(KafkaError.InvalidRecord, await ErrorAsync(client, app.Produce(0, 1) with { TransactionalId = null }));

        Assert.Empty(batches.Requests);
    });

    private static async Task<KafkaError> ErrorAsync(KafkaConnection client, object request) =>
        (await client.ErrorsAsync(request)).SingleOrDefault();

    private static async Task<TransactionSteps> BeginAtPrimaryAsync(TestCluster cluster)
    {
        await cluster.Operator.InsistAsync("topics create t -c a");
        using var client = await cluster.ConnectAsync(cluster.A);
        return await BeginAsync(client, 0);
    }
}
