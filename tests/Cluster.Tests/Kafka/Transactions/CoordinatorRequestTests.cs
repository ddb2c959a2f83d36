using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Coordination.Transactions;
using Baton.Gateway.Kafka.Apis;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Kafka.RecordCalls;
using static Baton.Cluster.Tests.Kafka.Transactions.TransactionSteps;

namespace Baton.Cluster.Tests.Kafka.Transactions;

/// <summary>A transactional producer's requests on their way to the coordinator, and what admin clients are shown.</summary>
public sealed class CoordinatorRequestTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Any_gateway_is_the_coordinator_of_transactions_and_no_third_type_has_one() => KafkaScenario.RunAsync(async s =>
    {
        var broker = (await s.Client.MetadataAsync("t")).Brokers.Single();

        var found = await s.Client.CallAsync<FindCoordinatorResponse>(new FindCoordinatorRequest("app", 1, []), version: 2);

        Assert.Equal((KafkaError.None, broker), (found.Error, new Broker(found.NodeId, found.Host, found.Port)));
        Assert.Equal([KafkaError.InvalidRequest], await s.Client.ErrorsAsync(new FindCoordinatorRequest("", 2, ["k"])));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_version_is_read_once_for_a_request_and_every_attempt_carries_it() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var (app, versions) = (await InitAsync(s.Client), new List<long>());
        _ = new UrgentQueue(s.Cluster.A);
        Tap.Rewrite<TransactionFound>(s.Node, Lookups, (_, found) =>
        {
            versions.Add(found.Version);
            return found;
        });
        (string Path, object Request)[] writes =
        [
            ("add-partitions", app.Add(0)), ("add-offsets", app.AddOffsets), ("commit-offsets", app.CommitOffset(1)), ("end", app.Commit),
            ("init", app.Init),
        ];
        foreach (var (path, request) in writes)
        {
            versions.Clear();
            var count = 0;
            var attempts = Tap.Intercept(s.Node, $"POST /transactions/{path}", (http, next) => ++count switch
            {
                1 => ResetLinkAsync(),
                2 => Results.StatusCode(StatusCodes.Status503ServiceUnavailable).ExecuteAsync(http),
                _ => next(http),
            });

            await SucceedAsync(s.Client, request);

            Assert.Equal(Enumerable.Repeat($"?version={versions.Single()}", 3), attempts.Requests.Select(attempt => attempt.Query));
        }

        Task ResetLinkAsync()
        {
            s.Node.Links.Reset();
            return Task.CompletedTask;
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_librdkafka_connection_that_stalls_behind_AddOffsetsToTxn_is_closed_only_if_no_new_offsets_arrive(bool commits) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("t");
            using var client = await s.ConnectAsync(new() { Software = "librdkafka" });
            var app = await InitAsync(client);
            foreach (var offset in (long[])[1, 2])
            {
                await SucceedAsync(client, app.AddOffsets);
                await SucceedAsync(s.Client, app.CommitOffset(offset));
                await s.Cluster.AdvanceAsync(FindCoordinatorHandler.LookupInterval * 3);
                Assert.False(client.IsClosed);
            }

            await SucceedAsync(client, commits ? [app.Commit, app.AddOffsets] : [app.AddOffsets]);
            var began = s.Cluster.Now;

            await s.Cluster.UntilAsync("the connection is closed", () => client.IsClosed);
            Assert.InRange((s.Cluster.Now - began) / FindCoordinatorHandler.LookupInterval, 1.5, 3);
        });

    [Fact]
    public Task DescribeProducers_has_offsets_for_lsns_and_an_error_for_an_unknown_partition() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        await InitAsync(s.Client);
        var (app, began) = (await BeginAsync(s.Client, 1), s.Cluster.Clock.Now.ToUnixTimeMilliseconds());
        await SucceedAsync(s.Client, ProduceOf(Idempotent(0), 1), app.Produce(0, 1), app.Produce(1, 1));

        var described = await s.Client.CallAsync<DescribeProducersResponse>(new DescribeProducersRequest([new("t", [1, 2])]));

        var partitions = described.Topics[0].Partitions;
        Assert.Equal([KafkaError.None, KafkaError.UnknownTopicOrPartition], partitions.Select(partition => partition.Error));
        Assert.Equal(
            [new(7, 0, 0, 0, -1, -1), new ActiveProducer(app.Producer.Id, 1, 1, 0, -1, 1)],
            partitions[0].Producers.Select(producer => producer with { LastTimestamp = 0 }));
        Every.Item(partitions[0].Producers, p => Assert.InRange(p.LastTimestamp, began, s.Cluster.Clock.Now.ToUnixTimeMilliseconds()));
    });

    [Fact]
    public Task A_user_is_shown_only_the_transactional_ids_and_topics_that_it_may_describe() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.CreateTopicAsync("secret");
        await s.AddUserAsync("ann", Describe(AclResource.TransactionalId, "app"), Describe(AclResource.Topic, "t"));
        var app = await BeginAsync(s.Client, 0);
        await SucceedAsync(s.Client, app.Add() with { Topics = [new("secret", [0])] });
        await InitAsync(s.Client, "secret");
        using var ann = await s.LogInAsync("ann");

        foreach (var (client, others) in new[] { (s.Client, (string[])["secret"]), (ann, []) })
        {
            var listed = await client.CallAsync<ListTransactionsResponse>(new ListTransactionsRequest([], []));
            var described = await client.CallAsync<DescribeTransactionsResponse>(new DescribeTransactionsRequest(["app"]));

            Assert.Equal(["app", .. others], listed.Transactions.Select(t => t.TransactionalId).Order(StringComparer.Ordinal));
            Assert.Equal([.. others, "t"], described.Transactions[0].Topics.Select(topic => topic.Name).Order(StringComparer.Ordinal));
        }

        static Acl Describe(AclResource resource, string name) => new("ann", resource, name, AclPattern.Literal, AclOperation.Describe);
    });
}
