using System.Buffers;
using System.Net;
using Baton.Core.Api;
using Baton.Edge.Bodies;
using Baton.Edge.Produce;
using Baton.Kafka.Records;
using Baton.Node.Channels;
using Baton.Node.Drill;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A real node's produce stream. Batch n of a test has id n and sequence n.</summary>
public sealed class ProduceStreamTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private static readonly (string, string)[] Settings = [("Node:OpenWaitMs", "60000")];

    private readonly string _channel = NodeFixture.NewChannel();
    private readonly string _opening = NodeFixture.NewChannel();
    private ScriptedControlPlane _plane = null!;
    private TestNode _node = null!;
    private Stream _stream = null!;

    private BodyBudget Budget => _node.Services.GetRequiredService<BodyBudget>();

    public async Task InitializeAsync()
    {
        _plane = await ScriptedControlPlane.StartAsync();
        _node = await TestNode.LeadingAsync(fixture, _plane, _channel, settings: Settings);
        _stream = await ConnectAsync();
    }

    public async Task DisposeAsync()
    {
        await _stream.DisposeAsync();
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task Large_and_small_batches_are_written_in_stream_order_and_the_next_leader_knows_them_all_again()
    {
        const int Batches = KafkaBatch.MaxInFlightOfGateway;
        foreach (var term in new[] { 1, 2 })
        {
            _plane.Assign(_node.Id, new Assignment(_channel, "leader", term, null));
            for (var n = 0; n < Batches; n++)
            {
                await SendAsync(n, bytes: n % 32 == 0 ? 100_000 : 10, term: term);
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
            await SendAsync(n, _opening);
        }

        await SendAsync(20, isPipelined: false);
        Assert.Equal(20, (await ReadAsync(1))[0].Id);
        _plane.Assign(_node.Id, new Assignment(_channel, "leader", 1, null), new Assignment(_opening, "leader", 1, null));

        Assert.Equal(Enumerable.Range(1, 20).Select(lsn => (long?)lsn), (await ReadAsync(20)).Select(r => r.Written?.FirstLsn));
    }

    [Fact]
    public async Task An_error_ends_one_batch_and_no_pipelined_batch_is_written_behind_it()
    {
        await SendAsync(0, isDamaged: true);
        await SendAsync(1);
        await SendAsync(2, _opening, term: 0);
        await SendAsync(3, "__metadata");
        await SendAsync(4, isPipelined: false);

        Assert.Equal(
            ["CorruptMessage", "OutOfOrderSequence", "NotLeader", "InvalidArgument", null],
            (await ReadAsync(5)).Select(r => r.Problem?.Code));
    }

    [Fact]
    public async Task A_batch_without_room_in_the_body_budget_is_rejected_and_the_stream_goes_on()
    {
        const int Block = 128 * 1024;
        while (Budget.TryTake(Block))
        {
            // Large bodies of others fill it.
        }

        await SendAsync(0, bytes: 200_000);
        await SendAsync(1, isPipelined: false);

        Assert.Equal(["Overloaded", null], (await ReadAsync(2)).Select(r => r.Problem?.Code));
    }

    [Fact]
    public async Task A_node_that_stops_responds_to_what_waits_and_closes_the_stream()
    {
        await SendAsync(0, _opening);
        await WaitsAsync();

        await _node.StopAsync();

        Assert.Equal("Unavailable", (await ReadAsync(1))[0].Problem?.Code);
        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(1));
    }

    [Fact]
    public async Task A_drill_cuts_the_stream_and_its_batches_give_their_room_back()
    {
        await SendAsync(0, _opening);
        await WaitsAsync();
        Assert.NotEqual(0, Budget.TakenBytes);

        _node.Services.GetRequiredService<Outage>().Begin(TimeSpan.FromMilliseconds(1));

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(1));
        await Eventually.HoldsAsync(() => Budget.TakenBytes == 0, "the room is free");
    }

    [Fact]
    public async Task An_invalid_frame_closes_the_stream()
    {
        await _stream.WriteAsync(Enumerable.Repeat((byte)0x7F, 38).ToArray());

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(1));
    }

    [Fact]
    public async Task The_route_requires_the_client_secret_and_its_protocol()
    {
        await TestNode.ProblemAsync(UpgradeAsync(_node.Anonymous, ProduceFrames.Protocol), ApiErrorCode.Unauthorized);
        await TestNode.ProblemAsync(UpgradeAsync(_node.Client, "baton-produce/1"), ApiErrorCode.InvalidArgument);
    }

    private static async Task<HttpResponseMessage> UpgradeAsync(HttpClient client, string protocol)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, ProduceFrames.Path);
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", protocol);
        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private async Task<Stream> ConnectAsync()
    {
        var response = await UpgradeAsync(_node.Client, ProduceFrames.Protocol);
        Assert.Equal(HttpStatusCode.SwitchingProtocols, response.StatusCode);
        Assert.Equal([$"{TestNode.ClusterId}/{_node.Id}"], response.Headers.GetValues(BatonHeaders.Node));
        return await response.Content.ReadAsStreamAsync();
    }

    private Task WaitsAsync() =>
        Eventually.HoldsAsync(() => _node.Services.GetRequiredService<ChannelTable>().RequestsWaiting == 1, "the batch waits");

    private async Task SendAsync(
        int n, string? channel = null, int bytes = 10, long term = 1, bool isPipelined = true, bool isDamaged = false)
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[bytes], [])]);
        batch[^1] ^= isDamaged ? (byte)1 : (byte)0;
        var stamp = new KafkaStamp(KafkaStamp.FirstGatewayId + 7, 0, n);
        var frame = new ArrayBufferWriter<byte>();
        ProduceFrames.Write(frame, new BatchHeader(n, channel ?? _channel, term, stamp, isPipelined && n > 0, batch.Length), batch);
        await _stream.WriteAsync(frame.WrittenMemory);
    }

    private async Task<BatchResponse[]> ReadAsync(int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var responses = new List<BatchResponse>();
        while (responses.Count < count)
        {
            responses.Add(await ProduceFrames.ReadResponseAsync(_stream, new byte[ProduceFrames.ScratchBytes], limit.Token));
        }

        return [.. responses.OrderBy(r => r.Id)];
    }
}
