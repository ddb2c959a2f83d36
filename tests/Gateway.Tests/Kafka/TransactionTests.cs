using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Transactions;
using Baton.Core.Users;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Tests.Retention;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>A transactional producer's requests on their way to a coordinator that the test plays.</summary>
public sealed class TransactionTests : IAsyncLifetime
{
    private const string Lookup = "/transactions/lookup";
    private const string Java = "apache-kafka-java";
    private const string Streams = "app-StreamThread-1-producer";

    private readonly ConcurrentQueue<TaskCompletionSource<TransactionFound?>> _held = new();
    private KafkaScene _scene = null!;
    private RawClient _client = null!;

    /// <summary>The requests that change a transaction. Each has one error in its response.</summary>
    private static object[] Writes { get; } =
    [
        new InitProducerIdRequest("app", 60_000),
        new AddPartitionsToTxnRequest("app", 7, 0, [new("t", [0])]),
        new AddOffsetsToTxnRequest("app", 7, 0, "g"),
        new TxnOffsetCommitRequest("app", "g", 7, 0, -1, "", null, [new("t", [new(0, 1)])]),
        new EndTxnRequest("app", 7, 0, true),
    ];

    /// <summary>The response to a lookup; null for that of a node without the route.</summary>
    private Func<Task<TransactionFound?>> Found { get; set; } = () => Task.FromResult<TransactionFound?>(new(1, TxnId: 100));

    /// <summary>Responds to the other requests for the coordinator, and to batches, where it returns true.</summary>
    private Func<HttpContext, ReceivedRequest, Task<bool>> Respond { get; set; } = (_, _) => Task.FromResult(false);

    private IEnumerable<ReceivedRequest> Batches => _scene.Node.Received.Where(r => r.IsStreamed);

    private int Lookups => _scene.Node.Received.Count(r => r.Path == Lookup);

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _scene.Change([new CreateTopic("t", 2, 1)]);
        _client = await RawClient.ConnectAsync(_scene.Port);
        _scene.Fault = async (context, request) =>
        {
            if (request.Path != Lookup)
            {
                return (request.IsStreamed || request.Path.StartsWith("/transactions/", StringComparison.Ordinal))
                    && await Respond(context, request);
            }

            await (await Found() is { } found
                ? context.Response.WriteAsJsonAsync(found, BatonJson.Options)
                : FakeNode.Refused(context, ApiErrorCode.NotFound));
            return true;
        };
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task A_librdkafka_connection_that_stalls_behind_AddOffsetsToTxn_is_closed_only_if_its_offsets_have_not_arrived()
    {
        RespondWith(Writes[2], TransactionResponses.With(Writes[2], KafkaError.None));
        await _client.CallAsync(new ApiVersionsRequest("librdkafka", "2.16.0"));
        Found = () => Task.FromResult<TransactionFound?>(new(0) { HasOffsets = true });
        Assert.NotNull(await _client.CallAsync(Writes[2]));
        await Eventually.HoldsAsync(() => Lookups >= 2, "the gateway has checked the transaction");

        Found = () => Task.FromResult<TransactionFound?>(new(0));
        Assert.NotNull(await _client.CallAsync(Writes[2]));

        Assert.Null(await _client.ReadAsync());
        Assert.InRange(Lookups, 4, 6);
    }

    [Fact]
    public async Task A_batch_that_was_bound_to_a_deleted_topic_is_not_written_to_the_next_one_of_that_name()
    {
        var topicId = _scene.Change([new DeleteTopic("t"), new CreateTopic("t")]).LastLsn;
        foreach (var (boundId, error) in new[] { (1, KafkaError.InvalidTxnState), (topicId, KafkaError.None) })
        {
            var topicIds = new Dictionary<string, long>(StringComparer.Ordinal) { ["t"] = boundId };
            Found = () => Task.FromResult<TransactionFound?>(new(0, TxnId: 100) { TopicIds = topicIds });

            var response = await _client.AskAsync<ProduceRequest, ProduceResponse>(Produce(sequence: 0));

            Assert.Equal(error, response.Topics[0].Partitions[0].Error);
        }

        Assert.Single(Batches);
    }

