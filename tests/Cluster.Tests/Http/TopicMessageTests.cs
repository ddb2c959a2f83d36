using System.Text;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Cluster.Tests.Http;

/// <summary><c>/topics/{topic}/partitions/{partition}/messages</c>.</summary>
public sealed class TopicMessageTests
{
    [Theory, Tier(Tier.Nightly)]
    [InlineData("orders")]
    [InlineData("Shop.Payments_v2")]
    public Task A_first_write_creates_the_topic_and_Kafka_clients_read_what_it_sent(string topic) => KafkaScenario.RunAsync(async s =>
    {
        var at = DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_123);
        NewMessage[] sent = [new([0xff], [], [new("h", [1]), new("h")], at), new(Value: null)];

        var written = await s.Gateway.PostAsync<ProducedMessages>(PathOf(topic), new ProduceMessagesRequest(sent));

        Assert.Equal(new ProducedMessages(0, 1), written.Value);
        var page = await ReadAsync(s, topic);
        Assert.Equal((2, 0, 2), (page.NextOffset, page.StartOffset, page.EndOffset));
        Assert.Equivalent(new TopicMessage(0, at, [], [0xff], sent[0].Headers!), page.Messages[0], strict: true);
        Assert.Equal((null, null), (page.Messages[1].Key, page.Messages[1].Value));
        var fetched = await s.Client.ReadAsync(RecordCalls.FetchOf(topic, 0, RecordCalls.At(0)));
        var records = RecordCalls.BatchesOf(fetched[0])[0].Records(1_000).ToList();
        Assert.Equal([(0, 1, 2), (null, null, 0)], records.Select(r => (r.Key?.Length, r.Value?.Length, r.Headers.Count)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_name_means_todays_topic_after_it_was_deleted_created_again_and_restored() => KafkaScenario.RunAsync(async s =>
    {
        await ProduceAsync(s, "clicks", "old");
        await s.Cluster.ExpectAsync("topics delete clicks --yes");
        (await s.Gateway.GetAsync<MessagePage>(PathOf("clicks"))).AssertProblem(ApiErrorCode.NotFound);
        await s.CreateTopicAsync("clicks");
        await s.Cluster.ExpectAsync("topics restore clicks --as clicks-old");

        await ProduceAsync(s, "clicks", "new");
        await ProduceAsync(s, "clicks-old", "older");

        Assert.Equal(["new"], TextsOf(await ReadAsync(s, "clicks")));
        Assert.Equal(["old", "older"], TextsOf(await ReadAsync(s, "clicks-old")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_last_messages_are_counted_without_markers_and_aborted_or_open_transactions() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await ProduceAsync(s, "t", "a", "b", "c");
        var steps = await TransactionSteps.InitAsync(s.Client);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.Produce(0, 0), steps.Commit);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.Produce(1, 0), steps.Abort);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.Produce(2, 0));

        for (var count = 1; count <= 5; count++)
        {
            var page = await ReadAsync(s, "t", $"offset=-{count}");
            Assert.Equal(((long[])[0, 1, 2, 3]).TakeLast(count), page.Messages.Select(message => message.Offset));
            Assert.Equal(page.EndOffset, page.NextOffset);
        }

        var middle = await ReadAsync(s, "t", "offset=1&max=1");
        Assert.Equal(("b", 2), (Assert.Single(TextsOf(middle)), middle.NextOffset));
    });

    [Fact]
    public Task A_read_at_the_end_waits_for_the_next_message() => KafkaScenario.RunAsync(async s =>
    {
        await ProduceAsync(s, "t", "before");
        var reading = ReadAsync(s, "t", "offset=latest&waitMs=20000");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await ProduceAsync(s, "t", "after");

        Assert.Equal(["after"], TextsOf(await reading));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_write_is_in_the_log_once_when_the_gateway_or_its_client_repeats_it() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        Tap.Intercept(s.Node, "POST /channels/t-0/messages", ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));
        var stamped = Messages("b") with { Producer = new("shop", 1) };

        await ProduceAsync(s, "t", "a");
        var first = await s.Gateway.PostAsync<ProducedMessages>(PathOf("t"), stamped);
        var again = await s.Gateway.PostAsync<ProducedMessages>(PathOf("t"), stamped);

        Assert.Equal(first.Value, again.Value);
        Assert.Equal(["a", "b"], TextsOf(await ReadAsync(s, "t")));
    });

    [Fact]
    public Task A_bad_request_gets_its_reason_and_changes_nothing() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2, "cleanup.policy=compact");
        await s.Http.CreateChannelAsync("plain-0", copies: 1);
        (string Path, object? Body, int Status, string Detail)[] cases =
        [
            (PathOf("absent"), null, 404, "there is no topic 'absent'"),
            (PathOf("my%20topic"), Messages("a"), 404, "there is no topic"),
            (PathOf("plain"), Messages("a"), 404, "there is no topic 'plain'"),
            (PathOf("t", "2"), Messages("a"), 404, "topic t has no partition 2: its last is 1"),
            (PathOf("t", "5000"), null, 404, "has no partition 5000"),
            (PathOf("t", "-1"), null, 400, "give its number"),
            ($"{PathOf("t")}?offset=first", null, 400, "give earliest, latest"),
            ($"{PathOf("t")}?offset=-1001", null, 400, "give earliest, latest"),
            ($"{PathOf("t")}?offset=7", null, 416, "offset 7 is out of range"),
            (PathOf("t"), Messages(), 400, "send 1 to 1000"),
            (PathOf("t"), Messages("no key"), 400, "key"),
            (PathOf("t"), new { messages = new[] { new { payload = "AA==" } } }, 400, "the fields are value"),
            (PathOf("t"), new { messages = new object?[] { null } }, 400, "messages[0]"),
            (PathOf("t"), Messages("a") with { Producer = new("shop") }, 400, "a sequence"),
        ];

