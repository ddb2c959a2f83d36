using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Monitoring;
using Baton.Core.Access;
using Baton.Core.Monitoring.Overview;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Commands;

/// <summary>How an operator finds and ends a transaction that blocks consumers. The group has read the topic's first 3 messages.</summary>
public sealed class TransactionCommandTests
{
    private const string Topic = "Orders", Group = "Billing", Job = "job-7", Healthy = "All is well";

    private static readonly TimeSpan Overdue = TimeSpan.FromSeconds(65);

    [Fact, Tier(Tier.Nightly)]
    public Task A_blocking_transaction_is_shown_everywhere_and_the_printed_command_fences_its_producer() => RunAsync(async s =>
    {
        var producer = await BeginAsync(s.Cluster, Job);
        await s.Cluster.ProduceAsync(Topic, 0, 200);
        await s.CommitAsync("Uncommitted", Topic, 0, 200);
        await s.Cluster.ExpectAsync("status", 0, Healthy);
        await s.Cluster.AdvanceAsync(Overdue);

        var status = await s.Cluster.ExpectAsync("status", 1, "Up to 201 messages of Orders-0 are held");
        var groups = await s.Cluster.ExpectAsync("groups", 0, "held: 201 messages of Orders for group Billing");

        Every.Item([status, groups], text => Assert.Contains($"of '{Job}'", text, StringComparison.Ordinal));
        Assert.DoesNotContain("for group Uncommitted", groups, StringComparison.Ordinal);
        (await s.Cluster.Operator.RunAsync("groups Billing")).Row("Orders 0 3 204 201 6");
        (await s.Cluster.Operator.RunAsync("groups Uncommitted")).Row("Orders 0 200 204 4 ");
        Assert.Equal(201, await MetricAsync(s, "metrics/lag", "baton_consumer_lag_held_messages", ("group", Group), ("topic", Topic)));
        Assert.InRange(await MetricAsync(s, "metrics", "baton_transaction_blocking_seconds"), 60, 70);
        await s.Cluster.ExpectAsync(CommandIn(groups), 1, "Flink");
        await s.Cluster.ExpectAsync("transactions", 0, Job);

        await s.Cluster.ExpectAsync($"{CommandIn(status)} --yes", 0, "fenced its producer");

        await s.Cluster.ExpectAsync("status", 0, Healthy);
        await s.Cluster.ExpectAsync("transactions", 0, "No open transaction.");
        Assert.Equal(KafkaError.ProducerFenced, (await Assert.ThrowsAsync<KafkaException>(() => producer.EndAsync(commits: true))).Error);
        await s.Cluster.ExpectEventuallyAsync("timeline", 0, $"of '{Job}'. By the client secret");
        await s.Cluster.ExpectAsync($"transactions abort {Job} --yes", 1, "there is no open transaction");
    });

