using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton topics produce</c> and <c>tail</c>.</summary>
public sealed class MessageCommandTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Tail_shows_the_last_messages_of_all_partitions_by_time() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create Orders --partitions 3");
        await s.Cluster.ExpectAsync("topics tail Orders", 0, "No messages.");
        await s.Cluster.ExpectAsync("topics produce Orders a b -p 2", 0, "Produced 2 messages to Orders-2 at offsets 0 to 1.");
        await s.Cluster.ExpectAsync("topics produce Orders c --key foobar --header trace=7", 0, "to Orders-0 at offset 0.");
        await s.Cluster.ExpectAsync("topics produce Orders d -p 2");

        var rows = (await s.Cluster.Operator.RunAsync("topics tail Orders -n 3")).Rows.Skip(1).Select(row => row.Split(' '));

        Assert.Equal(
            ["2 1 (null) b", "0 0 foobar c [trace: 7]", "2 2 (null) d"],
            rows.Select(cells => string.Join(' ', [.. cells[..2], .. cells[4..]])));
        Assert.Equal(["b", "d"], await TailAsync(s.Cluster, "Orders --from 1 -p 2"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Bytes_are_printed_as_text_that_cannot_control_the_terminal() => KafkaScenario.RunAsync(async s =>
    {
        var request = new ProduceMessagesRequest([new("\e[2Jé\n[red]"u8.ToArray(), [0xff, 0x00]), new([])]);
        Assert.True((await s.Gateway.PostAsync<ProducedMessages>("topics/t/partitions/0/messages", request)).IsSuccess);

        var rows = (await s.Cluster.Operator.RunAsync("topics tail t")).Rows;

        Assert.EndsWith(@"0xff00 \u001B[2Jé\u000A[red]", rows[1], StringComparison.Ordinal);
        Assert.EndsWith("(null) (empty)", rows[2], StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Tail_names_the_schema_id_of_what_looks_framed_and_keeps_the_bytes() => KafkaScenario.RunAsync(async s =>
    {
        var request = new ProduceMessagesRequest([new([0, 0, 1, 134, 161, 255], [0, 0, 0, 0, 7]), new(new byte[8], [0, 0, 0, 7])]);
        Assert.True((await s.Gateway.PostAsync<ProducedMessages>("topics/t/partitions/0/messages", request)).IsSuccess);

        var rows = (await s.Cluster.Operator.RunAsync("topics tail t")).Rows;
        var json = JsonNode.Parse((await s.Cluster.Operator.RunAsync("topics tail t --json")).Rows[0])!;

        Assert.EndsWith("0x00000186a1ff (key: schema id 7) (value: schema id 100001)", rows[1], StringComparison.Ordinal);
        Assert.DoesNotContain("schema", rows[2], StringComparison.Ordinal);
        Assert.Equal("7 100001 AAABhqH/", $"{json["keySchemaId"]} {json["valueSchemaId"]} {json["value"]}");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(0, 1_100)]
    [InlineData(20, 1)]
    public Task Full_batches_stay_within_the_gateways_limits(int headers, int valueBytes) => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create t");
        var record = new { Partition = 0, Value = new byte[valueBytes], Headers = Enumerable.Repeat(new MessageHeader("h"), headers) };
        var line = JsonSerializer.Serialize(record, BatonJson.Options);
        s.Cluster.Operator.Input = Encoding.UTF8.GetBytes(string.Join('\n', Enumerable.Repeat(line, 2_000)));

        await s.Cluster.ExpectAsync("topics produce t --json", 0, "\"messages\":2000");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Tail_decodes_a_topic_whose_first_schema_id_is_on_a_later_page_and_in_a_header() => KafkaScenario.RunAsync(async s =>
    {
        NewMessage[][] batches = [[.. Enumerable.Repeat(new NewMessage([1]), 1_000)], [new([1], Headers: [new("schemaId", [(byte)'7'])])]];
        foreach (var request in batches.Select(batch => new ProduceMessagesRequest(batch)))
        {
            Assert.True((await s.Gateway.PostAsync<ProducedMessages>("topics/t/partitions/0/messages", request)).IsSuccess);
        }

        var rows = (await s.Cluster.Operator.RunAsync("topics tail t --from earliest --json")).Rows;

        Assert.Equal(Enumerable.Range(0, 1_001), rows.Select(row => (int)JsonNode.Parse(row)!["offset"]!));
        Assert.Contains("in the header 'schemaId'", (string)JsonNode.Parse(rows[^1])!["valueDecodeError"]!, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Input_lines_arrive_once_and_in_order_although_a_response_is_lost() => KafkaScenario.RunAsync(async s =>
    {
        string[] lines = [.. Enumerable.Range(0, 2_500).Select(number => $"line {number}")];
        s.Cluster.Operator.Input = Encoding.UTF8.GetBytes(string.Join("\r\n", lines));
        var lost = ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync);
        var writes = Tap.Intercept(s.Gateway, "POST /topics/new/partitions/0/messages", lost);

        await s.Cluster.ExpectAsync("topics produce new", 0, "Produced 2500 messages to new-0 at offsets 0 to 2499.");

        Assert.InRange(writes.Requests.Count, 4, 10);
        Assert.Equal(lines, await TailAsync(s.Cluster, "new --from earliest"));
        Assert.Equal(lines[^10..], await TailAsync(s.Cluster, "new"));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("topics produce t", "E9800A000D410D0A0AFF", "E980,000D41,,FF")]
    [InlineData("topics produce t --keep-cr", "EFBBBF410D0A", "EFBBBF410D")]
    [InlineData("topics produce t --raw", "FFFE41000D000A00", "FFFE41000D00,00")]
    [InlineData("topics produce t", "EFBBBFC3A90D0A42", "C3A9,42")]
    [InlineData("topics produce t", "FFFEE9000D000A0042000D000A00", "C3A9,42")]
    [InlineData("topics produce t @a -5 - é -- --x", "", "4061,2D35,2D,C3A9,2D2D78")]
    public Task Only_marked_text_is_not_stored_as_it_is(string command, string input, string stored) => KafkaScenario.RunAsync(async s =>
    {
        s.Cluster.Operator.Input = Convert.FromHexString(input);

        await s.Cluster.ExpectAsync(command);

        var page = await s.Gateway.GetAsync<MessagePage>("topics/t/partitions/0/messages");
        Assert.Equal(stored, string.Join(',', page.Value.Messages.Select(message => Convert.ToHexString(message.Value!))));
    });

    [Fact]
    public Task Tail_looks_past_aborted_records_and_says_where_it_stops() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t kept");
        var steps = await TransactionSteps.InitAsync(s.Client);

        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(0, 3_000), steps.Abort);
        Assert.Equal(["kept"], await TailAsync(s.Cluster, "t"));

        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(3_000, 17_000), steps.Abort);
        Assert.Equal(["kept"], await TailAsync(s.Cluster, "t --from earliest"));
        var stopped = await s.Cluster.Operator.RunAsync("topics tail t");
        Assert.Equal((0, ""), (stopped.ExitCode, stopped.Printed));
        Assert.Matches(@"^.*stopped.*offset 3002 .*partition 0\b.*--from earliest.*$", stopped.Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Following_misses_nothing_through_a_failover_and_new_partitions_and_ends_with_the_topic() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 2 }, async cluster =>
        {
            await cluster.ExpectAsync("topics produce t a");
            var following = cluster.Operator.RunAsync("topics tail t --follow --json");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

            (await cluster.A.Client.LeaderAsync("t-0")).KillForNow();
            await cluster.ExpectAsync("topics produce t b");
            await cluster.ExpectAsync("topics alter t --partitions 2");
            await cluster.ExpectAsync("topics produce t c -p 1");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            await cluster.ExpectAsync("topics delete t --yes");

            var result = await following;
            Assert.Equal(["a", "b", "c"], ValuesOf(result));
            Assert.Equal(1, result.ExitCode);
        });

    [Fact]
    public Task Mistakes_are_explained() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create t");
        await s.Cluster.ExpectAsync("topics tail absent", 1, "there is no topic");
        await s.Cluster.ExpectAsync("topics tail t -p 3", 1, "has no partition 3");
        await s.Cluster.ExpectAsync("topics tail t --from 9", 1, "offset 9 is out of range");
        await s.Cluster.ExpectAsync("topics tail t --from start", 2, "Give earliest, latest, or an offset.");
        await s.Cluster.ExpectAsync("topics produce t a --header trace", 2, "name=value");
        await s.Cluster.ExpectAsync("topics produce t a caf\uFFFD", 2, "not UTF-8");
        await s.Cluster.ExpectAsync("topics produce absent a --key k", 1, "there is no topic");
    });

    private static async Task<IEnumerable<string>> TailAsync(TestCluster cluster, string arguments) =>
        ValuesOf(await cluster.Operator.RunAsync($"topics tail {arguments} --json"));

    private static IEnumerable<string> ValuesOf(CommandResult result) =>
        result.Rows.Select(row => Encoding.UTF8.GetString(Convert.FromBase64String((string)JsonNode.Parse(row)!["value"]!)));
}
