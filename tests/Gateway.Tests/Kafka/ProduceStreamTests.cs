using Baton.Core.Api;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Batches without idempotence on their way to a node that is slow, fails or is old. Batch n has timestamp n.</summary>
public sealed class ProduceStreamTests : IAsyncLifetime
{
    private readonly TaskCompletionSource _durable = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private KafkaScene _scene = null!;
    private RawClient _client = null!;
    private int _sent;

    private MemoryLog Log => _scene.Logs["t-0"];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _durable.TrySetResult();
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Theory]
    [InlineData(1, KafkaBatch.MaxInFlightOfGateway)]
    [InlineData(100, 512)]
    public async Task Hundreds_of_batches_reach_the_node_on_one_link_before_the_first_response(int partitions, int batches)
    {
        await StartAsync(partitions);
        _scene.Node.Durable = _ => _durable.Task;

        await SendAsync(batches, partitions);
        await Eventually.HoldsAsync(() => _scene.Logs.Values.Sum(l => l.Batches.Count) == batches, "all are at the node");
        _durable.SetResult();

        Assert.Equal(Enumerable.Range(0, batches).Select(i => (long)(i / partitions)), await OffsetsAsync(batches));
        Assert.Equal(1, _scene.Node.Upgrades);
    }

    [Fact]
    public async Task A_leader_that_dies_is_reported_and_its_successor_gets_no_more_repeats_than_it_remembers()
    {
        const int Batches = KafkaBatch.MaxInFlightOfGateway + 50;
        await StartAsync();
        await using var next = await _scene.AddNodeAsync("node-2");
        await using var first = await LeadWithoutResponsesAsync();
        Log.Remembered = KafkaBatch.MaxInFlightOfGateway;
        _scene.Plane.OnReport = (_, _) => _scene.Plane.Lead("t-0", next, term: 3);
        await SendAsync(Batches);
        await Eventually.HoldsAsync(() => Log.Batches.Count >= KafkaBatch.MaxInFlightOfGateway, "the window is full");

        await first.DownAsync();

        await AssertWrittenOnceAsync(Batches);
        Assert.Equal(first.Id, _scene.Plane.Reports.First().NodeId);
        Assert.Contains("closed", _scene.Plane.Reports.First().Report.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_frozen_leader_is_left_when_the_route_changes_and_is_not_reported()
    {
        await StartAsync();
        await using var first = await LeadWithoutResponsesAsync();
        await SendAsync(30);
        await Eventually.HoldsAsync(() => Log.Batches.Count == 30, "all are at the node");

        _scene.Plane.Lead("t-0", _scene.Node, term: 3);

        await AssertWrittenOnceAsync(30);
        Assert.Contains("""retries_total{reason="routeChanged"}""", await _scene.Gateway.MetricsAsync(), StringComparison.Ordinal);
        Assert.Empty(_scene.Plane.Reports);
    }

    [Fact]
    public async Task The_silent_produce_stream_of_an_old_node_is_replaced()
    {
        await StartAsync(1, ("Gateway:AttemptTimeoutMs", "1000"));
        await using var old = await LeadWithOldNodeAsync(term: 2, servesStream: true);
        old.Durable = _ => old.Upgrades == 1 ? _durable.Task : Task.CompletedTask;

        await SendAsync(30);

        await AssertWrittenOnceAsync(30);
        Assert.Empty(_scene.Plane.Reports);

        // Or the node would wait half a minute for the silent stream before it stops.
        _durable.TrySetResult();
    }

    [Fact]
    public async Task A_full_partition_is_retried_in_order_and_holds_up_no_other()
    {
        await StartAsync(2);
        _scene.Fault = async (context, request) =>
        {
            var isFull = request.Path == "/channels/t-0/messages" && !_durable.Task.IsCompleted
                && RecordBatch.First(request.Body).FirstTimestamp == 0;
            await (isFull ? FakeNode.Refused(context, ApiErrorCode.Overloaded) : Task.CompletedTask);
            return isFull;
        };

        await SendAsync(40, partitions: 2);
        await Eventually.HoldsAsync(() => _scene.Logs["t-1"].Batches.Count == 20, "the other partition is written");
        Assert.Empty(Log.Batches);
        _durable.SetResult();

        Assert.Equal(Enumerable.Range(0, 40).Select(i => i / 2L), await OffsetsAsync(40));
    }

    [Fact]
    public async Task An_old_node_gets_one_batch_at_a_time_over_http_and_the_link_after_its_restart()
    {
        await StartAsync();
        await using var old = await LeadWithOldNodeAsync(term: 2, servesStream: false);
        await SendAsync(20);
        await AssertWrittenOnceAsync(20);
        Assert.All(Appends(), r => Assert.Equal((false, KafkaBatch.MediaType), (r.IsStreamed, r.ContentType)));

        old.ServesLink = true;
        _scene.Plane.Lead("t-0", old, term: 3, incarnation: 2);
        await RouteHasTermAsync(3);
        await SendAsync(1);

        Assert.Equal([20], await OffsetsAsync(1));
        Assert.True(Appends().Last().IsStreamed);

        IEnumerable<ReceivedRequest> Appends() => old.Received.Where(r => r.Path == "/channels/t-0/messages");
    }

    [Fact]
    public async Task An_old_successor_that_remembers_fewer_batches_costs_their_offsets_but_no_error_and_no_duplicate()
    {
        await StartAsync();
        await using var first = await LeadWithoutResponsesAsync();
        Log.Remembered = KafkaBatch.MostUnderWay;
        await SendAsync(12);
        await Eventually.HoldsAsync(() => Log.Batches.Count == 12, "all are at the node");

        await using var old = await LeadWithOldNodeAsync(term: 3, servesStream: false);

        Assert.Equal([-1, -1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11], await OffsetsAsync(12));
        Assert.Equal(12, Log.Batches.Count);
    }

    [Fact]
    public async Task Another_node_at_the_leaders_address_gets_no_batch_and_the_leader_is_reported()
    {
        await StartAsync();
        await using var stranger = await LeadWithoutResponsesAsync();
        stranger.Name = "a/node-9";
        _scene.Plane.OnReport = (_, _) => _scene.Plane.Lead("t-0", _scene.Node, term: 3);

        await SendAsync(3);

        await AssertWrittenOnceAsync(3);
        Assert.DoesNotContain(stranger.Received, r => r.Method == "POST");
        Assert.Contains("served by node node-9", _scene.Plane.Reports.First().Report.Reason, StringComparison.Ordinal);
    }

    private async Task StartAsync(int partitions = 1, params (string Key, string Value)[] settings)
    {
        _scene = await KafkaScene.StartAsync([("Kafka:HoldMs", "120000"), .. settings]);
        _client = await RawClient.ConnectAsync(_scene.Port);
        await _client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(new([new("t", partitions, -1, [], [])], 60_000, false));
        await Eventually.HoldsAsync(() => _scene.Gateway.Routes.Channels > partitions, "the route has the topic");
    }

    private async Task<FakeNode> LeadWithOldNodeAsync(int term, bool servesStream)
    {
        var old = await _scene.AddNodeAsync("node-old");
        (old.ServesLink, old.ServesStream) = (false, servesStream);
        _scene.Plane.Lead("t-0", old, term);
        await RouteHasTermAsync(term);
        return old;
    }

    private async Task<FakeNode> LeadWithoutResponsesAsync()
    {
        var node = await _scene.AddNodeAsync("node-3");
        node.Durable = _ => _durable.Task;
        _scene.Plane.Lead("t-0", node, term: 2);
        await RouteHasTermAsync(2);
        return node;
    }

    private Task RouteHasTermAsync(long term) =>
        Eventually.HoldsAsync(() => _scene.Gateway.Routes.Find("t-0")?.Leader?.Term == term, $"the route has term {term}");

    private async Task SendAsync(int batches, int partitions = 1)
    {
        for (var i = 0; i < batches; i++)
        {
            var batch = RecordBatch.Of([new KafkaRecord(0, _sent++, null, new byte[1], [])]);
            await _client.SendAsync(new ProduceRequest(null, -1, 30_000, [new("t", [new(i % partitions, batch)])]));
        }
    }

    private async Task<List<long>> OffsetsAsync(int responses)
    {
        var offsets = new List<long>();
        while (offsets.Count < responses)
        {
            var produced = (await _client.ReadAsync<ProduceRequest, ProduceResponse>()).Topics[0].Partitions[0];
            Assert.True(produced.Error == KafkaError.None, $"{produced.Error}: {produced.ErrorMessage}");
            offsets.Add(produced.BaseOffset);
        }

        return offsets;
    }

    private async Task AssertWrittenOnceAsync(int batches)
    {
        var all = Enumerable.Range(0, batches).Select(i => (long)i).ToArray();
        Assert.Equal(all, await OffsetsAsync(batches));
        Assert.Equal(all, Log.Batches.Select(b => RecordBatch.First(b).FirstTimestamp));
    }
}
