using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Kafka.Topics;
using Baton.Gateway.Routing;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Tests.Retention;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>The gateway has cached the first topic <c>t</c>, whose channel is still in the route. The second has two messages.</summary>
public sealed class StaleTopicTests : IAsyncLifetime
{
    private KafkaScene _scene = null!;
    private RawClient _client = null!;

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _scene.ChecksTopics = true;
        _client = await RawClient.ConnectAsync(_scene.Port);
        var first = _scene.Change([new CreateTopic("t")]).Topics!.Single();
        _scene.Logs["t-0"].Append(TestBatches.Of([new(null, "old")]), stamp: null);
        _scene.Change([new DeleteTopic("t"), new CreateTopic("t")]);
        _scene.Logs["t-0-g2"].Append(TestBatches.Of([new(null, "one"), new(null, "two")]), stamp: null);
        _scene.Plane.Lead("t-0", _scene.Node, term: 9);

        var demand = _scene.Gateway.Services.GetRequiredService<RouteDemand>();
        demand.Enter();
        await Eventually.HoldsAsync(() => _scene.Gateway.Routes.Find("t-0")?.Leader?.Term == 9, "the gateway has the route");
        demand.Leave();
        _scene.Gateway.Services.GetRequiredService<TopicDirectory>().Remember(first);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task A_batch_is_written_to_the_new_topic()
    {
        var request = new ProduceRequest(null, -1, 30_000, [new("t", [new(0, TestBatches.Of([new(null, "three")]))])]);

        var response = await _client.AskAsync<ProduceRequest, ProduceResponse>(request);

        Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);
        Assert.Equal((1, 2), (_scene.Logs["t-0"].Batches.Count, _scene.Logs["t-0-g2"].Batches.Count));
    }

    [Fact]
    public async Task An_http_request_goes_to_the_channel_that_the_node_names_and_the_next_goes_there_at_once()
    {
        _scene.Fault = async (context, request) =>
        {
            if (request.Path == "/channels/t-0/messages")
            {
                context.Response.StatusCode = StatusCodes.Status404NotFound;
                var moved = new ApiError(ApiErrorCode.NotFound, "moved") { Channel = "t-0-g2" };
                await context.Response.WriteAsJsonAsync(Problem.From(moved), BatonJson.Options);
            }
            else if (request.Path == "/channels/t-0-g2/messages")
            {
                await FakeNode.Appended(context);
            }

            return request.Path.StartsWith("/channels/", StringComparison.Ordinal);
        };

        await _scene.Gateway.AppendAsync("t-0").AppendedAsync();
        await _scene.Gateway.AppendAsync("t-0").AppendedAsync();

        var appends = _scene.Node.Received.Where(r => r.Method == "POST").Select(r => $"{r.Path.Split('/')[2]} {r.TopicIds[0]}");
        Assert.Equal(["t-0 0", "t-0-g2 3", "t-0-g2 3"], appends);
    }

    [Fact]
    public async Task A_fetch_reads_the_new_topic()
    {
        var request = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new("t", Guid.Empty, [new(0, -1, 0, -1, -1, 1_000)])], [], "");

        var partition = (await _client.AskAsync<FetchRequest, FetchResponse>(request)).Topics[0].Partitions[0];

        Assert.Equal(["one", "two"], TestBatches.Read(partition.Records).Select(m => m.Value));
    }

    [Fact]
    public async Task The_end_is_that_of_the_new_topic()
    {
        var response = await _client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(new(-1, 0, [new("t", [new(0, -1, -1)])]));

        Assert.Equal(2, response.Topics[0].Partitions[0].Offset);
    }
}
