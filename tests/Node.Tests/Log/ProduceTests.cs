using System.Net;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka.Records;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log;

/// <summary>Batches on a real node's link. Batch n of a test has sequence n.</summary>
public sealed class ProduceTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private static readonly (string, string)[] Settings = [("Node:OpenWaitMs", "60000")];

    private readonly string _channel = NodeFixture.NewChannel();
    private readonly string _opening = NodeFixture.NewChannel();
    private readonly List<Task<ReadOnlyMemory<byte>>> _calls = [];
    private TestControlPlane _plane = null!;
    private TestNode _node = null!;

    private BodyBudget Budget => _node.Services.GetRequiredService<BodyBudget>();

    public async ValueTask InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync(fixture);
        _node = await TestNode.LeadingAsync(fixture, _plane, _channel, settings: Settings);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task Large_and_small_batches_are_written_in_order_and_the_next_leader_knows_them_all_again()
    {
        const int Batches = KafkaBatch.MaxInFlightOfGateway;
        foreach (var term in new[] { 1, 2 })
        {
            _plane.Assign(_node.Id, term, _channel);
            for (var n = 0; n < Batches; n++)
            {
                Send(n, bytes: n % 32 == 0 ? 100_000 : 10, term: term);
            }

            Assert.Equal(
                Enumerable.Range(1, Batches).Select(lsn => ((long?)lsn, (long?)term)),
                (await ReadAsync(Batches)).Select(r => (r.Written?.FirstLsn, r.Written?.Term)));
        }

        Assert.Equal(0, Budget.TakenBytes);
        Assert.Contains(
            $$"""baton_node_requests_total{route="/channels/{channel}/messages",method="POST",code="200"} {{2 * Batches}}""",
            await _node.Control.GetStringAsync(new Uri("metrics", UriKind.Relative)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batches_wait_in_order_for_a_channel_that_opens_and_hold_up_no_other()
    {
        for (var n = 0; n < 20; n++)
        {
            Send(n, _opening);
        }

        Send(20, isPipelined: false);
        Assert.NotNull((await ReadAsync(1))[0].Written);
        _plane.Assign(_node.Id, term: 1, _channel, _opening);

        Assert.Equal(Enumerable.Range(1, 20).Select(lsn => (long?)lsn), (await ReadAsync(20)).Select(r => r.Written?.FirstLsn));
    }

    [Fact]
    public async Task An_error_ends_one_batch_and_no_pipelined_batch_is_written_behind_it()
    {
        Send(0, isDamaged: true);
        Send(1);
        Send(2, _opening, term: 0);
        Send(3, "__metadata");
        Send(4, isPipelined: false);

        Assert.Equal(
            ["CorruptMessage", "OutOfOrderSequence", "NotLeader", "InvalidArgument", null],
            (await ReadAsync(5)).Select(r => r.Problem?.Code));
    }

    [Fact]
    public async Task A_batch_without_room_in_the_body_budget_is_rejected_and_the_link_goes_on()
    {
        const int Block = 128 * 1024;
        while (Budget.TryTake(Block))
        {
            // Large bodies of others fill it.
        }

        Send(0, bytes: 200_000);
        Send(1, isPipelined: false);

        Assert.NotNull((await ReadAsync(1))[0].Written);
        Assert.Equal(ApiErrorCode.Overloaded, (await Assert.ThrowsAsync<ApiException>(() => ReadAsync(1))).Error.Code);
    }

    [Fact]
    public async Task A_node_that_stops_responds_to_what_waits()
    {
        Send(0, _opening);
        await WaitsAsync();

        await _node.StopAsync();

        Assert.Equal("Unavailable", (await ReadAsync(1))[0].Problem?.Code);
    }

    [Fact]
    public async Task A_drill_cuts_the_link_and_its_batches_give_their_room_back()
    {
        Send(0, _opening);
        await WaitsAsync();
        Assert.NotEqual(0, Budget.TakenBytes);

        _node.Services.GetRequiredService<Outage>().Begin(TimeSpan.FromMilliseconds(1));

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(1));
        await Eventually.HoldsAsync(() => Budget.TakenBytes == 0, "the room is free");
    }

    [Fact]
    public async Task An_upgrade_requires_the_client_secret_and_its_protocol()
    {
        await TestNode.ProblemAsync(UpgradeAsync(_node.Anonymous, "/link", LinkPool.Protocol), ApiErrorCode.Unauthorized);
        await TestNode.ProblemAsync(UpgradeAsync(_node.Client, "/link", "baton-produce/1"), ApiErrorCode.InvalidArgument);
    }

    [Theory]
    [InlineData(LinkApi.Replicate)]
    [InlineData(LinkApi.Metadata)]
    public async Task A_gateways_link_allows_no_call_of_a_follower(LinkApi api) => Assert.Equal(
        ApiErrorCode.Unauthorized, (await Assert.ThrowsAsync<ApiException>(() => _node.Link.CallAsync(api, [], default))).Error.Code);

    [Theory]
    [InlineData(TestNode.ClientSecret, "", HttpStatusCode.OK)]
    [InlineData(TestNode.ClientSecret, "?nonsense=1", HttpStatusCode.BadRequest)]
    [InlineData("wrong", "", HttpStatusCode.Unauthorized)]
    public async Task An_http_request_on_a_link_passes_the_checks_of_its_route(string secret, string query, HttpStatusCode status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(_node.Peer.Endpoint, $"channels/{_channel}/messages{query}"));
        request.Headers.Authorization = new("Bearer", secret);
        request.Content = new ByteArrayContent(RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[100_000], [])]));
        request.Content.Headers.ContentType = new(KafkaBatch.MediaType);

        using var response = await HttpCalls.SendAsync(_node.Links, _node.Peer, request, default);

        Assert.Equal((status, 0L), (response!.StatusCode, Budget.TakenBytes));
    }

    private static async Task<HttpResponseMessage> UpgradeAsync(HttpClient client, string path, string protocol)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", protocol);
        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private Task WaitsAsync() =>
        Eventually.HoldsAsync(() => _node.Services.GetRequiredService<ChannelTable>().RequestsWaiting == 1, "the batch waits");

    private void Send(int n, string? channel = null, int bytes = 10, long term = 1, bool isPipelined = true, bool isDamaged = false)
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[bytes], [])]);
        batch[^1] ^= isDamaged ? (byte)1 : (byte)0;
        var stamp = new KafkaStamp(KafkaStamp.FirstGatewayId + 7, 0, n);
        var request = ProduceMessages.Write(new BatchHeader(channel ?? _channel, term, stamp, isPipelined && n > 0), batch);
        _calls.Add(_node.Link.CallAsync(LinkApi.Produce, request, default));
    }

    /// <summary>The responses to the last batches that were not read yet.</summary>
    private async Task<BatchResponse[]> ReadAsync(int count)
    {
        var responses = Task.WhenAll(_calls[^count..]);
        _calls.RemoveRange(_calls.Count - count, count);
        return Array.ConvertAll(await responses, r => ProduceMessages.ReadResponse(r.Span));
    }
}
