using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary>A node that meets a term above its own reads its assignments at once. Its heartbeats fail, so they tell it nothing.</summary>
public sealed class HigherTermTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string)[] Rarely = [("Node:HeartbeatIntervalMs", "60000"), ("Node:OpenWaitMs", "0")];

    [Fact]
    public async Task A_request_by_a_route_of_a_higher_term_makes_it_ask_and_open()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane);
        plane.Assign(node.Id, term: 4, channel);

        // The request starts the read before it is handled, so the channel may be open by then.
        using var answer = await GetAsync(node, $"channels/{channel}/messages", "4");
        Assert.True((int)answer.StatusCode is 421 or 200, $"status {answer.StatusCode}");

        await node.LeadsAsync(channel, 4);
        Assert.Equal(2, await node.CountCallsAsync("assignments"));
    }

    [Theory]
    [InlineData("1")]
    [InlineData("2")]
    public async Task A_term_that_it_knows_makes_it_ask_for_nothing(string term)
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, term: 2, settings: Rarely);
        node.Tables.FailsHeartbeats = true;
        var triggered = Triggered(node);

        Assert.True((await GetAsync(node, $"channels/{channel}/messages", term)).IsSuccessStatusCode);
        await TestMachine.UntilIdleAsync();
        Assert.False(triggered.IsCompleted);

        // The leader itself may be behind as well.
        plane.Assign(node.Id, term: 3, channel);
        Assert.True((await GetAsync(node, $"channels/{channel}/status", "3")).IsSuccessStatusCode);
        await node.LeadsAsync(channel, 3);
    }

    [Fact]
    public async Task Many_requests_are_served_by_few_reads()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane);
        var since = TestMachine.Time.GetTimestamp();
        for (var i = 0; i < 20; i++)
        {
            foreach (var answer in await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => GetAsync(node, $"channels/{channel}/status", "9"))))
            {
                answer.Dispose();
            }

            await TestMachine.AdvanceAsync(StateFollower.ReadInterval / 4);
        }

        await node.CalledAsync("assignments", 2);

        var reads = await node.CountCallsAsync("assignments") - 1;
        var most = (TestMachine.Time.GetElapsedTime(since) / StateFollower.ReadInterval) + 1;
        Assert.True(reads <= most, $"{reads} reads, at most {most} were due");
    }

    [Fact]
    public async Task After_a_failed_read_requests_cause_no_other_but_news_does()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane);
        node.Tables.IsDown = true;
        using var first = await GetAsync(node, $"channels/{channel}/status", "9");
        await node.CalledAsync("assignments", 1, "failed");

        node.Tables.IsDown = false;
        plane.Assign(node.Id, term: 9, channel);
        for (var i = 0; i < 8; i++)
        {
            using var next = await GetAsync(node, $"channels/{channel}/status", "9");
            await TestMachine.AdvanceAsync(StateFollower.ReadInterval / 2);
        }

        Assert.Equal((1, 1), (await node.CountCallsAsync("assignments"), await node.CountCallsAsync("assignments", "failed")));
        await TestNode.OkAsync<OpenChannelsResponse>(node.PostAsync("channels/open", new OpenChannelsRequest([]), node.Control));
        await node.LeadsAsync(channel, 9);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("1.5")]
    [InlineData("one")]
    [InlineData("9007199254740992")]
    [InlineData("99999999999999999999")]
    public async Task A_header_that_is_no_term_is_refused(string term)
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: Rarely);
        var triggered = Triggered(node);

        await TestNode.ProblemAsync(GetAsync(node, $"channels/{channel}/messages", term), ApiErrorCode.InvalidArgument);
        await TestMachine.UntilIdleAsync();
        Assert.False(triggered.IsCompleted);
    }

    [Fact]
    public async Task Nobody_without_a_secret_makes_it_ask()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane);
        var triggered = Triggered(node);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"channels/{NodeFixture.NewChannel()}/status") { Headers = { { BatonHeaders.Term, "9" } } };

        await TestNode.ProblemAsync(node.Anonymous.SendAsync(request), ApiErrorCode.Unauthorized);
        await TestMachine.UntilIdleAsync();
        Assert.False(triggered.IsCompleted);
    }

    private static Task Triggered(TestNode node) => node.Services.GetRequiredService<StateFollower>().Triggered;

    private static async Task<HttpResponseMessage> GetAsync(TestNode node, string path, string term)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        Assert.True(request.Headers.TryAddWithoutValidation(BatonHeaders.Term, term));
        return await node.Client.SendAsync(request);
    }

    private async Task<TestNode> StartAsync(TestControlPlane plane)
    {
        var node = await TestNode.StartAsync(fixture, plane, "node-1", Rarely);
        node.Tables.FailsHeartbeats = true;
        await node.CalledAsync("assignments", 1);
        return node;
    }
}
