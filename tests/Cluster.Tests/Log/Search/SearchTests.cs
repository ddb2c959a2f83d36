using System.Text;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary><c>/topics/{topic}/search</c>, and <c>baton topics tail</c> with a condition.</summary>
public sealed class SearchTests
{
    private const string Scan = "GET /channels/t-0/scan";

    [Fact]
    public Task Messages_are_found_by_time_key_header_and_text() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 12);
        await s.Cluster.ExpectAsync("topics produce t old --key 4711 -p 11");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await s.Cluster.ExpectAsync("topics produce t a&b --key 4711 --header from=web -p 3");
        await s.Cluster.ExpectAsync("topics produce t other --key 47110 --header from=app -p 3");
        await ProduceAsync(s.Gateway, new NewMessage("long"u8.ToArray(), [0, 0, 0, 0, 0, 0, 0x12, 0x67]));
        (string Options, string Found)[] searches =
        [
            ("--key 4711", "long a&b old"), ("--key 4711 -p 11", "old"), ("--key 4711 --since 10s", "long a&b"),
            ("--since 10s", "long a&b other"), ("--since 2999-01-01", ""), ("--header from", "a&b other"), ("--header from=app", "other"),
            ("--text 4711", "long a&b other old"), ("--text &b", "a&b"), ("--text web", "a&b"), ("--text 4711 -p 3 --from 1", "other"),
            ("--key 0x0000000000001267", "long"), ("--text 0x1267", "long"), ("--text OLD", ""), ("--key 4711 -n 1", "long"),
        ];

        foreach (var (options, found) in searches)
        {
            var run = await s.Cluster.Operator.RunAsync($"topics tail t {options} --json");
            Assert.Equal((options, found, 0), (options, ValuesOf(run), run.ExitCode));
            Assert.Contains("The search is complete.", run.Error, StringComparison.Ordinal);
        }

        await s.Cluster.ExpectAsync("topics tail t", 0, "0x0000000000001267");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_search_stops_at_its_limit_and_continues_with_the_next_message() => KafkaScenario.RunAsync(async s =>
    {
        foreach (var value in (string[])["a", "b", "c"])
        {
            await ProduceAsync(s.Gateway, new NewMessage(Encoding.UTF8.GetBytes(value), Headers: [new("h", new byte[600_000])]));
        }

        var first = await s.Cluster.Operator.RunAsync("topics tail t --header h --max-mib 1 --json");
        await s.Cluster.ExpectAsync("topics produce t later --header h=1");
        var again = $"topics tail t --header h --json --continue {first.Error.Trim().Split(' ')[^1]}";
        var rest = await s.Cluster.Operator.RunAsync(again);

        Assert.Equal(("a b", 2, "c", 0), (ValuesOf(first), first.ExitCode, ValuesOf(rest), rest.ExitCode));
        Assert.Contains("stopped at offset 2 of 3 in partition 0", first.Error, StringComparison.Ordinal);
        await s.Cluster.ExpectAsync("topics delete t --yes");
        await s.CreateTopicAsync("t");
        await s.Cluster.ExpectAsync(again, 1, "start the search again");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cursor_survives_a_failover_and_a_promotion() => Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
    {
        var (cluster, found, cursor) = (pair.Cluster, new List<string>(), (string?)null);
        await cluster.ExpectAsync("topics create t --partitions 2 -c a");
        await cluster.ExpectAsync("topics produce t a b c -p 0 -c a");
        await cluster.ExpectAsync("topics produce t d -p 1 -c a");
        await pair.UntilEqualAsync();

        await StepAsync(cluster.A);
        (await cluster.A.Client.LeaderAsync("t-0")).Kill(TimeSpan.FromSeconds(10));
        await StepAsync(cluster.A);
        await pair.SupersedeAsync();
        await cluster.ExpectAsync("topics produce t e -p 1 -c b");
        while (cursor is not null)
        {
            await StepAsync(cluster.B);
        }

        Assert.Equal(["a", "b", "c", "d", "e"], found);

        async Task StepAsync(Region region)
        {
            var page = await SearchAsync(region.Gateways[0], $"max=1&cursor={cursor}");
            found.AddRange(TextsOf(page));
            cursor = page.Cursor;
        }
    });

    [Fact]
    public Task Offsets_that_were_deleted_ahead_of_a_search_are_named() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t a b c d");
        var first = await SearchAsync(s.Gateway, "max=1");
        Assert.True((await s.Node.PostAsync<DeletedMessages>("channels/t-0/messages/delete", new DeleteMessagesRequest(4))).IsSuccess);

        var rest = await SearchAsync(s.Gateway, $"cursor={first.Cursor}");

        Assert.Equal(["d"], TextsOf(rest));
        Assert.Equal(["Partition 0: offsets 1 to 2 were deleted before the search reached them."], rest.Skipped);
    });

    [Fact]
    public Task Transactions_hide_their_messages_and_what_an_open_one_holds_back_is_named() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var steps = await TransactionSteps.InitAsync(s.Client);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.Produce(0, 0), steps.Abort);
        Assert.DoesNotContain("transaction", (await s.Cluster.Operator.RunAsync("topics tail t")).Error, StringComparison.Ordinal);
        await s.Cluster.ExpectAsync("topics produce t stable");
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.Produce(1, 0));
        await s.Cluster.ExpectAsync("topics produce t held");

        Assert.Equal("stable", ValuesOf(await s.Cluster.Operator.RunAsync("topics tail t --since 1970-01-01 --json")));
        const string Held = "Offsets 3 to 4 of partition 0 were not read: an open transaction";
        foreach (var options in (string[])["", "--from earliest", "--text held"])
        {
            await s.Cluster.ExpectAsync($"topics tail t {options}".Trim(), 0, Held);
        }

        await s.Cluster.ExpectAsync("topics tail t --text held", 0, "found 0. The search is complete except");
        await s.Cluster.ExpectAsync("topics tail t --text stable", 0, "found 1. The search is complete except");
        Assert.StartsWith(Held, Assert.Single((await SearchAsync(s.Gateway, "before=0:latest")).Skipped), StringComparison.Ordinal);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1, 10)]
    [ExtraData(7, 10)]
    [InlineData(1_000, 10)]
    [ExtraData(1_000, 300_000)]
    public Task A_backward_search_gives_each_message_once_and_the_newest_first(int max, int bytes) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 3);
        var steps = await TransactionSteps.InitAsync(s.Client);
        for (var n = 0; n < 40; n++)
        {
            await ProduceAsync(s.Gateway, new NewMessage(Encoding.UTF8.GetBytes($"{n}"), Headers: [new("h", new byte[bytes])]));
            await TransactionSteps.SucceedAsync(s.Client, n % 8 == 0 ? [steps.Add(0), steps.Produce(n / 8, 0), steps.Abort] : []);
        }

        await s.Cluster.ExpectAsync("topics produce t other -p 2");
        Assert.True((await s.Node.PostAsync<DeletedMessages>("channels/t-0/messages/delete", new DeleteMessagesRequest(2))).IsSuccess);
        var (open, found) = (Enumerable.Range(0, 3).ToDictionary(partition => partition, _ => "latest"), new List<string>());
        while (open.Count > 0)
        {
            var before = string.Join(',', open.Select(p => $"{p.Key}:{p.Value}"));
            var page = await SearchAsync(s.Gateway, $"header=h&max={max}&before={before}");
            found.AddRange(TextsOf(page).Reverse());
            foreach (var searched in page.Partitions)
            {
                open.Remove(searched.Partition);
                if (searched.OlderOffset is { } older)
                {
                    open[searched.Partition] = $"{older}";
                }
            }
        }

        Assert.Equal(Enumerable.Range(1, 39).Reverse().Select(n => $"{n}"), found, StringComparer.Ordinal);
    });

    [Fact]
    public Task A_backward_search_ends_at_its_start_and_rejects_a_wrong_position() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t a b c");

        Assert.Equal(["b", "c"], TextsOf(await SearchAsync(s.Gateway, "before=0:99&offset=1")));
        Assert.Empty(TextsOf(await SearchAsync(s.Gateway, "before=0:latest&since=2999-01-01")));
        foreach (var query in (string[])["before=1:latest", "before=0", "before=0:1,0:2", "before=0:-1", "before=0:1&partition=0"])
        {
            (await s.Gateway.GetAsync<SearchPage>($"topics/t/search?{query}")).AssertProblem(ApiErrorCode.InvalidArgument);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_key_as_it_is_shown_can_be_produced_and_found() => KafkaScenario.RunAsync(async s =>
    {
        await ProduceAsync(s.Gateway, new NewMessage("first"u8.ToArray(), [0, 0, 0, 0, 0, 0, 0x12, 0x67]));
        var shown = (await s.Cluster.Operator.RunAsync("topics tail t")).Rows[1].Split(' ')[^2];

        await s.Cluster.ExpectAsync($"topics produce t second --key {shown}", 0, "8 bytes");

        Assert.Equal("first second", ValuesOf(await s.Cluster.Operator.RunAsync("topics tail t --key 4711 --json")));
    });

    [Fact]
    public Task Following_goes_on_where_the_search_ended() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t x1 y1");
        var following = s.Cluster.Operator.RunAsync("topics tail t --text x --follow --json");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await s.Cluster.ExpectAsync("topics produce t y2 x2");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await s.Cluster.ExpectAsync("topics delete t --yes");

        Assert.Equal("x1 x2", ValuesOf(await following));
    });

    [Fact]
    public Task A_failed_read_ends_a_step_and_the_next_reports_it_without_an_effect() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        await s.Cluster.ExpectAsync("topics produce t a -p 0");
        Tap.Reject(s.Node, "GET /channels/t-1/scan", 503);

        var first = await SearchAsync(s.Gateway, "");
        var next = await s.Gateway.GetAsync<SearchPage>($"topics/t/search?cursor={first.Cursor}");

        Assert.Equal(["a"], TextsOf(first));
        next.AssertProblem(ApiErrorCode.Unavailable);
        Assert.DoesNotContain("effect", next.Problem!.Detail, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Searches_yield_to_waiting_clients_and_two_run_at_once() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t a");
        var scans = Tap.Watch(s.Node, Scan);
        s.Node.Services.GetRequiredService<ClientWaits>().Note();

        var searches = Enumerable.Range(0, 3).Select(_ => SearchAsync(s.Gateway, "")).ToList();
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));

        Assert.Equal((2, 0), (scans.Count, searches.Count(search => search.IsCompleted)));
        Every.Item(await Task.WhenAll(searches), page => Assert.Equal(["a"], TextsOf(page)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_search_needs_the_right_to_read() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t a");
        foreach (var (user, right, status) in new[] { ("reader", AclOperation.Read, 200), ("writer", AclOperation.Write, 403) })
        {
            await s.AddUserAsync(user, KafkaUsers.OnTopic(user, right, "t"));
            var login = TestUsers.Basic(user, KafkaUsers.Password);
            var response = await s.Http.ExchangeAsync<SearchPage>(
                HttpMethod.Get, s.Gateway.Host, "topics/t/search", null, headers => headers.Add("Authorization", login));
            Assert.Equal(status, response.Status);
        }
    });

    [Fact]
    public Task Mistakes_are_explained() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t a");
        await s.Cluster.ExpectAsync("topics tail t --since soon", 2, "give a time");
        await s.Cluster.ExpectAsync("topics tail t --since 1h --from 0", 2, "Give one of them.");
        await s.Cluster.ExpectAsync("topics tail t --key k -p 1", 1, "from 0 to 0");
        await s.Cluster.ExpectAsync("topics tail t --key k --continue x", 1, "malformed");
    });

    internal static async Task ProduceAsync(Server gateway, params NewMessage[] messages) => Assert.True(
        (await gateway.PostAsync<ProducedMessages>("topics/t/partitions/0/messages", new ProduceMessagesRequest(messages))).IsSuccess);

    private static async Task<SearchPage> SearchAsync(Server gateway, string query) =>
        (await gateway.GetAsync<SearchPage>($"topics/t/search?{query}")).Value;

    private static IEnumerable<string> TextsOf(SearchPage page) =>
        page.Partitions.SelectMany(partition => partition.Messages).Select(message => message.Text!.Value.Text!);

    private static string ValuesOf(CommandResult result) => string.Join(
        ' ', result.Rows.Select(row => Encoding.UTF8.GetString(Convert.FromBase64String((string)JsonNode.Parse(row)!["value"]!))));
}
