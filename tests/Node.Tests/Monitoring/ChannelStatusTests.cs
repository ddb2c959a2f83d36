using Baton.Core.Http.Messages;
using Baton.Node.Log.Channels;
using Baton.Node.Monitoring.Status;
using Baton.Node.Recovery;
using Baton.Node.Tests.Harness;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Monitoring;

public sealed class ChannelStatusTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_status_request_that_races_with_the_end_of_leadership_gets_a_status_and_no_error()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        var (channels, replicas) = (node.Services.GetRequiredService<ChannelTable>(), node.Services.GetRequiredService<ReplicaTable>());
        var led = channels.Led(channel);

        // The request finds the channel, and then waits for its lock.
        var (status, closing) = await led.Log.LockedAsync(() =>
        {
            var started = (StatusEndpoints.StatusAsync(channel, channels, replicas), channels.CloseAsync(channel, 1));
            Assert.True(led.Log.Ended);
            return started;
        });

        Assert.Equal("none", Assert.IsType<IValueHttpResult<ChannelStatus>>(await status, exactMatch: false).Value!.Role);
        await closing;
    }
}
