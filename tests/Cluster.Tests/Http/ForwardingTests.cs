using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>What goes to the node, and what comes back, while nothing fails.</summary>
public sealed class ForwardingTests
{
    private const string Messages = "channels/ch/messages";

    [Fact]
    public Task An_append_reaches_the_leader_as_it_came_with_the_routes_term_and_a_producer_id() => RunAsync(nodes: 1, async s =>
    {
        var appends = Tap.Watch(s.Leader, Appends);
        using var body = new ByteArrayContent([1, 2, 3]);
        body.Headers.ContentType = MediaTypeHeaderValue.Parse("application/x-baton-frames; v=1");

        using var response = await s.SendAsync("POST", $"{Messages}?a=%2Fb&c", body);

        var request = Assert.Single(appends.Requests);
        Assert.Equal(($"/{Messages}", "?a=%2Fb&c", "\u0001\u0002\u0003"), (request.Path, request.Query, request.Body));
        Assert.Equal("application/x-baton-frames; v=1", request.Headers.ContentType);
        Assert.Equal(($"Bearer {Region.ClientSecret}", $"{s.Route!.Term}"), (request.Authorization(), request.Term()));
        Assert.Matches("^[a-z0-9][a-z0-9._-]{0,62};1$", request.Producer());
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    });

    [Fact]
    public Task JSON_in_any_encoding_reaches_the_node_as_plain_UTF8() => RunAsync(nodes: 1, async s =>
    {
        const string Text = """{"messages":[{"payload":"AAAA","key":"é"}]}""";
        var appends = Tap.Watch(s.Leader, Appends);
        (string Type, byte[] Bytes, string? Encoding)[] forms =
        [
            ("text/json", Encoding.UTF8.GetBytes(Text), null),
            ("application/json; charset=utf-16", Encoding.Unicode.GetBytes(Text), null),
            ("application/json", Gzip(Encoding.UTF8.GetBytes(Text)), "gzip"),
        ];

        foreach (var (type, bytes, encoding) in forms)
        {
            using var body = new ByteArrayContent(bytes);
            body.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
            if (encoding is not null)
            {
                body.Headers.ContentEncoding.Add(encoding);
            }

            using var response = await s.SendAsync("POST", Messages, body);

            var request = appends.Requests[^1];
            Assert.Equal(
                (type, HttpStatusCode.OK, Text, "application/json"),
                (type, response.StatusCode, request.Body, $"{request.Headers.ContentType}"));
        }
    });

