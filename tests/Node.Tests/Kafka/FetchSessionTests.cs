using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A node's side of its fetch session with a gateway.</summary>
public sealed class FetchSessionTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private readonly string _channel = NodeFixture.NewChannel();
    private TestControlPlane _plane = null!;
    private TestNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync(fixture);
        _node = await TestNode.LeadingAsync(fixture, _plane, _channel);
        await _node.AppendAsync(_channel, new string('x', 1_000));
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task A_read_channel_reports_its_next_change_once_and_again_to_a_caller_that_lost_the_response()
    {
        var since = (await ReadAsync()).Position;
        var poll = PollAsync(since, waitMs: 60_000);
        await Eventually.HoldsAsync(() => _node.Services.GetRequiredService<WaitingReaders>().Count == 1, "the poll waits");
        await _node.AppendAsync(_channel, "a");
        await _node.AppendAsync(_channel, "b");

        Assert.Equal([_channel], (await poll).Changed);
        Assert.Equal([_channel], (await PollAsync(since)).Changed);
        Assert.Empty((await PollAsync((await poll).Position)).Changed);
    }

    [Fact]
    public async Task A_new_start_and_the_end_of_a_term_are_changes()
    {
        var (channels, since) = (_node.Services.GetRequiredService<ChannelTable>(), (await ReadAsync()).Position);
        await channels.Led(_channel).Partition!.Kafka.MoveStartAsync(2, default);
        Assert.Equal([_channel], (await PollAsync(since)).Changed);

        var read = await ReadAsync();
        Assert.Equal(ApiErrorCode.RangeNotSatisfiable, read.Reads[0].Found.Error);
        await channels.CloseAsync(_channel, 1);
        Assert.Equal([_channel], (await PollAsync(read.Position)).Changed);
    }

    [Theory]
    [InlineData(2, ApiErrorCode.Unavailable)]
    [InlineData(3, ApiErrorCode.NotLeader)]
    public async Task A_channel_that_is_being_opened_at_the_term_of_the_route_needs_no_other_route(long term, ApiErrorCode error)
    {
        var (channel, held) = (NodeFixture.NewChannel(), new TaskCompletionSource());
        _node.Services.GetRequiredService<ChannelOpener>().Joining = held.Task;
        _node.Services.GetRequiredService<ChannelTable>().Order([new ChannelAtTerm(channel, 2)]);

        var response = await CallAsync(new(default, new([new(channel, 1, term)]), 10_000));
        held.SetResult();

        Assert.Equal(error, response.Reads[0].Found.Error);
    }

    [Fact]
    public async Task A_batch_is_sent_only_when_the_caller_has_room_for_it()
    {
        var tight = await ReadAsync(roomBytes: 100);

        Assert.Empty(tight.Reads);
        Assert.Equal(tight.NeededBytes, (await ReadAsync(tight.NeededBytes)).Reads[0].Batches[0].Length);
    }

    [Fact]
    public async Task A_caller_that_is_too_far_behind_gets_only_the_position()
    {
        var log = new ChangeLog(TestMachine.Time, TestMachine.Ids);
        var start = (await log.ReadAsync(default, 0, default)).Position;
        Enumerable.Range(0, ChangeLog.Capacity + 1).ToList().ForEach(i => log.Add($"{i}"));

        Assert.Empty((await log.ReadAsync(start, 0, default)).Changed);
        Assert.Equal([$"{ChangeLog.Capacity}"], (await log.ReadAsync(start with { Changes = ChangeLog.Capacity }, 0, default)).Changed);
    }

    [Fact]
    public async Task A_truncated_request_is_rejected()
    {
        var request = FetchMessages.Write(new SessionRequest(default, new FetchRequest([new(_channel, 1)]), 1))[0];
        for (var length = 0; length < request.Length; length++)
        {
            var failure = await Assert.ThrowsAsync<ApiException>(() => _node.Link.CallAsync(LinkApi.Fetch, [request[..length]], default));
            Assert.Equal(ApiErrorCode.InvalidArgument, failure.Error.Code);
        }
    }

    private Task<SessionResponse> ReadAsync(int roomBytes = 10_000) => CallAsync(new(default, new([new(_channel, 1)]), roomBytes));

    private Task<SessionResponse> PollAsync(SessionPosition since, int waitMs = 0) => CallAsync(new(since, new([], waitMs), 0));

    private async Task<SessionResponse> CallAsync(SessionRequest request) =>
        FetchMessages.ReadResponse(await _node.Link.CallAsync(LinkApi.Fetch, FetchMessages.Write(request), default));
}
