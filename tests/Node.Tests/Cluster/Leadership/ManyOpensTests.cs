using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary>One order, or one answer, that gives a node many channels.</summary>
public sealed class ManyOpensTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_order_is_answered_at_once_and_opened_behind_the_answer_a_few_at_a_time()
    {
        var channels = Enumerable.Range(0, 12).Select(_ => NodeFixture.NewChannel()).ToArray();
        var gate = new StorageGate();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane, gate, ("Node:OpensAtOnce", "3"));

        Assert.Equal(12, await OrderAsync(node, 1, channels));
        await Eventually.HoldsAsync(() => gate.Held == 3, "as many are being opened as may be");
        var table = node.Services.GetRequiredService<ChannelTable>();
        Assert.Equal((12, 9), (table.OpeningsUnderWay, table.OpeningsWaiting));
        Assert.Equal(0, await OrderAsync(node, 1, channels));

        // What it is to open keeps no heartbeat waiting, and an answer that says the same orders nothing twice.
        plane.Assign(node.Id, term: 1, channels);
        await node.HeartbeatsAsync(3);
        Assert.Equal((3, 12, 9), (gate.Held, table.OpeningsUnderWay, table.OpeningsWaiting));

        gate.Open();
        await Eventually.HoldsAsync(() => table.Held().Count == 12 && table.OpeningsUnderWay == 0, "all are open");
        Assert.Equal(channels.Order(StringComparer.Ordinal), gate.Channels.Order(StringComparer.Ordinal));
        Assert.Equal((0, 0), (table.OpeningsUnderWay, table.OpeningsWaiting));
        Assert.Equal(0, await OrderAsync(node, 1, channels));
    }

    [Fact]
    public async Task Only_terms_above_those_seen_are_news_and_the_highest_of_a_channel_counts()
    {
        var (led, other) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, led, term: 3);
        plane.Assign(node.Id, term: 4, led);
        plane.Assign(node.Id, term: 6, other);
        Assert.Equal(0, await OrderAsync(node, (led, 3), (led, 2)));
        Assert.InRange(await OrderAsync(node, (led, 4), (other, 5), (other, 6)), 0, 2);
        await node.LeadsAsync(led, 4);
        await node.LeadsAsync(other, 6);
    }

    [Fact]
    public async Task A_node_that_stops_begins_nothing_that_it_had_not_begun()
    {
        var channels = Enumerable.Range(0, 20).Select(_ => NodeFixture.NewChannel()).ToArray();
        var gate = new StorageGate();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane, gate, ("Node:OpensAtOnce", "1"));
        await OrderAsync(node, 1, channels);
        await Eventually.HoldsAsync(() => gate.Held == 1, "the first is being opened");
        var stopping = node.StopAsync();
        await Eventually.HoldsAsync(() => Openings(node) == 1, "the others are dropped");
        gate.Open();
        await stopping.WaitAsync(Patience, TestMachine.Time);
        Assert.Single(gate.Channels);
        Assert.Empty(node.Services.GetRequiredService<ChannelTable>().Held());
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"channels":null}""")]
    [InlineData("""{"channels":[null]}""")]
    [InlineData("""{"channels":[{"term":1}]}""")]
    [InlineData("""{"channels":[{"channel":"ok","term":1},{"channel":"Not ok","term":1}]}""")]
    [InlineData("""{"channels":[{"channel":"ok","term":1},{"channel":"also","term":0}]}""")]
    [InlineData("""{"channels":[{"channel":"ok","term":1},{"channel":"also","term":9007199254740992}]}""")]
    public async Task An_order_that_is_wrong_anywhere_opens_nothing(string body)
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await TestNode.ProblemAsync(node.PostRawAsync("channels/open", body, node.Control), ApiErrorCode.InvalidArgument);
        Assert.Equal(0, node.Services.GetRequiredService<ChannelTable>().TermOrdered("ok"));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Twenty_thousand_channels_are_an_order_and_one_more_is_not()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var gate = new StorageGate();
        await using (var node = await StartAsync(plane, gate, ("Node:OpensAtOnce", "1")))
        {
            var tooMany = Enumerable.Range(0, 20_001).Select(i => (Channel: $"many-{Guid.NewGuid():N}", Term: 1L)).ToArray();
            await TestNode.ProblemAsync(node.PostAsync("channels/open", Body(tooMany), node.Control), ApiErrorCode.InvalidArgument);
            Assert.Equal(0, Openings(node));

            Assert.Equal(20_000, await OrderAsync(node, tooMany[1..]));
            await Eventually.HoldsAsync(() => gate.Held > 0, "the first is being opened");
            Assert.Equal((1, 20_000), (gate.Held, Openings(node)));
            await node.HeartbeatsAsync(3);
            var stopping = node.StopAsync();
            await Eventually.HoldsAsync(() => Openings(node) == 1, "they are dropped");
            gate.Open();
            await stopping.WaitAsync(Patience, TestMachine.Time);
        }
    }

    [Fact]
    public async Task Only_the_control_plane_may_order()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await TestNode.ProblemAsync(node.PostAsync("channels/open", Body(("stolen", 1))), ApiErrorCode.Unauthorized);
        await TestNode.ProblemAsync(node.PostAsync("channels/open", Body(("stolen", 1)), node.Anonymous), ApiErrorCode.Unauthorized);
        Assert.Equal(0, node.Services.GetRequiredService<ChannelTable>().TermOrdered("stolen"));
    }

    private static int Openings(TestNode node) => node.Services.GetRequiredService<ChannelTable>().OpeningsUnderWay;

    private static OpenChannelsRequest Body(params (string Channel, long Term)[] channels) => new([.. channels.Select(c => new ChannelAtTerm(c.Channel, c.Term))]);

    private static Task<int> OrderAsync(TestNode node, long term, params string[] channels) => OrderAsync(node, [.. channels.Select(c => (c, term))]);

    private static async Task<int> OrderAsync(TestNode node, params (string Channel, long Term)[] channels)
    {
        using var answer = await node.PostAsync("channels/open", Body(channels), node.Control);
        Assert.Equal(202, (int)answer.StatusCode);
        return (await TestNode.OkAsync<OpenChannelsResponse>(Task.FromResult(answer))).News;
    }

    private async Task<TestNode> StartAsync(TestControlPlane plane, StorageGate gate, params (string, string)[] settings)
    {
        var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => builder.Services.AddSingleton<ILogInterceptor>(gate),
            settings);
        await Eventually.HoldsAsync(() => node.Tables.Heartbeats > 0, "it has joined");
        return node;
    }
}
