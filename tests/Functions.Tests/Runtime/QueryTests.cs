using System.Text.RegularExpressions;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Runtime;

public sealed partial class QueryTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_rebalance_that_is_asked_for_as_a_dry_run_begins_nothing_wherever_that_is_said()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();

        const string dry = """{"dryRun":true}""";
        foreach (var (query, body) in new[] { ("?dryRun=true", "{}"), ("?dryRun=true", ""), ("?DryRun=True", dry), ("", dry) })
        {
            var answer = await plane.SendAsync($"POST rebalance{query}", body);
            Assert.True(answer.Status == 200 && answer.Body.Contains("\"moves\"", StringComparison.Ordinal), $"{query} {body}: {answer}");
        }

        Assert.Empty(plane.Engine.InstanceIds);
        Assert.Equal(202, (await plane.SendAsync("POST rebalance?dryRun=false", "{}")).Status);
    }

    [Theory]
    [InlineData("POST rebalance?dryrun=yes", "{}")]
    [InlineData("POST rebalance?dryRun", "{}")]
    [InlineData("POST rebalance?dryRun=true&dryRun=false", "{}")]
    [InlineData("POST rebalance?dryRun=true", """{"dryRun":false}""")]
    [InlineData("POST rebalance?dryRun=false", """{"dryRun":true}""")]
    [InlineData("POST rebalance", """{"dryRun":null}""")]
    [InlineData("POST rebalance?dry=true", "{}")]
    [InlineData("DELETE rebalance?dryRun=true", null)]
    [InlineData("PUT replicate-configuration?forceUpdate=true", """{"configuration":{"clusters":[]},"dryRun":true}""")]
    [InlineData("PUT replicate-configuration?dryRun=1", """{"configuration":{"clusters":[]}}""")]
    public async Task An_order_whose_query_does_not_say_clearly_what_is_meant_is_refused_and_does_nothing(string request, string? body)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        plane.Storage.Clear();

        var answer = await plane.SendAsync(request, body);

        Assert.Equal((400, "InvalidArgument"), (answer.Status, answer.Problem.Code));
        Assert.Matches("dry|forceUpdate", answer.Problem.Detail);
        Assert.DoesNotContain(plane.Storage.Calls, c => !c.StartsWith("GET", StringComparison.Ordinal));
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_configuration_is_only_checked_where_the_query_says_so()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();

        var answer = await plane.SendAsync(
            "PUT replicate-configuration?dryRun=true",
            """{"configuration":{"clusters":[{"clusterId":"b","uri":"http://b.example","pchannels":["ch1","ch2"]}]}}""");

        Assert.Equal(UpdateOutcome.Validated, answer.Read<UpdateReplicateConfigurationResponse>().Outcome);
        Assert.Equal(0, (await plane.MetaAsync()).Version);
    }

    [Fact]
    public void A_read_names_what_it_ignores_and_the_hosts_key_is_none_of_it()
    {
        var http = Read("?since=1&sinze=2&code=k&clientId=c");

        RoutedFunction.Named("TopologyRead").Begin(http.Request, "a test");

        Assert.Equal("sinze", http.Response.Headers[BatonHeaders.IgnoredQuery]);
    }

    [Fact]
    public async Task Reads_know_the_names_that_their_page_gives_them()
    {
        var reads = (await DocsPage.ReadAsync("reference/http-api.md")).Split('\n')
            .Select(row => ReadRow().Match(row))
            .Where(read => read.Groups["name"].Success)
            .ToList();

        Assert.NotEmpty(reads);
        Every.Item(reads, read =>
        {
            var names = read.Groups["name"].Captures.Select(name => $"{name.Value}=1");
            var http = Read($"?{string.Join('&', names)}");
            RoutedFunction.Match("GET", read.Groups["path"].Value)!.Value.Function.Begin(http.Request, "a test");
            Assert.Empty(http.Response.Headers);
        });
    }

    private static DefaultHttpContext Read(string query) => new() { Request = { Method = "GET", QueryString = new QueryString(query) } };

    /// <summary>The row of a read: its path, with or without a query, and names in the second column.</summary>
    [GeneratedRegex(
        @"^\| `GET /api/(?<path>[^`?]+)(\?(?<name>\w+)=)?`[^|]*\|( `(?<name>\w+)[^`]*`[^`|]*)*",
        RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex ReadRow();
}