    [Fact]
    public async Task The_version_is_read_once_for_a_request_and_every_attempt_carries_it()
    {
        Found = () => Task.FromResult<TransactionFound?>(new(Lookups));
        foreach (var (index, request) in Writes.Index())
        {
            var queries = new List<string>();
            Respond = async (context, received) =>
            {
                queries.Add(received.Query);
                await (queries.Count == 1 ? FakeNode.Reset(context)
                    : queries.Count == 2 ? FakeNode.Refused(context, ApiErrorCode.Unavailable)
                    : WriteAsync(context, request, TransactionResponses.With(request, KafkaError.None)));
                return true;
            };

            Assert.Empty(TestUsers.ErrorsOf(await _client.CallAsync(request) ?? KafkaError.InvalidRequest));
            Assert.Equal(Enumerable.Repeat($"?version={index + 1}", 3), queries);
        }
    }

    [Theory]
    [InlineData(0, 3, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(0, 4, KafkaError.ProducerFenced, KafkaError.ProducerFenced)]
    [InlineData(1, 1, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(1, 2, KafkaError.ProducerFenced, KafkaError.ProducerFenced)]
    [InlineData(1, 0, KafkaError.ConcurrentTransactions, KafkaError.ConcurrentTransactions)]
    [InlineData(2, 1, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(2, 2, KafkaError.ProducerFenced, KafkaError.ProducerFenced)]
    [InlineData(3, 3, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(3, 0, KafkaError.ConcurrentTransactions, KafkaError.CoordinatorLoadInProgress)]
    [InlineData(4, 1, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(4, 2, KafkaError.ProducerFenced, KafkaError.ProducerFenced)]
    public async Task A_client_gets_an_error_that_its_version_knows(int write, short version, KafkaError decided, KafkaError told)
    {
        RespondWith(Writes[write], TransactionResponses.With(Writes[write], decided));

        Assert.Equal([told], TestUsers.ErrorsOf(await _client.CallAsync(Writes[write], version)));
    }

    [Theory]
    [InlineData("Auto", Java, Streams, KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData("Auto", "", "kafkajs", KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData("Auto", Java, "producer-1", KafkaError.UnknownProducerId, KafkaError.InvalidTxnState)]
    [InlineData("Auto", "confluent-kafka-dotnet", "rdkafka", KafkaError.UnknownProducerId, KafkaError.UnknownProducerId)]
    [InlineData("Fenced", Java, "producer-1", KafkaError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData("Abortable", Java, Streams, KafkaError.UnknownProducerId, KafkaError.InvalidTxnState)]
    public async Task The_error_for_a_lost_transaction_depends_on_the_setting_and_the_client(
        string setting, string software, string clientId, KafkaError ofRequest, KafkaError ofBatch)
    {
        await using var scene = await KafkaScene.StartAsync(("Kafka:LostTransactionError", setting));
        scene.Change([new CreateTopic("t", 1, 1)]);
        scene.Fault = _scene.Fault;
        using var client = await RawClient.ConnectAsync(scene.Port);
        client.ClientId = clientId;
        await client.CallAsync(new ApiVersionsRequest(software, "1"));
        Found = () => Task.FromResult<TransactionFound?>(new(0, TransactionError.UnknownProducerId));

        Assert.Equal([ofBatch], TestUsers.ErrorsOf(await client.CallAsync(Produce(0))));
        foreach (var request in Writes.Where(w => w is AddPartitionsToTxnRequest or EndTxnRequest))
        {
            RespondWith(request, TransactionResponses.With(request, KafkaError.UnknownProducerId));
            Assert.Equal([ofRequest], TestUsers.ErrorsOf(await client.CallAsync(request)));
        }
    }

    [Fact]
    public async Task Streams_is_fenced_when_a_partition_has_ended_its_transaction_or_its_id_is_gone()
    {
        _client.ClientId = Streams;
        Respond = async (context, _) =>
        {
            await FakeNode.Refused(context, ApiErrorCode.InvalidTransactionState);
            return true;
        };
        Assert.Equal([KafkaError.InvalidProducerEpoch], TestUsers.ErrorsOf(await _client.CallAsync(Produce(0))));

        RespondWith(Writes[4], TransactionResponses.With(Writes[4], KafkaError.InvalidProducerIdMapping));
        Assert.Equal([KafkaError.ProducerFenced], TestUsers.ErrorsOf(await _client.CallAsync(Writes[4])));
    }

    [Fact]
    public async Task Clients_retry_while_the_metadata_leader_runs_an_earlier_version()
    {
        Found = () => Task.FromResult<TransactionFound?>(null);

        foreach (var request in Writes)
        {
            Assert.Equal([KafkaError.CoordinatorLoadInProgress], TestUsers.ErrorsOf(await _client.CallAsync(request)));
        }
    }

    [Fact]
    public async Task Any_gateway_is_the_coordinator_of_transactions_and_no_third_type_has_one()
    {
        var found = (FindCoordinatorResponse)(await _client.CallAsync(new FindCoordinatorRequest("app", 1, []), version: 2))!;

        Assert.Equal((KafkaError.None, _scene.Port), (found.Error, found.Port));
        Assert.Equal([KafkaError.InvalidRequest], TestUsers.ErrorsOf(await _client.CallAsync(new FindCoordinatorRequest("", 2, ["k"]))));
    }

    [Fact]
    public async Task The_batches_of_a_request_share_one_lookup_and_every_attempt_keeps_its_transaction()
    {
        Found = () => Task.FromResult<TransactionFound?>(new(0, TxnId: 100 + Lookups));
        var attempts = 0;
        Respond = async (context, _) =>
        {
            var fails = Interlocked.Increment(ref attempts) <= 2;
            await (fails ? FakeNode.Refused(context, ApiErrorCode.Unavailable) : Task.CompletedTask);
            return fails;
        };

        Assert.Empty(TestUsers.ErrorsOf(await _client.AskAsync<ProduceRequest, ProduceResponse>(Produce(0, partitions: 2))));

        Assert.Equal([101L, 101, 101, 101], Batches.Select(b => b.TxnId));
    }

    [Theory]
    [InlineData(2, 1, 0)]
    [InlineData(0, 2, 1)]
    [InlineData(1, 0, 2)]
    public async Task Pipelined_batches_keep_their_order_and_their_transactions_however_the_lookups_complete(params int[] order)
    {
        var lookups = await SendHeldAsync(3);

        var completed = new HashSet<int>();
        foreach (var n in order)
        {
            lookups[n].SetResult(new(0, TxnId: 100 + n));
            completed.Add(n);
            var ready = Enumerable.Range(0, 3).TakeWhile(completed.Contains).Count();
            await Eventually.HoldsAsync(() => _scene.Logs["t-0"].Batches.Count == ready, $"{ready} batches are written");
        }

        Assert.Equal([(KafkaError.None, 0L), (KafkaError.None, 1), (KafkaError.None, 2)], await ResultsAsync(3));
        Assert.Equal([100L, 101, 102], Batches.Select(b => b.TxnId));
    }

    [Theory]
    [InlineData(true, KafkaError.RequestTimedOut, KafkaError.RequestTimedOut)]
    [InlineData(false, KafkaError.InvalidTxnState, KafkaError.OutOfOrderSequenceNumber)]
    public async Task No_batch_is_written_behind_one_whose_lookup_fails(bool isRetriable, KafkaError failed, KafkaError behind)
    {
        var lookups = await SendHeldAsync(3);

        lookups[2].SetResult(new(0, TxnId: 100));
        lookups[1].SetResult(isRetriable ? null : new(0, TransactionError.InvalidTxnState));
        lookups[0].SetResult(new(0, TxnId: 100));

        Assert.Equal([KafkaError.None, failed, behind], (await ResultsAsync(3)).Select(r => r.Error));
        Assert.Single(_scene.Logs["t-0"].Batches);
    }

    [Theory]
    [InlineData(TransactionError.ProducerFenced, KafkaError.InvalidProducerEpoch)]
    [InlineData(TransactionError.UnknownProducerId, KafkaError.InvalidProducerEpoch)]
    [InlineData(TransactionError.InvalidProducerIdMapping, KafkaError.InvalidProducerIdMapping)]
    [InlineData(TransactionError.None, KafkaError.InvalidTxnState)]
    public async Task A_batch_outside_an_ongoing_transaction_is_sent_to_no_partition(TransactionError error, KafkaError told)
    {
        Found = () => Task.FromResult<TransactionFound?>(new(0, error, error == TransactionError.None ? 100 : 0, [new("t", 0)]));

        Assert.Equal([told], TestUsers.ErrorsOf(await _client.CallAsync(Produce(0))));
        Assert.Equal([KafkaError.InvalidRecord], TestUsers.ErrorsOf(await _client.CallAsync(Produce(0) with { TransactionalId = null })));
        Assert.Empty(Batches);
    }

    [Fact]
    public async Task DescribeProducers_has_offsets_for_lsns_and_an_error_for_an_unknown_partition()
    {
        _scene.Fault = async (context, request) =>
        {
            var isAsked = request.Path == "/channels/t-1/producers";
            var known = new KnownProducers([new(7, 2, 9, 1_000, OpenFromLsn: 5), new(8, 0, 0, 2_000, OpenFromLsn: 0)]);
            await (isAsked ? context.Response.WriteAsJsonAsync(known, BatonJson.Options) : Task.CompletedTask);
            return isAsked;
        };

        var described = await _client.AskAsync<DescribeProducersRequest, DescribeProducersResponse>(new([new("t", [1, 2])]));

        Assert.Equal([new(7, 2, 9, 1_000, -1, 4), new ActiveProducer(8, 0, 0, 2_000, -1, -1)], described.Topics[0].Partitions[0].Producers);
        Assert.Equal([KafkaError.UnknownTopicOrPartition], TestUsers.ErrorsOf(described));
    }

    [Fact]
    public async Task A_user_is_shown_only_the_transactional_ids_and_topics_that_it_may_describe()
    {
        await using var scene = await KafkaScene.StartAsync(("Kafka:TakesAnyone", "false"));
        scene.Fault = _scene.Fault;
        await scene.AddUserAsync(
            "ann",
            new Acl("ann", AclResource.TransactionalId, "app", AclPattern.Literal, AclOperation.Describe),
            TestUsers.OnTopic("ann", AclOperation.Describe, "t"));
        using var ann = await scene.LogInAsync("ann");
        var (list, describe) = (new ListTransactionsRequest([], []), new DescribeTransactionsRequest(["app"]));

        RespondWith(list, new ListTransactionsResponse(0, KafkaError.None, [], [new("app", 7, "Ongoing"), new("secret", 8, "Empty")]));
        var listed = (ListTransactionsResponse)(await ann.CallAsync(list))!;
        var ongoing = new DescribedTransaction(KafkaError.None, "app", "Ongoing", 1, 1, 7, 0, [new("t", [0]), new("secret", [0])]);
        RespondWith(describe, new DescribeTransactionsResponse(0, [ongoing]));
        var described = (DescribeTransactionsResponse)(await ann.CallAsync(describe))!;

        Assert.Equal("app", Assert.Single(listed.Transactions).TransactionalId);
        Assert.Equal("t", Assert.Single(described.Transactions[0].Topics).Name);
    }

    /// <summary>A transactional batch of one record for each of the first partitions of <c>t</c>.</summary>
    private static ProduceRequest Produce(int sequence, int partitions = 1)
    {
        var batch = TestBatches.Of([new("k", "v")], producerId: 7, sequence: sequence, isTransactional: true);
        return new("app", -1, 30_000, [new("t", [.. Enumerable.Range(0, partitions).Select(p => new ProducePartition(p, batch))])]);
    }

    private static async Task WriteAsync(HttpContext context, object request, object response)
    {
        var body = MessageCodec.WriteBody(KafkaApi.All.Single(a => a.Request == request.GetType()), response);
        context.Response.ContentLength = body.Length;
        await context.Response.Body.WriteAsync(body);
    }

    private void RespondWith(object request, object response) => Respond = async (context, _) =>
    {
        await WriteAsync(context, request, response);
        return true;
    };

    /// <summary>Pipelines batches, and returns their lookups, which wait for the test.</summary>
    private async Task<TaskCompletionSource<TransactionFound?>[]> SendHeldAsync(int batches)
    {
        Found = () =>
        {
            var lookup = new TaskCompletionSource<TransactionFound?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _held.Enqueue(lookup);
            return lookup.Task;
        };
        for (var n = 0; n < batches; n++)
        {
            await _client.SendAsync(Produce(n));
            await Eventually.HoldsAsync(() => _held.Count == n + 1, "the batch is looked up on arrival");
        }

        return [.. _held];
    }

    private async Task<List<(KafkaError Error, long Offset)>> ResultsAsync(int count)
    {
        var results = new List<(KafkaError, long)>();
        while (results.Count < count)
        {
            var produced = (await _client.ReadAsync<ProduceRequest, ProduceResponse>()).Topics[0].Partitions[0];
            results.Add((produced.Error, produced.BaseOffset));
        }

        return results;
    }
}
