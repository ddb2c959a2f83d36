using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Metadata;
using Baton.Node.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Metadata;

/// <summary>
/// A node has gone, and its address is somebody else's: what that one says goes to no client of the nodes that send requests on.
/// </summary>
public sealed class StrangersTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task What_answers_in_a_leaders_stead_is_not_passed_on_and_the_next_leader_is_asked()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var (lost, asked) = (scene.Leader, scene.Follower);
        await lost.AppendAsync("mine-0", "before");
        Assert.Equal(lost.Id, scene.Plane.State.Channels["mine-0"].Leader);
        var (address, asks) = (lost.Client.BaseAddress!, new ConcurrentQueue<string>());
        await scene.LoseAsync(lost.Id, noticed: false);
        await using var stranger = await AnswerEverythingAsync(address, asks);

        // Nobody has noticed yet. What is asked for again was not believed.
        var command = CatalogueScene.WriteAsync(asked, new CreateConsumerGroup("g"));
        var append = asked.AppendAsync("mine-0", "behind");
        await Eventually.HoldsAsync(() => asks.Count(a => a == "/metadata/commands") > 1
            && asks.Count(a => a == "/channels/mine-0/messages") > 1, "both are sent again");
        await TestMachine.UntilIdleAsync();
        Assert.False(command.IsCompleted || append.IsCompleted);
        scene.Plane.Fail(lost.Id);

        Assert.Equal(asked.Id, (await command).NodeId);
        var appended = (await append).FirstLsn;
        Assert.Equal(["before", "behind"], await asked.TextsAsync("mine-0"));
        Assert.Equal(appended, (await asked.ReadAsync("mine-0")).Messages[^1].Lsn);
    }

    /// <summary>A server that is content with everything.</summary>
    private static async Task<WebApplication> AnswerEverythingAsync(Uri address, ConcurrentQueue<string> asks)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddTestMachine();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, address.Port));
        var app = builder.Build();
        app.Run(context =>
        {
            asks.Enqueue(context.Request.Path);
            return context.Response.WriteAsJsonAsync(new { firstLsn = 99, lastLsn = 99, timeTick = 1, term = 1, nodeId = "nobody" });
        });
        await app.StartAsync();
        return app;
    }
}
