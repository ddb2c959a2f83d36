using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>topics produce --json</c> with records on standard input. Topics <c>t</c> and <c>copy</c> have two partitions.</summary>
public sealed class RecordInputTests
{
    private const string Good = """{"partition":1,"value":"YQ=="}""";

    [Fact, Tier(Tier.Nightly)]
    public Task What_tail_prints_is_produced_as_it_was_in_any_encoding() => RunAsync(async (s, cluster) =>
    {
        NewMessage[] messages =
        [
            new([0, 0, 0, 0, 7, 0xff], [0xff, 0], [new("h", [1]), new("h"), new("é", [])], DateTimeOffset.UnixEpoch.AddYears(30)),
            new(Value: null, Key: [1]),
            new([], []),
            new(),
        ];
        var request = new ProduceMessagesRequest(messages);
        Assert.True((await s.Gateway.PostAsync<ProducedMessages>("topics/t/partitions/1/messages", request)).IsSuccess);
        var printed = (await cluster.Operator.RunAsync("topics tail t --from earliest --json")).Printed;
        var once = await ReadAsync(s, "t", 1);
        Encoding[] encodings = [new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode];

        foreach (var encoding in encodings)
        {
            cluster.Operator.Input = [.. encoding.Preamble, .. encoding.GetBytes($"{printed}\n\n".ReplaceLineEndings("\r\n"))];
            await cluster.ExpectAsync("topics produce copy --json", 0, """{"messages":4,"partitions":[{"topic":"copy","partition":1,""");
        }

        await cluster.ExpectAsync("topics produce --json");
        Assert.Equal(encodings.SelectMany(_ => once), await ReadAsync(s, "copy", 1));
        Assert.Equal([.. once, .. once], await ReadAsync(s, "t", 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_partition_gets_its_records_once_and_in_order_although_a_response_is_lost() => RunAsync(async (s, cluster) =>
    {
        var numbers = Enumerable.Range(0, 5_000).ToList();
        var lines = numbers.Select(n => $$"""{"partition":{{n % 2}},"value":"{{Convert.ToBase64String(BitConverter.GetBytes(n))}}"}""");
        cluster.Operator.Input = Encoding.UTF8.GetBytes(string.Join('\n', lines));
        Tap.Intercept(s.Gateway, "POST /topics/t/partitions/1/messages", ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));

        await cluster.ExpectAsync("topics produce t --json", 0, """{"messages":5000,""");

        var rows = (await cluster.Operator.RunAsync("topics tail t --from earliest --json")).Rows;
        Assert.Equal(
            numbers.OrderBy(n => n % 2),
            rows.Select(row => BitConverter.ToInt32(Convert.FromBase64String((string)JsonNode.Parse(row)!["value"]!))));
    });

    [Fact]
    public Task A_bad_line_is_named_and_nothing_is_produced() => RunAsync(async (s, cluster) =>
    {
        (string Line, int ExitCode, string Error)[] cases =
        [
            ("hello", 2, "Line 2 of standard input is no JSON object"),
            ("null", 2, "add --lines"),
            ("""{"partition":0,"value":"Y""", 2, "Line 2"),
            ("""{"partition":0,"value":"not base64"}""", 2, "Line 2 of standard input is invalid at"),
            ("""{"partition":0,"vaule":"YQ=="}""", 2, "vaule"),
            ("""{"key":"abcd","value":"paid"}""", 2, "neither 'partition' nor 'offset'"),
            ("""{"partition":0,"headers":[null]}""", 2, "a header that is null"),
            ("""{"partition":0,"headers":[{"value":"YQ=="}]}""", 2, "Line 2"),
            ("""{"partition":0,"message":{"lsn":1,"timeTick":1,"type":"message"}}""", 2, "Line 2"),
            ("""{"message":{"lsn":1,"timeTick":9000000000000000000,"type":"message","payload":""}}""", 2, "timeTick"),
            ("""{"partition":-1}""", 2, "Line 2"),
            ("""{"partition":0,"offset":17}""", 2, "has no 'key', 'value'"),
            ("""{"partition":2,"value":""}""", 1, "line 2 is for partition 2"),
            ($$"""{"partition":0,"value":"{{new string('A', 2_000_000)}}"}""", 1, "max.message.bytes of topic t"),
        ];

        foreach (var (line, exitCode, error) in cases)
        {
            cluster.Operator.Input = Encoding.UTF8.GetBytes($"{Good}\n{line}\n");
            await cluster.ExpectAsync("topics produce t --json", exitCode, error);
        }

        await cluster.ExpectAsync("topics produce --json", 2, "Line 1 of standard input has no 'topic'");
        await cluster.ExpectAsync("topics produce absent --json", 1, "line 1: there is no topic absent");
        Assert.Empty(await ReadAsync(s, "t", 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_bad_line_in_a_long_input_says_which_lines_are_done() => RunAsync(async (s, cluster) =>
    {
        var large = $$"""{"partition":0,"value":"{{new string('A', 1024 * 1024)}}"}""";
        cluster.Operator.Input = Encoding.UTF8.GetBytes(string.Join('\n', [.. Enumerable.Repeat(large, 16), Good, "bad"]));

        await cluster.ExpectAsync("topics produce t --json", 2, "Lines 1 to 16 are done.\nLine 18 of");

        await cluster.ExpectAsync("topics produce t next -p 0", 0, "at offset 16.");
        Assert.Empty(await ReadAsync(s, "t", 1));
    });

    [Theory]
    [ExtraData("--json")]
    [InlineData("--json --lines -p 0")]
    public Task Batches_fit_a_topic_with_a_small_limit(string options) => RunAsync(async (_, cluster) =>
    {
        await cluster.ExpectAsync("topics create small --config max.message.bytes=1000");
        cluster.Operator.Input = Encoding.UTF8.GetBytes(string.Join('\n', Enumerable.Repeat("""{"partition":0,"value":"YQ=="}""", 500)));

        await cluster.ExpectAsync($"topics produce small {options}", 0, "\"messages\":500,");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Tail_stops_at_the_ends_that_it_began_with_so_a_pipe_does_not_read_its_own_output() => RunAsync(async (s, cluster) =>
    {
        await s.CreateTopicAsync("wide", 12);
        var request = new ProduceMessagesRequest([new("late"u8.ToArray())]);
        await cluster.ExpectAsync("topics produce wide early -p 11");
        Tap.Intercept(s.Gateway, "GET /topics/wide/partitions/0/messages", async (context, next) =>
        {
            if (context.Request.Query["offset"] == "earliest")
            {
                Assert.True((await s.Gateway.PostAsync<ProducedMessages>("topics/wide/partitions/11/messages", request)).IsSuccess);
            }

            await next(context);
        });

        var tail = await cluster.Operator.RunAsync("topics tail wide --from earliest --json");

        Assert.Single(tail.Rows);
        Assert.Equal(2, (await ReadAsync(s, "wide", 11)).Count);
    });

    [Fact]
    public Task The_key_or_a_flag_can_choose_the_partition() => RunAsync(async (_, cluster) =>
    {
        await cluster.ExpectAsync("topics create three --partitions 3");
        cluster.Operator.Input = """{"partition":7,"key":"Zm9vYmFy"}"""u8.ToArray();

        await cluster.ExpectAsync("topics produce three --json --by-key", 0, "\"partition\":0,");
        await cluster.ExpectAsync("topics produce three --json -p 2", 0, "\"partition\":2,");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("--lines")]
    [InlineData("--raw")]
    [ExtraData("argument")]
    public Task Values_can_still_be_produced_with_a_result_in_json(string option) => RunAsync(async (_, cluster) =>
    {
        cluster.Operator.Input = Encoding.UTF8.GetBytes(Good);

        await cluster.ExpectAsync(
            $"topics produce t {option} -p 0 --json", 0, """{"topic":"t","partition":0,"messages":1,"firstOffset":0,"lastOffset":0}""");

        await cluster.ExpectAsync("topics tail t", 0, option == "argument" ? option : Good);
    });

    private static async Task<List<string>> ReadAsync(KafkaScenario s, string topic, int partition) =>
    [
        .. (await s.Gateway.GetAsync<MessagePage>($"topics/{topic}/partitions/{partition}/messages")).Value.Messages
            .Select(message => JsonSerializer.Serialize(message with { Offset = 0 }, BatonJson.Options)),
    ];

    private static Task RunAsync(Func<KafkaScenario, TestCluster, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        await s.CreateTopicAsync("copy", 2);
        await test(s, s.Cluster);
    });
}