    [Fact]
    public Task Aborting_an_HTTP_transaction_shows_the_next_one_at_once() => RunAsync(async s =>
    {
        var first = await s.Http.BeginAsync("Orders-0", "open");
        await BeginAsync(s.Cluster, Job);
        await (await BeginAsync(s.Cluster, "successor")).EndAsync(commits: true);
        await s.Cluster.AdvanceAsync(Overdue);

        var status = await s.Cluster.ExpectAsync("status", 1, $"HTTP transaction {first} in Orders-0");
        await s.Cluster.ExpectAsync("groups", 0, "held: 3 messages");
        (await s.Cluster.Operator.RunAsync("transactions")).Row($"{first} (HTTP) Ongoing ");
        await s.Cluster.ExpectAsync($"transactions abort {first} --partition Orders-1 --yes", 1, "there is no open transaction");
        await s.Cluster.ExpectAsync($"{CommandIn(status)} --yes", 0, "Aborted HTTP transaction");

        await s.Cluster.ExpectAsync("status", 1, Job);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task Long_checkpoints_raise_no_alarm_under_any_leader_unless_a_committed_message_waits(bool waits) => RunAsync(async s =>
    {
        // As in Flink: subtasks write side by side, and begin their next transaction before the previous one commits.
        var previous = await BeginAsync(s.Cluster, "sink-a-1");
        await BeginAsync(s.Cluster, "sink-a-2");
        await previous.EndAsync(commits: true);
        await (waits ? s.Cluster.ProduceAsync(Topic, 0, 1) : Task.CompletedTask);
        await BeginAsync(s.Cluster, "sink-b-2");
        await s.CommitAsync(Group, Topic, 0, 4);
        await s.Cluster.AdvanceAsync(Overdue);
        await CheckAsync();

        await s.Node.RestartAsync();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await CheckAsync();

        async Task CheckAsync()
        {
            await s.Cluster.ExpectAsync("status", waits ? 1 : 0, waits ? "sink-a-2" : Healthy);
            var lag = (await s.Cluster.A.PageAsync<GroupReport>("group?name=Billing")).Group.Lag!;
            Assert.Equal(waits ? "3 3" : "0 2", $"{lag.Messages} {lag.Held}");
        }
    });

    [Theory]
    [InlineData(true, false, 1, "has committed")]
    [InlineData(true, true, 1, "is not open")]
    [InlineData(false, false, 0, "was aborted already")]
    public Task An_abort_that_comes_too_late_fences_nobody(bool commits, bool goesOn, int exitCode, string text) => RunAsync(async s =>
    {
        var producer = await BeginAsync(s.Cluster, Job);
        Tap.Intercept(s.Gateway, "POST /metadata/abort-transaction", async (http, next) =>
        {
            await producer.EndAsync(commits);
            await (goesOn ? WriteAsync(producer) : Task.CompletedTask);
            await next(http);
        });

        await s.Cluster.ExpectAsync($"transactions abort {Job} --yes", exitCode, text);

        await WriteAsync(producer);
        await producer.EndAsync(commits: true);
    });

    [Fact]
    public Task A_transaction_that_has_only_offsets_is_named_with_its_group_and_its_id_stays_text() => RunAsync(async s =>
    {
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(s.Cluster, "copier", new()), "[red]\u202e $(x)");
        await producer.SendOffsetsAsync(new GroupMetadata(Group), Topic, new TxnOffsetCommitPartition(0, 1));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var groups = await s.Cluster.ExpectAsync("groups Billing", 0, "held: offsets of Orders");
        var listed = await s.Cluster.ExpectAsync("transactions", 0, Group);
        var aborted = await s.Cluster.ExpectAsync($"{CommandIn(groups)} --yes", 0, "[red]");

        Assert.DoesNotContain('\u202e', groups + listed + aborted);
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(Job, Topic, true, Job)]
    [InlineData("other", Topic, true, null)]
    [InlineData(Job, "other", false, null)]
    public Task A_user_sees_only_what_it_may_describe(string id, string topic, bool seesIt, string? shownId) => RunAsync(async s =>
    {
        await BeginAsync(s.Cluster, Job);
        var onId = new Acl("alice", AclResource.TransactionalId, id, AclPattern.Literal, AclOperation.Describe);
        await s.AddUserAsync("alice", OnTopic("alice", AclOperation.Describe, topic), OnGroup("alice", AclOperation.Read, Group), onId);

        var report = await s.Http.ExchangeAsync<GroupReport>(
            HttpMethod.Get,
            s.Gateway.Host,
            "status/group?name=Billing",
            null,
            h => h.Add("Authorization", TestUsers.Basic("alice", Password)));

        Assert.Equal((seesIt, shownId), (report.Value.Transaction is not null, report.Value.Transaction?.TransactionalId));
    });

    [Fact]
    public Task A_node_that_does_not_list_its_transactions_is_named() => RunAsync(async s =>
    {
        var id = await s.Http.BeginAsync("Orders-0", "open");
        Tap.Reject(s.Node, "GET /status/http-transactions", 404);

        await s.Cluster.ExpectAsync("transactions", 0, "could not be listed");
        await s.Cluster.ExpectAsync($"transactions abort {id} --yes", 2, "could not be listed");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_primary_reports_and_aborts_it_also_after_a_switchover() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await new AdminClient(new KafkaClient(cluster, "admin", new())).CreateTopicAsync(Topic, 1);
        await BeginAsync(cluster, Job);
        await cluster.ProduceAsync(Topic, 0, 5);
        await cluster.AdvanceAsync(Overdue);
        await cluster.ExpectAsync("status -c b", 0, Healthy);
        await cluster.ExpectAsync($"transactions abort {Job} --yes -c b", 1, "Cluster a is the primary");

        await cluster.ExpectAsync("switchover b --yes -c a");

        await cluster.ExpectEventuallyAsync("status -c b", 1, "Up to 6 messages");
        await cluster.ExpectAsync($"transactions abort {Job} --yes -c b", 0, "fenced its producer");
        await cluster.ExpectEventuallyAsync("transactions -c a", 0, "No open transaction.");
    });

    private static string CommandIn(string text) =>
        text.Split('`').First(part => part.StartsWith("baton transactions", StringComparison.Ordinal))["baton ".Length..];

    private static async Task<double> MetricAsync(KafkaScenario s, string path, string name, params (string, string)[] labels) =>
        PrometheusText.Parse((await s.Node.GetAsync<string>(path)).Text).Value(name, labels);

    private static async Task<TransactionalProducer> BeginAsync(TestCluster cluster, string id)
    {
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, id, new()), id, timeoutMs: 3_600_000);
        await WriteAsync(producer);
        return producer;
    }

    private static async Task WriteAsync(TransactionalProducer producer)
    {
        await producer.AddPartitionsAsync(new TopicPartitions(Topic, [0]));
        await producer.SendAsync(Topic, 0, new Message(-1, "k", "v"));
    }

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync(Topic);
        await s.Cluster.ProduceAsync(Topic, 0, 3);
        await s.CommitAsync(Group, Topic, 0, 3);
        await test(s);
    });
}