        foreach (var (path, body, status, detail) in cases)
        {
            var response = await s.Http.CallAsync<object>(s.Gateway.Host, path, body);
            Assert.Equal((path, detail, status), (path, detail, response.Status));
            Assert.Contains(detail, response.Problem!.Detail, StringComparison.Ordinal);
        }

        Assert.Empty((await ReadAsync(s, "t")).Messages);
        Assert.Equal(["t"], (await s.Http.TopicsAsync()).Select(topic => topic.Name));
    });

    [Fact]
    public Task A_user_needs_the_right_on_the_topic_and_without_it_does_not_learn_whether_that_exists() => KafkaScenario.RunAsync(async s =>
    {
        await s.AddUserAsync("reader", KafkaUsers.OnTopic("reader", AclOperation.Read, "Orders"));
        await s.AddUserAsync("writer", KafkaUsers.OnTopic("writer", AclOperation.Write, "Orders"));
        var whileAbsent = await DenialsAsync();
        Assert.Equal(403, (await CallAsync("writer", Messages("needs Create"))).Status);

        await s.Http.RunAsync(new CreateTopic("Orders"));

        Assert.Equal(whileAbsent, await DenialsAsync());
        Every.Item(whileAbsent, denial => denial.AssertProblem(ApiErrorCode.Forbidden));
        Assert.Equal(200, (await CallAsync("writer", Messages("a"))).Status);
        Assert.Equal(["a"], TextsOf((await CallAsync("reader", null)).Value));

        async Task<Response<MessagePage>[]> DenialsAsync() => [await CallAsync("writer", null), await CallAsync("reader", Messages("a"))];

        Task<Response<MessagePage>> CallAsync(string user, object? body) => s.Http.ExchangeAsync<MessagePage>(
            body is null ? HttpMethod.Get : HttpMethod.Post,
            s.Gateway.Host,
            PathOf("Orders"),
            body,
            headers => headers.Add("Authorization", TestUsers.Basic(user, KafkaUsers.Password)));
    });

    private static string PathOf(string topic, string partition = "0") => $"topics/{topic}/partitions/{partition}/messages";

    private static ProduceMessagesRequest Messages(params string[] texts) =>
        new([.. texts.Select(text => new NewMessage(Encoding.UTF8.GetBytes(text)))]);

    private static IEnumerable<string> TextsOf(MessagePage page) => page.Messages.Select(m => Encoding.UTF8.GetString(m.Value!));

    private static async Task<ProducedMessages> ProduceAsync(KafkaScenario s, string topic, params string[] texts) =>
        (await s.Gateway.PostAsync<ProducedMessages>(PathOf(topic), Messages(texts))).Value;

    private static async Task<MessagePage> ReadAsync(KafkaScenario s, string topic, string query = "") =>
        (await s.Gateway.GetAsync<MessagePage>($"{PathOf(topic)}?{query}")).Value;
}