    [Fact]
    public Task A_header_that_is_not_ASCII_is_forwarded_as_it_came_and_the_leader_is_not_reported() => RunAsync(nodes: 1, async s =>
    {
        const string Type = "application/json; x=\u00e9", Producer = "\u00e9;1";
        var appends = Tap.Watch(s.Leader, Appends);
        using var body = new ByteArrayContent("{}"u8.ToArray());
        body.Headers.TryAddWithoutValidation("Content-Type", Type);

        using var response = await s.SendAsync("POST", Messages, body, h => h.TryAddWithoutValidation(BatonHeaders.Producer, Producer));

        var request = Assert.Single(appends.Requests);
        Assert.Equal((Type, Producer), ($"{request.Headers.ContentType}", request.Producer()));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        await s.AssertNoReportAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_error_that_a_retry_would_not_change_is_passed_on_at_once_with_its_headers() => RunAsync(nodes: 1, async s =>
    {
        foreach (var code in Enum.GetValues<ApiErrorCode>().Except([ApiErrorCode.NotLeader, ApiErrorCode.Unavailable]))
        {
            var appends = Tap.Intercept(s.Leader, Appends, (http, _) =>
            {
                http.Response.Headers.RetryAfter = "7";
                return ResponseFaults.RejectAsync(http, code);
            });

            using var response = await s.SendAsync("POST", Messages, Json(RegionClient.Messages("m")));

            var problem = new Response<object>((int)response.StatusCode, await response.Content.ReadAsStringAsync()).Problem!;
            Assert.Equal(($"{code}", "rejected by the test", 1), (problem.Code, problem.Detail, appends.Count));
            Assert.Equal((code.Status(), Problem.MediaType), ((int)response.StatusCode, response.Content.Headers.ContentType?.MediaType));
            Assert.Equal(TimeSpan.FromSeconds(7), response.Headers.RetryAfter?.Delta);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_response_is_buffered_up_to_8_MiB_and_streamed_beyond() => RunAsync(nodes: 1, async s =>
    {
        var (reads, text) = (Tap.Watch(s.Leader, Reads), new string('x', 900_000));
        var transaction = await s.Client.BeginAsync("ch", text);
        for (var i = 1; i < 8; i++)
        {
            _ = (await s.CallAsync<AppendResponse>($"channels/ch/transactions/{transaction}/messages", RegionClient.Messages(text))).Value;
        }

        Assert.Equal(200, await s.Client.CommitAsync("ch", transaction));

        // Only a committed transaction is returned whole, whatever its size.
        foreach (var (query, minBytes, isBuffered) in new[] { ("?from=1&isolation=all", 3 << 20, true), ("?from=1", 8 << 20, false) })
        {
            using var response = await s.SendAsync("GET", Messages + query);

            var request = reads.Requests[^1];
            Assert.Equal((query, null, $"{s.Route!.Term}"), (request.Query, request.Producer(), request.Term()));
            Assert.Equal((query, isBuffered), (query, response.Headers.TransferEncodingChunked != true));
            var atNode = (await s.Client.CallAsync<ReadResponse>(s.Leader.Host, Messages + query)).Text;
            Assert.InRange(atNode.Length, minBytes, int.MaxValue);
            Assert.Equal(atNode, await response.Content.ReadAsStringAsync());
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Of_a_transactions_requests_only_the_appends_get_a_producer_id() => RunAsync(nodes: 1, async s =>
    {
        var posts = Tap.Watch(s.Leader, "POST *");
        foreach (var end in (string[])["commit", "rollback"])
        {
            var id = (await s.CallAsync<BeginTransactionResponse>("channels/ch/transactions", new BeginTransactionRequest())).Value.TxnId;
            var path = $"channels/ch/transactions/{id}";
            _ = (await s.CallAsync<AppendResponse>($"{path}/messages", RegionClient.Messages(end))).Value;
            using var ended = await s.SendAsync("POST", $"{path}/{end}");

            Assert.True(ended.IsSuccessStatusCode, end);
            Assert.Equal(
                [("/channels/ch/transactions", false), ($"/{path}/messages", true), ($"/{path}/{end}", false)],
                posts.Requests.Where(r => r.Path.Contains("/transactions", StringComparison.Ordinal)).TakeLast(3)
                    .Select(r => (r.Path, r.Producer() is not null)));
        }

        Assert.Equal("commit", await s.Client.TextsAsync("ch"));
    });

    [Fact]
    public Task A_clients_own_producer_id_and_sequence_are_kept_in_the_header_and_in_the_body() => RunAsync(nodes: 1, async s =>
    {
        var appends = Tap.Watch(s.Leader, Appends);
        var inBody = RegionClient.Messages("body") with { Producer = new ProducerStamp("other", 42) };

        for (var repeat = 0; repeat < 2; repeat++)
        {
            _ = (await s.CallAsync<AppendResponse>(Messages, RegionClient.Messages("header"), producer: "mine;42")).Value;
            _ = (await s.CallAsync<AppendResponse>(Messages, inBody)).Value;
        }

        Assert.Equal("mine;42", appends.Requests[0].Producer());
        Assert.Equal(inBody.Producer, appends.Requests[1].BodyAs<AppendRequest>().Producer);
        Assert.Equal("header body", await s.Client.TextsAsync("ch"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_metadata_goes_to_its_leader_or_to_any_node_if_the_route_has_none() => RunAsync(nodes: 1, async s =>
    {
        var (commands, reads) = (Tap.Watch(s.Leader, "POST /metadata/commands"), Tap.Watch(s.Leader, "GET /metadata/topics/t"));
        _ = (await s.CallAsync<object>("metadata/commands", new MetadataCommandsRequest([new CreateTopic("t", 1, 1)]))).Value;
        Assert.Equal($"{s.Routes.Find(MetadataChannel.Name)!.Leader!.Term}", Assert.Single(commands.Requests).Term());
        Assert.NotNull(commands.Requests[0].Producer());

        await s.RewriteRoutesAsync(route => route with { Channels = route.Channels.Where(c => c.Key == "ch").ToDictionary() });

        Assert.Equal("t", (await s.CallAsync<MetadataAnswer>("metadata/topics/t?minLsn=1")).Value.Topic!.Name);
        Assert.Equal(("?minLsn=1", null), (Assert.Single(reads.Requests).Query, reads.Requests[0].Term()));
    });

    [Fact]
    public Task The_first_append_to_a_partition_goes_to_any_node_which_creates_its_topic_or_says_why_not() => RunAsync(nodes: 1, async s =>
    {
        var (appends, reads) = (Tap.Watch(s.Leader, Appends), Tap.Watch(s.Leader, Reads));

        await s.FailAppendAsync(ApiErrorCode.NotFound, "fresh");
        Assert.Equal(404, (await s.CallAsync<ReadResponse>("channels/fresh-0/messages")).Status);
        Assert.Empty(appends.Requests.Concat(reads.Requests));

        await s.AppendAsync("first", "fresh-0");
        Assert.Equal(("/channels/fresh-0/messages", null), (appends.Requests[0].Path, appends.Requests[0].Term()));
        Assert.NotNull(appends.Requests[0].Producer());
        Assert.Equal("first", await s.Client.TextsAsync("fresh-0"));

        await s.Client.RunAsync(new DeleteTopic("fresh"));
        await s.Cluster.UntilAsync("the route lacks the partition", () => s.Routes.Find("fresh-0") is null);

        var problem = await s.FailAppendAsync(ApiErrorCode.NotFound, "fresh-0");
        Assert.Contains("topic fresh was deleted", problem.Detail, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_client_that_disconnects_ends_its_request_at_the_node() => RunAsync(nodes: 1, async s =>
    {
        var atNode = CancellationToken.None;
        var appends = Tap.Intercept(s.Leader, Appends, (http, next) =>
        {
            atNode = http.RequestAborted;
            return ResponseFaults.LoseRequestAsync(http, next);
        });
        using var client = new CancellationTokenSource();
        var append = s.SendAsync("POST", Messages, Json(RegionClient.Messages("m")), ct: client.Token);
        await s.Cluster.UntilAsync("the node has the append", () => appends.Count == 1);

        await client.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => append);
        await s.Cluster.UntilAsync("it has ended at the node", () => atNode.IsCancellationRequested, TimeSpan.FromSeconds(1));
        Assert.Contains("baton_gateway_requests_total{code=\"abandoned\"} 1", await s.MetricsAsync(), StringComparison.Ordinal);
        await s.AssertNoReportAsync();
    });

    private static byte[] Gzip(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(bytes);
        }

        return compressed.ToArray();
    }
}
